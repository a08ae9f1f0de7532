// Preloaded into a node. Models a disk that loses writes, as Linux shows it: the page cache keeps the bytes, the next
// sync reports the loss once, and nobody writes those pages again.
//
// The files NAME.db and NAME.db-wal stand for the cache, and their copies with the suffix .disk for the disk. The disk
// fails for each path that ends with the text in the file $FAULT_FILE.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { DESCRIPTOR_COUNT = 4096 };
static bool has_lost[DESCRIPTOR_COUNT];

static bool ends_with(const char *text, const char *end) {
    return strlen(text) >= strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

static void find_path(int file, char path[PATH_MAX]) {
    char link[32];
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t count = readlink(link, path, PATH_MAX - sizeof ".disk");
    path[count < 0 ? 0 : count] = 0;
}

static bool fails(int file) {
    char path[PATH_MAX], end[PATH_MAX] = {0};
    int fault = open(getenv("FAULT_FILE"), O_RDONLY | O_CLOEXEC);
    if (fault < 0) return false;
    ssize_t count = read(fault, end, sizeof end - 1);
    close(fault);
    find_path(file, path);
    return count > 0 && ends_with(path, end);
}

// The copy on the disk; -1 if there is none, or if it does not get this change.
static int open_disk(int file) {
    char path[PATH_MAX];
    find_path(file, path);
    if (file >= DESCRIPTOR_COUNT || !(ends_with(path, ".db") || ends_with(path, ".db-wal"))) return -1;
    if (!fails(file)) return open(strcat(path, ".disk"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    has_lost[file] = true;
    return -1;
}

ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t offset) {
    int disk = open_disk(file);
    if (disk >= 0 && (syscall(SYS_pwrite64, disk, bytes, count, offset) < 0 || close(disk) != 0)) abort();
    return syscall(SYS_pwrite64, file, bytes, count, offset);
}

int ftruncate64(int file, off64_t size) {
    int disk = open_disk(file);
    if (disk >= 0 && (syscall(SYS_ftruncate, disk, size) < 0 || close(disk) != 0)) abort();
    return (int)syscall(SYS_ftruncate, file, size);
}

int fsync(int file) {
    bool had_lost = file < DESCRIPTOR_COUNT && has_lost[file];
    if (had_lost) has_lost[file] = false;
    if (!had_lost && !fails(file)) return 0;
    // A thin volume whose pool is full gives ENOSPC.
    errno = getenv("IS_THIN") ? ENOSPC : EIO;
    return -1;
}

int fdatasync(int file) { return fsync(file); }
