"""Loads the topology's file."""
from __future__ import annotations

import copy
import json
import os
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType

from gostorm.describe.declared_topology import DeclaredTopology
from gostorm.describe.project import Project
from gostorm.diagnostics.load_problem import load_problem
from gostorm.diagnostics.position import Position, is_library
from gostorm.diagnostics.problem import Problem, ProblemsError
from gostorm.spec import Spec
from gostorm.topology import Topology


class TopologyFile:
    """Loads a file and selects one of its topologies.

    class_name: the topology that the user has selected, or None. components: names of components that are needed without a
    topology.
    """

    def __init__(self, path: str, class_name: str | None = None, components: list[str] | None = None) -> None:
        self.path = path
        self._absolute = os.path.abspath(path)  # a task may change the working directory
        self.declared: list[DeclaredTopology] = []  # the topologies of the file in its order, then the imported ones
        self.project = Project.of_file(path)
        self._class_name = class_name
        self._components = components or []
        self._module: ModuleType | None = None
        self._own: list[DeclaredTopology] = []  # without the imported ones

    def enter(self) -> None:
        """Changes to the working directory that a project's components have in Storm."""
        if self.project:
            os.chdir(self.project.src)

    def load(self) -> None:
        """Loads the file as a module with its own name, so that files which import it get the same module. Imports are searched
        in the folder of the file (in a streamparse project first in src) and in the working directory. Raises ProblemsError."""
        path = self._absolute
        self._search(os.path.dirname(path))
        name = os.path.splitext(os.path.basename(path))[0]
        if name in sys.modules:
            name += "_topology"  # so that it doesn't replace another module, such as one of Python's own
        module = self._module = ModuleType(name)
        module.__file__ = path
        module.__spec__ = ModuleSpec(name, None, origin=path)
        sys.modules[name] = module
        try:
            with open(path, "rb") as file:
                exec(compile(file.read(), path, "exec", dont_inherit=True), vars(module))
        except (Exception, SystemExit) as error:
            raise ProblemsError(load_problem(error, self.path)) from error
        classes = [value for value in vars(self._module).values() if isinstance(value, type)]
        own = [value for value in classes if value.__module__ == name]
        imported = [value for value in classes if value.__module__ != name]
        self._own = [declared for declared in map(self._declared, own) if declared]
        self.declared = self._own + [declared for declared in map(self._declared, imported) if declared]

    def topology(self) -> DeclaredTopology:
        """Returns the topology to run: the selected one, or the last (in streamparse the first). If components are needed,
        returns a topology with only these: components of the selected topology by their ids, else classes and functions of the
        file. Raises ProblemsError."""
        chosen = self._chosen()
        if not self._components:
            assert chosen is not None
            return chosen
        named = [step.options["name"] for step in chosen.steps if step.kind == "name"] if chosen else []
        of_steps = [name for name in self._components if "." in name or name in named]
        if chosen and chosen.steps and of_steps:
            # Only gstorm knows the ids of steps, so it gets the whole topology and selects the components.
            names = [name for name in self._components if name not in of_steps and not chosen.spec(name)]
            others = [self._without_inputs(name, chosen) for name in names]
            return DeclaredTopology("", None, chosen.specs + others, steps=chosen.steps)
        specs = [self._without_inputs(name, chosen) for name in self._components]
        return DeclaredTopology("", None, specs, at=Position(self.path, 1))

    def specs(self) -> list[Spec]:
        """Returns the components that topology does. A file without a topology has none, unless some are needed."""
        return self.topology().specs if self._components or self.declared else []

    def component(self, plan: str | None, name: str | None = None) -> Spec:
        """Returns the component of a task. plan: the JSON text by which gstorm names the steps of a flow's bolt. name: its
        id, if that was not known when the file was loaded. Raises ProblemsError."""
        name, chosen = name or self._components[0], self._chosen()
        if not plan:
            return self._without_inputs(name, chosen)
        from gostorm.flows.flow_bolt import bolt_of

        planned = json.loads(plan)
        for step in chosen.steps if chosen else ():
            if step.key == planned["last"] and "arguments" in planned:
                from gostorm.flows.steps_function import function_of

                return function_of(step, planned, name)
            if step.key == planned["last"]:
                return bolt_of(step, planned["steps"], name)
        raise ProblemsError(Problem(
            f"{self.path} has no step {name} now, but had it when it was described", at=chosen.at if chosen else None,
            hint="every task loads the file again, and the flows have to be the same each time: do not let them depend on "
                 "the time, chance, or what only one machine has"))

    def _search(self, folder: str) -> None:
        wanted = [*(self.project.paths() if self.project else []), folder, os.getcwd()]
        for directory in reversed(list(dict.fromkeys(wanted))):
            if directory in sys.path:
                sys.path.remove(directory)
            sys.path.insert(0, directory)

    def _declared(self, value: type) -> DeclaredTopology | None:
        """Returns the topology that a class declares. The base classes of libraries don't count."""
        if issubclass(value, Topology):
            is_base = is_library(sys.modules[value.__module__].__file__ or "")
            return None if is_base else DeclaredTopology.of_class(value, self.path)
        streamparse = sys.modules.get("streamparse.dsl.topology")
        if streamparse is not None and not is_library(streamparse.__file__ or ""):
            from gostorm.describe.installed_streamparse import declared_topology

            return declared_topology(value, self.path)
        return None

    def _chosen(self) -> DeclaredTopology | None:
        if self._class_name is not None:
            for declared in self.declared:
                if declared.answers_to(self._class_name):
                    return declared
            raise ProblemsError(self._unknown())
        own = [declared for declared in self._own if declared.specs]
        candidates = own or [declared for declared in self.declared if declared.specs]
        if candidates:
            return candidates[0] if candidates[0].first_wins else candidates[-1]
        if not self._components:
            raise ProblemsError(self._none())
        return None

    def _without_inputs(self, name: str, chosen: DeclaredTopology | None) -> Spec:
        """Returns a component without its inputs."""
        spec = copy.copy(chosen and chosen.spec(name) or self._component_of_file(name, chosen))
        spec.inputs = {}
        return spec

    def _component_of_file(self, name: str, chosen: DeclaredTopology | None) -> Spec:
        """Returns a component class of the file by its name, which needs no topology."""
        if name.endswith("()"):
            return self._sql_function(name)
        value = getattr(self._module, name, None)
        if isinstance(value, Spec):
            value.name = value.name or name
            return value
        from gostorm.component import Component

        if isinstance(value, type) and issubclass(value, Component):
            spec = Spec(value, value._gostorm_kind, name=name)
            spec.at = Position(self.path, 1)
            return spec
        ids = "".join(f"{spec.name}, " for spec in chosen.specs) if chosen else ""
        hint = f"a component is {f'one of {ids}or ' if ids else ''}the class or function of a spout or bolt"
        raise ProblemsError(Problem(f"{self.path} has no component {name}", at=Position(self.path, 1), hint=hint))

    def _sql_function(self, component_id: str) -> Spec:
        from gostorm.describe.sql_functions import spec_of
        from gostorm.queries import functions

        name = component_id.removesuffix("()").rpartition(".")[2]
        function = functions.get(name) or getattr(self._module, name, None)
        if not callable(function):
            raise ProblemsError(Problem(f"{self.path} has no function {name}", at=Position(self.path, 1)))
        return spec_of(component_id, function)

    def _none(self) -> Problem:
        if self.declared:
            empty = self.declared[-1]
            return Problem(f"the topology {empty.class_name} declares neither spout nor bolt", at=empty.at)
        return Problem(f"there is no topology in {self.path}", at=Position(self.path, 1),
                       hint="a topology is a class derived from gostorm.Topology (or streamparse.Topology) whose attributes "
                            "are made by spec()")

    def _unknown(self) -> Problem:
        names = ", ".join(str(declared.class_name) for declared in self.declared)
        return Problem(f"there is no topology {self._class_name} in {self.path}", at=Position(self.path, 1),
                       hint=f"it has {names}" if names else None)
