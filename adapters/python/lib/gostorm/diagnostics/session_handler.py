"""Sends log records to gstorm."""
from __future__ import annotations

import logging

TYPE_CHECKING = False
if TYPE_CHECKING:
    from gostorm.protocol.session import Session


class SessionHandler(logging.Handler):
    """Sends log records to gstorm. It sends only the message, because gstorm adds time, level and component."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self._session = session

    def emit(self, record: logging.LogRecord) -> None:
        try:
            text = self.format(record).encode("utf-8", "backslashreplace").decode()
            self._session.log(_level(record.levelno), text)
        except Exception:
            self.handleError(record)


def attach_root(session: Session) -> None:
    """Makes all loggers write to gstorm, unless user code has added a handler to the root logger."""
    root = logging.getLogger()
    if not root.handlers:
        root.addHandler(SessionHandler(session))


# The loggers whose level the host can override, with their own levels. The root logger is one of them while it is overridden.
_loggers: dict[logging.Logger, int] = {}
_override: int | None = None


def set_own_level(logger: logging.Logger, level: int) -> None:
    """Sets a logger's own level, which applies unless the host has set another."""
    _loggers[logger] = level
    logger.setLevel(level if _override is None else _override)


def override_level(name: str) -> None:
    """Sets the level of these loggers; "" restores their own levels. Other loggers keep the level that user code has set."""
    global _override
    _override = getattr(logging, name.upper(), None) if name else None
    root = logging.getLogger()
    _loggers.setdefault(root, root.level)
    for logger, own in list(_loggers.items()):
        logger.setLevel(own if _override is None else _override)
    if _override is None:
        del _loggers[root]  # user code may change its level until the next call


def _level(number: int) -> str:
    for level in ("error", "warning", "info", "debug"):
        if number >= getattr(logging, level.upper()):
            return level
    return "trace"
