"""The declaration of components in a topology."""
from __future__ import annotations

from gostorm.describe.durations import config_in_seconds
from gostorm.diagnostics.position import Position
from gostorm.diagnostics.problem import Problem, ProblemsError
from gostorm.errors import DefinitionError
from gostorm.field_types.type_text import type_texts
from gostorm.grouping import Grouping
from gostorm.protocol.wire_values import convert
from gostorm.stream import DEFAULT, Stream, StreamId, declared_streams

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping, Sequence, Union

    from gostorm.protocol.session import Session
    from gostorm.runtime.handler import Handler

    Source = Union["Spec", StreamId, str, tuple[str, str]]
    Inputs = Union[None, Source, Sequence[Source], Mapping[Source, Grouping]]

# Errors about wrong arguments have streamparse's texts, because code that was written for it may check them.
_PARALLELISM = "Parallelism hint must be an integer greater than 0. Given: "


class Spec:
    """One component of a topology, as spec() of a component class returns it. It refuses only arguments that can't be described.
    gstorm's validator finds the other mistakes."""

    def __init__(self, component_cls: Any, kind: str, name: str | None = None, inputs: Inputs = None, par: Any = None,
                 tasks: int | None = None, config: Any = None, args: Any = None, outputs: Any = None) -> None:
        if not isinstance(name, (str, type(None))):
            raise TypeError(f"The name of a component is a string.  Given: {name!r}  Name its inputs with inputs=[...]")
        self.component_cls = component_cls
        self.kind = kind
        self.name = name
        self.par = _checked_par(component_cls.par if par is None else par)
        self.tasks = tasks
        _checked_config(component_cls.config)
        self.config = _checked_config(config)  # overrides that of the class
        self.args = args
        self.outputs = declared_streams(component_cls.outputs if outputs is None else outputs)
        self.inputs = _checked_inputs(inputs)
        self.at = Position.of_caller()

    def __getitem__(self, stream: str) -> StreamId:
        """Returns a stream of the component, as an input for other components."""
        if stream not in self.outputs and self.knows_outputs():
            raise KeyError(f"Invalid stream for {self.name or self}: {stream!r}. Valid streams are: {list(self.outputs)}")
        return StreamId(self, stream)

    def __repr__(self) -> str:
        return f"<{self.component_cls.__name__}.spec() in {self.at}>"

    def knows_outputs(self) -> bool:
        """Reports whether outputs has all output streams."""
        return True

    def new_component(self) -> Any:
        """Creates the component for a task."""
        if isinstance(self.args, dict):
            return self.component_cls(**self.args)
        if self.args is None:
            return self.component_cls()
        return self.component_cls(*self.args) if isinstance(self.args, (list, tuple)) else self.component_cls(self.args)

    def to_dict(self, env: str) -> dict[str, Any]:
        """Returns the component in the form of the topology description. env: the environment that selects par. Raises
        ProblemsError."""
        par = par_in(self.par, env, self.name, self.at)
        config = self._config_in_seconds()
        described = {
            "id": self.name, "kind": self.kind, "class": self._class_name(), "run": self.implementation(),
            "parallelism": par, "tasks": par if self.tasks is None else self.tasks,
            "config": convert(config, f"config of {self.name}"),
            "outputs": {name: stream.to_dict() for name, stream in self.outputs.items()}
            if self.outputs or self.knows_outputs() else None,
            "inputs": [self._input(source, grouping) for source, grouping in self.inputs.items()],
            "reads": type_texts(self._reads()),
            "at": self.at and self.at.to_dict(),
        }
        return {key: value for key, value in described.items() if value is not None}

    def class_config(self) -> dict[str, Any]:
        """Returns the configuration that the component's class declares."""
        return self.component_cls.gostorm_config()  # type: ignore[no-any-return]

    def missing_method(self) -> str | None:
        """Returns the name of the required method that the component's class doesn't define; None if it is complete."""
        return self.component_cls.gostorm_missing_method()  # type: ignore[no-any-return]

    def handler(self) -> Handler | None:
        """Returns the handler of a bolt's process, if it is known."""
        return self.component_cls.gostorm_handler() if hasattr(self.component_cls, "gostorm_handler") else None

    def run(self, session: Session) -> int:
        """Runs a task of the component, from the handshake to the end, and returns the exit status."""
        session.shake_hands((*self.component_cls.gostorm_features(), *self.component_cls.gostorm_declarations(), "migrate"))
        if session.has("migrate"):
            from gostorm.state import states_of
            from gostorm.stateful.migration_task import run_migrations

            return run_migrations(session, states_of(self.component_cls))
        return self.component_cls.gostorm_task(session).run(self.new_component)  # type: ignore[no-any-return]

    def implementation(self) -> dict[str, Any]:
        """Returns how gstorm runs the component."""
        return {"type": "file"}

    def _reads(self) -> dict[str, Any]:
        """Returns the types that the annotations of a bolt's handler ask for."""
        handler = None if self.missing_method() else self.handler()
        if handler is None or not self.component_cls._gostorm_emits_returned:  # writers and streamparse's bolts get no fields
            return {}
        return handler.types([*handler.names, *handler.optional])

    def _config_in_seconds(self) -> dict[str, Any]:
        try:
            return config_in_seconds({**self.class_config(), **self.config})
        except DefinitionError as error:
            error.at = error.at or self.at
            raise

    def _class_name(self) -> str | None:
        return self.component_cls.__name__  # type: ignore[no-any-return]

    def _input(self, source: StreamId, grouping: Grouping) -> dict[str, Any]:
        written: dict[str, Any] = {"from": source.component_id, "stream": source.stream, "grouping": grouping.kind}
        if grouping.keys is not None:
            written["fields"] = grouping.keys
        if self.at:
            written["at"] = self.at.to_dict()
        return written


