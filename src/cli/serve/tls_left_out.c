/* SPDX-License-Identifier: MIT */
/* Replaces tls.c and passwords.c in a build without GnuTLS or libcrypt. The server does not start
 * with their options. */
#include <string.h>

#include "cli/serve/passwords.h"
#include "cli/serve/tls.h"
#include "cli/text/text.h"

#define LEFT_OUT                                                                                   \
    "this build has neither TLS nor passwords; install the development packages of GnuTLS and "    \
    "libcrypt and build again"

char *passwords_start(const char *path)
{
    return or_exit(strdup(LEFT_OUT));
}

bool passwords_watch(void)
{
    return true;
}

enum login_result passwords_check(int socket, const char *authorization)
{
    return LOGIN_ACCEPTED;
}

char *tls_start(const struct tls_files *files)
{
    return or_exit(strdup(LEFT_OUT));
}

void tls_stop(void)
{
}

struct MHD_OptionItem *tls_listener_options(void)
{
    return NULL;
}

struct tls_keys *tls_prepare_connection(struct MHD_Connection *connection)
{
    return NULL;
}

void tls_release_keys(struct tls_keys *keys)
{
}
