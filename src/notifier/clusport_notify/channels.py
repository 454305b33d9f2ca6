# SPDX-License-Identifier: MIT
"""Makes one attempt to deliver a message. It runs in a process of its own, whose start delays the
message and those after it. So each module is imported only where it is needed."""

import json
import re
import sys
import time
from typing import Any, Callable, Dict, List, Optional, Tuple

from .attempt import Attempt, Result
from .text import ZERO_WIDTH, code_block, plain, without_mentions

ANSWER_S = 15  # the longest silence of an HTTP server
NO_SENDMAIL = "there is no program sendmail; install a mail server, or a client such as msmtp"
NO_APPRISE = "the Python library Apprise is not installed; its package is apprise or python3-apprise"
# These services interpret markup although Apprise sends them plain text.
CHATS = ("discord", "guilded", "mattermost", "rocket", "slack", "teams", "zulip", "google chat", "ryver", "gitter", "webex")
SPLUNK = "splunk on-call"
PAGERS = ("pager duty", "opsgenie", "pagertree", SPLUNK)  # each message opens an incident there
PAGERDUTY_BYTES = 1024  # Apprise does not know this limit
APPRISE_TYPES = {"critical": "failure", "warning": "warning", "ok": "success"}
WEBHOOK_BYTES = 4000  # Slack splits a longer text, and Google Chat refuses it
DISCORD_BYTES = 2000
# The end of a webhook's path tells these receivers apart.
DISCORD_PATH = r"/slack$"
MATTERMOST_PATH = r"/hooks/[^/]+$"
TEAMS_PATH = r"/triggers/manual/paths/invoke$"


def fit(lines: List[str], most_bytes: int, render: Callable[[str], str]) -> str:
    """Returns as much of the beginning as fits once it is rendered. The last line says what to do, so it stays if the first does."""
    text, tail = "\n".join(lines), "..."
    if len(render(text).encode()) <= most_bytes:
        return render(text)
    if len(lines) > 2 and len(render(f"{lines[0]}\n...\n{lines[-1]}").encode()) <= most_bytes:
        text, tail = "\n".join(lines[:-1]), f"...\n{lines[-1]}"
    text = text[:most_bytes]
    while text and len(render(text + tail).encode()) > most_bytes:
        text = text[:max(text.rfind(" ", -40, -1), text.rfind("\n", -40, -1)) + 1 or -1]  # half a name could be another name
    return render(text + tail)


def describe_reason(text: str, secret: str) -> str:
    """Returns a receiver's words for the log, without any part of its URL."""
    for part in sorted(re.findall(r"[^/:@?&=]{4,}", secret.partition("://")[2]), key=len, reverse=True):
        text = text.replace(part, "...")
    reason = " ".join(plain(text).split())[:200]
    return f": {reason}" if reason else ""


def parse_retry_after(value: str, now: float) -> float:
    import email.utils

    if re.fullmatch(r"\d{1,9}(\.\d+)?", value.strip()):
        return float(value)
    try:
        date = email.utils.parsedate_tz(value)
        return max(email.utils.mktime_tz(date) - now, 0) if date else 0
    except (ValueError, OverflowError, IndexError):
        return 0


def judge_answer(error: str, status: int, headers: Any) -> Result:
    """An overloaded receiver has not refused the message, so later ones wait for it."""
    return Result(error, status not in (408, 429, 502, 503, 504),
                  parse_retry_after(headers.get("Retry-After", ""), time.time()))


def split_login(url: str) -> Tuple[str, Dict[str, str]]:
    """Returns the URL without its user and password, and the header that has them."""
    import base64
    import urllib.parse

    match = re.fullmatch(r"(\w+://)([^/@]*)@(.*)", url)
    if not match:
        return url, {}
    login = base64.b64encode(urllib.parse.unquote_to_bytes(match[2])).decode()
    return match[1] + match[3], {"Authorization": f"Basic {login}"}


