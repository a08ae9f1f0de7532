// The marks by which `TransportZMQ` tells CZMQGuard/zmq_guard.c what to guard.

/// ZMQ_THREAD_NAME_PREFIX of a guarded context, and the name that libzmq gives its I/O thread then.
#define ZMQ_GUARD_PREFIX 7946
#define ZMQ_GUARD_THREAD "7946/ZMQbg/IO/0"

/// TCP_KEEPCNT of a connection that may send only little. Any other value lifts that limit.
#define ZMQ_GUARD_RATIONED 113
