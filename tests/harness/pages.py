"""Parses the code blocks of a Markdown page, for the tests that run them.

A hidden comment on the line before a block can say how to run it:

    <!-- not run: REASON -->         the tests skip it
    <!-- before: COMMANDS -->        run these commands first
    <!-- until stopped: PATTERN -->  it does not end by itself; it works once it prints this
"""

import re
from typing import NamedTuple

BLOCK = re.compile(r"^(?:<!-- (not run|before|until stopped): ([^\n]+) -->\n)?```(\w*)\n(.*?)^```$",
                   re.MULTILINE | re.DOTALL)


class Block(NamedTuple):
    mark: str  # "" without a comment
    note: str
    language: str
    text: str


def blocks(page):
    return [Block(*(part or "" for part in found)) for found in BLOCK.findall(page)]