def par_in(par: Any, env: str, name: str | None, at: Position | None) -> int:
    """Returns the number of tasks that par gives in an environment. name and at are for the message. Raises ProblemsError."""
    if not isinstance(par, dict):
        return int(par)
    try:
        return int(par[env])
    except KeyError:
        known = ", ".join(map(str, par)) or "none"
        raise ProblemsError(Problem(f"{name} has no par for the environment {env} (it has: {known})", at=at)) from None


def _checked_par(par: Any) -> Any:
    if isinstance(par, dict):
        for stage, number in par.items():
            if not isinstance(stage, str) or not isinstance(number, int):
                raise TypeError("If par is a dict, it must map from environment names to integers specifying the parallelism "
                                f"hint for the component.\nGiven stage: {stage!r}\nGiven parallelism hint: {number!r}")
            if number < 1:
                raise ValueError(f"Parallelism hint for stage {stage} must be an integer greater than 0. Given: {number}")
    elif not isinstance(par, int) or isinstance(par, bool):
        raise TypeError(f"{_PARALLELISM}{par!r}")
    elif par < 1:
        raise ValueError(f"{_PARALLELISM}{par}")
    return par


def _checked_config(config: Any) -> dict[str, Any]:
    if not isinstance(config, (dict, type(None))):
        raise TypeError(f"Config must either be a dict or None.  Given: {config!r}")
    return dict(config or {})


def _checked_inputs(inputs: Any) -> dict[StreamId, Grouping]:
    if inputs is None:
        return {}
    if isinstance(inputs, dict):
        return {_source(key, inputs[key]): _grouping(key, value) for key, value in inputs.items()}
    if isinstance(inputs, (Spec, StreamId, str)):
        inputs = [inputs]
    if not isinstance(inputs, (list, tuple)):
        raise TypeError(f"Inputs must either be a list, dict, or None.  Given: {inputs!r}")
    return {source: _natural_grouping(source) for source in map(_source, inputs)}


def _source(source: Any, grouping: Any = None) -> StreamId:
    if isinstance(source, StreamId):
        return source
    if isinstance(source, (Spec, str)):
        return StreamId(source)
    if isinstance(source, tuple) and len(source) == 2 and all(isinstance(part, str) for part in source):
        return StreamId(*source)
    from gostorm.diagnostics.mistakes import MIXED_LIBRARIES, advice, is_of_installed_streamparse

    if is_of_installed_streamparse(type(getattr(source, "componentId", source))):
        raise TypeError(MIXED_LIBRARIES)
    if grouping is None:
        raise TypeError(f"Inputs must be ComponentSpec or GlobalStreamId objects.  Given: {source!r}{advice(source)}")
    raise TypeError(_dict_form(source, grouping) + advice(source))


def _grouping(source: Any, grouping: Any) -> Grouping:
    if not isinstance(grouping, Grouping):
        raise TypeError(_dict_form(source, grouping) + '  A grouping is Grouping.SHUFFLE, Grouping.fields("a"), ...')
    return grouping


def _dict_form(key: Any, value: Any) -> str:
    return ("If inputs is a dict, it is expected to map from GlobalStreamId or ComponentSpec objects to Grouping objects.  "
            f"Given key: {key!r}; Given value: {value!r}")


def _natural_grouping(source: StreamId) -> Grouping:
    """Returns the default grouping of an input: direct for a direct stream, else shuffle."""
    stream: Stream | None = None
    if isinstance(source.component, Spec):
        stream = source.component.outputs.get(source.stream or DEFAULT)
    return Grouping.DIRECT if stream is not None and stream.direct else Grouping.SHUFFLE