def request(name: str, url: str, body: Optional[bytes]) -> Result:
    import http.client
    import urllib.error
    import urllib.request

    class NoRedirection(urllib.request.HTTPRedirectHandler):
        """A redirection would turn the request into a GET, which succeeds without the message."""

        def redirect_request(self, *_: Any, **__: Any) -> None:
            return None

    address, headers = split_login(url)
    headers["User-Agent"] = "clusport-notify"
    if body:
        headers["Content-Type"] = "application/json"
    try:
        opener = urllib.request.build_opener(NoRedirection)
        opener.open(urllib.request.Request(address, body, headers), timeout=ANSWER_S).close()
    except urllib.error.HTTPError as error:
        try:
            reason = describe_reason(error.read(2000).decode(errors="replace"), url)
        except (OSError, http.client.HTTPException):
            reason = ""
        return judge_answer(f"{name} answered with status {error.code}{reason}", error.code,
                            error.headers)
    except (OSError, ValueError, http.client.HTTPException) as error:
        cause = error.reason if isinstance(error, urllib.error.URLError) else error
        return Result(f"cannot reach {name}: {getattr(cause, 'strerror', None) or type(cause).__name__}")
    return Result()


def without_tags(text: str) -> str:
    return text.replace("<", "<" + ZERO_WIDTH)


def with_entities(text: str) -> str:
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")


def make_card(lines: List[str]) -> Dict[str, Any]:
    """Returns an Adaptive Card for Teams. Unlike a TextBlock, a TextRun knows no Markdown."""
    blocks = [{"type": "RichTextBlock", "spacing": "None",
               "inlines": [{"type": "TextRun", "text": line}]}
              for line in fit(lines, WEBHOOK_BYTES, str).split("\n")]
    return {"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": None,
            "content": {"$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
                        "type": "AdaptiveCard", "version": "1.2", "body": blocks}}


def send_to_webhook(url: str, lines: List[str]) -> Result:
    path = re.split("[?#]", url)[0].rstrip("/")
    # Both Slack and Mattermost read <...> even in a block of code, but only Slack decodes entities.
    escape = without_tags if re.search(MATTERMOST_PATH, path) else with_entities
    most_bytes = DISCORD_BYTES if re.search(DISCORD_PATH, path) else WEBHOOK_BYTES
    body: Dict[str, Any] = {
        "text": fit(lines, most_bytes, lambda text: code_block(without_mentions(escape(text))))}
    if re.search(TEAMS_PATH, path):  # a workflow of the user's own may read the text instead
        body.update(type="message", attachments=[make_card(lines)])
    return request("the webhook", url, json.dumps(body).encode())


def send_to_alertmanager(url: str, alerts: List[Dict[str, Any]]) -> Result:
    from .alertmanager import encode

    address = re.sub("(/api/v2/alerts)?/*$", "", url) + "/api/v2/alerts"
    return request("Alertmanager", address, encode(alerts))


def send_mail(recipient: str, everybody: List[str], lines: List[str], severity: str) -> Result:
    """Each recipient gets a mail of their own, because some programs give up at the first address that is refused."""
    import email.header
    import email.utils
    import os
    import subprocess
    import tempfile
    import textwrap

    from .commands import find_program

    sendmail = find_program("sendmail")
    if not sendmail:
        return Result(NO_SENDMAIL)
    is_literal = re.fullmatch("[ -~]*", lines[0]) and "=?" not in lines[0]  # a reader would decode "=?...?="
    subject = email.header.Header(fit(lines[:1], 250, str), "us-ascii" if is_literal else "utf-8", header_name="Subject").encode()
    head = [f"To: {', '.join(everybody)}", f"Subject: {subject}", f"Date: {email.utils.formatdate()}",
            "Auto-Submitted: auto-generated", "MIME-Version: 1.0", "Content-Type: text/plain; charset=utf-8",
            "Content-Transfer-Encoding: 8bit", f"X-ClusPort-Severity: {severity}"] + ["Importance: high"] * (severity == "critical")
    body = [textwrap.fill(line, 240) for line in lines]  # a line of a mail has at most 998 bytes
    with tempfile.TemporaryFile() as log:  # a pipe would stay open while a child of sendmail delivers in the background
        code = subprocess.run([sendmail, "-oi", "--", recipient.encode()], input="\n".join([*head, "", *body, ""]).encode(),
                              stdout=log, stderr=log).returncode
        log.seek(0)
        reason = describe_reason(log.read(2000).decode(errors="replace"), "")
    error = f"sendmail ended with exit code {code} for {recipient}{reason}" if code else ""
    return Result(error, code in (os.EX_DATAERR, os.EX_NOUSER, os.EX_UNAVAILABLE, os.EX_NOPERM))


