/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_RETRY_H
#define SERVICE_RETRY_H

#include <stdint.h>

#define RETRY_FIRST_USEC 250000u
#define RETRY_LONGEST_USEC 16000000u

/* Returns how long the service waits until it checks again whether the disk has room. Changes are
 * refused until then. last_usec is the previous delay, or 0. */
static inline uint64_t retry_delay_after(uint64_t last_usec)
{
    const uint64_t next = 2 * last_usec;
    return next < RETRY_FIRST_USEC     ? RETRY_FIRST_USEC
           : next > RETRY_LONGEST_USEC ? RETRY_LONGEST_USEC
                                       : next;
}

#endif
