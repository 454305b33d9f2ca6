/* SPDX-License-Identifier: MIT */
/* Runs a program and its descendants without the system calls and the ioctls of a pidfd that are newer than Linux 5.14:
 * linux-5-14 [--without-seal | --without-pidfd] PROGRAM... Each option also takes away something that RHEL 8 lacks. */
#include <errno.h>
#include <linux/fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* New system calls have the same order on all architectures. The last one of Linux 5.14 is memfd_secret. */
#define LAST_CALL (SYS_pidfd_open + 13)
#define FUTEX_WAITV_CALL (LAST_CALL + 2)
#define PIDFD_IOCTL_TYPE 0xFF

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define ALLOW_UNLESS(test, value)                                                                  \
    BPF_JUMP(BPF_JMP | (test) | BPF_K, value, 1, 0), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define FAIL_WITH(error) BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (error))

static struct sock_filter later_calls[] = {LOAD(nr), ALLOW_UNLESS(BPF_JGT, LAST_CALL),
                                           FAIL_WITH(ENOSYS)};
static struct sock_filter pidfd_ioctls[] = {
    LOAD(nr),
    ALLOW_UNLESS(BPF_JEQ, SYS_ioctl),
    LOAD(args[1]),
    BPF_STMT(BPF_ALU | BPF_AND | BPF_K, _IOC_TYPEMASK << _IOC_TYPESHIFT),
    ALLOW_UNLESS(BPF_JEQ, PIDFD_IOCTL_TYPE << _IOC_TYPESHIFT),
    FAIL_WITH(ENOTTY)};
static struct sock_filter seal[] = {LOAD(nr),         ALLOW_UNLESS(BPF_JEQ, SYS_fcntl),
                                    LOAD(args[1]),    ALLOW_UNLESS(BPF_JEQ, F_ADD_SEALS),
                                    LOAD(args[2]),    ALLOW_UNLESS(BPF_JSET, F_SEAL_FUTURE_WRITE),
                                    FAIL_WITH(EINVAL)};
static struct sock_filter pidfds[] = {LOAD(nr), ALLOW_UNLESS(BPF_JEQ, SYS_pidfd_open),
                                      FAIL_WITH(ENOSYS)};

static void add_seccomp_filter(struct sock_filter *rules, size_t size)
{
    const struct sock_fprog filter = {.len = size / sizeof(*rules), .filter = rules};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) < 0) {
        perror("skipped: this system allows no seccomp filter");
        exit(77);
    }
}

int main(int argc, char **argv)
{
    int first = 1;
    for (; first < argc; first++) {
        if (strcmp(argv[first], "--without-seal") == 0)
            add_seccomp_filter(seal, sizeof(seal));
        else if (strcmp(argv[first], "--without-pidfd") == 0)
            add_seccomp_filter(pidfds, sizeof(pidfds));
        else
            break;
    }
    if (first >= argc)
        return 2;
    add_seccomp_filter(later_calls, sizeof(later_calls));
    add_seccomp_filter(pidfd_ioctls, sizeof(pidfd_ioctls));
    if (syscall(FUTEX_WAITV_CALL, NULL, 0, 0, NULL, 0) == 0 || errno != ENOSYS) {
        fputs("the filter lets futex_waitv of Linux 5.16 pass\n", stderr);
        return 1;
    }
    /* The kernel itself would answer EBADF. */
    if (ioctl(-1, _IOWR(PIDFD_IOCTL_TYPE, 11, char[64]), NULL) == 0 || errno != ENOTTY) {
        fputs("the filter lets PIDFD_GET_INFO pass, which tells exit codes since Linux 6.15\n",
              stderr);
        return 1;
    }
    execvp(argv[first], argv + first);
    perror(argv[first]);
    return 1;
}
