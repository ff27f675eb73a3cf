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


def near_miss(word: str, known: Iterable[str]) -> str | None:
    """Returns the known name that differs from a word by one typing error, by letter case or by underscores; None if there is
    none. It is stricter than suggestion, because it judges code that may be right."""
    return next((name for name in known if name != word and _is_near(_letters(word), _letters(name))), None)


def _letters(name: str) -> str:
    return name.replace("_", "").lower()


def _is_near(word: str, name: str) -> bool:
    if word == name:
        return True
    if len(name) < 4:  # short names are all similar
        return False
    same = next((place for place, (a, b) in enumerate(zip(word, name)) if a != b), min(len(word), len(name)))
    word, name = word[same:], name[same:]
    if word[:1].isdigit() or name[:1].isdigit():  # numbered names differ on purpose
        return False
    return word[1:] in (name, name[1:]) or word == name[1:] or word[:2][::-1] + word[2:] == name
