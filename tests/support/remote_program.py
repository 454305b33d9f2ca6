# SPDX-License-Identifier: MIT
"""A test as a program on another machine. Importing this enters the test's own network. The first argument is the build."""

import ctypes
import os
import time

import realm
from harness import BUILD, LIMIT

os.environ.update(LD_LIBRARY_PATH=f"{BUILD}/src/lib", CLUSPORT_SOCKET="/nonexistent",
                  CLUSPORT_KERBEROS_MODULE=f"{BUILD}/src/kerberos/clusport-kerberos.so",
                  CLUSPORT_CLUSTERS_FILE="/nonexistent")
realm.enter()
import clusport  # It loads the library, so it needs the environment above.

lib = clusport._api.lib


def address_of(cluster):
    text = ctypes.create_string_buffer(100)
    assert lib.ClusportGetAddress(ctypes.c_void_p(cluster._handle), text, ctypes.byref(ctypes.c_uint32(100))) == 0
    return text.value.decode()


def events_until(watch, is_last, limit=LIMIT):
    """Returns the events up to the first one for which is_last() is true."""
    events, end = [], time.monotonic() + limit
    while not events or not is_last(events[-1]):
        event = watch.next(max(end - time.monotonic(), 0))
        assert event, f"the event does not come; the last were {[str(e) for e in events[-5:]]}"
        events.append(event)
    return events


def assert_no_gap(events, since):
    revisions = [event.revision for event in events if event.revision]
    assert revisions == list(range(since + 1, revisions[-1] + 1)), revisions
    assert not any(event.kind == "port.lost" for event in events)
