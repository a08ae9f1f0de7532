// Holds up the driver of a process that preloads this library: no timer is set while the file STUCK_FILE exists.
// The timers of NIO and Dispatch do not block, and go on.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

int timerfd_settime(int timer, int flags, const struct itimerspec *setting, struct itimerspec *old) {
    const char *path = fcntl(timer, F_GETFL) & O_NONBLOCK ? NULL : getenv("STUCK_FILE");
    while (path && access(path, F_OK) == 0) usleep(25000);
    return (int)syscall(SYS_timerfd_settime, timer, flags, setting, old);
}
