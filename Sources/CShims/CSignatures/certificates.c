#include "CCertificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

static const char organization[] = "auto-cluster-sync init";

// An empty passphrase keeps libcrypto from asking at the terminal.
static EVP_PKEY *read_key(const char *text) {
    BIO *input = BIO_new_mem_buf(text, -1);
    EVP_PKEY *key = input ? PEM_read_bio_PrivateKey(input, NULL, NULL, "") : NULL;
    BIO_free(input);
    return key;
}

static X509 *read_certificate(const char *text) {
    BIO *input = BIO_new_mem_buf(text, -1);
    X509 *certificate = input ? PEM_read_bio_X509(input, NULL, NULL, "") : NULL;
    BIO_free(input);
    return certificate;
}

// Frees `output`.
static char *take_text(BIO *output, bool is_written) {
    char *bytes = NULL;
    long size = is_written ? BIO_get_mem_data(output, &bytes) : 0;
    char *text = size > 0 ? strndup(bytes, (size_t)size) : NULL;
    BIO_free(output);
    ERR_clear_error();
    return text;
}

// Frees `certificate`.
static bool conclude(X509 *certificate, bool answer) {
    X509_free(certificate);
    ERR_clear_error();
    return answer;
}

static bool add_name(X509 *certificate, int kind, const char *text) {
    return X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), kind, MBSTRING_UTF8,
                                      (const unsigned char *)text, -1, -1, 0) == 1;
}

static bool extend(X509 *certificate, X509 *issuer, int kind, const char *value) {
    X509V3_CTX context = {0};
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_nconf_nid(NULL, &context, kind, value);
    bool is_added = extension && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return is_added;
}

// All but the common name, the issuer and the uses. It is valid from 1970 on, where a machine without a clock begins.
static X509 *draft(EVP_PKEY *key, time_t end) {
    X509 *certificate = X509_new();
    BIGNUM *serial = BN_new();
    bool is_made = key && certificate && serial && X509_set_version(certificate, X509_VERSION_3) &&
                   BN_rand(serial, 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) &&
                   BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(certificate)) &&
                   ASN1_TIME_set(X509_getm_notBefore(certificate), 0) &&
                   ASN1_TIME_set(X509_getm_notAfter(certificate), end) &&
                   X509_set_pubkey(certificate, key) && add_name(certificate, NID_organizationName, organization) &&
                   extend(certificate, certificate, NID_subject_key_identifier, "hash");
    BN_free(serial);
    if (is_made) return certificate;
    X509_free(certificate);
    return NULL;
}

static char *sign(X509 *certificate, X509 *issuer, EVP_PKEY *issuer_key) {
    BIO *output = BIO_new(BIO_s_mem());
    return take_text(output, output && X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) &&
                                 extend(certificate, issuer, NID_authority_key_identifier, "keyid:always") &&
                                 X509_sign(certificate, issuer_key, EVP_sha256()) > 0 &&
                                 PEM_write_bio_X509(output, certificate));
}

char *acs_new_private_key(void) {
    EVP_PKEY *key = EVP_EC_gen("P-256");
    BIO *output = BIO_new(BIO_s_mem());
    char *text = take_text(output, key && output && PEM_write_bio_PrivateKey(output, key, NULL, NULL, 0, NULL, NULL));
    EVP_PKEY_free(key);
    return text;
}

char *acs_authority_certificate(const char *key_text, time_t end) {
    EVP_PKEY *key = read_key(key_text);
    X509 *certificate = draft(key, end);
    unsigned char digest[EVP_MAX_MD_SIZE];
    char label[32];
    bool is_ready = certificate && X509_pubkey_digest(certificate, EVP_sha256(), digest, NULL) &&
                    snprintf(label, sizeof label, "Authority %02x%02x%02x%02x%02x%02x", digest[0], digest[1], digest[2],
                             digest[3], digest[4], digest[5]) > 0 &&
                    add_name(certificate, NID_commonName, label) &&
                    extend(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
                    extend(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign");
    char *text = is_ready ? sign(certificate, certificate, key) : NULL;
    EVP_PKEY_free(key);
    conclude(certificate, true);
    return text;
}

char *acs_host_certificate(const char *key_text, const char *label, const char *names, time_t end, const char *authority,
                           const char *authority_key) {
    EVP_PKEY *key = read_key(key_text);
    EVP_PKEY *issuer_key = read_key(authority_key);
    X509 *issuer = read_certificate(authority);
    X509 *certificate = draft(key, end);
    // Without clientAuth, the key of a stolen host opens no node that has this authority as its client_ca.
    bool is_ready = certificate && issuer && issuer_key && add_name(certificate, NID_commonName, label) &&
                    extend(certificate, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
                    extend(certificate, issuer, NID_key_usage, "critical,digitalSignature") &&
                    extend(certificate, issuer, NID_ext_key_usage, "serverAuth") &&
                    extend(certificate, issuer, NID_subject_alt_name, names);
    char *text = is_ready ? sign(certificate, issuer, issuer_key) : NULL;
    EVP_PKEY_free(key);
    EVP_PKEY_free(issuer_key);
    X509_free(issuer);
    conclude(certificate, true);
    return text;
}

bool acs_has_own_issuer(const char *text) {
    X509 *certificate = read_certificate(text);
    char found[64] = "";
    if (certificate) X509_NAME_get_text_by_NID(X509_get_issuer_name(certificate), NID_organizationName, found, sizeof found);
    return conclude(certificate, strcmp(found, organization) == 0);
}

bool acs_is_signed_by(const char *text, const char *authority) {
    X509 *certificate = read_certificate(text);
    X509 *issuer = read_certificate(authority);
    bool is_signed = certificate && issuer && X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
    X509_free(issuer);
    return conclude(certificate, is_signed);
}

bool acs_is_certificate_of(const char *text, const char *key_text) {
    X509 *certificate = read_certificate(text);
    EVP_PKEY *key = read_key(key_text);
    bool fits = certificate && key && X509_check_private_key(certificate, key) == 1;
    EVP_PKEY_free(key);
    return conclude(certificate, fits);
}

bool acs_outlasts(const char *text, time_t moment) {
    X509 *certificate = read_certificate(text);
    return conclude(certificate, certificate && ASN1_TIME_cmp_time_t(X509_get0_notAfter(certificate), moment) == 1);
}

bool acs_names_host(const char *text, const char *host) {
    X509 *certificate = read_certificate(text);
    return conclude(certificate, certificate &&
                                     (X509_check_ip_asc(certificate, host, 0) == 1 ||
                                      X509_check_host(certificate, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) == 1));
}
