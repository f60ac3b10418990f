# ruff: noqa: N802, N803
"""Templates for the methods that `linearizable` adds to a model."""

from typing import Any

from quorate.language.display_hints import record_event
from quorate.language.transform.templates import Block, template

GLOBALS = {"record_event": record_event}
"""The global namespace of the generated code."""


@template
def subset_construction() -> None:
    """Define the updates of the set of configurations, which is always closed under linearizing a pending operation."""

    def _linearize(self: Any, before: Any, client: Any) -> Any:
        outcome = self._apply(before.state, self._pending[client])
        done = self._Done(result=outcome.result)
        return self._Configuration(
            state=outcome.state, done={c: done if c == client else before.done[c] for c in self._pending}
        )

    def _invoke(self: Any, client: Any, operation: Any) -> None:
        assert self._pending[client] is None, "a client invokes an operation before its previous one returns"
        self._pending[client] = operation
        for _ in range(len(self._pending)):
            extended = self._configurations | {
                self._linearize(before, c)
                for before in self._configurations
                for c in self._pending
                if self._pending[c] is not None and before.done[c] is None
            }
            if extended == self._configurations:
                break
            assert len(extended) <= self._capacity, "too many possible linearizations: raise capacity= in linearizable"
            self._configurations = extended

    def _return(self: Any, client: Any, consistent: Any) -> None:
        self._pending[client] = None
        self._configurations = {
            self._Configuration(state=kept.state, done={c: None if c == client else kept.done[c] for c in kept.done})
            for kept in consistent
        }
        self.has_linearization = len(consistent) > 0


@template
def operation_methods(INVOKES: str, FIELDS: Any, RETURN: Block) -> None:
    """Define the two methods that mark the invocation and the return of one kind of operation."""

    def invoke_NAME(self: Any, CLIENT: Any, *ARGUMENTS: Any) -> None:
        self._invoke(CLIENT, self.RECORD(**FIELDS))
        record_event(self, INVOKES, CLIENT, *ARGUMENTS)

    def return_NAME(self: Any, client: Any, *RESULT: Any) -> None:
        operation = self._pending[client]
        assert isinstance(operation, self.RECORD), "a client returns from an operation that it has not invoked"
        linearized = {kept for kept in self._configurations if kept.done[client] is not None}  # noqa: F841
        RETURN()


@template
def acknowledge(self: Any, client: Any, linearized: Any, TEXT: str, VALUES: Any) -> None:
    record_event(self, TEXT, client, **VALUES)
    self._return(client, linearized)


@template
def return_result(
    self: Any, client: Any, result: Any, linearized: Any, EXPECTED: Any, TEXT: str, WRONG: str, VALUES: Any
) -> None:
    consistent = {kept for kept in linearized if result == EXPECTED}
    if len(consistent) == 0 and len(linearized) > 0:
        record_event(self, WRONG, client, result, {EXPECTED for kept in linearized}, **VALUES)
    else:
        record_event(self, TEXT, client, result, **VALUES)
    self._has_result = self._has_result or result is not None
    self._return(client, consistent)


@template
def stored_result(kept: Any, client: Any) -> Any:
    return kept.done[client].result


@template
def cas_result(kept: Any, client: Any, operation: Any) -> Any:
    """Return whether a compare-and-set succeeds. A configuration stores the value that it found."""
    return kept.done[client].result == operation.expected


@template
def cell_apply(CELL: Any, UPDATED: Any) -> None:
    """Define the sequential model of a register, or of one register per key."""

    def _apply(self: Any, state: Any, operation: Any) -> Any:
        if isinstance(operation, self.WriteOperation):
            return self._Outcome(state=UPDATED, result=operation.value)
        if isinstance(operation, self.CasOperation) and operation.expected == CELL:
            return self._Outcome(state=UPDATED, result=CELL)
        return self._Outcome(state=state, result=CELL)


@template
def updated_store(state: Any, operation: Any) -> Any:
    return {key: operation.value if key == operation.key else state[key] for key in state}


@template
def outcome(SELF: Any, STATE: Any, RESULT: Any) -> Any:
    return SELF._Outcome(state=STATE, result=RESULT)
