// Slows the clocks and timeouts of a node, as callgrind slows its code. Otherwise heartbeats and repetitions would fall
// into most requests, and more of them on a busy machine.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <sys/epoll.h>
#include <sys/time.h>
#include <sys/timerfd.h>

// The C library's function of this name.
#define REAL(name) ({ static typeof(&name) real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

enum { FACTOR = 200, SECOND = 1000000000, MAX_DESCRIPTORS = 4096 };

// For each clock, the nanoseconds from which it is slow; 0 until then.
static _Atomic int64_t starts[CLOCK_BOOTTIME + 1];
static clockid_t timer_clocks[MAX_DESCRIPTORS];

static int64_t nanoseconds(struct timespec time) { return time.tv_sec * SECOND + time.tv_nsec; }
static struct timespec timespec(int64_t time) { return (struct timespec){time / SECOND, time % SECOND}; }
static int64_t start_of(clockid_t clock) { return clock >= 0 && clock <= CLOCK_BOOTTIME ? starts[clock] : 0; }
static bool is_slow(void) { return starts[CLOCK_MONOTONIC] != 0; }

// Takes effect half a second later, so that no thread sees a clock go back.
void slow_time(void) {
    for (clockid_t clock = 0; clock <= CLOCK_BOOTTIME; clock++) {
        struct timespec now;
        if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID) continue;
        if (REAL(clock_gettime)(clock, &now) == 0) starts[clock] = nanoseconds(now) + SECOND / 2;
    }
}

// Stretches the part of `time` that lies after `start`. A time a day later never comes, and could overflow.
static struct timespec stretched(struct timespec time, int64_t start) {
    if (!is_slow() || time.tv_sec > start / SECOND + 86400 || nanoseconds(time) <= start) return time;
    return timespec(start + (nanoseconds(time) - start) * FACTOR);
}

static int stretched_milliseconds(int count) {
    return is_slow() && count > 0 && count < INT_MAX / FACTOR ? count * FACTOR : count;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = REAL(clock_gettime)(clock, time);
    int64_t start = start_of(clock), passed = nanoseconds(*time) - start;
    if (result == 0 && start && passed > 0) *time = timespec(start + passed / FACTOR);
    return result;
}

int gettimeofday(struct timeval *time, void *zone) {
    (void)zone;
    struct timespec now;
    int result = clock_gettime(CLOCK_REALTIME, &now);
    TIMESPEC_TO_TIMEVAL(time, &now);
    return result;
}

int timerfd_create(clockid_t clock, int flags) {
    int timer = REAL(timerfd_create)(clock, flags);
    if (timer >= 0 && timer < MAX_DESCRIPTORS) timer_clocks[timer] = clock;
    return timer;
}

int timerfd_settime(int timer, int flags, const struct itimerspec *value, struct itimerspec *old) {
    bool is_absolute = flags & TFD_TIMER_ABSTIME && timer >= 0 && timer < MAX_DESCRIPTORS;
    int64_t start = is_absolute ? start_of(timer_clocks[timer]) : 0;
    struct itimerspec slow = {stretched(value->it_interval, 0), stretched(value->it_value, start)};
    return REAL(timerfd_settime)(timer, flags, &slow, old);
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    // A condition does not tell its clock, but no machine has run for thirty years.
    clockid_t clock = deadline->tv_sec > 1000000000 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    struct timespec slow = stretched(*deadline, start_of(clock));
    return pthread_cond_clockwait(condition, mutex, clock, &slow);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    struct timespec slow = stretched(*deadline, start_of(CLOCK_REALTIME));
    return REAL(sem_timedwait)(semaphore, &slow);
}

int ppoll(struct pollfd *files, nfds_t count, const struct timespec *timeout, const sigset_t *signals) {
    struct timespec slow = timeout ? stretched(*timeout, 0) : timespec(0);
    return REAL(ppoll)(files, count, timeout ? &slow : NULL, signals);
}

int poll(struct pollfd *files, nfds_t count, int timeout) {
    return REAL(poll)(files, count, stretched_milliseconds(timeout));
}

int epoll_wait(int poller, struct epoll_event *events, int count, int timeout) {
    return REAL(epoll_wait)(poller, events, count, stretched_milliseconds(timeout));
}
