// Replaces four functions that libzmq (4.3.4, 4.3.5) calls, since no option of libzmq keeps a peer from ending the
// process or filling its memory. They differ from the originals only on the I/O thread of a guarded context.
// Sources/TransportZMQ/DESIGN.md has the reasons, under "The guard".

// With it, glibc's header defines recv itself.
#undef _FORTIFY_SOURCE
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "../CLibZMQ/guard.h"

/// Of ZMTP 3 (RFC 23): the size of the greeting, and the flags of a frame.
enum { greeting_bytes = 64, flag_more = 1, flag_long = 2 };

/// A rationed connection may send `ration_bytes` at once, and a byte more each millisecond. A frame counts
/// `frame_cost` besides its own bytes. A CURVE handshake with a hello takes a quarter of the ration. Pings and their
/// answers take 50 bytes a second.
enum { ration_bytes = 4096, frame_cost = 32 };

/// Where the next byte of a connection belongs. `unknown`: the thread has never waited for this descriptor.
enum place { unknown, unread, in_greeting, at_flags, in_size, in_body, ended };

typedef struct {
    /// Bytes of the greeting or of the body that are still to come; while in the size, its value so far.
    uint64_t left;
    /// When the ration was last refilled, in milliseconds.
    int64_t refilled;
    int32_t ration;
    uint8_t place;
    uint8_t size_bytes_left;
    /// How much of the name of the property "Identity" the last bytes were.
    uint8_t matched;
    /// Counts up to 2.
    uint8_t frame_count;
} connection;

/// By descriptor. Each I/O thread has its own table, which `table_key` frees at the thread's end.
static _Thread_local connection *table;
static _Thread_local size_t table_count;
static pthread_key_t table_key;

static void make_table_key(void) {
    if (pthread_key_create(&table_key, free) != 0) abort();
}

static bool is_guarded_thread(void) {
    static _Thread_local enum { unasked, no, yes } answer;
    if (answer == unasked) {
        // libzmq names its thread before that thread's first call of any function here.
        char name[16] = "";
        prctl(PR_GET_NAME, name, 0, 0, 0);
        answer = strcmp(name, ZMQ_GUARD_THREAD) == 0 ? yes : no;
    }
    return answer == yes;
}

/// Forgets an earlier connection with this descriptor. Returns false without memory.
static bool begin_connection(size_t descriptor) {
    if (descriptor >= table_count) {
        static pthread_once_t once = PTHREAD_ONCE_INIT;
        pthread_once(&once, make_table_key);
        size_t count = 2 * descriptor + 64;
        connection *larger = realloc(table, count * sizeof *table);
        if (larger == NULL) return false;
        memset(larger + table_count, 0, (count - table_count) * sizeof *table);
        table = larger;
        table_count = count;
        pthread_setspecific(table_key, table);
    }
    table[descriptor] = (connection){.place = unread, .left = greeting_bytes};
    return true;
}

// MARK: Errors of a connection that libzmq does not read

int epoll_ctl(int poller, int operation, int descriptor, struct epoll_event *event) {
    struct epoll_event once;
    if (operation != EPOLL_CTL_DEL && descriptor >= 0 && is_guarded_thread()) {
        if (operation == EPOLL_CTL_ADD && !begin_connection((size_t)descriptor)) return -1;
        // epoll reports an error even to one who waits for nothing. `epoll_wait` hides it, so it must not repeat.
        if (event->events == 0) {
            once = (struct epoll_event){.events = EPOLLET, .data = event->data};
            event = &once;
        }
    }
    return (int)syscall(SYS_epoll_ctl, poller, operation, descriptor, event);
}

/// Hides errors. A broken connection is readable and writable too, so libzmq finds the error with its next call.
int epoll_wait(int poller, struct epoll_event *events, int capacity, int timeout) {
    int count = epoll_pwait(poller, events, capacity, timeout, NULL);
    if (count > 0 && is_guarded_thread())
        for (int index = 0; index < count; index++) events[index].events &= ~(uint32_t)(EPOLLERR | EPOLLHUP);
    return count;
}

// MARK: What a connection sends

