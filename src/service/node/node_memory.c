/* SPDX-License-Identifier: MIT */
#include "service/node/node_memory.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/json_text.h"
#include "base/log.h"
#include "service/node/disk.h"

#define MEMORY_FILE "node-memory"

/* Threads share no JSON values, so what enters or leaves these is copied. */
static struct {
    pthread_mutex_t lock;
    json_t *disks;            /* {NAME: [IDENTITY]}, or NULL */
    json_t *peers;            /* {NODE ID: true}, or NULL */
    char directory[PATH_MAX]; /* "" if there is no file */
    bool has_news, is_saving;
} memory = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* ---- the file ---- */

static json_t *copy_memory_part(const json_t *file, const char *key)
{
    const json_t *part = json_object_get(file, key);
    return json_is_object(part) ? json_deep_copy(part) : NULL;
}

void node_memory_load(const char *state_dir)
{
    json_auto_t *file = NULL;
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/" MEMORY_FILE, state_dir);
    json_text_read(path, NULL, &file, NULL);
    pthread_mutex_lock(&memory.lock);
    snprintf(memory.directory, sizeof(memory.directory), "%s", state_dir);
    json_decref(memory.disks);
    json_decref(memory.peers);
    memory.disks = copy_memory_part(file, "disks");
    memory.peers = copy_memory_part(file, "peers");
    pthread_mutex_unlock(&memory.lock);
}

static int write_memory_file(const struct buffer *text)
{
    _cleanup_close_ int directory = open(memory.directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0)
        return -errno;
    _cleanup_close_ int fd = openat(directory, MEMORY_FILE ".new",
                                    O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    errno = ENOSPC; /* a short write does not set it */
    if (write(fd, text->data, text->size) != (ssize_t)text->size || fdatasync(fd) < 0 ||
        renameat(directory, MEMORY_FILE ".new", directory, MEMORY_FILE) < 0)
        return -errno;
    return fsync(directory) < 0 ? -errno : 0;
}

/* The caller holds the lock. */
static int encode_node_memory(struct buffer *text)
{
    json_auto_t *file = json_pack("{s:O?, s:O?}", "disks", memory.disks, "peers", memory.peers);
    return json_text_append(file, text);
}

static void *node_memory_save_main(void *)
{
    int r = 0;
    pthread_mutex_lock(&memory.lock);
    while (memory.has_news && r == 0) {
        _cleanup_(buffer_fini) struct buffer text = {0};
        r = encode_node_memory(&text);
        memory.has_news = false;
        pthread_mutex_unlock(&memory.lock);
        if (r == 0)
            r = write_memory_file(&text);
        if (r < 0)
            log_debug("node_memory_not_saved error=%s", log_quote(strerror(-r)));
        pthread_mutex_lock(&memory.lock);
        memory.has_news |= r < 0;
    }
    memory.is_saving = false;
    pthread_mutex_unlock(&memory.lock);
    return NULL;
}

/* Releases the lock. A thread writes the file, so that a slow disk holds up no answer. After a
 * failure the next call tries again. */
static void finish_memory_update(bool has_changed)
{
    pthread_t thread;
    memory.has_news |= has_changed && *memory.directory;
    if (memory.has_news && !memory.is_saving &&
        pthread_create(&thread, NULL, node_memory_save_main, NULL) == 0) {
        pthread_detach(thread);
        memory.is_saving = true;
    }
    pthread_mutex_unlock(&memory.lock);
}

/* Takes the value. Returns 0 or -ENOMEM. */
static int remember_value(json_t **part, const char *key, json_t *value)
{
    pthread_mutex_lock(&memory.lock);
    const bool is_new = !json_equal(json_object_get(*part, key), value);
    if (!*part)
        *part = json_object();
    const int r = json_object_set_new(*part, key, value) < 0 ? -ENOMEM : 0;
    finish_memory_update(is_new && r == 0);
    return r;
}

/* ---- disks ---- */

int node_memory_complete_disks(json_t *answer)
{
    json_auto_t *known = json_object(), *recalled = json_object();
    bool has_failed = !known || !recalled;
    const char *name;
    const json_t *now;
    pthread_mutex_lock(&memory.lock);
    json_object_foreach (answer, name, now) {
        const json_t *last = json_array_size(now) > 0 ? now : json_object_get(memory.disks, name);
        if (last)
            has_failed |= json_object_set_new(known, name, json_deep_copy(last)) < 0;
        if (last && last != now)
            has_failed |= json_object_set_new(recalled, name, json_deep_copy(last)) < 0;
    }
    const bool has_changed = !has_failed && !json_equal(known, memory.disks);
    if (has_changed) {
        json_decref(memory.disks);
        memory.disks = TAKE_PTR(known);
    }
    finish_memory_update(has_changed);
    return has_failed || json_object_set(answer, DISKS_LAST_KNOWN, recalled) < 0 ? -ENOMEM : 0;
}

int node_memory_note_disk(const char *name, const char *identity)
{
    return remember_value(&memory.disks, name, json_pack("[s]", identity));
}

/* ---- peers ---- */

void node_memory_note_peer(uint32_t node)
{
    char id[16];
    snprintf(id, sizeof(id), "%" PRIu32, node);
    remember_value(&memory.peers, id, json_true()); /* each change of the members repeats this */
}

bool node_memory_has_peer(const struct node *n)
{
    pthread_mutex_lock(&memory.lock);
    const bool has_peer = json_object_get(memory.peers, n->o.id) != NULL;
    pthread_mutex_unlock(&memory.lock);
    return has_peer;
}

void node_memory_forget_former_peers(const struct model *m)
{
    bool has_changed = false;
    const char *id;
    json_t *value;
    void *next;
    pthread_mutex_lock(&memory.lock);
    json_object_foreach_safe (memory.peers, next, id, value) {
        if (!model_node(m, id))
            has_changed |= json_object_del(memory.peers, id) == 0;
    }
    finish_memory_update(has_changed);
}
