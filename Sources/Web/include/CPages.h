/// The files of an HTML page, as UTF-8 that ends with a zero.
typedef struct acs_page {
    const unsigned char *_Nonnull body;
    const unsigned char *_Nonnull style;
    /// JavaScript modules, each behind those that it imports. Each ends with a line break.
    const unsigned char *_Nonnull script;
} acs_page;

/// What all pages share.
extern const acs_page acs_frame_page;
/// The reference of the API.
extern const acs_page acs_docs_page;
/// The page at `/`.
extern const acs_page acs_live_page;
/// The module at `/client.js`, as UTF-8 that ends with a zero.
extern const unsigned char *_Nonnull const acs_client_script;
