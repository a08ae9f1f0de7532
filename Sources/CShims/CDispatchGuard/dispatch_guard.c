// While work waits, libdispatch opens /proc/TID/stat of its threads once a second, and ends the process if that fails
// (_dispatch_workq_count_runnable_workers). A node must outlive a lack of descriptors. The executable is linked with
// --wrap=open, so this reaches the static libdispatch of a release build, and no shared library.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>

int __real_open(const char *path, int flags, ...);

int __wrap_open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    int descriptor = __real_open(path, flags, mode);
    if (descriptor >= 0 || (errno != EMFILE && errno != ENFILE) || flags != (O_RDONLY | O_NONBLOCK)) return descriptor;
    // No descriptor has this number. The read fails, and libdispatch counts the thread as blocked.
    return fnmatch("/proc/[0-9]*/stat", path, FNM_PATHNAME) == 0 ? INT_MAX : descriptor;
}
