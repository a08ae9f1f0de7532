// Repeats a cycle of requests over several connections of 127.0.0.1, with one request under way on each.
//
//   load http1|grpc PORT CONNECTIONS MILLISECONDS STATUS FIRST_NUMBER REQUEST_COUNT REQUEST_BYTES < REQUESTS
//
// Twelve `#` in a row in the first request stand for its number. For `grpc` a request is the HEADERS frame of a
// connection's first call, the HEADERS frame of its later calls, and a DATA frame. The output is the number of answers
// and the bytes of their bodies. An HTTP/1.1 answer must have the status, and a gRPC answer a message.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { MAX_BYTES = 65536, MAX_CONNECTIONS = 256, DIGITS = 12 };
// RFC 9113, sections 4.1 and 6.
enum { FRAME_HEAD = 9, DATA = 0, HEADERS = 1, RST_STREAM = 3, SETTINGS = 4, PING = 6, GOAWAY = 7 };
enum { END_STREAM = 1, ACK = 1 };

// The preface, empty settings, and a window of 1 GiB for the connection's answers.
static const char GREETING[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" "\0\0\0\4\0\0\0\0\0" "\0\0\4\10\0\0\0\0\0\100\0\0\0";
static const char LAST_CHUNK[] = "\r\n0\r\n\r\n";
// A WINDOW_UPDATE for the connection.
static const char ANOTHER_MEBIBYTE[] = "\0\0\4\10\0\0\0\0\0\0\20\0\0";

struct connection {
    int socket;
    uint32_t call_count;
    // The bytes of DATA frames since the last WINDOW_UPDATE.
    uint32_t window_bytes;
    bool has_message;
    size_t in_count, out_count;
    unsigned char in[MAX_BYTES + 1], out[2 * MAX_BYTES];
};

static struct connection connections[MAX_CONNECTIONS];
static unsigned char *requests;
static size_t request_count, request_bytes, body_bytes;
static bool is_grpc;

static long long milliseconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static size_t frame_size(const unsigned char *frame) {
    return FRAME_HEAD + (frame[0] << 16 | frame[1] << 8 | frame[2]);
}

static unsigned char *append(struct connection *c, const void *bytes, size_t count) {
    if (c->out_count + count > sizeof c->out) errx(1, "too much to send");
    c->out_count += count;
    return memcpy(c->out + c->out_count - count, bytes, count);
}

static void flush(struct connection *c) {
    if (c->out_count && send(c->socket, c->out, c->out_count, MSG_NOSIGNAL) != (ssize_t)c->out_count) err(1, "send");
    c->out_count = 0;
}

static void append_request(struct connection *c, const unsigned char *request) {
    if (!is_grpc) {
        append(c, request, request_bytes);
        return;
    }
    const unsigned char *later = request + frame_size(request), *data = later + frame_size(later);
    const unsigned char *headers = c->call_count ? later : request;
    uint32_t stream = htonl(2 * c->call_count++ + 1);
    memcpy(append(c, headers, frame_size(headers)) + 5, &stream, 4);
    memcpy(append(c, data, frame_size(data)) + 5, &stream, 4);
}

// Returns whether the answer is complete.
static bool read_http1(struct connection *c, int status) {
    char *text = (char *)c->in;
    text[c->in_count] = 0;
    const char *end = strstr(text, "\r\n\r\n");
    if (!end) return false;
    const char *length = strcasestr(text, "\r\ncontent-length:");
    if (atoi(text + strlen("HTTP/1.1")) != status) errx(1, "expected %d, got:\n%s", status, text);
    // CouchDB sends its pages in chunks. Their JSON cannot end like the last chunk.
    if (!length && strcmp(text + c->in_count - strlen(LAST_CHUNK), LAST_CHUNK)) return false;
    if (length && c->in_count < end + 4 - text + strtoul(strchr(length, ':') + 1, NULL, 10)) return false;
    body_bytes += c->in_count - (end + 4 - text);
    c->in_count = 0;
    return true;
}

// Returns whether the answer is complete. Acknowledges settings and pings.
static bool read_grpc(struct connection *c) {
    bool is_complete = false;
    while (c->in_count >= FRAME_HEAD && c->in_count >= frame_size(c->in)) {
        size_t size = frame_size(c->in);
        int kind = c->in[3], flags = c->in[4];
        if (kind == GOAWAY || kind == RST_STREAM) errx(1, "the server has ended a call");
        if (kind == SETTINGS && !(flags & ACK)) append(c, "\0\0\0\4\1\0\0\0\0", FRAME_HEAD);
        if (kind == PING && !(flags & ACK)) append(c, c->in, size)[4] = ACK;
        if (kind == DATA) {
            c->has_message = true;
            body_bytes += size - FRAME_HEAD;
            c->window_bytes += size - FRAME_HEAD;
        }
        if (c->window_bytes >= 1 << 20) {
            append(c, ANOTHER_MEBIBYTE, sizeof ANOTHER_MEBIBYTE - 1);
            c->window_bytes -= 1 << 20;
        }
        if (kind == HEADERS && flags & END_STREAM) {
            if (!c->has_message) errx(1, "the server has refused a call");
            c->has_message = false;
            is_complete = true;
        }
        memmove(c->in, c->in + size, c->in_count -= size);
    }
    return is_complete;
}

static void send_next(struct connection *c, unsigned char *digits, long long number) {
    const unsigned char *request = requests + number % request_count * request_bytes;
    for (int index = DIGITS - 1; digits && index >= 0; index--, number /= 10) digits[index] = '0' + number % 10;
    append_request(c, request);
    flush(c);
}

int main(int count, char **arguments) {
    if (count != 9) errx(2, "expected 8 arguments: see load.c");
    is_grpc = !strcmp(arguments[1], "grpc");
    struct sockaddr_in address = {AF_INET, htons(atoi(arguments[2])), {htonl(INADDR_LOOPBACK)}, {0}};
    int connection_count = atoi(arguments[3]), status = atoi(arguments[5]), poller = epoll_create1(0), yes = 1;
    long long number = atoll(arguments[6]), answer_count = 0;
    if (connection_count < 1 || connection_count > MAX_CONNECTIONS) errx(2, "1 to %d connections", MAX_CONNECTIONS);
    request_count = atol(arguments[7]);
    request_bytes = atol(arguments[8]);
    requests = calloc(request_count, request_bytes);
    if (!request_count || !requests || fread(requests, request_bytes, request_count, stdin) != request_count) {
        errx(2, "cannot read %zu requests of %zu bytes", request_count, request_bytes);
    }
    unsigned char *digits = memmem(requests, request_bytes, "############", DIGITS);

    for (struct connection *c = connections; c < connections + connection_count; c++) {
        c->socket = socket(AF_INET, SOCK_STREAM, 0);
        if (connect(c->socket, (struct sockaddr *)&address, sizeof address)) err(1, "connect");
        if (setsockopt(c->socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes)) err(1, "setsockopt");
        if (epoll_ctl(poller, EPOLL_CTL_ADD, c->socket, &(struct epoll_event){EPOLLIN, {.ptr = c}})) err(1, "epoll");
        if (is_grpc) append(c, GREETING, sizeof GREETING - 1);
    }
    long long end = milliseconds() + atoll(arguments[4]);
    for (int index = 0; index < connection_count; index++) send_next(&connections[index], digits, number++);
    for (long long left; (left = end - milliseconds()) > 0;) {
        struct epoll_event events[MAX_CONNECTIONS];
        int event_count = epoll_wait(poller, events, MAX_CONNECTIONS, left);
        for (int index = 0; index < event_count; index++) {
            struct connection *c = events[index].data.ptr;
            ssize_t got = read(c->socket, c->in + c->in_count, MAX_BYTES - c->in_count);
            if (got <= 0) errx(1, "the server has closed a connection, or its answer exceeds %d bytes", MAX_BYTES);
            c->in_count += got;
            if (is_grpc ? read_grpc(c) : read_http1(c, status)) {
                answer_count++;
                send_next(c, digits, number++);
            }
            flush(c);
        }
    }
    printf("%lld %zu\n", answer_count, body_bytes);
}
