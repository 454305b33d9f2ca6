#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The program in docs/man/clusapi.7 compiles as it is printed and does what the page says, and so does examples/physical_disk.c:
tests/system/notify/test_example BUILD SOURCE CC..."""
import os
import re
import select
import shutil
import socket
import subprocess
import sys
import tempfile

WAIT_S = 30


def example(source):
    """The page's text between its marks, without roff's own lines and escapes."""
    with open(f'{source}/docs/man/clusapi.7') as f:
        page = f.read()
    body = page.split('.\\" example-begin\n')[1].split('.\\" example-end\n')[0]
    lines = [line for line in body.splitlines() if not line.startswith('.')]
    return re.sub(r'\\(e|-|&)', lambda m: {'e': '\\', '-': '-', '&': ''}[m[1]],
                  '\n'.join(lines)) + '\n'


def start_service(build, source, folder):
    ready = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    ready.bind(f'{folder}/notify')
    ready.settimeout(WAIT_S)
    log = open(f'{folder}/log', 'w')
    service = subprocess.Popen(
        [f'{build}/src/service/clusportd', '--state', f'{folder}/state',
         '--socket', os.environ['CLUSPORT_SOCKET'], '--networks', '',
         '--types', f'{source}/agents/types:{source}/tests/support/types',
         '--ocf-path', f'{build}/agents:/usr/lib/ocf/resource.d'],
        env={**os.environ, 'NOTIFY_SOCKET': f'{folder}/notify'}, stdout=log, stderr=log)
    while b'READY=1' not in ready.recv(4096):
        pass
    return service


class Lines:
    """A program's lines of output, each waited for. It writes to a terminal, so line by line."""

    def __init__(self, fd):
        self.fd, self.left = fd, b''

    def more(self):
        assert select.select([self.fd], [], [], WAIT_S)[0], f'no more output: {self.left}'
        try:
            more = os.read(self.fd, 4096)
        except OSError:  # a terminal says so when its last writer is gone
            more = b''
        self.left += more.replace(b'\r\n', b'\n')
        return more

    def next(self):
        while b'\n' not in self.left:
            assert self.more(), f'ended: {self.left}'
        line, self.left = self.left.split(b'\n', 1)
        return line.decode()

    def rest(self):
        while self.more():
            pass
        return self.left.decode()


def work(build, program, lines):
    """The page promises each event, and the state of its resource."""
    assert lines.next() == 'waiting'
    clusport = [f'{build}/src/cli/clusport']
    subprocess.run([*clusport, 'group', 'create', 'g'], check=True, stdout=subprocess.DEVNULL)
    subprocess.run([*clusport, 'resource', 'create', 'r', '--group', 'g', '--type', 'Dummy'],
                   check=True, stdout=subprocess.DEVNULL)
    assert lines.next() == 'event 0x400, key 7: r'
    assert lines.next() == 'state 3'
    subprocess.run([*clusport, 'resource', 'online', 'r'], check=True, stdout=subprocess.DEVNULL)
    assert lines.next() == 'event 0x100, key 7: r'
    assert lines.next() in ('state 129', 'state 2')  # it may have gone on meanwhile
    # It closed its cluster: what happened before the close comes before it, and then it ends.
    rest = lines.rest()
    assert rest in ('', 'event 0x100, key 7: r\n'), rest
    assert program.wait(WAIT_S) == 0


def work_with_disks(build):
    clusport = [f'{build}/src/cli/clusport']
    with subprocess.Popen([f'{build}/examples/physical_disk'], stdout=subprocess.PIPE) as program:
        try:
            lines = Lines(program.stdout.fileno())
            assert lines.next() == 'waiting for new resources'
            for name, kind in ('no disk', 'Dummy'), ('d', 'Physical Disk'):
                subprocess.run([*clusport, 'resource', 'create', name, '--group', 'g', '--type', kind, '--unchecked'],
                               check=True, stdout=subprocess.DEVNULL)
            assert lines.next() == 'd is a disk, and is brought online'
        finally:
            program.kill()
    subprocess.run([*clusport, 'wait', '--for', 'state=failed', 'resource', 'd', '--timeout', '30s'],  # it has no device
                   check=True, stdout=subprocess.DEVNULL)


def main():
    build, source, *cc = sys.argv[1:]
    folder = tempfile.mkdtemp(prefix='clusport-example-')
    os.environ['CLUSPORT_SOCKET'] = f'{folder}/clusport.sock'
    service = None
    try:
        with open(f'{folder}/program.c', 'w') as f:
            f.write(example(source))
        lib = f'{build}/src/lib'
        subprocess.run([*cc, '-Wall', '-Wextra', '-Werror', f'-I{source}/include/clusapi',
                        f'{folder}/program.c', '-o', f'{folder}/program', f'-L{lib}',
                        f'-Wl,-rpath,{lib}', '-lclusapi'], check=True)
        service = start_service(build, source, folder)
        terminal, output = os.openpty()
        program = subprocess.Popen([f'{folder}/program'], stdout=output)
        os.close(output)
        work(build, program, Lines(terminal))
        work_with_disks(build)
        service.terminate()
        assert service.wait(WAIT_S) == 0
        service = None
    finally:
        if service:
            service.kill()
            service.wait()
            sys.stderr.write(open(f'{folder}/log').read())
        shutil.rmtree(folder)


main()
