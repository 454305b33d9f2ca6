# SPDX-License-Identifier: MIT
"""Sets of time, as lists of (beginning, end) in seconds."""

import math


def unite(spans):
    united = []
    for began, ended in sorted(tuple(span) for span in spans if span[1] > span[0]):
        if united and began <= united[-1][1]:
            united[-1] = (united[-1][0], max(united[-1][1], ended))
        else:
            united.append((began, ended))
    return united


def within(spans, bounds):
    return unite((max(began, first), min(ended, last)) for began, ended in spans for first, last in bounds)


def without(spans, holes):
    edges = [-math.inf, *(edge for hole in unite(holes) for edge in hole), math.inf]
    return within(spans, list(zip(edges[::2], edges[1::2])))


def length(spans):
    return sum(ended - began for began, ended in unite(spans))


def touches(span, spans):
    return any(began <= span[1] and span[0] <= ended for began, ended in spans)


def widen(span, before, after=None):
    return span[0] - before, span[1] + (before if after is None else after)
