"""Suggestions for misspelled names."""
from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Iterable


def suggestion(word: str, known: Iterable[str]) -> str:
    """Returns ", did you mean x?" if a known word is similar, else an empty text."""
    import difflib

    close = difflib.get_close_matches(word, list(known), n=1)
    return f", did you mean {close[0]}?" if close else ""
