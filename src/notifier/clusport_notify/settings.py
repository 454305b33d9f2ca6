# SPDX-License-Identifier: MIT
"""Reads the configuration file."""

import codecs
import re
from typing import Dict, List, NamedTuple

CONFIGURATION = "/etc/default/clusport-notify"
QUIET_S = 600
PROXY_VARIABLES = ("http_proxy", "https_proxy", "no_proxy")
URL = r"https?://[^\s/@]+(/[!-~]*)?"
URL_WITH_LOGIN = r"https?://([^\s/@:]+:[^\s/@]*@)?[^\s/@]+(/[!-~]*)?"


class BadSettings(Exception):
    """Its text never has a secret."""


class Settings(NamedTuple):
    recipients: List[str]
    quiet_s: int
    reports_risks: bool
    heartbeat: str
    proxies: Dict[str, str]
    warnings: List[str]  # about lines that release 1.0 ignored, and that therefore must not stop the program


def read_values(path: str) -> Dict[str, str]:
    """Reads the lines KEY=VALUE, also as people write them for a shell, and as editors of Windows save them."""
    try:
        with open(path, "rb") as file:
            data = file.read()
    except OSError as error:
        raise BadSettings(f"cannot read {path}: {error.strerror}") from None
    text = data.decode("utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig", "replace")
    matches = (re.fullmatch(r"\s*(?:export\s+)?(\w+)\s*=(.*?)(?:\s#.*)?", line) for line in text.splitlines())
    return {match[1]: match[2].strip().strip("\"'") for match in matches if match}


def parse_recipients(path: str, channel: str, value: str) -> List[str]:
    if channel == "mail":
        # sendmail would take each word of "On Call <a@example.org>" for a recipient. A local user has no domain.
        words, form = re.findall(r"[^\s,;]+", value), r"\w[\w.+=%&'/-]*(@[\w.-]+)?"
        example = "MAIL=oncall@example.org, with only addresses and commas"
    elif channel == "apprise":
        words, form, example = value.split(), r"\w+://\S*", "APPRISE=discord://ID/TOKEN, with spaces between the URLs"
    elif channel == "alertmanager":
        words, form = value.replace(",", " ").split(), URL_WITH_LOGIN
        example = ("ALERTMANAGER=http://alerts.example.org:9093, with spaces between the URLs, "
                   "and any USER:PASSWORD@ percent-encoded")
    else:
        words, form, example = [value], URL, "WEBHOOK=https://chat.example.org/hooks/KEY"
    if not words or not all(re.fullmatch(form, word) for word in words):
        raise BadSettings(f"{path} needs a line such as {example}")
    return sorted(set(words), key=words.index)


def select_proxies(values: Dict[str, str]) -> Dict[str, str]:
    """Returns the proxy variables in lower case, which has priority over upper case."""
    return {name: values[key] for name in PROXY_VARIABLES for key in (name.upper(), name) if key in values}


def read_settings(path: str, channel: str) -> Settings:
    values, warnings = read_values(path), []
    recipients = parse_recipients(path, channel, values.get(channel.upper(), ""))
    quiet, risks, heartbeat = values.get("QUIET", str(QUIET_S)), values.get("RISKS", "yes").lower(), values.get("HEARTBEAT", "")
    if not re.fullmatch("[1-9][0-9]{0,4}", quiet):
        raise BadSettings(f"QUIET in {path} must be a number of seconds from 1 to 99999")
    if risks not in ("yes", "no"):
        warnings.append(f"RISKS in {path} must be yes or no; the line is ignored")
    if heartbeat and not re.fullmatch(URL, heartbeat):
        warnings.append(f"HEARTBEAT in {path} must be a URL with http or https, and without a user; the line is ignored")
        heartbeat = ""
    return Settings(recipients, int(quiet), risks != "no", heartbeat, select_proxies(values), warnings)
