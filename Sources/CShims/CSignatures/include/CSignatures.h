// Checks signatures with the system's libcrypto. This header includes none of OpenSSL's, since their types have the names
// of those in NIOSSL's BoringSSL.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Several threads may use one key at once.
typedef struct acs_public_key acs_public_key;

/// Both numbers are big-endian. NULL if libcrypto refuses them.
acs_public_key *acs_rsa_key(const uint8_t *modulus, size_t modulus_size, const uint8_t *exponent, size_t exponent_size);

/// `curve` is "P-256", "P-384" or "P-521", and `point` has the form of SEC 1, 2.3.3. NULL if it is not on the curve.
acs_public_key *acs_ecdsa_key(const char *curve, const uint8_t *point, size_t point_size);

/// NULL unless `point` has 32 bytes.
acs_public_key *acs_ed25519_key(const uint8_t *point, size_t point_size);

void acs_free_key(acs_public_key *key);

/// Whether `signature`, in the form of RFC 7518, is that of `message`. `digest` is a name such as "SHA256", or NULL for
/// Ed25519. `is_pss` chooses the padding of RSA.
bool acs_has_signed(acs_public_key *key, const char *digest, bool is_pss, const uint8_t *message, size_t message_size,
                    const uint8_t *signature, size_t signature_size);
