"""Each algorithm takes the tokens that PyJWT signs, and refuses them after any change."""

import json
from typing import Any

import jwt
import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa, utils
from harness.nodes import Node
from jwt.utils import base64url_decode, base64url_encode

CURVES = {"ES256": ec.SECP256R1(), "ES384": ec.SECP384R1(), "ES512": ec.SECP521R1()}
RSA_ALGORITHMS = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"]
ALGORITHMS = ["HS256", *RSA_ALGORITHMS, *CURVES, "EdDSA"]


def make_key(algorithm: str) -> tuple[Any, str]:
    """A private key, and the file that a node needs for it."""
    if algorithm == "HS256":
        # HMAC hashes a key that is longer than a block.
        secret = "0123456789" * 7
        return secret, secret
    if algorithm in CURVES:
        key = ec.generate_private_key(CURVES[algorithm])
    else:
        key = ed25519.Ed25519PrivateKey.generate() if algorithm == "EdDSA" else rsa.generate_private_key(65537, 2048)
    public = jwt.get_algorithm_by_name(algorithm).to_jwk(key.public_key(), as_dict=True)
    return key, json.dumps(public | {"alg": algorithm})


def other_forms(algorithm: str, key: Any, message: bytes, signature: bytes) -> dict[str, bytes]:
    """Signatures that a lenient use of a library would take."""
    if algorithm in CURVES:
        r, s = signature[: len(signature) // 2], signature[len(signature) // 2 :]
        der = utils.encode_dss_signature(int.from_bytes(r, "big"), int.from_bytes(s, "big"))
        return {"DER": der, "padded numbers": b"\0" + r + b"\0" + s, "swapped numbers": s + r}
    if algorithm not in RSA_ALGORITHMS:
        return {}
    digest = getattr(hashes, f"SHA{algorithm[2:]}")()
    forms = {name: jwt.get_algorithm_by_name(name).sign(message, key) for name in RSA_ALGORITHMS if name != algorithm}
    return forms | {"no salt": key.sign(message, padding.PSS(padding.MGF1(digest), 0), digest)}


def altered(token: str, algorithm: str, key: Any) -> dict[str, str]:
    head, claims, encoded = token.split(".")
    signature = base64url_decode(encoded)
    signatures = {
        "empty": b"",
        "zeros": bytes(len(signature)),
        "first bit": bytes([signature[0] ^ 1]) + signature[1:],
        "last bit": signature[:-1] + bytes([signature[-1] ^ 1]),
        "shorter": signature[:-1],
        "longer": signature + b"\0",
        "leading zero": b"\0" + signature,
    } | other_forms(algorithm, key, f"{head}.{claims}".encode(), signature)
    other = jwt.encode({"sub": "bob", "exp": 2**32}, key, algorithm, {"typ": "at+jwt"})
    other_head, other_claims, _ = other.split(".")
    return {name: f"{head}.{claims}.{base64url_encode(each).decode()}" for name, each in signatures.items()} | {
        "other header": f"{other_head}.{claims}.{encoded}",
        "other claims": f"{head}.{other_claims}.{encoded}",
        "two parts": f"{head}.{claims}",
        "four parts": f"{token}.",
    }


@pytest.mark.parametrize("algorithm", ALGORITHMS)
def test_a_token_passes_only_as_it_was_signed(tmp_path, algorithm: str) -> None:
    def status(token: str) -> int:
        node.token = token
        return node.request("GET", "/api/notes")[0]

    key, text = make_key(algorithm)
    (tmp_path / "keys").write_text(text)
    (tmp_path / "keys").chmod(0o600)
    node = Node(tmp_path, "node")
    node.settings["node"]["http"]["jwt"] = {"secret_file" if key == text else "jwks_file": str(tmp_path / "keys")}
    node.settings["collections"] = {"notes": {"fields": {"text": "string"}, "access": {"read": ["authenticated"]}}}
    token = jwt.encode({"sub": "ann", "exp": 2**32}, key, algorithm)
    with node.running():
        assert status(token) == 200
        assert [name for name, each in altered(token, algorithm, key).items() if status(each) != 401] == []
