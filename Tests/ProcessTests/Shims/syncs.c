// Preloaded into a node. Appends one byte to the file $SYNC_LOG for each sync of a file or a directory.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int counted(long call, int file) {
    int log = open(getenv("SYNC_LOG"), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (log < 0 || write(log, ".", 1) != 1) abort();
    close(log);
    return (int)syscall(call, file);
}

int fsync(int file) { return counted(SYS_fsync, file); }

int fdatasync(int file) { return counted(SYS_fdatasync, file); }
