"""Calls the migrations of a bolt's states for the values that the host sends. The bolt itself is not created."""
from __future__ import annotations

import json
import signal

from gostorm.diagnostics.position import Position
from gostorm.errors import StateError
from gostorm.protocol.wire_values import load_tagged, tagged_value_of
from gostorm.stateful.kept_value import checked_text

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.protocol.session import Session
    from gostorm.state import State


def run_migrations(session: Session, states: dict[str, State[Any]]) -> int:
    """Runs until the host closes the input, and returns the exit status."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C reaches gstorm too, which then ends the process
    session.load = load_tagged
    while (message := session.take()) is not None:
        state, version = states[message["state"]], message["from"]
        migration, texts = state.migrate[version], []
        try:
            for old in message["old"]:
                texts.append(_text(state, _result(migration, old), is_last=version + 1 == state.version))
        except BaseException as error:  # of any type, because the host has to know why there are no more results
            session.error(error)
        at = Position.of_function(migration)
        head = json.dumps({"command": "migrated", **(at.to_dict() if at else {})})
        session.send_text(f'{head[:-1]},"new":[{",".join(texts)}]}}')
    return 0


def _result(migration: Callable[[Any], Any], old: Any) -> Any:
    """Calls a migration. A forgotten return must not delete all values."""
    before = repr(old) if type(old) in (dict, list) else None
    result = migration(old)
    if result is None and before is not None and repr(old) != before:
        raise StateError("it has changed its argument and returned None, which would delete the value: return the new value, "
                         "or leave the argument as it is to delete it")
    return result


def _text(state: State[Any], result: Any, is_last: bool) -> str:
    """Returns a result as JSON text. is_last: whether the bolt has to be able to read it."""
    conversion, of = state.conversion, state.of
    if result is None:
        return "null"
    if state.collection and isinstance(result, (set, frozenset, tuple)):
        result = list(result)
    if conversion is None:
        return checked_text(result, lambda: "the result")
    data = _map_entries(state, result, lambda value: conversion.dump(value) if isinstance(value, of) else value)
    text = checked_text(data, lambda: "the result")
    if is_last:
        try:
            _map_entries(state, tagged_value_of(text), conversion.load)
        except Exception as error:
            raise StateError(f"the result {text:.100} does not fit the state: {type(error).__name__}: {error}") from None
    return text


def _map_entries(state: State[Any], value: Any, change: Callable[[Any], Any]) -> Any:
    """Replaces each entry of a collection, or the value of any other state."""
    if state.collection and isinstance(value, dict):
        return {key: change(entry) for key, entry in value.items()}
    return [change(entry) for entry in value] if state.collection and isinstance(value, list) else change(value)
