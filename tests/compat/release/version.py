# SPDX-License-Identifier: MIT
"""One version of the product: its source and its build folder, and how programs run with it."""

import os
import subprocess

from service import Service

LIMIT = 120  # seconds for a command that does not wait

# These are today's paths in the source or the build folder, and their places in the releases up to f1a4014.
OLD_PLACES = {
    "agents/types": "types",
    "src/pacemaker-adapter/clusport-pacemaker": "adapter/pacemaker/clusport-pacemaker",
    "src/replication/clusport-corosync.so": "adapter/corosync/clusport-corosync.so",
    "tests/support/history": "tests/history",
    "tests/support/history/librecorder.so": "tests/history/librecorder.so",
    "tests/support/registry_load.py": "tests/replication/load.py",
    "tests/unit/journal/journal_dump": "tests/journal/journal_dump",
}


class Version:
    """Its methods take today's paths."""

    def __init__(self, name, source, build):
        self.name, self.source, self.build = name, source, build

    def environment(self):
        """For programs that are to load the library and the Python package of this version."""
        return {**os.environ, "LD_LIBRARY_PATH": f"{self.path('src/lib')}:{self.path('src/resutils')}",
                "PYTHONPATH": self.source_path("python"), "PYTHONDONTWRITEBYTECODE": "1"}

    def locate(self, root, part):
        has_old_layout = os.path.exists(f"{self.source}/adapter/pacemaker/meson.build")
        path = os.path.join(root, OLD_PLACES.get(part, part) if has_old_layout else part)
        if not os.path.exists(path):
            raise FileNotFoundError(f"{self.name} has no {path}; build it, or correct OLD_PLACES in {__file__}")
        return path

    def path(self, part):
        """Returns a path in the build folder, which must exist."""
        return self.locate(self.build, part)

    def source_path(self, part):
        """Returns a path in the source folder, which must exist."""
        return self.locate(self.source, part)

    def run(self, *arguments, **options):
        """Runs the command line `clusport`."""
        return subprocess.run([self.path("src/cli/clusport"), *arguments], capture_output=True, text=True, timeout=LIMIT,
                              check=False, **options)

    def start(self, service, options=()):
        """Starts this version's program and types on the state of a service."""
        service.build, service.types = self.build, self.source_path("agents/types")
        service.start(options=options)
        return service

    def new_service(self, options=()):
        """Returns a running service with an empty state."""
        return self.start(Service(), options)
