# SPDX-License-Identifier: MIT
"""One version of the product: its source and its build folder, and how programs run with it."""

import os
import subprocess

from service import Service

LIMIT = 120  # seconds for a command that does not wait


class Version:
    def __init__(self, name, source, build):
        self.name, self.source, self.build = name, source, build

    def environment(self):
        """For programs that are to load the library and the Python package of this version."""
        return {**os.environ, "LD_LIBRARY_PATH": f"{self.path('src/lib')}:{self.path('src/resutils')}",
                "PYTHONPATH": self.source_path("python"), "PYTHONDONTWRITEBYTECODE": "1"}

    def locate(self, root, part):
        path = os.path.join(root, part)
        if not os.path.exists(path):
            raise FileNotFoundError(f"{self.name} has no {path}")
        return path

    def path(self, part):
        """Returns a path in the build folder, which must exist."""
        return self.locate(self.build, part)

    def source_path(self, part):
        """Returns a path in the source folder, which must exist."""
        return self.locate(self.source, part)

    def types(self):
        """Returns the folder of resource types. The releases up to f1a4014 have it at the top."""
        return self.source_path("types" if os.path.isdir(f"{self.source}/types") else "agents/types")

    def run(self, *arguments, **options):
        """Runs the command line `clusport`."""
        return subprocess.run([self.path("src/cli/clusport"), *arguments], capture_output=True, text=True, timeout=LIMIT,
                              check=False, **options)

    def start(self, service, options=()):
        """Starts this version's program and types on the state of a service."""
        service.build, service.types = self.build, self.types()
        service.start(options=options)
        return service

    def new_service(self, options=()):
        """Returns a running service with an empty state."""
        return self.start(Service(), options)
