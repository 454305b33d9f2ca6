/* SPDX-License-Identifier: MIT */
#include "lib/notify_name.h"

#include <pthread.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "windows/handles.h"
#include "windows/wide.h"

/* Microsoft's sample loop sets the size of its buffer only once, so each further call passes the
 * length that the last one has returned. After ERROR_MORE_DATA that is one too few for the name,
 * and may be more than the buffer has. Such a call gets the capacity that the program has stated.
 *
 * A buffer may serve several ports and threads, and outlive them. So the notes belong to the
 * process, and are found by their addresses, which are only compared. Nothing tells us when a
 * buffer is freed. So when one of two tables is half full, the other is emptied and takes over. */

#define TABLE_BITS 15
#define TABLE_SIZE (1u << TABLE_BITS)

/* A size variable has a note without a buffer, and one more for each of its buffers. */
struct size_note {
    const DWORD *size; /* NULL in a free slot */
    const WCHAR *buffer;
    DWORD value;
    enum size_origin {
        SIZE_UNKNOWN,
        SIZE_STATED,  /* the program has set the value */
        SIZE_LENGTH,  /* we have returned it with an event */
        SIZE_LACKING, /* we have returned it with ERROR_MORE_DATA */
    } origin;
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
static struct size_note *find_size_note(unsigned table, const DWORD *size, const WCHAR *buffer)
{
    const uint64_t golden = 0x9e3779b97f4a7c15;
    for (uint64_t i = ((uintptr_t)size * golden ^ (uintptr_t)buffer) * golden >> (64 - TABLE_BITS);;
         i++) {
        struct size_note *n = &tables[table][i % TABLE_SIZE];
        if (!n->size || (n->size == size && n->buffer == buffer))
            return n;
    }
}

/* Returns the note in the current table. */
static struct size_note *keep_size_note(const DWORD *size, const WCHAR *buffer)
{
    struct size_note *n = find_size_note(current, size, buffer);
    if (!n->size) {
        *n = *find_size_note(!current, size, buffer);
        n->size = size;
        n->buffer = buffer;
        current_count++;
    }
    return n;
}

/* Returns the variable's note, and the capacity that the program has stated for the buffer. */
static struct size_note *read_capacity_locked(const WCHAR *buffer, const DWORD *size, DWORD *ret)
{
    if (current_count >= TABLE_SIZE / 2) {
        current = !current;
        current_count = 0;
        memset(tables[current], 0, sizeof(tables[current]));
    }
    struct size_note *variable = keep_size_note(size, NULL);
    if (variable->origin == SIZE_UNKNOWN || variable->value != *size) {
        variable->value = *size;
        variable->origin = SIZE_STATED;
    }
    *ret = 0;
    if (!buffer)
        return variable;
    /* The capacity of a new buffer may happen to be the length of the last name. */
    struct size_note *room = keep_size_note(size, buffer);
    if (variable->origin == SIZE_STATED ||
        (variable->origin == SIZE_LENGTH && room->origin == SIZE_UNKNOWN)) {
        room->value = *size;
        room->origin = SIZE_STATED;
    }
    *ret = room->value;
    return variable;
}

void notify_name_note(const WCHAR *buffer, const DWORD *size)
{
    if (!size)
        return;
    pthread_mutex_lock(&notes_lock);
    read_capacity_locked(buffer, size, &(DWORD){0});
    pthread_mutex_unlock(&notes_lock);
}

DWORD notify_name_copy(const char *name, WCHAR *buffer, DWORD *size, bool was_refused)
{
    DWORD capacity, length = 0, error = ERR_SUCCESS;
    if (!size)
        return ERR_SUCCESS;
    pthread_mutex_lock(&notes_lock);
    struct size_note *variable = read_capacity_locked(buffer, size, &capacity);
    /* A smaller buffer may have the same address by now, and a capacity that equals the returned
     * length. So only the repetition of an ERROR_MORE_DATA gets more room than it passes. */
    if (variable->origin != SIZE_LACKING || !was_refused)
        capacity = MIN(capacity, *size);
    if (buffer && variable->origin == SIZE_LACKING) {
        error = wide_copy_to_caller(name, NULL, &length);
        if (error == 0 && length >= capacity)
            error = ERR_MORE_DATA;
    }
    if (error == 0) {
        length = capacity;
        error = wide_copy_to_caller(name, buffer, &length);
    }
    if (error == 0 || error == ERR_MORE_DATA) {
        variable->value = *size = length;
        variable->origin = error == 0 ? SIZE_LENGTH : SIZE_LACKING;
    }
    pthread_mutex_unlock(&notes_lock);
    return error;
}
