#define _GNU_SOURCE
#include "CRawLimits.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/if_tun.h>
#include <linux/rtnetlink.h>

#define DEVICE "line"
// Packets that wait in a device for the relay. The default of 500 would lose a part of TCP's bursts.
#define QUEUE_PACKETS 20000

static int bring_up(const char *name);

static int write_file(const char *path, const char *text) {
    int file = open(path, O_WRONLY | O_CLOEXEC);
    if (file < 0) return -1;
    return write(file, text, strlen(text)) < 0 ? -1 : close(file);
}

// Runs between fork and exec, so it makes only system calls. A process with threads cannot enter a user namespace.
static int isolate(const char *user_map, const char *group_map) {
    if (unshare(CLONE_NEWNET) == 0) return 0;
    return unshare(CLONE_NEWUSER | CLONE_NEWNET) || write_file("/proc/self/setgroups", "deny")
        || write_file("/proc/self/uid_map", user_map) || write_file("/proc/self/gid_map", group_map);
}

int ns_start(const char *program, const char *command, const char *subcommand, const char *argument, int *lifeline) {
    char user_map[32], group_map[32];
    snprintf(user_map, sizeof user_map, "0 %u 1", geteuid());
    snprintf(group_map, sizeof group_map, "0 %u 1", getegid());
    int input[2], failure[2], code = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, input)) return -errno;
    if (pipe2(failure, O_CLOEXEC)) {
        code = errno;
        close(input[0]);
        close(input[1]);
        return -code;
    }
    pid_t child = fork();
    if (child == 0) {
        if (setsid() >= 0 && dup2(input[0], STDIN_FILENO) >= 0 && isolate(user_map, group_map) == 0) {
            // Foundation learns of a process's end through sockets on the loopback interface.
            errno = -bring_up("lo");
            if (errno == 0) execl(program, program, command, subcommand, argument, (char *)NULL);
        }
        code = errno;
        _exit(write(failure[1], &code, sizeof code) < 0 ? 2 : 1);
    }
    if (child < 0) code = errno;
    close(input[0]);
    close(failure[1]);
    // A successful exec closes the pipe without a word.
    if (child > 0 && TEMP_FAILURE_RETRY(read(failure[0], &code, sizeof code)) > 0) waitpid(child, NULL, 0);
    close(failure[0]);
    if (code != 0) {
        close(input[1]);
        return -code;
    }
    *lifeline = input[1];
    return child;
}

int ns_create(void) {
    int space = unshare(CLONE_NEWNET) ? -1 : open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    return space < 0 ? -errno : space;
}

int ns_enter(int space) { return setns(space, CLONE_NEWNET) ? -errno : 0; }

// Sends a request of rtnetlink(7), and returns the kernel's answer. `body` begins with room for the header.
static int ask_kernel(uint16_t type, uint16_t flags, void *body, uint32_t size) {
    *(struct nlmsghdr *)body = (struct nlmsghdr){size, type, NLM_F_REQUEST | NLM_F_ACK | flags, 0, 0};
    struct {
        struct nlmsghdr header;
        struct nlmsgerr result;
    } answer;
    int link = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (link < 0) return -errno;
    bool has_failed = send(link, body, size, 0) < 0 || recv(link, &answer, sizeof answer, 0) < 0;
    int result = has_failed ? -errno : answer.result.error;
    close(link);
    return result;
}

struct number_attribute {
    struct rtattr header;
    uint32_t value;
};

static struct number_attribute number(uint16_t type, uint32_t value) {
    return (struct number_attribute){{sizeof(struct number_attribute), type}, value};
}

static int bring_up(const char *name) {
    struct {
        struct nlmsghdr header;
        struct ifinfomsg link;
        struct number_attribute queue;
    } request = {
        .link = {.ifi_index = (int)if_nametoindex(name), .ifi_flags = IFF_UP, .ifi_change = IFF_UP},
        .queue = number(IFLA_TXQLEN, QUEUE_PACKETS),
    };
    return ask_kernel(RTM_NEWLINK, 0, &request, sizeof request);
}

static int add_address(uint32_t address) {
    struct {
        struct nlmsghdr header;
        struct ifaddrmsg address;
        struct number_attribute local;
    } request = {
        .address = {.ifa_family = AF_INET, .ifa_prefixlen = 32, .ifa_index = if_nametoindex(DEVICE)},
        .local = number(IFA_LOCAL, htonl(address)),
    };
    return ask_kernel(RTM_NEWADDR, NLM_F_CREATE, &request, sizeof request);
}

int ns_open_device(uint32_t address) {
    int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (device < 0) return -errno;
    struct ifreq request = {.ifr_name = DEVICE, .ifr_flags = IFF_TUN | IFF_NO_PI};
    int result = ioctl(device, TUNSETIFF, &request) ? -errno : bring_up("lo");
    if (result == 0) result = bring_up(DEVICE);
    if (result == 0) result = add_address(address);
    if (result == 0) return device;
    close(device);
    return result;
}

int ns_add_route(const char *congestion) {
    struct {
        struct nlmsghdr header;
        struct rtmsg route;
        struct number_attribute device;
        struct rtattr metrics, algorithm;
        char name[16];
    } request = {
        .route = {
            .rtm_family = AF_INET, .rtm_table = RT_TABLE_MAIN, .rtm_protocol = RTPROT_STATIC,
            .rtm_scope = RT_SCOPE_LINK, .rtm_type = RTN_UNICAST,
        },
        .device = number(RTA_OIF, if_nametoindex(DEVICE)),
        .metrics = {RTA_LENGTH(RTA_LENGTH(sizeof request.name)), RTA_METRICS},
        .algorithm = {RTA_LENGTH(sizeof request.name), RTAX_CC_ALGO},
    };
    if (strlen(congestion) >= sizeof request.name) return -EINVAL;
    strcpy(request.name, congestion);
    return ask_kernel(RTM_NEWROUTE, NLM_F_CREATE, &request, sizeof request);
}

int ns_poll(struct pollfd *entries, int count, int64_t nanoseconds) {
    struct timespec timeout = {nanoseconds / 1000000000, nanoseconds % 1000000000};
    int result = ppoll(entries, (nfds_t)count, &timeout, NULL);
    return result < 0 ? -errno : result;
}
