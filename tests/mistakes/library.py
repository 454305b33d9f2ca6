# SPDX-License-Identifier: MIT
"""Mistakes in the libraries: lib, windows and resutils."""

from mistake import Mistake

# The tests that should notice a mistake in a folder run first. The patterns are those of a shell.
FIRST_TESTS = {
    "src/lib/": "lib-* notify-* windows-* badinput-table badinput-registry",
    "src/resutils/": "resutils resutils-formats",
    "src/windows/": "windows-* lib-win32* programs",
}

MISTAKES = [
    Mistake("src/lib/clusport.c", "p->revision ? p->revision - 1 : 0", "p->revision",
            "`clusport ports` shows a position that a port has not reached"),
    Mistake("src/lib/enumeration.c", "item && *size >= entry->size", "item && *size > entry->size",
            "a buffer of just the right size is too small"),
    Mistake("src/lib/notify.c", "if (error != 0 && is_new)", "if (error != 0)",
            "a wrong call to add a registration closes the program's port"),
    Mistake("src/lib/notify_port.c", "last_look = r < 0 && until_ns == deadline_ns;", "last_look = r < 0;",
            "a wait without end returns after a second"),
    Mistake("src/lib/notify_port.c", "        p->retry_ns = notify_now_ns() + RETRY_NS;\n", "",
            "a port whose journal cannot be read asks again without a pause"),
    Mistake("src/lib/notify_port.c", "p->port->unresolved_count > 0;", "false;",
            "a closed handle gets events from after its close when the service comes back"),
    Mistake("src/lib/notify_port.c",
            "        registrations[i].parent = o->cluster ? lib_handle_number(o->cluster->api_handle) : 0;\n", "",
            "events of a group come after its cluster handle was closed"),
    Mistake("src/lib/session.c", "s->attempts != before || (waited && s->connect_error == ERR_TIMEOUT)",
            "s->attempts != before || (waited && false)",
            "threads wait one after the other for a service that does not answer"),
    Mistake("src/lib/session.c",
            "a->group_count == b->group_count &&\n           memcmp(a->groups, b->groups, a->group_count * sizeof(gid_t)) == 0;",
            "a->group_count == b->group_count;", "a process that changed its groups keeps the rights of the old ones"),
    Mistake("src/lib/session.c", "s->timeout_ms == wanted->timeout_ms &&", "", "a handle keeps the time-out of an older one"),
    Mistake("src/lib/session_call.c", "s->client ? p->since_ms : MIN(p->since_ms, s->lost_at_ms)", "p->since_ms",
            "each call waits anew for a service that has been gone for long"),
    Mistake("src/lib/session_call.c", "(!repeatable || ++patience.unanswered == MAX_UNANSWERED)",
            "++patience.unanswered == MAX_UNANSWERED", "a request whose answer was lost is carried out twice"),
    Mistake("src/lib/session_connect.c", "(all_answered ? SESSION_HISTORY_MS : SESSION_HISTORY_AWAY_MS)",
            "(all_answered ? SESSION_HISTORY_AWAY_MS : SESSION_HISTORY_MS)",
            "a program changes to another history while the nodes of its own restart"),
    Mistake("src/lib/session_journal.c", "if (!client || session_history(s) != r->history)", "if (!client)",
            "a port gets events of another history as if they were of its own"),
    Mistake("src/lib/session_watch.c", "            given_up = true;\n", "",
            "CLUSTER_STATE comes again and again while the service is away"),
    Mistake("src/resutils/values.c", "if (type == wanted && size == ret_size)", "if (size == ret_size)",
            "a text of four bytes passes as a number"),
    Mistake("src/resutils/values.c", "        LocalFree(copied);\n    } else if (copy) {\n        LocalFree(*copy);\n",
            "        LocalFree(copied);\n    } else if (copy) {\n",
            "a program that sets a value again and again uses more and more memory"),
    Mistake("src/windows/text.c", "char name[HOST_NAME_MAX + 1];", "char name[HOST_NAME_MAX];",
            "a host name of 64 bytes fails"),
    Mistake("src/windows/wait.c", "left.tv_nsec += 1000000000;\n    }\n    return", "}\n    return", "waits end with an error"),
]
