/* SPDX-License-Identifier: MIT */
#include "kerberos/client/tickets.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PRIVATE_CACHE_PREFIX "MEMORY:clusport-"

krb5_error_code tickets_init(struct tickets *t)
{
    *t = (struct tickets){0};
    const krb5_error_code code = krb5_init_context(&t->k);

    if (code == 0 && krb5_kt_client_default(t->k, &t->keytab) != 0)
        t->keytab = NULL;
    return code;
}

void tickets_fini(struct tickets *t)
{
    if (!t->k)
        return;
    if (t->cache)
        krb5_cc_close(t->k, t->cache);
    if (t->keytab)
        krb5_kt_close(t->k, t->keytab);
    krb5_free_string(t->k, t->cache_name);
    krb5_free_principal(t->k, t->client);
    krb5_free_context(t->k);
}

/* Notes the description of a failure, and returns the code. */
static krb5_error_code tickets_note_status(struct tickets *t, krb5_error_code code)
{
    if (code != 0) {
        const char *message = krb5_get_error_message(t->k, code);

        snprintf(t->status, sizeof(t->status), "%s", message);
        krb5_free_error_message(t->k, message);
    }
    return code;
}

/* ---- the user and the cache ---- */

static const char *get_nonempty_variable(const char *name)
{
    const char *value = secure_getenv(name);

    return value && *value ? value : NULL;
}

const char *tickets_named_keytab(void)
{
    return get_nonempty_variable("KRB5_CLIENT_KTNAME");
}

/* Returns false if the thread has chosen this cache with gss_krb5_ccache_name(). */
static bool is_cache_of_process(const struct tickets *t, const char *cache)
{
    const char *name = krb5_cc_default_name(t->k);

    return name && strcmp(name, cache) == 0;
}

bool tickets_is_cache_incidental(const struct tickets *t, const char *cache)
{
    return tickets_named_keytab() && !get_nonempty_variable("KRB5CCNAME") &&
           is_cache_of_process(t, cache);
}

/* Returns the principal whose tickets the cache holds, or NULL. */
static krb5_principal read_cache_owner(krb5_context k, const char *name)
{
    krb5_principal owner = NULL;
    krb5_ccache cache;

    if (krb5_cc_resolve(k, name, &cache) != 0)
        return NULL;
    const krb5_error_code code = krb5_cc_get_principal(k, cache, &owner);
    krb5_cc_close(k, cache);
    return code == 0 ? owner : NULL;
}

/* Returns a checksum of the principal's keys in the keytab, or 0 if there are none. If *principal
 * is NULL, it becomes the first one of the keytab. */
static uint64_t sum_keytab_keys(const struct tickets *t, krb5_principal *principal)
{
    krb5_keytab_entry entry;
    krb5_kt_cursor cursor;
    uint64_t sum = 0;

    if (!t->keytab || krb5_kt_start_seq_get(t->k, t->keytab, &cursor) != 0)
        return 0;
    while (krb5_kt_next_entry(t->k, t->keytab, &entry, &cursor) == 0) {
        if ((*principal || krb5_copy_principal(t->k, entry.principal, principal) == 0) &&
            krb5_principal_compare(t->k, entry.principal, *principal)) {
            for (unsigned i = 0; i < entry.key.length; i++)
                sum = sum * 257 + entry.key.contents[i];
            sum = (sum * 257 + entry.vno) * 2 + 1;
        }
        krb5_free_keytab_entry_contents(t->k, &entry);
    }
    krb5_kt_end_seq_get(t->k, t->keytab, &cursor);
    return sum;
}

/* The cache's owner chooses among the users of the keytab. A named keytab also wins against a cache
 * of another user, because a service inherits KRB5CCNAME from the administrator who starts it. */
bool tickets_find_keytab_user(const struct tickets *t, struct kerberos_user *user)
{
    krb5_principal principal = read_cache_owner(t->k, user->cache);
    bool is_found = sum_keytab_keys(t, &principal) != 0;
    char *name = NULL;

    if (!is_found && tickets_named_keytab() && is_cache_of_process(t, user->cache)) {
        krb5_free_principal(t->k, principal);
        principal = NULL;
        is_found = sum_keytab_keys(t, &principal) != 0;
    }
    is_found = is_found && krb5_unparse_name(t->k, principal, &name) == 0 &&
               strlen(name) < sizeof(user->principal);
    if (is_found)
        snprintf(user->principal, sizeof(user->principal), "%s", name);
    krb5_free_unparsed_name(t->k, name);
    krb5_free_principal(t->k, principal);
    return is_found;
}

/* Opens the cache with the user's tickets if it is one of a collection, whose primary cache changes
 * with each kinit of another user. Returns whether there is one. */
