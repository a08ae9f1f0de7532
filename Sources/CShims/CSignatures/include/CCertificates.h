// Makes and reads X.509 certificates with the system's libcrypto. Keys and certificates are texts in PEM. A function that
// returns a text returns NULL after a failure, and the caller frees the text.
#pragma once

#include <stdbool.h>
#include <time.h>

/// On the curve P-256, which every client knows.
char *acs_new_private_key(void);

/// The certificate of an authority. Its name follows from the key, so all certificates of one key vouch for the same hosts.
char *acs_authority_certificate(const char *key, time_t end);

/// The certificate of a server. `names` is a list such as "DNS:a,IP:192.0.2.1". `label` has at most 64 bytes.
char *acs_host_certificate(const char *key, const char *label, const char *names, time_t end, const char *authority,
                           const char *authority_key);

/// Whether `acs_authority_certificate` has made the certificate's issuer.
bool acs_has_own_issuer(const char *certificate);

bool acs_is_signed_by(const char *certificate, const char *authority);

bool acs_is_certificate_of(const char *certificate, const char *key);

/// Whether the certificate ends after this moment.
bool acs_outlasts(const char *certificate, time_t moment);

/// `host` is a name or an address.
bool acs_names_host(const char *certificate, const char *host);