class AppriseWitness:
    """Apprise says only whether it has succeeded. This collects what tells an outage from a
    refusal: its HTTP answers, the deliveries that it logs, and the exceptions that it handles
    while it warns."""

    def __init__(self) -> None:
        import importlib
        import io
        import logging

        self.log = io.StringIO()
        self.answers: List[Any] = []
        self.has_asked = self.has_sent = self.is_unreachable = False
        handler = logging.StreamHandler(self.log)
        handler.addFilter(self.note_record)
        logging.basicConfig(handlers=[handler], level=logging.INFO, format="%(message)s")
        session = importlib.import_module("requests").Session
        send = session.send

        def send_and_note(*arguments: Any, **options: Any) -> Any:
            # Apprise waits only 4 s. If each target got longer, the last might never have its turn.
            limits = options.get("timeout")
            if not self.has_asked and isinstance(limits, tuple):
                options["timeout"] = limits[0], max(limits[1], ANSWER_S)
            self.has_asked = True
            answer = send(*arguments, **options)
            self.answers.append(answer)
            return answer
        session.send = send_and_note

    def note_record(self, record: Any) -> bool:
        """Returns whether it belongs in the log."""
        if record.levelname == "INFO":
            self.has_sent |= str(record.msg).startswith("Sent ")
            return False
        error = sys.exc_info()[1]  # those of requests and smtplib are OSErrors too
        is_refusal = getattr(error, "smtp_code", 0) >= 500 or hasattr(error, "recipients")
        self.is_unreachable |= isinstance(error, OSError) and not is_refusal
        return True

    def judge(self, name: str, url: str) -> Result:
        """A URL can have several targets. The trouble of one is no outage, or the others would
        get this message again and again, and no later one."""
        error = f"{name} has not accepted the message{describe_reason(self.log.getvalue(), url)}"
        if self.has_sent or any(answer.status_code < 300 for answer in self.answers):
            return Result(error, True)
        if self.is_unreachable or not self.answers:
            return Result(error, not self.is_unreachable)
        return judge_answer(error, self.answers[-1].status_code, self.answers[-1].headers)


def send_with_apprise(url: str, lines: List[str], severity: str, title: str) -> Result:
    import importlib
    import uuid

    try:
        apprise = importlib.import_module("apprise")
    except ImportError:
        return Result(NO_APPRISE)
    witness = AppriseWitness()
    name, services = f"Apprise's service {url.partition(':')[0]}", apprise.Apprise()
    if not services.add(url):
        return Result(f"Apprise does not accept the URL that begins with {url.partition(':')[0]}://")
    service, kind = services[0], str(services[0].service_name).lower()
    if kind in PAGERS and severity in ("ok", "info"):
        return Result()
    if kind == SPLUNK:  # an alarm with the id of an open incident would page nobody
        service.entity_id += f"/{uuid.uuid4().hex[:12]}"

    def render(text: str) -> str:
        text = without_tags(without_mentions(text))
        return code_block(text) if service.notify_format == "markdown" or any(chat in kind for chat in CHATS) else text
    # Services interpret titles in many ways, so a title has no character of any markup. Without titles, the first line serves as one.
    title = " ".join(re.sub(r"[^\w.,:;-]|\b_+|_+\b", " ", title or lines[0]).split())
    title = fit([title], min(service.title_maxlen, 100, service.body_maxlen // 4), str) if service.title_maxlen > 0 else ""
    # Some services count the title as a part of the body. Apprise escapes the body for HTML.
    text = fit(lines, (PAGERDUTY_BYTES if kind == "pager duty" else service.body_maxlen) - len(f"# {title}\r\n".encode()), render)
    if services.notify(body=text, title=title, notify_type=APPRISE_TYPES.get(severity, "info"), body_format="text"):
        return Result()
    return witness.judge(name, url)


def deliver(attempt: Attempt) -> Result:
    channel, recipient, everybody, lines, severity, title, alerts = attempt
    if channel == "heartbeat":
        return request("the heartbeat's address", recipient, None)
    if channel == "alertmanager":
        return send_to_alertmanager(recipient, alerts)
    if channel == "apprise":
        return send_with_apprise(recipient, lines, severity, title)
    return send_mail(recipient, everybody, lines, severity) if channel == "mail" else send_to_webhook(recipient, lines)


def deliver_standard_input() -> None:
    attempt = Attempt(*json.loads(sys.stdin.buffer.read().decode()))
    print(json.dumps(deliver(attempt)))