/// Whether another frame may begin.
static bool has_ration(connection *state, int descriptor) {
    if (state->ration > 0) return true;
    int mark = 0;
    socklen_t length = sizeof mark;
    if (getsockopt(descriptor, IPPROTO_TCP, TCP_KEEPCNT, &mark, &length) != 0 || mark != ZMQ_GUARD_RATIONED) {
        state->ration = INT32_MAX;
        return true;
    }
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    int64_t now = (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
    int64_t ration = state->refilled == 0 ? ration_bytes : state->ration + (now - state->refilled);
    state->ration = ration > ration_bytes ? ration_bytes : (int32_t)ration;
    state->refilled = now;
    return state->ration > 0;
}

/// Whether libzmq takes a greeting with this byte for one of ZMTP 3. Older versions have other frames.
static bool fits_greeting(uint64_t offset, uint8_t byte) {
    switch (offset) {
    case 0: return byte == 0xff;
    case 9: return (byte & 1) != 0;
    case 10: return byte >= 3;
    default: return true;
    }
}

/// Renames the property "Identity" in a part of the first frame, so that libzmq ignores it.
static void hide_identity(connection *state, uint8_t *bytes, size_t count) {
    static const uint8_t name[] = {8, 'I', 'd', 'e', 'n', 't', 'i', 't', 'y'};
    for (size_t index = 0; index < count; index++) {
        state->matched = bytes[index] == name[state->matched] ? state->matched + 1 : bytes[index] == name[0];
        if (state->matched == sizeof name) {
            bytes[index] = '_';
            state->matched = 0;
        }
    }
}

/// Follows the frames in `bytes`, and changes them in place. Returns how many bytes libzmq may have: fewer than `count`
/// if the connection must end.
static size_t examine(connection *state, int descriptor, uint8_t *bytes, size_t count) {
    size_t index = 0;
    while (index < count) {
        switch (state->place) {
        case in_greeting:
            if (!fits_greeting(greeting_bytes - state->left, bytes[index])) return index;
            index++;
            if (--state->left == 0) state->place = at_flags;
            break;
        case at_flags:
            if (!has_ration(state, descriptor)) return index;
            state->ration -= frame_cost;
            if (state->frame_count < 2) state->frame_count++;
            state->size_bytes_left = bytes[index] & flag_long ? 8 : 1;
            bytes[index++] &= (uint8_t)~flag_more;
            state->place = in_size;
            break;
        case in_size:
            state->left = state->left << 8 | bytes[index++];
            if (--state->size_bytes_left > 0) break;
            // libzmq ends a connection that announces more than ZMQ_MAXMSGSIZE.
            state->ration -= state->left > 1 << 30 ? 1 << 30 : (int32_t)state->left;
            state->place = state->left > 0 ? in_body : at_flags;
            break;
        case in_body: {
            size_t part = state->left < count - index ? (size_t)state->left : count - index;
            if (state->frame_count == 1) hide_identity(state, bytes + index, part);
            index += part;
            state->left -= part;
            if (state->left == 0) state->place = at_flags;
            break;
        }
        default: return index;
        }
    }
    return count;
}

ssize_t recv(int descriptor, void *bytes, size_t capacity, int flags) {
    // Only a guarded thread has a table.
    connection *state = (size_t)descriptor < table_count ? &table[descriptor] : NULL;
    if (state == NULL || state->place == unknown) return recvfrom(descriptor, bytes, capacity, flags, NULL, NULL);
    if (state->place == ended) return 0;
    if (state->place == unread) {
        // libzmq reads before it sends its greeting. A node of another transport needs that to name the fault.
        state->place = in_greeting;
        errno = EAGAIN;
        return -1;
    }
    ssize_t count = recvfrom(descriptor, bytes, capacity, flags, NULL, NULL);
    if (count <= 0) return count;
    size_t allowed = examine(state, descriptor, bytes, (size_t)count);
    if (allowed < (size_t)count) {
        state->place = ended;
        // Keeps the descriptor readable, so that libzmq comes for the end.
        shutdown(descriptor, SHUT_RD);
    }
    return (ssize_t)allowed;
}

typedef int open_box(uint8_t *, const uint8_t *, unsigned long long, const uint8_t *, const uint8_t *);
static open_box *real_open_box;

static void find_open_box(void) { real_open_box = (open_box *)dlsym(RTLD_NEXT, "crypto_box_open_easy_afternm"); }

/// libsodium's function, with which libzmq decrypts each frame after the handshake and nothing else. The first byte of
/// the result has the flags of the frame (RFC 26).
int crypto_box_open_easy_afternm(uint8_t *plain, const uint8_t *box, unsigned long long box_bytes, const uint8_t *nonce,
                                 const uint8_t *key) {
    enum { tag_bytes = 16 };
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, find_open_box);
    int code = real_open_box == NULL ? -1 : real_open_box(plain, box, box_bytes, nonce, key);
    if (code == 0 && box_bytes > tag_bytes && is_guarded_thread()) plain[0] &= (uint8_t)~flag_more;
    return code;
}