static bool open_cache_in_collection(struct tickets *t, const char *collection)
{
    krb5_ccache cache;

    if (krb5_cc_set_default_name(t->k, collection) != 0 ||
        krb5_cc_cache_match(t->k, t->client, &cache) != 0)
        return false;
    /* The search also covers all caches in this process's memory. */
    if (strcmp(krb5_cc_get_type(t->k, cache), "MEMORY") == 0) {
        krb5_cc_close(t->k, cache);
        return false;
    }
    t->cache = cache;
    return true;
}

/* Returns whether the user's tickets belong in the private cache: a service neither overwrites the
 * tickets of another user, nor leaves its own in the account's default cache. */
static bool needs_private_cache(const struct tickets *t, const char *cache, const char *private)
{
    krb5_principal owner = read_cache_owner(t->k, cache),
                   private_owner = read_cache_owner(t->k, private);
    /* Tickets from an earlier login stay usable while the keytab is being replaced. */
    const bool is_needed =
        (t->keys != 0 || private_owner) && (owner ? !krb5_principal_compare(t->k, owner, t->client)
                                                  : tickets_is_cache_incidental(t, cache));

    krb5_free_principal(t->k, owner);
    krb5_free_principal(t->k, private_owner);
    return is_needed;
}

krb5_error_code tickets_open_cache(struct tickets *t, const struct kerberos_user *user)
{
    char private[sizeof(PRIVATE_CACHE_PREFIX) + KERBEROS_NAME_SIZE];
    krb5_error_code code = krb5_parse_name(t->k, user->principal, &t->client);

    if (code != 0)
        return tickets_note_status(t, code);
    t->keys = sum_keytab_keys(t, &t->client);
    snprintf(private, sizeof(private), PRIVATE_CACHE_PREFIX "%s", user->principal);
    const char *name = needs_private_cache(t, user->cache, private) ? private : user->cache;
    if (!open_cache_in_collection(t, user->cache))
        code = krb5_cc_resolve(t->k, name, &t->cache);
    if (code == 0)
        code = krb5_cc_get_full_name(t->k, t->cache, &t->cache_name);
    return tickets_note_status(t, code);
}

/* ---- the ticket-granting ticket ---- */

enum tgt_state { TGT_MISSING, TGT_AGING, TGT_FRESH };

/* Times of Kerberos are unsigned, so that they continue after 2038. */
static uint32_t ticket_half_life(const krb5_ticket_times *times)
{
    const uint32_t start = (uint32_t)(times->starttime != 0 ? times->starttime : times->authtime);

    return start + ((uint32_t)times->endtime - start) / 2;
}

static enum tgt_state read_tgt_state(const struct tickets *t, uint32_t margin_s)
{
    const krb5_data *realm = &t->client->realm;
    krb5_creds wanted = {.client = t->client}, found;
    enum tgt_state state = TGT_MISSING;
    krb5_timestamp now;

    if (krb5_build_principal_ext(t->k, &wanted.server, realm->length, realm->data,
                                 KRB5_TGS_NAME_SIZE, KRB5_TGS_NAME, realm->length, realm->data,
                                 0) != 0)
        return TGT_MISSING;
    if (krb5_cc_retrieve_cred(t->k, t->cache, 0, &wanted, &found) == 0) {
        const uint32_t end = (uint32_t)found.times.endtime;

        if (krb5_timeofday(t->k, &now) == 0 && (uint32_t)now < end)
            state = (uint32_t)now < ticket_half_life(&found.times) || end - (uint32_t)now > margin_s
                        ? TGT_FRESH
                        : TGT_AGING;
        krb5_free_cred_contents(t->k, &found);
    }
    krb5_free_principal(t->k, wanted.server);
    return state;
}

bool tickets_has_tgt(const struct tickets *t, const char *cache)
{
    struct tickets owner = {.k = t->k, .client = read_cache_owner(t->k, cache)};
    bool has_tgt = false;

    if (owner.client && krb5_cc_resolve(t->k, cache, &owner.cache) == 0) {
        has_tgt = read_tgt_state(&owner, 0) != TGT_MISSING;
        krb5_cc_close(t->k, owner.cache);
    }
    krb5_free_principal(t->k, owner.client);
    return has_tgt;
}

static krb5_error_code request_tgt(struct tickets *t)
{
    krb5_get_init_creds_opt *options;
    krb5_creds tgt;
    char when[16];
    krb5_error_code code = krb5_get_init_creds_opt_alloc(t->k, &options);

    if (code != 0)
        return code;
    code = krb5_get_init_creds_opt_set_out_ccache(t->k, options, t->cache);
    if (code == 0)
        code = krb5_get_init_creds_keytab(t->k, &tgt, t->client, t->keytab, 0, NULL, options);
    krb5_get_init_creds_opt_free(t->k, options);
    if (code != 0)
        return code;
    /* This entry makes GSSAPI renew the ticket for other programs that use the cache. */
    snprintf(when, sizeof(when), "%u", ticket_half_life(&tgt.times));
    krb5_cc_set_config(t->k, t->cache, NULL, "refresh_time",
                       &(krb5_data){.length = (unsigned)strlen(when), .data = when});
    krb5_free_cred_contents(t->k, &tgt);
    return 0;
}

