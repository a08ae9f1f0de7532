#ifndef CRAWLIMITS_H
#define CRAWLIMITS_H

#include <poll.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Loops in C over this machine's kernel and libzmq: the limits that transports are compared with. All functions block,
/// and are for one thread at a time. Rates are measured in wall time with CLOCK_MONOTONIC. A failed
/// function returns a negative errno, or -zmq_errno for libzmq.

/// NULL in a program without libzmq, which must call no other `rl_zmq_` function.
const char *rl_zmq_version(void);

/// Rows that go into an empty database of the store, with the store's settings and durable commits.
typedef struct rl_inserts {
    const char *path;
    uint32_t rows_per_commit;
    /// The loop ends after this many rows, or after this time.
    uint64_t max_rows;
    double max_seconds;
} rl_inserts;

/// Inserts todos and their stamps, with growing keys and times. Looks nothing up, and computes no hash. Returns the rows per second, or the negated
/// result code of SQLite.
double rl_sqlite_inserts(const rl_inserts *inserts);

/// A connection to a database of the store, with the store's settings. Its functions return SQLite's result codes.
typedef struct rl_database rl_database;

/// Sets `opened` only after a success. `rl_close` frees it.
int rl_open(const char *path, rl_database **opened);
void rl_close(rl_database *database);

/// Inserts the next `count` todos as `rl_sqlite_inserts` does, in one durable transaction.
int rl_commit(rl_database *database, uint32_t count);

/// Looks up `count` todos in one transaction, and stores whether each one exists.
int rl_find(rl_database *database, const int64_t *ids, size_t count, bool *found);

/// Messages from one sender to `receivers` receivers, on two threads: one sends, the other receives for all receivers.
/// Each message begins with its number and is padded to `payload_bytes`, which are at least 8.
typedef struct rl_flow {
    /// At most RL_MAX_RECEIVERS.
    uint32_t receivers;
    uint32_t payload_bytes;
    /// Maximum number of sent messages that the slowest receiver has not counted; at least 1. After 100 ms without
    /// progress the sender takes the missing messages for lost and goes on.
    uint32_t window;
    /// Datagrams: each is sealed with XChaCha20-Poly1305 and opened again. libzmq: CURVE.
    int is_sealed;
    /// How long the sender sends.
    double seconds;
} rl_flow;

#define RL_MAX_RECEIVERS 64

/// The result of an rl_flow.
typedef struct rl_flow_result {
    /// From the first sent message to the last arrival.
    double seconds;
    /// Number of sent messages, each meant for all receivers.
    uint64_t handed;
    /// Messages of the receiver with fewest, and of all together.
    uint64_t least, total;
} rl_flow_result;

/// Sends with sendmmsg and receives with recvmmsg, in batches of 64 on unconnected sockets, one datagram for each
/// message and receiver. The threads run on two cores if there are two. Requests receive buffers of 4 MiB. Returns 0 or
/// a negative errno.
int rl_datagram_flow(const rl_flow *flow, rl_flow_result *result);

/// Sends single messages with zmq_send over TCP, from a PUB to one SUB per receiver. There are no high-water marks, so
/// that nothing is lost. Returns 0 or -errno.
int rl_zmq_broadcast_flow(const rl_flow *flow, rl_flow_result *result);

/// The same from a DEALER to a ROUTER. `receivers` must be 1.
int rl_zmq_unicast_flow(const rl_flow *flow, rl_flow_result *result);

/// Writes chunks of `chunk_bytes` into one TCP connection for `seconds`; the other end reads at most as many at once.
/// Stores the number of bytes read, and the time from the first write to the last read. Returns 0 or a negative errno.
int rl_tcp_stream(uint32_t chunk_bytes, double seconds, uint64_t *bytes, double *taken);

/// Sends a datagram to another thread and back, repeatedly for `seconds`. Stores the microseconds of each round trip in
/// `samples`, at most `capacity`. Returns their number or a negative errno.
int64_t rl_datagram_round_trips(uint32_t payload_bytes, double seconds, double *samples, size_t capacity);

/// The same with `payload_bytes` each way on one TCP connection with TCP_NODELAY.
int64_t rl_tcp_round_trips(uint32_t payload_bytes, double seconds, double *samples, size_t capacity);

/// The same with a message from a DEALER to a ROUTER and back. `is_sealed`: with CURVE.
int64_t rl_zmq_round_trips(uint32_t payload_bytes, int is_sealed, double seconds, double *samples, size_t capacity);

// Network namespaces for an emulated network.

/// Starts `program command subcommand argument` in a new session and a new network namespace. If this process may not
/// make one, the program also gets a user namespace in which it is root. Returns its pid. `*lifeline` is a socket, the other
/// end of its standard input.
int ns_start(const char *program, const char *command, const char *subcommand, const char *argument, int *lifeline);

/// Moves the calling thread into a new network namespace, and returns a descriptor of it.
int ns_create(void);

/// Moves the calling thread into a network namespace. Its new sockets and processes belong there.
int ns_enter(int space);

/// Gives the calling thread's namespace its loopback interface, and a TUN device with this IPv4 address.
/// Returns the device's descriptor, which does not block.
int ns_open_device(uint32_t address);

/// Adds the default route through that device, with this congestion control for TCP. Unlike the namespace's sysctl, a
/// route may name one that is not in `tcp_allowed_congestion_control`. An unknown name gives -EINVAL.
int ns_add_route(const char *congestion);

/// poll(2) with a timeout in nanoseconds.
int ns_poll(struct pollfd *entries, int count, int64_t nanoseconds);

#endif
