# SPDX-License-Identifier: MIT
"""The command line."""

import argparse
import contextlib
import importlib.util
import os
import shlex
import signal
import stat
import sys
from typing import Dict

from . import alertmanager, channels, commands, machine, silence
from .attempt import Attempt
from .courier import run_attempt
from .log import complain
from .settings import CONFIGURATION, BadSettings, Settings, read_settings, select_proxies
from .text import plain


def find_test_proxies(channel: str, path: str, settings: Settings) -> Dict[str, str]:
    """Returns the proxies that the unit would use. Only the default file belongs to a unit."""
    shell = select_proxies(dict(os.environ))
    units = machine.show_units([f"clusport-notify@{channel}"], "LoadState,Environment") if path == CONFIGURATION else []
    has_unit = bool(units) and units[0].get("LoadState") == "loaded"
    pairs = (word.partition("=") for word in shlex.split(units[0].get("Environment", ""))) if has_unit else iter(())
    proxies = {**(select_proxies({name: value for name, _, value in pairs}) if has_unit else shell), **settings.proxies}
    for name in sorted(shell.keys() - settings.proxies.keys()) if channel != "mail" or settings.heartbeat else []:
        if not has_unit:
            complain(f"the test uses {name} of this shell, which a unit does not get; add it to {path}")
        elif name not in proxies:
            complain(f"the test ignores {name} of this shell, because the unit does not get it; if it is needed, add it to {path}")
    return proxies


def send_test(program: str, channel: str, path: str, settings: Settings) -> int:
    lines, proxies = [f"This is a test of clusport-notify on {plain(os.uname().nodename)}"], find_test_proxies(channel, path, settings)
    alert = {"labels": {"alertname": "ClusPort", "problem": "test", "severity": "warning"}, "annotations": {"summary": lines[0]},
             "startsAt": alertmanager.timestamp(), "endsAt": alertmanager.timestamp(300)}
    attempts = [Attempt(channel, recipient, settings.recipients, lines, alerts=[alert]) for recipient in settings.recipients]
    attempts += [Attempt("heartbeat", settings.heartbeat)] * bool(settings.heartbeat)
    errors = [run_attempt(program, attempt, proxies).error for attempt in attempts] + settings.warnings
    for error in filter(None, errors):
        complain(error)
    return int(any(errors[:len(attempts)]))


def protect_addresses(path: str, is_test: bool) -> None:
    """Keeps the file from other users. Only a notifier that owns it is sure to keep its own access,
    and a test may run as another user than the notifier."""
    found = os.stat(path)
    if not found.st_mode & stat.S_IROTH:
        return
    mode = found.st_mode & (0o700 if found.st_gid == os.getegid() else 0o770)
    with contextlib.suppress(OSError):
        if not is_test and stat.S_ISREG(found.st_mode) and found.st_uid == os.geteuid():
            os.chmod(path, mode)
            complain(f"all users could read the receiver's address; ran 'chmod {mode:o} {path}'")
            return
    complain(f"all users can read the receiver's address; run 'chmod 600 {path}'")


def check_requirements(channel: str) -> None:
    if channel == "mail" and not commands.find_program("sendmail"):
        raise BadSettings(channels.NO_SENDMAIL)
    if channel == "apprise" and not importlib.util.find_spec("apprise"):
        raise BadSettings(channels.NO_APPRISE)


def require_clusport(program: str) -> str:
    clusport = commands.find_clusport(program)
    if not clusport:
        raise BadSettings("there is no program clusport")
    return clusport


def run_silence(program: str) -> int:
    parser = argparse.ArgumentParser(prog="clusport-notify silence", description="Mutes the messages of the whole cluster for a time.")
    parser.add_argument("length", metavar="TIME|off", help="such as 30m, 2h or 1d; at most 7 days")
    parser.add_argument("--reason", default="", metavar="TEXT", help="appears in 'clusport status'")
    options = parser.parse_args(sys.argv[2:])
    try:
        print(silence.change(require_clusport(program), options.length, options.reason))
        return 0
    except (BadSettings, OSError) as error:
        sys.exit(f"clusport-notify: {error}")


def run(program: str, options: argparse.Namespace) -> int:
    path = os.path.abspath(options.config)
    settings = read_settings(path, options.channel)
    if options.channel != "mail" or settings.heartbeat:
        protect_addresses(path, options.test)
    check_requirements(options.channel)
    if options.test:
        return send_test(program, options.channel, path, settings)
    from .notifier import Notifier
    notifier = Notifier(program, require_clusport(program), options.channel, path, settings)
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # nohup ignores it
            signal.signal(number, lambda *_: notifier.stop())
    notifier.run()
    return 0


def reset_inherited_signals() -> None:
    """Undoes what the parent has done to signals. With SIGCHLD ignored, a sendmail that fails would seem to succeed."""
    for number in signal.SIGCHLD, signal.SIGTERM, signal.SIGALRM:
        signal.signal(number, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_SETMASK, [])


def main(program: str) -> int:
    reset_inherited_signals()
    if sys.argv[1:2] == ["silence"]:
        return run_silence(program)
    parser = argparse.ArgumentParser(prog="clusport-notify", epilog="'clusport-notify silence TIME|off [--reason TEXT]' mutes the messages.",
                                     description="Alerts the person on call to problems in the cluster. See clusport-notify(8).")
    parser.add_argument("channel", choices=["webhook", "mail", "apprise", "alertmanager"])
    parser.add_argument("--config", default=CONFIGURATION, metavar="FILE",
                        help=f"has WEBHOOK=URL, MAIL=ADDRESS, APPRISE=URL or ALERTMANAGER=URL ({CONFIGURATION})")
    parser.add_argument("--test", action="store_true", help="sends one message, and exits")
    options = parser.parse_args()
    try:
        return run(program, options)
    except (BadSettings, OSError) as error:
        complain(str(error))
        return 1
