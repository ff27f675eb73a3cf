"""Creates the logger of a component."""
from __future__ import annotations

import logging  # before session_handler: this may be its first import, which import_watch has to see

from gostorm.diagnostics.session_handler import SessionHandler, set_own_level

TYPE_CHECKING = False
if TYPE_CHECKING:
    from gostorm.component import Component


__all__ = ["SessionHandler", "component_logger"]


def component_logger(component: Component) -> logging.Logger:
    """Returns the logger of a component, which has its name. Once the component runs, the logger writes to gstorm."""
    name = component.component_name or type(component).__name__
    logger = logging.getLogger(f"gostorm.{name}")
    if component._gostorm is not None and not logger.handlers:
        set_own_level(logger, _lowest_level(component))
        logger.propagate = False
        logger.addHandler(SessionHandler(component._gostorm.session))
    return logger


def _lowest_level(component: Component) -> int:
    """Returns the lowest level that the component logs: all levels, unless streamparse's configuration names one."""
    wanted = component.storm_conf.get("pystorm.log.level") or component._gostorm_log_level
    if component.debug or wanted in (None, "trace"):
        return 1
    return int(getattr(logging, str(wanted).upper(), logging.INFO))
