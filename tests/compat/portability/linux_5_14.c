/* SPDX-License-Identifier: MIT */
/* Runs a program and its descendants without the system calls that are newer than Linux 5.14: linux-5-14 PROGRAM... */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* New system calls have the same order on all architectures. The last one of Linux 5.14 is memfd_secret. */
#define LAST_CALL (SYS_pidfd_open + 13)
#define FUTEX_WAITV_CALL (LAST_CALL + 2)

int main(int argc, char **argv)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, LAST_CALL, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog filter = {.len = sizeof(rules) / sizeof(rules[0]), .filter = rules};

    if (argc < 2)
        return 2;
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) < 0) {
        perror("skipped: this system allows no seccomp filter");
        return 77;
    }
    if (syscall(FUTEX_WAITV_CALL, NULL, 0, 0, NULL, 0) == 0 || errno != ENOSYS) {
        fputs("the filter lets futex_waitv of Linux 5.16 pass\n", stderr);
        return 1;
    }
    execvp(argv[1], argv + 1);
    perror(argv[1]);
    return 1;
}
