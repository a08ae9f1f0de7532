// Preloaded into each node. Counts statements and bytes written to files, and takes commands on the socket `probe`
// in the working directory. callgrind_control would need ptrace to wake an idle node.
//
// A command is one byte: `i` slows the time and starts the instrumentation, `z` zeroes the profile, and `d` dumps it.
// The answer is both counts since the last command, as two native 64-bit integers.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <valgrind/callgrind.h>

void slow_time(void);

static _Atomic uint64_t statement_count, byte_count;
static int (*real_step)(sqlite3_stmt *);
static ssize_t (*real_pwrite)(int, const void *, size_t, off64_t);

// A statement takes a step for each row. Only the first step counts.
int sqlite3_step(sqlite3_stmt *statement) {
    if (!sqlite3_stmt_busy(statement)) statement_count++;
    return real_step(statement);
}

ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t offset) {
    ssize_t written = real_pwrite(file, bytes, count, offset);
    if (written > 0) byte_count += (uint64_t)written;
    return written;
}

static void require(int holds, const char *what) {
    if (holds) return;
    perror(what);
    _exit(1);
}

static void *serve(void *unused) {
    (void)unused;
    struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "probe"};
    int script = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    require(connect(script, (struct sockaddr *)&address, sizeof address) == 0, "probe: connect");
    for (char command; read(script, &command, 1) == 1;) {
        uint64_t counts[] = {atomic_exchange(&statement_count, 0), atomic_exchange(&byte_count, 0)};
        if (command == 'i') {
            slow_time();
            CALLGRIND_START_INSTRUMENTATION;
        }
        if (command == 'z') CALLGRIND_ZERO_STATS;
        if (command == 'd') CALLGRIND_DUMP_STATS;
        require(write(script, counts, sizeof counts) == sizeof counts, "probe: write");
    }
    // The script has ended.
    _exit(1);
}

__attribute__((constructor)) static void start(void) {
    real_step = dlsym(RTLD_NEXT, "sqlite3_step");
    real_pwrite = dlsym(RTLD_NEXT, "pwrite64");
    // Valgrind's launcher loads this library too.
    if (strcmp(program_invocation_short_name, "auto-cluster-sync") != 0) return;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_t thread;
    require(pthread_create(&thread, NULL, serve, NULL) == 0, "probe: pthread_create");
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}
