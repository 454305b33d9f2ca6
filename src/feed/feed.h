/* SPDX-License-Identifier: MIT */
#ifndef FEED_FEED_H
#define FEED_FEED_H

#include <pthread.h>
#include <stdint.h>
#include <time.h>

#include "base/buffer.h"

/* The feed is a ring of changes in shared memory, with one writer, any number of readers and no
 * locks. It is a sealed memfd that only its creator can write. The writer never waits. A reader
 * copies records, then checks that the writer has not overrun them. Positions count bytes since the
 * feed was created. The records are those of change.h. */

#define FEED_DEFAULT_SIZE (16u << 20)

/* ---- the writer: one thread at a time ---- */
struct feed_writer;

int feed_writer_create(size_t ring_size,
                       struct feed_writer **ret); /* ring_size: a power of two, at least 64 KiB */
void feed_writer_destroy(struct feed_writer *w);  /* destroys its wake words too; accepts NULL */
/* Returns the descriptor of the feed, which the service sends to readers. It belongs to the
 * writer. */
int feed_writer_fd(const struct feed_writer *w);
/* Publishes encoded records whose revisions follow the last one, with all that was held back, and
 * wakes the readers once. Cannot fail. */
void feed_publish(struct feed_writer *w, const void *records, size_t size);
/* Does the same for a chunk that may end anywhere: it holds an unfinished transaction back. */
void feed_publish_chunk(struct feed_writer *w, const void *records, size_t size);
/* Sets the revision before the first change of the feed. Called before the first feed_publish(). */
void feed_writer_begin(struct feed_writer *w, uint64_t revision_before);
/* Marks all published changes as those of earlier runs of the service. Called before the feed has a
 * reader. */
void feed_writer_begin_incarnation(struct feed_writer *w);

/* Sets whether the node has quorum, which is true at first. The loss is no change, because a node
 * without quorum cannot write to the history. */
void feed_set_quorum(struct feed_writer *w, bool quorate);

/* These set the proofs below, before the change is published. feed_vouch() is a sign of life, or
 * revokes the last one and moves the version. */
void feed_vouch(struct feed_writer *w, bool is_current);
void feed_move_version(struct feed_writer *w);
void feed_set_names_revision(struct feed_writer *w, uint64_t revision);

/* The programs of one user wait on a wake word, which is a futex in a file of its own. Every
 * process that can map a futex can also move its waiting threads to another futex (FUTEX_REQUEUE),
 * which the service never wakes. So each user has a different word. */
struct feed_wake_word;
/* Returns the user's wake word in *ret, and creates it if necessary. Returns 0 or -errno. */
int feed_wake_word_open(struct feed_writer *w, uint32_t user, struct feed_wake_word **ret);
/* Lets the user's readers wait for their groups, if the user has a wake word. That costs a second
 * system call for each publication, so users without a state port do without it. */
void feed_wake_by_groups(struct feed_writer *w, uint32_t user);
/* Releases a wake word, once for each feed_wake_word_open(). Accepts NULL. */
void feed_wake_word_close(struct feed_wake_word *word);
/* Returns the descriptor of the word, which the service sends to readers. It belongs to the
 * word. */
int feed_wake_word_fd(const struct feed_wake_word *word);

/* ---- the readers: threads may share a struct feed, but not a cursor ---- */
struct feed;

/* Maps the feed read-only, and the user's wake word (-1 if no thread will wait). The descriptors
 * still belong to the caller. Returns 0, -EBADMSG or -ENOMEM. */
int feed_open(int fd, int wake_fd, struct feed **ret);
struct feed *feed_ref(struct feed *f);
void feed_unref(struct feed *f); /* accepts NULL */

uint64_t feed_head_revision(const struct feed *f); /* revision of the last published change */
/* Returns the first revision of this run of the service; the next function returns its start time
 * (CLOCK_MONOTONIC). */
uint64_t feed_incarnation_revision(const struct feed *f);
int64_t feed_incarnation_began_ns(const struct feed *f);
/* Returns a revision before which no change from `from` on ends a name (change/former.h). That is
 * `from` if the feed cannot tell. It also knows the changes that have left the ring. */
uint64_t feed_names_last_until(const struct feed *f, uint64_t from);
bool feed_has_quorum(const struct feed *f);
/* Counts the losses of quorum. If feed_has_quorum() is true afterwards, they have all ended. */
uint32_t feed_quorum_losses(const struct feed *f);

/* The proofs tell a reader that the service would give an answer that the reader has. They hold
 * only if feed_is_vouched_for() was true before: the node is current, and its service has shown
 * that within FEED_VOUCHED_MS. A frozen service revokes nothing, while the other nodes go on. */
#define FEED_VOUCHED_MS 10
bool feed_is_vouched_for(const struct feed *f);
/* Returns a number that moves with each transaction, even one without a change; 0 if the feed has
 * no proofs. */
uint64_t feed_version(const struct feed *f);
/* Returns a revision from which on each change of a resource has its present id, name and type. */
uint64_t feed_names_revision(const struct feed *f);

static inline void feed_unrefp(struct feed **f)
{
    feed_unref(*f);
}

struct feed_cursor {
    uint64_t position; /* position of the next record */
    uint64_t revision; /* revision of the next record; earlier records are skipped */
};

