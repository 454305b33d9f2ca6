/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <unistd.h>

#include "base/macro.h"
#include "kerberos/kerberos.h"

bool kerberos_is_fips_mode(void)
{
    _cleanup_close_ int fd = open("/proc/sys/crypto/fips_enabled", O_RDONLY | O_CLOEXEC);
    char digit;

    return fd >= 0 && read(fd, &digit, 1) == 1 && digit != '0';
}
