"""The process that describes a topology."""
from __future__ import annotations

import sys

from gostorm.describe.description import description
from gostorm.describe.topology_file import TopologyFile
from gostorm.diagnostics.load_problem import load_problem
from gostorm.diagnostics.problem import Problem, ProblemsError
from gostorm.version import VERSION

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from gostorm.describe.declared_topology import DeclaredTopology


class Driver:
    """Loads the file and sends the description of its topology. If the topology has an on_submit, the process then waits for the
    submission and calls it.

    control: a Control or PlainOutput. options: file, class_name, env, name, components. lasting: whether gstorm will report the
    submission; if not, the process ends after the description.
    """

    def __init__(self, control: Any, options: Any, lasting: bool) -> None:
        self._control = control
        self._options = options
        self._lasting = lasting
        self._submitted = False

    def run(self) -> int:
        """Returns the exit status: 0, or after an error 1 if the topology was submitted and else 2."""
        try:
            self._run()
            return 0
        except ProblemsError as error:
            return self._report(error.problems)
        except (Exception, SystemExit) as error:
            return self._report([load_problem(error, self._options.file)])

    def report_mismatch(self, mismatch: Exception) -> int:
        """Reports that the installed library has the wrong version."""
        hint = f"run the gstorm of that environment, install the wheel of release {VERSION}, or pip uninstall gostorm"
        return self._report([Problem(str(mismatch), hint=hint)])

    def _run(self) -> None:
        options = self._options
        file = TopologyFile(options.file, options.class_name, options.components)
        file.load()
        topology = file.topology()
        if topology.on_submit is not None and self._lasting:
            self._control.listen()
        # The interpreter is sent too, because the program that gstorm started may be the script of a version manager.
        topology_description = description(topology, file, options.env, options.name)
        message = {"topology": topology_description, "interpreter": sys.executable}
        if "gostorm.runtime.preloading" in sys.modules:
            message["preload"] = sys.modules["gostorm.runtime.preloading"].described(topology.specs)
        self._control.send(message)
        if topology.on_submit is not None and self._lasting:
            self._drive(topology)

    def _drive(self, topology: DeclaredTopology) -> None:
        from gostorm.cluster import Cluster

        event = self._control.event()
        self._submitted = True
        assert topology.on_submit is not None
        topology.on_submit(event.get("env") or self._options.env, Cluster(self._control))
        self._control.send({"event": "done"})

    def _report(self, problems: list[Problem]) -> int:
        self._control.send({"problems": [problem.to_dict() for problem in problems]})
        return 1 if self._submitted else 2
