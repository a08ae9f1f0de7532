#ifndef CSOCKETS_H
#define CSOCKETS_H

#include <stdint.h>

/// System calls that Swift cannot reach through Glibc: recvmmsg, sendmmsg, accept4 and eventfd, which need _GNU_SOURCE,
/// and code that casts between the types of the sockaddr family. No function keeps state or allocates, and only cs_wait
/// and cs_poller_wait block.

/// The most datagrams in one call of cs_receive or cs_send.
#define CS_BATCH 64

/// One datagram. `host` is in network order, and IPv4 uses only its first four bytes; `port` is in host order.
typedef struct cs_datagram {
    void *data;
    uint32_t length;
    uint8_t host[16];
    uint8_t host_length;
    uint8_t is_truncated;
    uint16_t port;
} cs_datagram;

/// Opens and binds a non-blocking UDP socket. For `port` 0 the system chooses one, and `*bound_port` returns it.
/// Requests `receive_bytes` of receive buffer, above the system's limit if the process has the right. Returns the
/// descriptor or -errno.
int cs_bind_datagram(const uint8_t *host, uint8_t host_length, uint16_t port, int receive_bytes, uint16_t *bound_port);

/// Opens, binds and listens on a non-blocking TCP socket with SO_REUSEADDR. `receive_bytes` is the receive buffer of
/// accepted connections. Listens at once, so that a second listener on the port fails: two sockets with SO_REUSEADDR
/// can both bind while neither listens. Returns the descriptor or -errno.
int cs_listen_stream(const uint8_t *host, uint8_t host_length, uint16_t port, int receive_bytes, uint16_t *bound_port);

/// Receives the waiting datagrams, at most `count`, without blocking. Every `data` must have room for `capacity` bytes;
/// `length` returns the received size. Returns the number of datagrams, or -errno.
int cs_receive(int descriptor, cs_datagram *datagrams, unsigned count, uint32_t capacity);

/// Sends `count` datagrams without blocking. `as_v6` means that the socket is an IPv6 one and IPv4 destinations must be
/// mapped. Returns the number sent, or -errno when the first one fails.
int cs_send(int descriptor, const cs_datagram *datagrams, unsigned count, int as_v6);

/// Returns a non-blocking eventfd, or -errno.
int cs_event(void);

/// Waits until `descriptor` is readable (with `wants_write` also writable), until `event` is signalled, or for
/// `timeout_ns` nanoseconds; a negative timeout waits without limit. Returns bits: 1 readable, 2 writable, 4 error on
/// the socket, 8 event; or -errno.
int cs_wait(int descriptor, int event, int wants_write, int64_t timeout_ns);

/// One ready descriptor: the tag it was added with, and the bits 1 readable, 2 writable, 4 error.
typedef struct cs_ready {
    uint64_t tag;
    int bits;
} cs_ready;

/// Returns an epoll descriptor, or -errno.
int cs_poller(void);

/// Adds `descriptor` to a poller, level-triggered, to wait until it is readable and, with `wants_write`, also writable.
/// Returns 0 or -errno.
int cs_poller_add(int poller, int descriptor, uint64_t tag, int wants_write);

/// Changes the events to wait for. Returns 0 or -errno.
int cs_poller_change(int poller, int descriptor, uint64_t tag, int wants_read, int wants_write);

/// Removes `descriptor`, which must still be open.
void cs_poller_remove(int poller, int descriptor);

/// Waits `timeout_ns` nanoseconds at most; a negative timeout waits without limit. Returns the number of filled entries
/// in `ready`, or -errno.
int cs_poller_wait(int poller, cs_ready *ready, int capacity, int64_t timeout_ns);

/// Starts to connect a non-blocking TCP socket, from the host `from` if `from_length` is not 0. Returns the descriptor
/// or -errno.
int cs_connect_stream(const uint8_t *host, uint8_t host_length, uint16_t port, const uint8_t *from, uint8_t from_length);

/// Accepts one waiting connection as a non-blocking socket that sends small writes at once. Returns the descriptor or
/// -errno; -EAGAIN when no connection waits.
int cs_accept_stream(int listener);

/// Makes the socket send small writes at once (TCP_NODELAY).
void cs_set_no_delay(int descriptor);

/// Breaks a TCP connection when sent bytes stay unacknowledged, or the peer's window stays closed, for this long
/// (TCP_USER_TIMEOUT).
void cs_limit_unacknowledged(int descriptor, unsigned milliseconds);

/// The address of the other side of a TCP connection. Returns the length of the host, or 0 when there is no address.
int cs_peer_address(int descriptor, uint8_t *host, uint16_t *port);

/// The address of this side of a TCP connection. Returns the length of the host, or 0 when there is no address.
int cs_own_address(int descriptor, uint8_t *host, uint16_t *port);

/// Returns the local port of a socket, or 0 when the descriptor is not a socket with a port.
uint16_t cs_own_port(int descriptor);

/// Returns the pending error of a socket and clears it.
int cs_take_error(int descriptor);

/// Protects the memory of this process from core dumps and from other processes of the same user. Uses PR_SET_DUMPABLE;
/// Swift cannot call prctl(2) itself, because it is variadic. Returns 0 or -errno.
int cs_hide_memory(void);

/// Finds the local address from which this machine would send to `host`, which has 4 or 16 bytes. Sends no packet.
/// Writes up to 16 bytes to `source` and returns their number, or 0 when there is no route.
int cs_source_address(const uint8_t *host, int host_length, uint16_t port, uint8_t *source);

/// Finds the device and the inode number of a file. Does not ask for times, as stat(2) does: since Linux 6.13 the next write after
/// such a question must store a new time, which costs each fdatasync another request to the disk. Returns 0 or -errno.
int cs_file_identity(const char *path, uint64_t *device, uint64_t *number);

/// The size of a file; 0 if there is none. Like `cs_file_identity`, this does not ask for the times of the file.
int64_t cs_file_size(const char *path);

/// Opens a file with O_PATH. Closing such a descriptor releases no record lock of the process. Returns -1 on failure.
int cs_open_path(const char *path);

/// Makes a timer whose descriptor becomes readable when it expires. Returns the descriptor or -errno.
int cs_timer_create(void);

/// Lets the timer expire once, after this time, in place of any earlier setting. `nanoseconds` must be above 0.
void cs_timer_set(int timer, int64_t nanoseconds);

/// Sets M_MMAP_THRESHOLD and M_TRIM_THRESHOLD of mallopt(3) for the whole process.
void cs_set_heap_thresholds(int mmap_bytes, int trim_bytes);

#endif
