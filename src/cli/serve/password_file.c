/* SPDX-License-Identifier: MIT */
#include "cli/serve/password_file.h"

#include <crypt.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include <jansson.h>

#include "base/macro.h"
#include "cli/serve/credentials_file.h"
#include "cli/session/outages.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* Only computing a hash tells whether this system supports it, and that is slow on purpose. So a
 * thread checks the file, and no request waits for it. Messages quote no line, which may be a
 * password. */

#define LOOK_MS 1000
#define HOW_TO_CREATE "create it with `htpasswd -B` or `openssl passwd -6`"

static struct {
    const char *path;
    char *text;       /* as it was last checked */
    json_t *verdicts; /* whether a hash of `text` is usable, by that hash */
    int wake;
    pthread_mutex_t lock; /* protects `decoy` */
    char *decoy;
} checked = {.wake = -1, .lock = PTHREAD_MUTEX_INITIALIZER};

/* ---- lines ---- */

struct password_line {
    int number;
    const char *user, *hash; /* the hash is "" if the line has none */
};

/* Takes the next line that is neither empty nor a comment from *rest. Returns false at the end. */
static bool take_password_line(char **rest, struct password_line *l)
{
    while (*rest) {
        char *end = *rest + strcspn(*rest, "\r\n");
        const bool has_crlf = end[0] == '\r' && end[1] == '\n';
        char *line = strsep(rest, "\r\n");
        if (has_crlf)
            ++*rest;
        l->number++;
        if (!*line || *line == '#')
            continue;
        l->user = strsep(&line, ":");
        l->hash = line ? strsep(&line, ": \t") : "";
        return true;
    }
    return false;
}

/* libcrypt would take a password in plain text for a hash of DES, which ignores all but eight
 * characters. */
static bool has_hash_prefix(const char *hash)
{
    return *hash == '$';
}

const char *password_file_find_hash(char *text, const char *user)
{
    for (struct password_line l = {0}; take_password_line(&text, &l);)
        if (strcmp(l.user, user) == 0)
            return has_hash_prefix(l.hash) ? l.hash : NULL;
    return NULL;
}

/* ---- checking ---- */

static bool is_usable_hash(const char *hash)
{
    const json_t *verdict = json_object_get(checked.verdicts, hash);
    if (verdict)
        return json_is_true(verdict);
    _cleanup_free_ struct crypt_data *work = or_exit(calloc(1, sizeof(*work)));
    const char *other = has_hash_prefix(hash) ? crypt_r("", hash, work) : NULL;
    return other && strlen(other) == strlen(hash) && *other == '$';
}

static void set_decoy_hash(const char *hash)
{
    pthread_mutex_lock(&checked.lock);
    free(checked.decoy);
    checked.decoy = or_exit(strdup(hash));
    pthread_mutex_unlock(&checked.lock);
}

char *password_file_copy_decoy(void)
{
    pthread_mutex_lock(&checked.lock);
    char *hash = or_exit(strdup(checked.decoy));
    pthread_mutex_unlock(&checked.lock);
    return hash;
}

/* Reports each line that lets nobody log in, and keeps the malloc'ed text. Returns whether any user
 * can log in. */
static bool check_password_lines(char *text)
{
    _cleanup_free_ char *copy = or_exit(strdup(text));
    json_t *verdicts = or_exit(json_object()), *first_lines = or_exit(json_object());
    const char *usable = NULL;
    char *rest = copy;
    for (struct password_line l = {0}; take_password_line(&rest, &l);) {
        const json_t *first = json_object_get(first_lines, l.user);
        if (first) {
            cli_note(NULL, "warning: line %d of '%s' is ignored, because line %d has the same user",
                     l.number, checked.path, (int)json_integer_value(first));
            continue;
        }
        const bool is_usable = is_usable_hash(l.hash);
        json_object_set_new_nocheck(first_lines, l.user, json_integer(l.number));
        json_object_set_new_nocheck(verdicts, l.hash, json_boolean(is_usable));
        if (is_usable)
            usable = l.hash;
        else
            cli_note(NULL,
                     "warning: line %d of '%s' is not USER:HASH with a hash that this system "
                     "supports, so its user cannot log in; " HOW_TO_CREATE,
                     l.number, checked.path);
    }
    if (usable)
        set_decoy_hash(usable);
    json_decref(first_lines);
    json_decref(checked.verdicts);
    checked.verdicts = verdicts;
    free(checked.text);
    checked.text = text;
    return usable;
}

char *password_file_check(const char *path)
{
    checked.path = path;
    char *text = read_credentials_file(path);
    if (!text)
        return formatted_text("cannot read '%s': %s", path, strerror(errno));
    return check_password_lines(text) ? NULL
                                      : formatted_text("'%s' has no usable line USER:HASH", path);
}

/* An unreadable file is reported by the requests that it makes fail. */
static void *run_password_file_watch(void *argument)
{
    for (;;) {
        eventfd_t count;
        poll(&(struct pollfd){checked.wake, POLLIN, 0}, 1, LOOK_MS);
        eventfd_read(checked.wake, &count);
        _cleanup_free_ char *text = read_credentials_file(checked.path);
        if (text && strcmp(text, checked.text) != 0)
            check_password_lines(TAKE_PTR(text));
    }
    return NULL;
}

bool password_file_watch(void)
{
    pthread_t thread;
    checked.wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (checked.wake < 0 || !start_thread(&thread, run_password_file_watch, NULL))
        return false;
    pthread_detach(thread);
    return true;
}

void password_file_check_soon(void)
{
    eventfd_write(checked.wake, 1);
}
