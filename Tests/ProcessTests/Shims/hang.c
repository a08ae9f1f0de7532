// Lets the disk of a process hang that preloads this library: no sync returns while the file HANG_FILE exists. A sync
// that waits appends one byte to that file.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void hang(void) {
    const char *path = getenv("HANG_FILE");
    int file = path ? open(path, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
    if (file < 0) return;
    if (write(file, "x", 1) != 1) abort();
    close(file);
    // Shorter pauses could take so much processor time that the thread counts as working.
    while (access(path, F_OK) == 0) usleep(25000);
}

int fsync(int descriptor) {
    hang();
    return (int)syscall(SYS_fsync, descriptor);
}

int fdatasync(int descriptor) {
    hang();
    return (int)syscall(SYS_fdatasync, descriptor);
}
