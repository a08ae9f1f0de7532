#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <ifaddrs.h>
#include <stddef.h>

/// Replaces the system's getifaddrs in the whole process. libzmq (4.3.4) lists the interfaces whenever it connects from
/// a given address, and aborts the process when the system has no descriptor for the call. libzmq tolerates only the
/// error EOPNOTSUPP: it then parses the text as an address, which is correct here.
int getifaddrs(struct ifaddrs **interfaces) {
    static int (*real)(struct ifaddrs **);
    if (real == NULL) real = (int (*)(struct ifaddrs **))dlsym(RTLD_NEXT, "getifaddrs");
    if (real == NULL) {
        errno = EOPNOTSUPP;
        return -1;
    }
    int code = real(interfaces);
    if (code != 0 && (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)) errno = EOPNOTSUPP;
    return code;
}
