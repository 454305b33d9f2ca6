/* SPDX-License-Identifier: MIT */
#ifndef LIB_LAST_ERROR_H
#define LIB_LAST_ERROR_H

#include <errno.h>
#include <pthread.h>

#include "base/macro.h"
#include "clusapi_windows.h"

/* On Linux, .NET and JNA read errno after a call instead of GetLastError(). So SetLastError() sets
 * both, and each function of the API begins with API_CALL. When the function returns, errno is the
 * last error if the call set one, and otherwise has its old value.
 *
 * A cancelled thread ends at the beginning of a call or after it, never within it. Otherwise it
 * would leave locks behind for which other threads wait forever. */
extern __thread struct last_error {
    DWORD code;
    unsigned times_set;
} last_error;

struct api_call {
    int errno_before, cancel_state_before;
    unsigned times_set_before;
};

static inline struct api_call api_call_begin(void)
{
    struct api_call c = {.errno_before = errno, .times_set_before = last_error.times_set};
    pthread_testcancel();
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &c.cancel_state_before);
    return c;
}
static inline void api_call_end(const struct api_call *c)
{
    errno = last_error.times_set == c->times_set_before ? c->errno_before : (int)last_error.code;
    pthread_setcancelstate(c->cancel_state_before, NULL);
}

#define API_CALL                                                                                   \
    _cleanup_(api_call_end) __attribute__((unused)) const struct api_call api_call_ =              \
        api_call_begin()

#define REASON_SIZE 1024

/* Sets the text that ClusportGetReason() returns in this thread: why its last call to the service
 * failed, or "" if only the error code is known. Truncates longer texts. */
void reason_set(const char *text);
void reason_printf(const char *format, ...) _printf_(1, 2);

#endif
