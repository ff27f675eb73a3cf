"""Runs functions of SQL."""
from __future__ import annotations

from time import monotonic

from gostorm.protocol.block_results import SCALARS, Encoded, integers_of
from gostorm.runtime.block_task import BlockTask, rows_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Iterable, Iterator, Sequence

    from gostorm.describe.sql_functions import FunctionBolt


class FunctionTask(BlockTask):
    """Calls a function with the arguments in blocks."""

    component: FunctionBolt

    def open(self) -> None:
        super().open()
        self.results.has_only_integers = True

    def handle_block(self, message: dict[str, Any]) -> None:
        if type(message["block"]) is str:
            message["block"] = integers_of(message["block"])
        rows, source = rows_of(message), self.source(message)
        if source.is_typed:
            rows = (call[0] for call in source.typed([[list(row), ""] for row in rows]))
        if self.component.is_vectorized:
            self.results.has_only_integers = False
            self._call_all(list(rows))
        elif len(message["block"]) == message["rows"] and not source.is_typed:
            self.call_each(self._call_with_one, iter(message["block"]), message["rows"])
        else:
            self.results.has_only_integers = False
            self.call_each(self._call, rows, message["rows"])

    def dump(self, values: Sequence[Any]) -> Encoded:
        return Encoded(self.collector.dump([*values, None]).removesuffix(",null"))

    def _call(self, rows: Iterable[Sequence[Any]]) -> None:
        results, call = self.results.rows, self.component.call
        for arguments in rows:
            try:
                result = call(*arguments)
                results.append(result if type(result) in SCALARS else self._encoded(result))
            except Exception as error:
                self.fail_row(error)

    def _call_with_one(self, arguments: Iterator[Any]) -> None:
        """Does the same as _call for one argument, in half the time."""
        results, call = self.results.rows, self.component.call
        if self.results.has_only_integers:
            self._call_while_integers(arguments)
        for argument in arguments:
            try:
                result = call(argument)
                results.append(result if type(result) in SCALARS else self._encoded(result))
            except Exception as error:
                self.fail_row(error)

    def _call_while_integers(self, arguments: Iterator[Any]) -> None:
        """Does the same up to the first other result, which ends has_only_integers."""
        results, call = self.results.rows, self.component.call
        try:
            for argument in arguments:
                result = call(argument)
                if result.__class__ is not int:
                    self.results.has_only_integers = False
                    return results.append(result if type(result) in SCALARS else self._encoded(result))
                results.append(result)
        except Exception as error:
            self.results.has_only_integers = False
            self.fail_row(error)

    def _encoded(self, result: Any) -> str:
        return self.dump([self.result_of(result)])

    def _call_all(self, rows: list[Sequence[Any]]) -> None:
        """Calls a vectorized function. After an exception it calls it with each half, to find the rows that fail."""
        self.results.send()
        self.session.busy_since = monotonic()
        try:
            returned = self.component.call_columns(rows)
        except Exception as error:
            if len(rows) == 1 or not self.continues_after(error):
                return self.fail_row(error)
        else:
            return self._add_column(returned, len(rows))
        self._call_all(rows[:len(rows) // 2])
        return self._call_all(rows[len(rows) // 2:])

    def _add_column(self, returned: Any, count: int) -> None:
        try:
            column = self.component.column_of(returned, count)
        except Exception as error:
            self.results.rows.extend([error] * count)
        else:
            self.results.rows.extend(list(zip(column)))  # they are sent before the next call can change them
