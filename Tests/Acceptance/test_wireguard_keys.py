"""The keys that `init --hub` writes."""

import base64
import pathlib
import re

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from harness.nodes import executable, run


def test_private_keys_are_clamped_as_the_kernel_keeps_them(tmp_path: pathlib.Path) -> None:
    run(executable(), "init", tmp_path / "firm", "--hub", "192.0.2.1", "--hosts", "north,south,east,west")
    text = "".join(file.read_text() for file in tmp_path.glob("firm/*/wg0.conf"))
    keys = [base64.b64decode(key) for key in re.findall(r"^PrivateKey = (\S+)", text, re.MULTILINE)]
    assert [(key[0] & 7, key[31] >> 6) for key in keys] == [(0, 1)] * 5
    for key in keys:
        public = X25519PrivateKey.from_private_bytes(key).public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
        assert f"PublicKey = {base64.b64encode(public).decode()}" in text
