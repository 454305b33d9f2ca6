#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Records the state that a release's service and notifier leave, for test_notify.py: record_notifier.py BUILD Recording.test_record.
BUILD is build/ in the release's source tree. The archive is written to the current directory."""

import os
import sqlite3
import tarfile

import test_notify
from files import read
from harness import BUILD, main


class Recording(test_notify.Delivery):
    def test_record(self) -> None:
        source = os.path.dirname(BUILD)
        self.start_groups(*test_notify.RECORDED_GROUPS)
        self.webhook.start()
        notifier = self.notify(program=[f"{source}/src/notifier/clusport-notify"])
        for count, name, state in (1, "over", "Offline"), (2, "over", "Online"), (3, "open", "Offline"):
            self.change([name], state, "2")
            self.webhook.await_messages(count)
        self.webhook.status = 503
        self.change(["unsent"], "Offline", "2")
        self.await_log("status 503")
        notifier.terminate()
        notifier.wait()
        for state in "Offline", "Online":
            self.change(["unseen"], state, "2")
        self.service.stop()
        # A copy of a journal has no vote, so this one forgets which file it is.
        with sqlite3.connect(self.service.journal) as journal:
            journal.execute("UPDATE meta SET value = 0 WHERE key = 'file'")
        journal.close()
        with tarfile.open(f"notifier-{read(f'{source}/VERSION').strip()}.tar.xz", "w:xz") as archive:
            archive.add(self.service.state, "state")


if __name__ == "__main__":
    main()