static bool is_wrong_key_code(krb5_error_code code)
{
    return code == KRB5KDC_ERR_PREAUTH_FAILED || code == KRB5_PREAUTH_FAILED ||
           code == KRB5KRB_AP_ERR_BAD_INTEGRITY;
}

/* Asks the KDC unless the same keys have failed recently. Then it repeats that failure. */
static krb5_error_code request_tgt_with_backoff(struct tickets *t, struct kdc_backoff *b)
{
    if (b->keys != t->keys)
        kdc_backoff_reset(b);
    b->keys = t->keys;
    if (kdc_backoff_seconds_left(b) == 0) {
        b->code = tickets_note_status(t, request_tgt(t));
        memcpy(b->status, t->status, sizeof(b->status));
        if (b->code == 0)
            kdc_backoff_reset(b);
        else
            kdc_backoff_extend(b, is_wrong_key_code(b->code));
    }
    memcpy(t->status, b->status, sizeof(t->status));
    t->retry_s = is_wrong_key_code(b->code) ? kdc_backoff_seconds_left(b) : 0;
    return b->code;
}

krb5_error_code tickets_refresh_from_keytab(struct tickets *t, const struct kerberos_user *user,
                                            uint32_t margin_s)
{
    if (t->keys == 0 || read_tgt_state(t, margin_s) == TGT_FRESH)
        return 0;
    struct kdc_backoff *b = kdc_backoff_lock(user->principal, KRB5_TGS_NAME);
    if (!b)
        return tickets_note_status(t, ENOMEM);
    /* Another thread may have got a ticket meanwhile. */
    const krb5_error_code code =
        read_tgt_state(t, margin_s) == TGT_FRESH ? 0 : request_tgt_with_backoff(t, b);
    kdc_backoff_unlock(b);
    return code != 0 && read_tgt_state(t, 0) == TGT_MISSING ? code : 0;
}

/* ---- the ticket for a service ---- */

/* A KDC refers to another realm only for the name of a service. KRB5_NT_SRV_HST would let DNS
 * rewrite the host. GSSAPI can import a name with a type only as a pointer, which gssproxy would
 * pass to its daemon. */
static krb5_error_code parse_service_name(const struct tickets *t, const char *service,
                                          krb5_creds *ret)
{
    *ret = (krb5_creds){.client = t->client};
    const krb5_error_code code = krb5_parse_name(t->k, service, &ret->server);

    if (code == 0)
        ret->server->type = KRB5_NT_SRV_INST;
    return code;
}

krb5_error_code tickets_fetch_for_service(struct tickets *t, const char *service)
{
    krb5_creds wanted, *ticket = NULL;

    if (read_tgt_state(t, 0) == TGT_MISSING)
        return 0;
    krb5_error_code code = parse_service_name(t, service, &wanted);
    if (code == 0)
        code = krb5_get_credentials(t->k, 0, t->cache, &wanted, &ticket);
    tickets_note_status(t, code);
    krb5_free_creds(t->k, ticket);
    krb5_free_principal(t->k, wanted.server);
    return code;
}

/* Kerberos asks the KDC only for a ticket that the cache lacks, so the request uses a copy without
 * the old one. */
static bool exchange_service_ticket(const struct tickets *t, krb5_creds *wanted)
{
    krb5_creds *ticket = NULL;
    krb5_ccache copy;

    if (krb5_cc_new_unique(t->k, "MEMORY", NULL, &copy) != 0)
        return false;
    const bool is_exchanged = krb5_cc_initialize(t->k, copy, t->client) == 0 &&
                              krb5_cc_copy_creds(t->k, t->cache, copy) == 0 &&
                              krb5_cc_remove_cred(t->k, copy, 0, wanted) == 0 &&
                              krb5_get_credentials(t->k, 0, copy, wanted, &ticket) == 0 &&
                              krb5_cc_remove_cred(t->k, t->cache, 0, wanted) == 0 &&
                              krb5_cc_store_cred(t->k, t->cache, ticket) == 0;
    krb5_free_creds(t->k, ticket);
    krb5_cc_destroy(t->k, copy);
    return is_exchanged;
}

bool tickets_replace_for_service(struct tickets *t, const struct kerberos_user *user,
                                 const char *service)
{
    struct kdc_backoff *b = kdc_backoff_lock(user->principal, service);
    krb5_creds wanted;

    if (!b)
        return false;
    const bool is_due = kdc_backoff_seconds_left(b) == 0;
    if (is_due)
        kdc_backoff_extend(b, false);
    kdc_backoff_unlock(b);
    if (!is_due || parse_service_name(t, service, &wanted) != 0)
        return false;
    const bool is_replaced = exchange_service_ticket(t, &wanted);
    krb5_free_principal(t->k, wanted.server);
    return is_replaced;
}
