"""Checks: questions on one Pipeline whose answers do not wait for the session's watches.

Every other answer waits for the events that precede it. A check is made because those events do not
arrive, so it bypasses the backlog, and has the request id 0. Used by the event loop's thread only.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Sequence

from pando.errors import UnavailableError, operation_error
from pando.v1 import tree_pb2 as tree


class Checks:
    def __init__(self) -> None:
        self.unsent: deque[tree.PipelineOperation] = deque()
        # One for each check that has no answer yet, in order. None says that the link has ended.
        self._answers: deque[asyncio.Future[tree.PipelineResult | None]] = deque()

    async def ask(self, condition: tree.Compare) -> bool:
        """Returns whether the condition is true."""
        transaction = tree.TransactRequest(compares=[condition])
        self.unsent.append(tree.PipelineOperation(transact=transaction))
        self._answers.append(asyncio.get_running_loop().create_future())
        result = await self._answers[-1]
        if result is None:
            raise UnavailableError("the connection was given up")
        if result.HasField("error"):
            raise operation_error(result.error)
        return result.transact.compared_true

    def take(self, results: Sequence[tree.PipelineResult]) -> Sequence[tree.PipelineResult]:
        """Takes the results of checks, and returns the others."""
        if not self._answers:
            return results
        for result in results:
            if not result.request_id:
                self._answer(result)
        return [result for result in results if result.request_id]

    def end(self) -> None:
        while self._answers:
            self._answer(None)

    def _answer(self, result: tree.PipelineResult | None) -> None:
        answer = self._answers.popleft()
        if not answer.cancelled():
            answer.set_result(result)
