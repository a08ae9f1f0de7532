#include "CPages.h"

// The compiler needs no time for #embed. SwiftPM's embedInCode makes array literals, which take half a minute to optimise.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char frame_body[] = {
#embed "frame/page.html" suffix(,)
    0};
static const unsigned char frame_style[] = {
#embed "frame/page.css" suffix(,)
    0};
static const unsigned char frame_script[] = {
#embed "frame/page.js" suffix(,)
#embed "frame/tokens.js" suffix(,)
    0};
const acs_page acs_frame_page = {frame_body, frame_style, frame_script};

static const unsigned char docs_body[] = {
#embed "docs/docs.html" suffix(,)
    0};
static const unsigned char docs_style[] = {
#embed "docs/docs.css" suffix(,)
    0};
static const unsigned char docs_script[] = {
#embed "docs/docs-model.js" suffix(,)
#embed "docs/docs-request.js" suffix(,)
#embed "docs/docs-view.js" suffix(,)
#embed "docs/docs-answer.js" suffix(,)
#embed "docs/docs-lock.js" suffix(,)
#embed "docs/docs-try.js" suffix(,)
#embed "docs/docs-page.js" suffix(,)
    0};
const acs_page acs_docs_page = {docs_body, docs_style, docs_script};

static const unsigned char live_body[] = {
#embed "live/live.html" suffix(,)
    0};
static const unsigned char live_style[] = {
#embed "live/live.css" suffix(,)
#embed "live/live-records.css" suffix(,)
    0};
static const unsigned char live_script[] = {
#embed "client/client.js" suffix(,)
#embed "live/live-view.js" suffix(,)
#embed "live/live-node.js" suffix(,)
#embed "live/live-members.js" suffix(,)
#embed "live/live-cluster.js" suffix(,)
#embed "live/live-rates.js" suffix(,)
#embed "live/live-loader.js" suffix(,)
#embed "live/live-list.js" suffix(,)
#embed "live/live-record-access.js" suffix(,)
#embed "live/live-record-names.js" suffix(,)
#embed "live/live-record-requests.js" suffix(,)
#embed "live/live-record-todos.js" suffix(,)
#embed "live/live-record-fields.js" suffix(,)
#embed "live/live-record-picker.js" suffix(,)
#embed "live/live-record-reference.js" suffix(,)
#embed "live/live-record-history.js" suffix(,)
#embed "live/live-record-changes.js" suffix(,)
#embed "live/live-conflict-watch.js" suffix(,)
#embed "live/live-record-conflicts.js" suffix(,)
#embed "live/live-record-form.js" suffix(,)
#embed "live/live-record-filters.js" suffix(,)
#embed "live/live-record-widths.js" suffix(,)
#embed "live/live-record-selection.js" suffix(,)
#embed "live/live-record-switches.js" suffix(,)
#embed "live/live-record-schema.js" suffix(,)
#embed "live/live-record-table.js" suffix(,)
#embed "live/live-record-sidebar.js" suffix(,)
#embed "live/live-record-tabs.js" suffix(,)
#embed "live/live-page.js" suffix(,)
    0};
const acs_page acs_live_page = {live_body, live_style, live_script};

static const unsigned char client_script[] = {
#embed "client/client.js" suffix(,)
    0};
const unsigned char *const acs_client_script = client_script;
