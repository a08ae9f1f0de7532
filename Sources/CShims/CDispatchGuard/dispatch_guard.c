// While work waits, libdispatch opens /proc/TID/stat of its threads once a second, and ends the process if that fails
// (_dispatch_workq_count_runnable_workers). A node and its host program must outlive a lack of descriptors. So this
// replaces the C library's `open` in the whole process, and changes only the result of that one call.

// With either, glibc's header defines open itself.
#undef _FORTIFY_SOURCE
#undef _FILE_OFFSET_BITS
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>

// Weak, so that a program with an `open` of its own still links. On 64-bit systems, open64 is the same function.
__attribute__((weak)) int open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    int descriptor = open64(path, flags, mode);
    if (descriptor >= 0 || (errno != EMFILE && errno != ENFILE) || flags != (O_RDONLY | O_NONBLOCK)) return descriptor;
    // No descriptor has this number. The read fails, and libdispatch counts the thread as blocked.
    return fnmatch("/proc/[0-9]*/stat", path, FNM_PATHNAME) == 0 ? INT_MAX : descriptor;
}
