"""The asyncio API. It shares its implementation with the blocking one, which has the scenarios."""

from __future__ import annotations

import asyncio
import gc
import inspect
from typing import Any

import pytest
from conftest import PATIENCE, Connect, eventually
from ensemble import Ensemble

import pando
from pando import aio
from pando.v1 import tree_pb2 as tree


def parameters(function: Any) -> list[tuple[str, Any, Any]]:
    return [(p.name, p.kind, p.default) for p in inspect.signature(function).parameters.values()]


@pytest.mark.parametrize("name", aio.__all__)
def test_it_has_all_that_the_blocking_api_has(name: str) -> None:
    blocking, awaited = getattr(pando, name), getattr(aio, name)
    if inspect.isfunction(blocking):
        assert parameters(awaited) == parameters(blocking)
    for member, value in inspect.getmembers(blocking):
        if member in ("send", "throw", "close") and name == "Leaderships":
            assert hasattr(awaited, f"a{member}")
        elif not member.startswith("_"):
            twin = getattr(awaited, member)
            assert not callable(value) or parameters(twin) == parameters(value), member


def test_calls_and_objects(ensemble: Ensemble, root: str) -> None:
    async def body() -> None:
        async with aio.connect(ensemble.endpoints) as session:
            events = session.events()
            assert await session.current() is session
            with pytest.raises(pando.NoNodeError):
                await session.get(f"{root}/nothing")
            watch = await session.watch(pando.watch_node(root), send_initial=True)
            assert [entry.path for entry in watch.initial] == [root]

            async with session.campaign(f"{root}/election", "ann") as leadership:
                await session.transaction().when(leadership.guard).set(root, "led").commit()
                await leadership.proclaim("bob")
                async with session.observe(f"{root}/election") as leaders:
                    assert await leaders.get(0) == await session.leader(f"{root}/election")
            assert await session.leader(f"{root}/election") is None
            assert [(await session.put(f"{root}/a/b", "x")).stat.version for _ in "12"] == [0, 1]

            lock = await session.lock(f"{root}/lock")
            with pytest.raises(pando.LockBusyError):
                await session.lock(f"{root}/lock", timeout=0)
            await session.delete(lock.ownership_path)
            await asyncio.wait_for(lock.lost.wait(), PATIENCE)

            heard: asyncio.Queue[pando.Change] = asyncio.Queue()
            discovery = await session.discover(f"{root}/web")
            discovery.listen(heard.put)
            async with session.register(f"{root}/web/a", "1") as registration:
                await registration.set_data("2")
                assert discovery.members() == {"a": b"2"}
            kinds = [(await asyncio.wait_for(heard.get(), PATIENCE)).kind for _ in range(3)]
            assert kinds == list(pando.ChangeKind)
        assert [event.data async for event in watch] == [b"led"]
        assert [event async for event in events] == [pando.SessionEvent.CONNECTED]

    asyncio.run(body())


@pytest.mark.parametrize("api", ["asyncio", "futures"])
def test_many_calls(ensemble: Ensemble, connect: Connect, root: str, api: str) -> None:
    async def body() -> list[Any]:
        async with aio.connect(ensemble.endpoints) as session:
            return await asyncio.gather(*(session.set(root, "x") for _ in range(5000)))

    if api == "asyncio":
        responses = asyncio.run(body())
    else:
        session, request = connect(), tree.SetRequest(path=root)
        responses = [call.result() for call in [session.submit(request) for _ in range(5000)]]
    assert [response.stat.version for response in responses] == list(range(1, 5001))


def test_cancelled_calls_leave_nothing(ensemble: Ensemble, connect: Connect, root: str) -> None:
    server = ensemble.leader()
    other = connect()

    async def body() -> None:
        connecting = asyncio.create_task(aio.connect(ensemble.other("silent")))
        await asyncio.sleep(0)
        connecting.cancel()
        async with aio.connect(ensemble.endpoint(server)) as session:
            for step in range(20):
                calls: list[asyncio.Task[Any]] = [
                    asyncio.create_task(session.watch(pando.watch_node(root))),
                    asyncio.create_task(session.cache(root)),
                    asyncio.create_task(session.observe(f"{root}/election")),
                    asyncio.create_task(session.register(f"{root}/{step}")),
                ]
                await asyncio.sleep(step * 0.001)
                for call in [call for call in calls if not call.cancel()]:
                    await call.result().close()
                await asyncio.wait(calls)
            eventually(lambda: ensemble.watches(server)["targets"] == 0)
            await session.sync()
            eventually(lambda: not other.children(root, linearizable=True))

    asyncio.run(body())


def test_a_task_cancelled_inside_a_lock_releases_it(ensemble: Ensemble, root: str) -> None:
    async def body() -> None:
        inside = asyncio.Event()

        async def hold(session: aio.Session) -> None:
            async with session.lock(root):
                inside.set()
                await asyncio.Event().wait()

        async with aio.connect(ensemble.endpoints) as session:
            holding = asyncio.create_task(hold(session))
            await inside.wait()
            for _ in range(3):  # also while it releases
                holding.cancel()
                await asyncio.sleep(0)
            assert (await session.lock(root, timeout=PATIENCE)).held

    asyncio.run(body())


def test_a_wait_for_an_item_loses_none_and_is_not_garbage(ensemble: Ensemble, root: str) -> None:
    async def body() -> None:
        async with aio.connect(ensemble.endpoints) as session:
            cache = await session.cache(root)
            changes = cache.changes()
            with pytest.raises(TimeoutError):
                await changes.get(0.01)
            first: asyncio.Queue[pando.Change] = asyncio.Queue()

            async def read() -> None:
                first.put_nowait(await cache.changes().get())

            asyncio.create_task(read())  # noqa: RUF006
            cancelled = asyncio.create_task(changes.get())
            await asyncio.sleep(0)
            gc.collect()
            cancelled.cancel()
            await session.set(root, "x")
            assert await changes.get(0) == await asyncio.wait_for(first.get(), PATIENCE)

    asyncio.run(body())
