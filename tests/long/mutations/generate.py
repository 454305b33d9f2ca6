# SPDX-License-Identifier: MIT
"""Generates the mutations of C files. The patterns rely on the layout that clang-format enforces."""

import collections
import dataclasses
import hashlib
import re
from collections.abc import Iterator

NOT_CODE = re.compile(r"""/\*.*?\*/|//[^\n]*|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|^#(\\\n|[^\n])*""", re.S | re.M)
IGNORED_CALL = re.compile(r"\b(\w*assert|log_(error|warning|info|debug|limited))\([^;]*;")
FUNCTION = re.compile(r"^(?=\w)[^;{}]*?(\w+)\((?!\()[^;{}]*\)\s*\n\{\n(.*?)^\}", re.S | re.M)
CONDITION = re.compile(r"\bif \(")
# This is a call or an assignment that starts a statement. A declaration has a space after its first word.
STATEMENT = re.compile(r"(?:[;{}):]|\belse)\s*\n +(?=((?!\w*FOREACH|_cleanup_)[\w*(][\w.>*()\[\]-]*(?:\(| [-+|&]?= |\+\+|--)[^;{}]*);)")
NUMBER = re.compile(r"(?<![\w.\[])(0|[1-9]\d*)(?=u?\b(?!\.))")
SWAPS = {
    "comparison": {" < ": " <= ", " <= ": " < ", " > ": " >= ", " >= ": " > ", " == ": " != ", " != ": " == "},
    "logic": {" &&": " ||", " ||": " &&"},
    "sign": {" + ": " - ", " - ": " + ", " += ": " -= ", " -= ": " += "},
    "boolean": {"true": "false", "false": "true"},
}


@dataclasses.dataclass(frozen=True)
class Mutation:
    id: str  # has no file name or line number, so it survives moves and most edits
    file: str
    line: int
    start: int
    old: str
    new: str

    def rank(self, seed: int) -> bytes:
        return hashlib.sha256(f"{seed} {self.id}".encode()).digest()

    def apply(self, source: str) -> str:
        return source[:self.start] + self.new + source[self.start + len(self.old):]

    def __str__(self) -> str:
        return " ".join(f"{self.file}:{self.line}: `{self.old.strip()}` -> `{self.new.strip()}`".split())


def blank_out(match: re.Match[str]) -> str:
    return re.sub(r"[^\n]", " ", match[0])


def closing_parenthesis(code: str, position: int) -> int:
    depth = 1
    while depth:
        depth += {"(": 1, ")": -1}.get(code[position], 0)
        position += 1
    return position - 1


def find_edits(source: str, code: str, start: int, end: int) -> Iterator[tuple[str, int, int, str]]:
    """Yields the operator, the range and the replacement of each edit in the body of a function."""
    for match in CONDITION.finditer(code, start, end):
        first, last = match.end(), closing_parenthesis(code, match.end())
        yield "negate", first, last, f"!({source[first:last]})"
        yield "never", first, last, f"({source[first:last]}) && 0"
    for match in STATEMENT.finditer(code, start - len("{\n"), end):
        yield "delete", *match.span(1), "(void)0"
    for match in NUMBER.finditer(code, start, end):
        yield "number", *match.span(), str(int(match[0]) + 1)
    for operator, swaps in SWAPS.items():
        pattern = "|".join(rf"\b{old}\b" if old.isalpha() else re.escape(old) for old in swaps)
        for match in re.compile(pattern).finditer(code, start, end):
            yield operator, *match.span(), swaps[match[0]]


def generate(file: str, source: str) -> Iterator[Mutation]:
    code = IGNORED_CALL.sub(lambda match: blank_out(match)[:-1] + ";", NOT_CODE.sub(blank_out, source))
    lines = code.split("\n")
    for function in FUNCTION.finditer(code):
        seen: collections.Counter[str] = collections.Counter()
        for operator, first, last, new in find_edits(source, code, *function.span(2)):
            line = code.count("\n", 0, first) + 1
            name = f"{function[1]}: {operator}: {' '.join(lines[line - 1].split())}"
            seen[name] += 1
            yield Mutation(f"{name} #{seen[name]}", file, line, first, source[first:last], new)
