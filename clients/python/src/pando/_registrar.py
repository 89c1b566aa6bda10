"""Registrar: keeps the ephemeral node of a Registration in existence."""

from __future__ import annotations

import asyncio
import contextlib
import math

from pando._bridge import background, wait_async
from pando._client import Client
from pando._core import finish_within
from pando._node_watch import NodeWatch
from pando._survivor import Survivor
from pando.errors import (
    NodeExistsError,
    NoNodeError,
    PandoError,
    PermissionDeniedError,
    SessionClosedError,
    SessionLostError,
)
from pando.transaction import BaseTransaction
from pando.v1 import common_pb2 as common
from pando.v1 import tree_pb2 as tree

# Seconds between attempts while the path has a node that the session may not watch.
_HIDDEN_NODE_PAUSE = 1.0
# Seconds before a deletion is repeated that a server has failed.
_DELETE_PAUSE = 0.5


class Registrar(Survivor):
    def __init__(
        self, client: Client, path: str, data: bytes | None, acl: list[common.AclEntry], wait: bool
    ) -> None:
        super().__init__(client, f"the registration of {path}")
        self.path = path
        self._data = data
        self._acl = acl
        self._wait = wait
        self._node: NodeWatch | None = None
        # The session and the create_revision of the last node that this registrar created.
        self._owner = client
        self._created = 0
        # One write at a time, so that each knows the outcome of the one before.
        self._writing = asyncio.Lock()
        self._removal: asyncio.Task[None] | None = None

    @property
    def registered(self) -> bool:
        """Thread-safe."""
        node = self._node
        stat = node.stat if node is not None else None
        is_own = stat is not None and stat.create_revision == self._created
        return is_own and self._owner.is_guaranteed

    def check_open(self) -> None:
        """Raises the error that has ended the registration. Thread-safe."""
        self.client.check_not_inherited()
        if self._task is None or self._task.done() or self._removal is not None:
            raise self.error or SessionClosedError(f"{self._description} is closed")

    async def set_data(self, data: bytes | None, seconds: float) -> None:
        self.check_open()
        await finish_within(background(self._write(data)), seconds, f"the write of {self.path}")

    async def remove(self, seconds: float) -> None:
        removal = self._start_removal()
        # Without a session there is nobody to ask, and the node expires with the lost one.
        if self.client.lineage.latest.core.end is None:
            await finish_within(removal, seconds, f"the deletion of {self.path}")

    def _abandon(self) -> None:
        self.client.post(self._start_removal)

    async def _follow(self, client: Client) -> None:
        while True:
            await self._follow_node(client)
            # The watch is denied. The attempt to create the node tells whether the session is shut
            # out, or the path has another session's node that this one may not read.
            is_created = await self._create_node(client, None)
            self._denial.clear()
            if not is_created:
                await asyncio.sleep(_HIDDEN_NODE_PAUSE)

    async def _follow_node(self, client: Client) -> None:
        """Keeps the node in existence. Returns when the watch of its path is denied."""
        changed = asyncio.Event()
        node = self._node = NodeWatch(client, self.path, changed.set)
        try:
            with contextlib.suppress(PermissionDeniedError):  # It is in node.error, too.
                await node.open(None, may_poll=self._ready.is_set())
            if node.error is None and await self._is_own_and_hidden(client, node.stat):
                node.stat = None  # The attempt to create the node replaces it.
            while node.error is None:
                changed.clear()
                await self._register(client, node)
                self._denial.clear()
                await changed.wait()
            if not isinstance(node.error, PermissionDeniedError):
                raise node.error
        finally:
            self._node = None
            node.close()

    async def _is_own_and_hidden(self, client: Client, stat: common.Stat | None) -> bool:
        """A watch shows the session's own node even if its ACL names an earlier password."""
        if stat is None or stat.create_revision != self._created:
            return False
        request = tree.GetRequest(path=self.path, without_data=True)
        try:
            await wait_async(client.submit(request, math.inf))
        except (NoNodeError, PermissionDeniedError) as error:
            return isinstance(error, PermissionDeniedError)
        return False

    async def _shut_out(self) -> None:
        """Deletes the node, so that discovery does not list a member that has lost its access."""
        async with self._writing:
            await self._delete_node(self._owner)

    @property
    def _may_wait(self) -> bool:
        return self._wait or self._ready.is_set()

    async def _register(self, client: Client, node: NodeWatch) -> None:
        """Creates the node, unless it exists or has to wait for another session's."""
        stat = node.stat
        left_by = None
        if stat is not None:
            if stat.ephemeral_owner in client.lineage.ended_ids:
                left_by = stat.ephemeral_owner
            elif stat.create_revision == self._created:
                self._mark_working()
                return
            elif self._may_wait:
                return
        if created := await self._create_node(client, left_by):
            # A watch that is refused, or has no route, does not show the new node.
            if node.revision <= created.create_revision:
                node.stat = created
            self._mark_working()

    async def _create_node(self, client: Client, left_by: int | None) -> common.Stat | None:
        """Creates the node, in place of one that the ended session `left_by` has left.

        Returns None if the path is taken and the registration may wait.
        """
        async with self._writing:
            transaction = BaseTransaction(client)
            if left_by is not None:
                transaction.when(self._equals(tree.COMPARE_SUBJECT_EPHEMERAL_OWNER, left_by))
                self._create(transaction.delete(self.path)).otherwise()
            try:
                response = await _commit(self._create(transaction))
            except NodeExistsError:
                if replaced := await self._replace_hidden_node(client):
                    response = replaced
                elif self._may_wait:
                    return None
                else:
                    raise
            stat = response.results[-1].create.stat
            self._owner, self._created = client, stat.create_revision
            return stat

    async def _replace_hidden_node(self, client: Client) -> tree.TransactResponse | None:
        """Replaces this registration's node, which an ACL with an earlier password may hide.

        Returns None if the node at the path is not this registration's.
        """
        if not self._created or self._owner is not client:
            return None
        try:
            response = await _commit(self._create(self._if_own(client).delete(self.path)))
        except PermissionDeniedError:
            return None  # A session may always compare and delete its own node.
        return response if response.compared_true else None

    async def _write(self, data: bytes | None) -> PandoError | None:
        async with self._writing:
            try:
                await _commit(self._if_own(self._owner).set(self.path, data))
            except SessionLostError, SessionClosedError:
                pass  # the next node gets the data
            except PandoError as error:
                return error
            self._data = data
        return None

    def _start_removal(self) -> asyncio.Task[None]:
        if self._removal is None:
            self._removal = background(self._delete())
        return self._removal

    async def _delete(self) -> None:
        async with self._writing:
            await self.close()
        await self._delete_node(self.client.lineage.latest)

    async def _delete_node(self, client: Client) -> None:
        """Repeats the deletion until the node is gone or the session has ended."""
        while self._created and client.core.end is None:
            try:
                await _commit(self._if_own(client).delete(self.path))
            except SessionLostError, SessionClosedError:
                return  # The node goes with its session.
            except PermissionDeniedError:
                return  # A session may always delete its own node, so that node is gone.
            except PandoError:
                await asyncio.sleep(_DELETE_PAUSE)
            else:
                return

    def _create(self, transaction: BaseTransaction) -> BaseTransaction:
        kind = common.NODE_KIND_EPHEMERAL
        return transaction.create(
            self.path, self._data, kind=kind, acl=self._acl, create_parents=True
        )

    def _if_own(self, client: Client) -> BaseTransaction:
        is_own = self._equals(tree.COMPARE_SUBJECT_CREATE_REVISION, self._created)
        return BaseTransaction(client).when(is_own)

    def _equals(self, subject: tree.CompareSubject, number: int) -> tree.Compare:
        relation = tree.COMPARE_RELATION_EQUAL
        return tree.Compare(path=self.path, subject=subject, relation=relation, number=number)


async def _commit(transaction: BaseTransaction) -> tree.TransactResponse:
    """Has no timeout, so the outcome is unknown only if the session ends."""
    return await wait_async(transaction._commit(math.inf, on_newest=False))
