#include "CSignatures.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

// By default libcrypto frees its tables in `exit`, while other threads may still check a signature.
static bool start_library(void) { return OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL) == 1; }

static acs_public_key *make_key(const char *type, const OSSL_PARAM *parameters) {
    EVP_PKEY *key = NULL;
    EVP_PKEY_CTX *context = parameters && start_library() ? EVP_PKEY_CTX_new_from_name(NULL, type, NULL) : NULL;
    bool is_made = context && EVP_PKEY_fromdata_init(context) == 1 &&
                   EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, (OSSL_PARAM *)parameters) == 1;
    EVP_PKEY_CTX_free(context);
    // Another user of libcrypto on this thread would take our errors for its own.
    ERR_clear_error();
    return is_made ? (acs_public_key *)key : NULL;
}

acs_public_key *acs_rsa_key(const uint8_t *modulus, size_t modulus_size, const uint8_t *exponent, size_t exponent_size) {
    BIGNUM *n = BN_bin2bn(modulus, (int)modulus_size, NULL);
    BIGNUM *e = BN_bin2bn(exponent, (int)exponent_size, NULL);
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    bool is_complete = n && e && builder && OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, n) &&
                       OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, e);
    OSSL_PARAM *parameters = is_complete ? OSSL_PARAM_BLD_to_param(builder) : NULL;
    acs_public_key *key = make_key("RSA", parameters);
    OSSL_PARAM_free(parameters);
    OSSL_PARAM_BLD_free(builder);
    BN_free(e);
    BN_free(n);
    return key;
}

acs_public_key *acs_ecdsa_key(const char *curve, const uint8_t *point, size_t point_size) {
    OSSL_PARAM parameters[] = {
        OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, (char *)curve, 0),
        OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, (void *)point, point_size), OSSL_PARAM_END};
    return make_key("EC", parameters);
}

acs_public_key *acs_ed25519_key(const uint8_t *point, size_t point_size) {
    OSSL_PARAM parameters[] = {
        OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, (void *)point, point_size), OSSL_PARAM_END};
    return make_key("ED25519", parameters);
}

void acs_free_key(acs_public_key *key) { EVP_PKEY_free((EVP_PKEY *)key); }

static bool verify(EVP_PKEY *key, const char *digest, bool is_pss, const uint8_t *message, size_t message_size,
                   const uint8_t *signature, size_t signature_size) {
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    EVP_PKEY_CTX *options = NULL;
    bool is_ready = context && EVP_DigestVerifyInit_ex(context, &options, digest, NULL, NULL, key, NULL) == 1;
    if (is_ready && is_pss) {
        is_ready = EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0 &&
                   EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0;
    }
    bool is_valid = is_ready && EVP_DigestVerify(context, signature, signature_size, message, message_size) == 1;
    EVP_MD_CTX_free(context);
    return is_valid;
}

// A token has the two numbers of ECDSA side by side, and libcrypto takes them in DER.
static bool verify_ecdsa(EVP_PKEY *key, const char *digest, const uint8_t *message, size_t message_size,
                         const uint8_t *signature, size_t signature_size) {
    int half = (EVP_PKEY_get_bits(key) + 7) / 8;
    if (signature_size != 2 * (size_t)half) return false;
    BIGNUM *r = BN_bin2bn(signature, half, NULL);
    BIGNUM *s = BN_bin2bn(signature + half, half, NULL);
    ECDSA_SIG *pair = ECDSA_SIG_new();
    uint8_t *der = NULL;
    int der_size = 0;
    if (r && s && pair && ECDSA_SIG_set0(pair, r, s) == 1) {
        der_size = i2d_ECDSA_SIG(pair, &der);
    } else {
        BN_free(r);
        BN_free(s);
    }
    bool is_valid = der_size > 0 && verify(key, digest, false, message, message_size, der, (size_t)der_size);
    OPENSSL_free(der);
    ECDSA_SIG_free(pair);
    return is_valid;
}

bool acs_has_signed(acs_public_key *public_key, const char *digest, bool is_pss, const uint8_t *message,
                    size_t message_size, const uint8_t *signature, size_t signature_size) {
    EVP_PKEY *key = (EVP_PKEY *)public_key;
    // With PSS, libcrypto would also take a signature without its leading zeros.
    bool is_valid = EVP_PKEY_is_a(key, "EC")
                        ? verify_ecdsa(key, digest, message, message_size, signature, signature_size)
                        : signature_size == (size_t)EVP_PKEY_get_size(key) &&
                              verify(key, digest, is_pss, message, message_size, signature, signature_size);
    ERR_clear_error();
    return is_valid;
}
