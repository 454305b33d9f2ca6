/* SPDX-License-Identifier: MIT */
#include "cli/serve/tls.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#include "base/macro.h"
#include "cli/serve/credentials_file.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* The files are read for each connection, which costs little beside its handshake. New contents are
 * used only if they fit together: a renewal writes the certificate and the key one after the
 * other. */

#define PRIORITIES "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1"

enum { PEM_CERTIFICATE, PEM_KEY, PEM_CLIENT_AUTHORITY, PEM_COUNT };

struct tls_keys {
    gnutls_certificate_credentials_t credentials;
    atomic_int references;
};

static struct {
    const char *paths[PEM_COUNT];
    pthread_mutex_t lock;   /* protects the fields below */
    char *texts[PEM_COUNT]; /* the last contents, also if they were unusable; NULL if unreadable */
    struct tls_keys *keys;  /* the last usable ones */
} tls = {.lock = PTHREAD_MUTEX_INITIALIZER};

void tls_release_keys(struct tls_keys *keys)
{
    if (!keys || --keys->references > 0)
        return;
    gnutls_certificate_free_credentials(keys->credentials);
    free(keys);
}

static gnutls_datum_t datum_of_pem(int index)
{
    return (gnutls_datum_t){(unsigned char *)tls.texts[index], (unsigned)strlen(tls.texts[index])};
}

/* Returns NULL, or a malloc'ed error message. */
static char *fill_tls_credentials(gnutls_certificate_credentials_t credentials)
{
    const gnutls_datum_t certificate = datum_of_pem(PEM_CERTIFICATE), key = datum_of_pem(PEM_KEY);
    int r =
        gnutls_certificate_set_x509_key_mem(credentials, &certificate, &key, GNUTLS_X509_FMT_PEM);
    if (r < 0)
        return formatted_text("cannot use the certificate '%s' with the key '%s' (%s)",
                              tls.paths[PEM_CERTIFICATE], tls.paths[PEM_KEY], gnutls_strerror(r));
    if (!tls.paths[PEM_CLIENT_AUTHORITY])
        return NULL;
    const gnutls_datum_t authority = datum_of_pem(PEM_CLIENT_AUTHORITY);
    r = gnutls_certificate_set_x509_trust_mem(credentials, &authority, GNUTLS_X509_FMT_PEM);
    return r > 0
               ? NULL
               : formatted_text("'%s' has no usable certificate", tls.paths[PEM_CLIENT_AUTHORITY]);
}

/* Reads the files into tls.texts, and returns whether one has changed. *why gets a malloc'ed
 * message if one is unreadable. */
static bool read_pem_files_locked(char **why)
{
    bool has_changed = false;
    for (int i = 0; i < PEM_COUNT && tls.paths[i]; i++) {
        char *text = read_credentials_file(tls.paths[i]), *before = tls.texts[i];
        if (!text && !*why)
            *why = formatted_text("cannot read '%s': %s", tls.paths[i], strerror(errno));
        has_changed |= text && before ? strcmp(text, before) != 0 : text != before;
        tls.texts[i] = text;
        free(before);
    }
    return has_changed;
}

/* Replaces the keys if the files have changed. Returns NULL, or a malloc'ed error message, once for
 * each change. */
static char *renew_tls_keys_locked(void)
{
    _cleanup_free_ char *why = NULL;
    if (!read_pem_files_locked(&why) && tls.keys)
        return NULL;
    if (why)
        return TAKE_PTR(why);
    struct tls_keys *keys = or_exit(calloc(1, sizeof(*keys)));
    keys->references = 1;
    if (gnutls_certificate_allocate_credentials(&keys->credentials) < 0)
        or_exit(NULL);
    why = fill_tls_credentials(keys->credentials);
    tls_release_keys(why ? keys : tls.keys);
    if (!why)
        tls.keys = keys;
    return TAKE_PTR(why);
}

char *tls_start(const struct tls_files *files)
{
    if (MHD_is_feature_supported(MHD_FEATURE_HTTPS_CERT_CALLBACK) != MHD_YES)
        return or_exit(strdup("this system's libmicrohttpd was built without TLS"));
    tls.paths[PEM_CERTIFICATE] = files->certificate;
    tls.paths[PEM_KEY] = files->key;
    tls.paths[PEM_CLIENT_AUTHORITY] = files->client_authority;
    return renew_tls_keys_locked();
}

void tls_stop(void)
{
    tls_release_keys(TAKE_PTR(tls.keys));
    for (int i = 0; i < PEM_COUNT; i++)
        free(TAKE_PTR(tls.texts[i]));
}

/* The library wants a source of certificates. It is asked only if tls_prepare_connection() has
 * failed, and ends the handshake. */
static int on_certificate_missing(gnutls_session_t session, const gnutls_datum_t *authorities,
                                  int authority_count, const gnutls_pk_algorithm_t *algorithms,
                                  int algorithm_count, gnutls_pcert_st **certificates,
                                  unsigned *certificate_count, gnutls_privkey_t *key)
{
    return -1;
}

struct MHD_OptionItem *tls_listener_options(void)
{
    static struct MHD_OptionItem options[] = {
        {MHD_OPTION_HTTPS_CERT_CALLBACK, 0, (void *)on_certificate_missing},
        {MHD_OPTION_HTTPS_PRIORITIES, 0, PRIORITIES},
        {MHD_OPTION_END, 0, NULL}};
    return options;
}

struct tls_keys *tls_prepare_connection(struct MHD_Connection *connection)
{
    static gnutls_typed_vdata_st purpose = {GNUTLS_DT_KEY_PURPOSE_OID,
                                            (unsigned char *)GNUTLS_KP_TLS_WWW_CLIENT, 0};
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION);
    if (!info)
        return NULL;
    pthread_mutex_lock(&tls.lock);
    _cleanup_free_ char *why = renew_tls_keys_locked();
    struct tls_keys *keys = tls.keys;
    keys->references++;
    pthread_mutex_unlock(&tls.lock);
    if (why)
        cli_note(NULL, "%s; the previous certificates stay in use", why);

    gnutls_session_t session = info->tls_session;
    gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, keys->credentials);
    if (tls.paths[PEM_CLIENT_AUTHORITY]) {
        gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUIRE);
        gnutls_session_set_verify_cert2(session, &purpose, 1, 0);
    }
    return keys;
}
