"""Backlog: the unanswered operations of a session, in order of their request ids.

    add ──► waiting ──take──► unanswered ──answered──► done
               ▲                  │
               └──────rewind──────┘  after the Pipeline broke: all are resent, in order

Used by the event loop's thread only.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator

from pando._operation import Operation

# The servers keep 1,024 replies per session for retries. No more operations may be in flight.
UNANSWERED_MAX = 1000
# Operations are batched up to this size. A larger one has a message of its own.
MESSAGE_BYTES_MAX = 1 << 20
# No server accepts a message above 34 MiB. This leaves room for its header. A server with a lower
# limit refuses the operation, and keeps the Pipeline.
OPERATION_BYTES_MAX = (34 << 20) - 1024
# This limits all other requests. Every server accepts a message of 4 MiB.
REQUEST_BYTES_MAX = (4 << 20) - 1024


class Backlog:
    def __init__(self) -> None:
        self._waiting: deque[Operation] = deque()
        self._unanswered: deque[Operation] = deque()
        self._refused: list[Operation] = []
        self._last_request_id = 0

    def add(self, operation: Operation) -> None:
        self._last_request_id += 1
        operation.request_id = self._last_request_id
        self._waiting.append(operation)

    def take(self) -> list[Operation]:
        """Returns the operations of the next message, all with the same consistency.

        Returns none if nothing waits or too many operations are unanswered.
        """
        taken: list[Operation] = []
        size = 0
        while self._waiting and len(self._unanswered) < UNANSWERED_MAX:
            operation = self._waiting[0]
            if not operation.sent and operation.future.cancelled():
                operation.done = True
            if operation.done:  # timed out or cancelled
                self._waiting.popleft()
                continue
            size += len(operation.payload)
            if taken and (
                size > MESSAGE_BYTES_MAX or operation.linearizable != taken[0].linearizable
            ):
                break
            self._waiting.popleft()
            operation.sent = True
            self._unanswered.append(operation)
            taken.append(operation)
        return taken

    @property
    def first_outstanding(self) -> int:
        """The request id below which every operation is answered."""
        for queue in (self._refused, self._unanswered, self._waiting):
            if queue:
                return queue[0].request_id
        return self._last_request_id + 1

    def answered(self, request_id: int) -> Operation:
        """Removes and returns the operation that an answer is for. Answers arrive in order."""
        operation = self._unanswered.popleft()
        if operation.request_id != request_id:
            raise RuntimeError(f"answer {request_id} came where {operation.request_id} was due")
        return operation

    def keep(self, operation: Operation) -> None:
        """Keeps an operation that the server refused for now, to resend it after a rewind."""
        self._refused.append(operation)

    def rewind(self) -> None:
        """Queues all unanswered operations again, in order, before those not yet sent."""
        again = [operation for operation in self if not operation.done]
        again.sort(key=lambda operation: operation.request_id)
        self._refused.clear()
        self._unanswered.clear()
        self._waiting = deque(again)

    def __iter__(self) -> Iterator[Operation]:
        yield from self._refused
        yield from self._unanswered
        yield from self._waiting
