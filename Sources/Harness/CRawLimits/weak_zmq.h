#ifndef WEAK_ZMQ_H
#define WEAK_ZMQ_H

#include <stddef.h>

// The part of libzmq 4's ABI that the loops use. The functions are weak, so this module needs neither libzmq's header
// nor the library. They exist in a program that links `TransportZMQ`, and are NULL in any other.

enum { ZMQ_PUB = 1, ZMQ_SUB = 2, ZMQ_DEALER = 5, ZMQ_ROUTER = 6 };
enum { ZMQ_DONTWAIT = 1, ZMQ_SNDMORE = 2, ZMQ_POLLIN = 1 };
enum { ZMQ_SUBSCRIBE = 6, ZMQ_LINGER = 17, ZMQ_SNDHWM = 23, ZMQ_RCVHWM = 24, ZMQ_RCVTIMEO = 27, ZMQ_SNDTIMEO = 28 };
enum { ZMQ_LAST_ENDPOINT = 32 };
enum { ZMQ_CURVE_SERVER = 47, ZMQ_CURVE_PUBLICKEY = 48, ZMQ_CURVE_SECRETKEY = 49, ZMQ_CURVE_SERVERKEY = 50 };

typedef struct { _Alignas(void *) unsigned char bytes[64]; } zmq_msg_t;
typedef struct { void *socket; int descriptor; short events, revents; } zmq_pollitem_t;

#define WEAK __attribute__((weak))
WEAK void zmq_version(int *major, int *minor, int *patch);
WEAK int zmq_errno(void);
WEAK int zmq_curve_keypair(char *public_key, char *secret_key);
WEAK void *zmq_ctx_new(void);
WEAK int zmq_ctx_term(void *context);
WEAK void *zmq_socket(void *context, int type);
WEAK int zmq_close(void *socket);
WEAK int zmq_setsockopt(void *socket, int option, const void *value, size_t bytes);
WEAK int zmq_getsockopt(void *socket, int option, void *value, size_t *bytes);
WEAK int zmq_bind(void *socket, const char *address);
WEAK int zmq_connect(void *socket, const char *address);
WEAK int zmq_send(void *socket, const void *buffer, size_t bytes, int flags);
WEAK int zmq_recv(void *socket, void *buffer, size_t bytes, int flags);
WEAK int zmq_poll(zmq_pollitem_t *items, int count, long timeout);
WEAK int zmq_msg_init(zmq_msg_t *message);
WEAK int zmq_msg_close(zmq_msg_t *message);
WEAK int zmq_msg_send(zmq_msg_t *message, void *socket, int flags);
WEAK int zmq_msg_recv(zmq_msg_t *message, void *socket, int flags);
WEAK int zmq_msg_more(const zmq_msg_t *message);
WEAK void *zmq_msg_data(zmq_msg_t *message);
WEAK size_t zmq_msg_size(const zmq_msg_t *message);

#endif
