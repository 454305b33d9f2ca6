/* SPDX-License-Identifier: MIT */
#include "kerberos/client/backoff.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/macro.h"

/* A usual policy locks an account at 5 or 10 wrong keys, and forgets them after 30 minutes without
 * one. These delays reach that pause after four. */
static const unsigned wrong_key_delays_s[] = {10, 60, 360, 2160, 3600};
static const unsigned other_delays_s[] = {1, 2, 4, 8, 15, 30};

static pthread_mutex_t backoffs_lock = PTHREAD_MUTEX_INITIALIZER;
static struct kdc_backoff *backoffs;

/* The threads that held the locks do not exist in a child. */
static void unlock_backoffs_in_child(void)
{
    pthread_mutex_init(&backoffs_lock, NULL);
    for (struct kdc_backoff *b = backoffs; b; b = b->next)
        pthread_mutex_init(&b->lock, NULL);
}

__attribute__((constructor)) static void prepare_backoffs_for_fork(void)
{
    pthread_atfork(NULL, NULL, unlock_backoffs_in_child);
}

struct kdc_backoff *kdc_backoff_lock(const char *user, const char *target)
{
    _cleanup_free_ char *name = NULL;
    struct kdc_backoff *b;

    if (asprintf(&name, "%s\n%s", user, target) < 0) {
        name = NULL;
        return NULL;
    }
    pthread_mutex_lock(&backoffs_lock);
    for (b = backoffs; b && strcmp(b->name, name) != 0;)
        b = b->next;
    if (!b && (b = malloc(sizeof(*b)))) {
        *b = (struct kdc_backoff){
            .next = backoffs, .lock = PTHREAD_MUTEX_INITIALIZER, .name = TAKE_PTR(name)};
        backoffs = b;
    }
    pthread_mutex_unlock(&backoffs_lock);
    if (b)
        pthread_mutex_lock(&b->lock);
    return b;
}

void kdc_backoff_unlock(struct kdc_backoff *b)
{
    pthread_mutex_unlock(&b->lock);
}

/* The KDC's time also passes while this machine is suspended. */
unsigned kdc_backoff_seconds_left(const struct kdc_backoff *b)
{
    const int64_t left_s = b->until_s - clock_now_ns(CLOCK_BOOTTIME) / NS_PER_S;

    return left_s > 0 ? (unsigned)left_s : 0;
}

static unsigned take_next_delay(const unsigned *delays_s, size_t count, unsigned *failures)
{
    if (*failures < count)
        ++*failures;
    return delays_s[*failures - 1];
}

void kdc_backoff_extend(struct kdc_backoff *b, bool is_wrong_key)
{
    const unsigned delay_s =
        is_wrong_key
            ? take_next_delay(wrong_key_delays_s, ARRAY_SIZE(wrong_key_delays_s), &b->wrong_keys)
            : take_next_delay(other_delays_s, ARRAY_SIZE(other_delays_s), &b->other_failures);

    b->until_s = clock_now_ns(CLOCK_BOOTTIME) / NS_PER_S + delay_s;
}

void kdc_backoff_reset(struct kdc_backoff *b)
{
    b->code = 0;
    b->wrong_keys = b->other_failures = 0;
    b->until_s = 0;
}
