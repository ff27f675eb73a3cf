"""Finds the tuples in the result of process_batch."""
from __future__ import annotations

from gostorm.diagnostics.position import Position
from gostorm.emit import Emit, as_mapping
from gostorm.errors import EmitError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence

    from gostorm.runtime.task import Task

HOW = "For several tuples, yield each one: `yield from rows`"


class BatchRows:
    """Tells a list of rows from the values of one tuple.

    A list of lists is never taken for rows: with as many of them as there are fields, it can as well be one tuple whose values
    are lists, so its meaning would depend on the size of the batch.
    """

    def __init__(self, task: Task) -> None:
        self._task = task
        self._has_warned = False

    def of(self, output: Any) -> Sequence[Any]:
        """Returns the results to emit for what process_batch has returned. Raises EmitError for a list of lists that can't be
        one tuple."""
        task = self._task
        fields = task.collector.fields()
        if type(output) is not list or not fields or not task.component._gostorm_emits_returned:
            return (output,)
        arity, names = len(fields), set(fields)
        if all(isinstance(row, Emit) for row in output):
            return output
        is_named = arity > 1 and all(as_mapping(row) is not None for row in output)
        if is_named and (len(output) != arity or names == set(as_mapping(output[0]) or ())):
            return output
        if not all(isinstance(row, (list, tuple)) and len(row) == arity or isinstance(row, dict) and names == set(row)
                   for row in output):
            return (output,)
        if len(output) != arity and task.context.is_consumed("default"):
            error = EmitError(f"process_batch has returned a list of {len(output)} rows, but a list is one tuple. {HOW}")
            error.at = Position.of_function(task.component.process_batch)
            raise error
        if not self._has_warned:
            self._has_warned = True
            task.session.log("warn", f"process_batch of {task.context.component_id} has returned what looks like a list of rows, "
                                     f"and it is emitted as one tuple. {HOW}. For one tuple, return Emit(values)")
        return (output,)
