"""Backlog without a server, in situations that are hard to cause with one."""

from __future__ import annotations

import pytest

from pando._backlog import UNANSWERED_MAX, Backlog
from pando._operation import Operation
from pando.v1 import tree_pb2 as tree


def operation(linearizable: bool = False, size: int = 0) -> Operation:
    return Operation(tree.SetRequest(path="/a", data=b"x" * size), 1.0, linearizable)


def ids(operations: list[Operation]) -> list[int]:
    return [operation.request_id for operation in operations]


def filled(*operations: Operation) -> Backlog:
    backlog = Backlog()
    for one in operations:
        backlog.add(one)
    return backlog


def test_unanswered_operations_are_resent_first_and_in_order() -> None:
    backlog = filled(operation(), operation(), operation())
    assert ids(backlog.take()) == [1, 2, 3]
    backlog.add(operation())
    assert backlog.answered(1).request_id == 1
    again = backlog.answered(2)
    backlog.keep(again)
    backlog.rewind()
    assert backlog.first_outstanding == 2
    assert ids(backlog.take()) == [2, 3, 4]


def test_abandoned_operations_are_not_resent() -> None:
    backlog = filled(operation(), operation())
    for one in backlog.take()[:1]:
        one.fail(TimeoutError())
    backlog.rewind()
    assert ids(backlog.take()) == [2]
    assert backlog.first_outstanding == 2


def test_a_refused_operation_is_resent_only_after_a_rewind() -> None:
    backlog = filled(operation(), operation())
    backlog.take()
    backlog.keep(backlog.answered(1))
    backlog.add(operation())
    assert ids(backlog.take()) == [3]
    assert backlog.first_outstanding == 1
    backlog.rewind()
    assert ids(backlog.take()) == [1, 2, 3]


def test_an_answer_out_of_order_is_an_error() -> None:
    backlog = filled(operation(), operation())
    backlog.take()
    with pytest.raises(RuntimeError, match="answer 2 came where 1 was due"):
        backlog.answered(2)


def test_a_message_is_limited_in_size_and_has_one_consistency_level() -> None:
    backlog = filled(operation(size=1 << 20), operation(size=1 << 20), operation(True), operation())
    assert [ids(backlog.take()) for _ in range(5)] == [[1], [2], [3], [4], []]
    backlog = filled(*(operation() for _ in range(UNANSWERED_MAX + 1)))
    assert len(backlog.take()) == UNANSWERED_MAX
    assert backlog.take() == []
    backlog.answered(1)
    assert len(backlog.take()) == 1


def test_a_cancelled_operation_is_dropped_unless_it_was_sent() -> None:
    sent, unsent = operation(), operation()
    backlog = filled(sent)
    backlog.take()
    backlog.add(unsent)
    sent.future.cancel()
    unsent.future.cancel()
    backlog.rewind()
    assert ids(backlog.take()) == [1]
