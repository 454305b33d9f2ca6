/* SPDX-License-Identifier: MIT */
#include "cli/serve/passwords.h"

#include <crypt.h>
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/macro.h"
#include "cli/serve/credentials_file.h"
#include "cli/serve/password_file.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* The file is read for each request, so a change applies at once.
 *
 * A hash is slow on purpose, and wrong passwords must not delay other clients. So results are
 * remembered, and a client whose password was accepted once never waits. Only one hash is computed
 * at a time, which leaves the other cores to the cluster. All attempts of one address for one user
 * share a lane, of which only the first competes for that turn. */

#define PATIENCE_MS 2000 /* longest wait for the turn */
#define LANES 256
#define REMEMBERED 1024

struct digest {
    uint8_t bytes[32];
};

static struct {
    const char *path;
    atomic_bool is_unreadable;
    uint8_t key[32]; /* of the digests, which so tell nothing outside this process */
    pthread_mutex_t lanes[LANES];
    pthread_mutex_t turn; /* protects `work` */
    struct crypt_data *work;
    pthread_mutex_t lock; /* protects the results */
    /* There are two tables, so that wrong passwords do not displace the right ones. */
    struct digest accepted[REMEMBERED], refused[REMEMBERED];
} logins = {.turn = PTHREAD_MUTEX_INITIALIZER, .lock = PTHREAD_MUTEX_INITIALIZER};

char *passwords_start(const char *path)
{
    if (gnutls_rnd(GNUTLS_RND_KEY, logins.key, sizeof(logins.key)) < 0)
        return or_exit(strdup("cannot get random numbers"));
    for (size_t i = 0; i < LANES; i++)
        pthread_mutex_init(&logins.lanes[i], NULL);
    logins.work = or_exit(calloc(1, sizeof(*logins.work)));
    logins.path = path;
    return password_file_check(path);
}

bool passwords_watch(void)
{
    return !logins.path || password_file_watch();
}

/* ---- a login ---- */

struct login {
    const char *password;
    const char *hash; /* for an unknown user that of another, so that the refusal takes as long */
    bool is_known;
    struct digest digest; /* of all that decides the result */
};

/* Returns the digest of the malloc'ed text, and frees that. */
static struct digest digest_and_free(char *text)
{
    struct digest d;
    if (gnutls_hmac_fast(GNUTLS_MAC_SHA256, logins.key, sizeof(logins.key), text, strlen(text),
                         d.bytes) < 0)
        or_exit(NULL);
    explicit_bzero(text, strlen(text));
    free(text);
    return d;
}

static size_t slot_of_digest(const struct digest *d, size_t count)
{
    return ((size_t)d->bytes[0] << 8 | d->bytes[1]) % count;
}

/* Returns the remembered result, or LOGIN_BUSY if there is none. */
static enum login_result recall_login(const struct digest *d)
{
    const size_t slot = slot_of_digest(d, REMEMBERED);
    enum login_result result = LOGIN_BUSY;
    pthread_mutex_lock(&logins.lock);
    if (memcmp(&logins.accepted[slot], d, sizeof(*d)) == 0)
        result = LOGIN_ACCEPTED;
    else if (memcmp(&logins.refused[slot], d, sizeof(*d)) == 0)
        result = LOGIN_REFUSED;
    pthread_mutex_unlock(&logins.lock);
    return result;
}

static enum login_result compute_login(const struct login *l, const struct timespec *until)
{
    if (pthread_mutex_timedlock(&logins.turn, until) != 0)
        return LOGIN_BUSY;
    const char *hash = crypt_r(l->password, l->hash, logins.work);
    const bool is_right = l->is_known && hash && strlen(hash) == strlen(l->hash) &&
                          gnutls_memcmp(hash, l->hash, strlen(hash)) == 0;
    pthread_mutex_unlock(&logins.turn);

    pthread_mutex_lock(&logins.lock);
    (is_right ? logins.accepted : logins.refused)[slot_of_digest(&l->digest, REMEMBERED)] =
        l->digest;
    pthread_mutex_unlock(&logins.lock);
    return is_right ? LOGIN_ACCEPTED : LOGIN_REFUSED;
}

/* All unknown users of an address share one lane. */
static pthread_mutex_t *find_login_lane(int socket, const char *user)
{
    struct sockaddr_storage peer = {0};
    socklen_t size = sizeof(peer);
    char address[64] = "";
    if (getpeername(socket, (struct sockaddr *)&peer, &size) == 0 && peer.ss_family != AF_UNIX)
        getnameinfo((struct sockaddr *)&peer, size, address, sizeof(address), NULL, 0,
                    NI_NUMERICHOST);
    const struct digest d = digest_and_free(join_two(address, " ", user));
    return &logins.lanes[slot_of_digest(&d, LANES)];
}

static enum login_result check_login(int socket, char *file, const char *user, const char *password)
{
    const char *hash = password_file_find_hash(file, user);
    _cleanup_free_ char *decoy = hash ? NULL : password_file_copy_decoy();
    struct login l = {.password = password, .hash = hash ? hash : decoy, .is_known = hash != NULL};
    l.digest = digest_and_free(formatted_text("%d:%s:%s:%s", l.is_known, l.hash, user, password));
    enum login_result result = recall_login(&l.digest);
    if (result != LOGIN_BUSY)
        return result;

    const struct timespec until =
        timespec_from_ns(clock_now_ns(CLOCK_REALTIME) + PATIENCE_MS * NS_PER_MS);
    pthread_mutex_t *lane = find_login_lane(socket, l.is_known ? user : "");
    if (pthread_mutex_timedlock(lane, &until) != 0)
        return recall_login(&l.digest);
    result = recall_login(&l.digest); /* the one before in the lane may have had this password */
    if (result == LOGIN_BUSY)
        result = compute_login(&l, &until);
    pthread_mutex_unlock(lane);
    return result;
}

/* Returns the malloc'ed "USER:PASSWORD" of the header, or NULL. */
static char *decode_basic_login(const char *authorization)
{
    if (!authorization || strncasecmp(authorization, "Basic ", 6) != 0)
        return NULL;
    const char *begin = authorization + 6 + strspn(authorization + 6, " ");
    _cleanup_free_ char *encoded = or_exit(strndup(begin, strcspn(begin, " \t")));
    uint8_t *data;
    size_t size;
    if (base64_decode(encoded, &data, &size) < 0)
        return NULL;
    _cleanup_free_ char *text = (char *)data;
    return strlen(text) == size && strchr(text, ':') ? TAKE_PTR(text) : NULL;
}

enum login_result passwords_check(int socket, const char *authorization)
{
    if (!logins.path)
        return LOGIN_ACCEPTED;
    _cleanup_free_ char *login = decode_basic_login(authorization);
    if (!login)
        return LOGIN_REFUSED;
    _cleanup_free_ char *file = read_credentials_file(logins.path);
    if (!atomic_exchange(&logins.is_unreadable, !file) && !file)
        cli_note(NULL, "cannot read '%s': %s; all requests are refused", logins.path,
                 strerror(errno));
    if (!file)
        return LOGIN_UNAVAILABLE;
    char *password = login;
    const char *user = strsep(&password, ":");
    const enum login_result result = check_login(socket, file, user, password);
    if (result == LOGIN_REFUSED) /* the reason may be a line that was just added */
        password_file_check_soon();
    return result;
}