/* Sets a cursor before the change `revision`. Returns 0, -ENODATA if the ring no longer has the
 * change, so that the caller must read the journal, or -ERANGE for a revision after the next
 * one. */
int feed_seek(const struct feed *f, uint64_t revision, struct feed_cursor *ret);

enum feed_result {
    FEED_RECORD,
    FEED_EMPTY,
    /* The record is overwritten or too big for the ring: read the journal from c->revision on. */
    FEED_OVERRUN,
    FEED_NO_MEMORY, /* there is no memory for the copy; the cursor has not moved */
};
/* Copies the next chunk of records into `chunk`, which is cleared first, and moves the cursor
 * behind it. The chunk has whole records with consecutive revisions. At least one of them is not
 * before the cursor's revision and has a kind in `kinds` (bit k of the array is kind k; NULL is all
 * kinds). `max` is about the size in bytes, but one record always fits. Every change of these kinds
 * from the cursor's revision on is in a chunk, or the result is FEED_OVERRUN. The writer cannot
 * change a copied chunk. A chunk of a private feed ends with a transaction, whatever its size, so
 * that its reader never waits for the network within one. */
enum feed_result feed_read(const struct feed *f, struct feed_cursor *c, const uint64_t *kinds,
                           size_t max, struct buffer *chunk);

/* Waits in the kernel until a change with one of `bits` (feed_bits_of_kind()) is published after
 * the ticket, feed_wake_local() is called, or the deadline (CLOCK_MONOTONIC, NULL for none) passes.
 * The caller takes the ticket, looks for records and for other reasons to return, and then waits
 * with the ticket. So it misses no wake-up between the two. Returns 0 if the caller should look
 * again, perhaps without a reason, and on a shared feed at least once a second, or -ETIMEDOUT after
 * the deadline. */
uint32_t feed_ticket(const struct feed *f);
int feed_wait(struct feed *f, uint32_t ticket, uint32_t bits, const struct timespec *deadline);
/* Wakes all threads of all processes that wait on this feed, once, for a reason other than a
 * change. */
void feed_wake_local(const struct feed *f);

/* These wake threads of this process for a reason other than a change: a port is closed, or a
 * connection is restored. A reader cannot change the shared word, so a single wake-up would miss a
 * thread that has looked for the reason and is about to wait. (futex_waitv() could wait on a second
 * word, but knows no bits.) Therefore waiting threads are listed under the owner's lock, which also
 * protects the reason, and the waker repeats its call until each thread on the list has looked
 * again.
 *
 * Both functions are called with the lock held, release it while they wait, and hold it when they
 * return. */
struct feed_waiter;
struct feed_waiters {
    struct feed_waiter *list;
    uint32_t round, wakers;
    /* If the owner sets bits of feed_bits_of_group() here, a wait may ignore its own `bits`, and
     * sleep through the changes that stay within other groups. */
    uint32_t group_bits;
    pthread_cond_t returned;
};

int feed_waiters_init(struct feed_waiters *w); /* 0 or -errno */
void feed_waiters_fini(struct feed_waiters *w);
/* Waits like feed_wait(), but feed_wake_waiters() ends the wait too. f may be NULL: then no change
 * ends it. */
int feed_wait_locked(struct feed_waiters *w, pthread_mutex_t *lock, struct feed *f, uint32_t ticket,
                     uint32_t bits, const struct timespec *deadline);
/* Wakes all threads in feed_wait_locked(), on any feed, and returns when they have left it. The
 * caller has changed the reason under the lock. */
void feed_wake_waiters(struct feed_waiters *w, pthread_mutex_t *lock);

/* HANDLE_CLOSE is never published: its bit wakes for local reasons */
#define FEED_BIT_LOCAL 0x80000000u
/* Returns the version 1 flag of a kind, or the bit that kinds without a flag share. */
uint32_t feed_bits_of_kind(unsigned kind);
/* Returns the bit that a change of this group or of its resources wakes. Groups share 32 bits. The
 * changes that may concern any group wake them all: those of nodes, types and the like, a new or
 * deleted group, a rename, and a resource's move. Those of the registry wake none. */
uint32_t feed_bits_of_group(const char *id);

/* ---- a private feed: its writer and its readers are threads of one process ---- */

/* A supply lets a waiting thread receive and publish the next changes itself, which saves waking a
 * second thread. One thread attends at a time; the others wait as usual. Any thread may call the
 * methods. */
struct feed_supply {
    /* Waits like feed_wait(), and may return for any change. Returns -EPIPE if it cannot wait.
     * After the call the supply may leave changes unpublished until the next one. */
    int (*attend)(struct feed_supply *s, const struct feed *f, uint32_t ticket,
                  const struct timespec *deadline);
    void (*interrupt)(struct feed_supply *s); /* makes a running attend() return */
    void (*resume)(struct feed_supply *s);  /* makes the supply publish changes without attend() */
    void (*release)(struct feed_supply *s); /* called when the feed is freed */
};

/* Creates a feed without descriptors and wake words, and its writer. `supply` may be NULL. Returns
 * 0 or -errno. */
int feed_create_private(size_t ring_size, struct feed_supply *supply,
                        struct feed_writer **ret_writer, struct feed **ret);
/* Returns whether changes may have arrived that only a wait publishes, even one whose deadline has
 * passed. */
bool feed_has_supply(const struct feed *f);

#endif
