/* SPDX-License-Identifier: MIT */
#include "lib/notify/name.h"

#include <pthread.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "windows/handles.h"
#include "windows/wide.h"

/* Microsoft's sample loop sets the size of its buffer only once, so each further call passes the
 * length that the last one has returned. After ERROR_MORE_DATA that is one too few for the name. So
 * if the name fits the capacity that the program has stated, the returned length counts the NUL.
 *
 * No call writes more than the size that it is given. So a wrong note cannot overrun a program that
 * states its capacity. Such a program at worst repeats a call, or allocates one more character.
 *
 * A size variable may serve several ports and threads, and outlive them. So the notes belong to the
 * process, and are found by its address, which is only compared. Nothing tells us when it is freed.
 * So when one of two tables is half full, the other is emptied and takes over. */

#define TABLE_BITS 14
#define TABLE_SIZE (1u << TABLE_BITS)

struct size_note {
    const DWORD *size; /* NULL in a free slot */
    DWORD stated;      /* the last value that the program has set */
    DWORD left;        /* the last value that we have set */
};

static pthread_mutex_t notes_lock = PTHREAD_MUTEX_INITIALIZER;
static struct size_note tables[2][TABLE_SIZE];
static unsigned current, current_count;

static void unlock_size_notes(void)
{
    pthread_mutex_init(&notes_lock, NULL);
}
FORGET_AFTER_FORK(unlock_size_notes)

/* Returns the note in this table, or the free slot for it. */
static struct size_note *find_size_note(unsigned table, const DWORD *size)
{
    for (uint64_t i = (uint64_t)(uintptr_t)size * 0x9e3779b97f4a7c15 >> (64 - TABLE_BITS);; i++) {
        struct size_note *n = &tables[table][i % TABLE_SIZE];
        if (!n->size || n->size == size)
            return n;
    }
}

/* Returns the note in the current table. */
static struct size_note *keep_size_note_locked(const DWORD *size)
{
    if (current_count >= TABLE_SIZE / 2) {
        current = !current;
        current_count = 0;
        memset(tables[current], 0, sizeof(tables[current]));
    }
    struct size_note *n = find_size_note(current, size);
    if (!n->size) {
        *n = *find_size_note(!current, size);
        n->size = size;
        current_count++;
    }
    return n;
}

DWORD notify_name_copy(const char *name, WCHAR *buffer, DWORD *size)
{
    if (!size)
        return ERR_SUCCESS;
    if (!buffer) /* the size is no capacity then */
        return wide_copy_to_caller(name, NULL, size);
    pthread_mutex_lock(&notes_lock);
    struct size_note *n = keep_size_note_locked(size);
    if (*size != n->left)
        n->stated = *size;
    /* A returned length may be more than the buffer has. */
    DWORD length = *size <= n->stated ? *size : 0;
    const DWORD error = wide_copy_to_caller(name, buffer, &length);
    if (error == 0 || error == ERR_MORE_DATA)
        n->left = *size = length + (error == ERR_MORE_DATA && length < n->stated);
    pthread_mutex_unlock(&notes_lock);
    return error;
}
