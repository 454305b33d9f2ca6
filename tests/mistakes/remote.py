# SPDX-License-Identifier: MIT
"""Mistakes in the parts for other machines: clusport-remote and Kerberos."""

from mistake import Mistake

# The tests that should notice a mistake in a folder run first. The patterns are those of a shell.
FIRST_TESTS = {
    "adapter/kerberos/": "remote-library-*",
    "src/kerberos/": "remote-*",
    "src/remote/": "remote-*",
}

MISTAKES = [
    Mistake("adapter/kerberos/tickets.c", "kdc_backoff_extend(b, is_wrong_key_code(b->code));", "(void)0;", "an outdated keytab locks its account"),
    Mistake("adapter/kerberos/tickets.c", "KRB5_NT_SRV_INST;", "KRB5_NT_PRINCIPAL;", "the KDC gives no referral"),
    Mistake("src/remote/followers.c", "stream_set_serve(&remote->streams);", "", "calls wait until the last follower has an event"),
    Mistake("src/kerberos/seal.c", "GSS_S_COMPLETE &&\n           was_encrypted;", "GSS_S_COMPLETE;",
            "a call that is signed but not encrypted is accepted"),
    Mistake("src/kerberos/seal.c", "parts[SEALED_TOKEN].buffer.length == CIPHER_TOKEN_SIZE &&", "", "a short token is read beyond its end"),
    Mistake("src/kerberos/seal.c", "s->context, CIPHER_TO_CLIENT)", "s->context, CIPHER_TO_NODE)", "both directions have the same key"),
    Mistake("src/kerberos/cipher.c", "GSS_C_PRF_KEY_PARTIAL", "GSS_C_PRF_KEY_FULL", "the client adds nothing random to its keys"),
    Mistake("src/kerberos/cipher.c", "htole64(c->fragments++)", "htole64(c->fragments)", "a repeated fragment is accepted"),
    Mistake("src/kerberos/cipher.c", "SALT_SIZE, sizeof(expected));", "SALT_SIZE, 8);", "half of a tag is checked"),
    Mistake("src/kerberos/cipher.c", "getrandom(token, SALT_SIZE, 0) != SALT_SIZE", "false", "a copy of a process uses a nonce again"),
    Mistake("src/remote/followers.c", "    f->has_quorum = all->has_quorum;\n", "",
            "a dismissed follower is told an old quorum"),
    Mistake("src/remote/shared_call.c", "change_peek_revision(data + at) != all->next",
            "change_peek_revision(data + at) < all->next",
            "a gap in the journal is passed to all followers"),
]
