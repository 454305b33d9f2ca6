/* SPDX-License-Identifier: MIT */
#include "agent/dpkg_lock.h"

#include <fcntl.h>

#include "base/macro.h"

/* Unlike /var/lib/dpkg/lock, this one stays held between apt's runs of dpkg. */
#define FRONTEND_LOCK "/var/lib/dpkg/lock-frontend"

bool dpkg_lock_is_held(void)
{
    _cleanup_close_ int fd = open(FRONTEND_LOCK, O_RDONLY | O_CLOEXEC);
    struct flock lock = {.l_type = F_RDLCK};

    return fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}
