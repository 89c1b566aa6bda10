"""Many watches on one stream, and what they guarantee behind a proxy."""

from __future__ import annotations

import asyncio

import pytest
from conftest import PATIENCE, Connect, eventually
from ensemble import Ensemble

import pando


def test_many_watches(ensemble: Ensemble, root: str) -> None:
    own, other = ensemble.followers()
    paths = [f"{root}/{i:0600}" for i in range(10_000)]
    endpoints = [ensemble.endpoint(own), ensemble.endpoint(other)]

    async def body() -> None:
        async with pando.aio.connect(
            endpoints, session_timeout=60, operation_timeout=60, ordered_endpoints=True
        ) as session:
            watches = await asyncio.gather(*(session.watch(pando.watch_node(p)) for p in paths))
            eventually(lambda: ensemble.watches(own) == {"streams": 1, "targets": 10_000})
            ensemble.kill(own)
            await watches[0].close()
            for path in paths[::1111]:
                await session.create(path, path[-4:])
            assert [i for i, w in enumerate(watches) if len(w)] == list(range(1111, 10_000, 1111))
            assert (await watches[-1].get(0)).data == b"9999"
            await watches[1].close()
            eventually(lambda: ensemble.watches(other) == {"streams": 1, "targets": 9_998})

    asyncio.run(body())


def test_a_watch_that_is_too_large_fails_alone(connect: Connect, root: str) -> None:
    session = connect()
    watch = session.watch(pando.watch_node(root))
    with pytest.raises(pando.InvalidError, match="TOO_LARGE"):
        session.watch(*(pando.watch_node(f"/{i:03000}") for i in range(2000)))
    with pytest.raises(pando.InvalidError):
        session.watch()
    session.set(root, "x")
    assert watch.get(0).data == b"x"
    assert session.state is pando.SessionEvent.CONNECTED


def test_only_the_watches_that_ask_for_data_get_it(connect: Connect, root: str) -> None:
    session = connect()
    bare = pando.watch_subtree(root, with_data=False)
    watches = [
        session.watch(pando.watch_subtree(root)),
        session.watch(pando.watch_children(root)),
        session.watch(bare),
        session.watch(bare, pando.watch_node(f"{root}/b")),
    ]
    session.transaction().create(f"{root}/a", "a").create(f"{root}/b", "b").commit()
    data = [watch.get(0).data + watch.get(0).data for watch in watches]
    assert data == [b"ab", b"ab", b"", b"b"]


@pytest.mark.parametrize("how", ["each", "apart"])
def test_balancing_proxy(ensemble: Ensemble, connect: Connect, root: str, how: str) -> None:
    session = connect(ensemble.balancer(how))
    watch = session.watch(pando.watch_node(root))
    for i in range(30):
        session.set(root, str(i))
        assert watch.get(0).data == b"%d" % i
    for _ in range(10):
        with session.lock(f"{root}/lock", timeout=PATIENCE) as lock:
            assert lock.held
    assert session.state is pando.SessionEvent.CONNECTED


def test_silent_watch_stream(ensemble: Ensemble, connect: Connect, root: str) -> None:
    proxy = ensemble.balancer("fragile")
    session = connect(proxy, session_timeout=60)
    events = session.events()
    watch = session.watch(pando.watch_node(root))
    ensemble.fault("silence", proxy)
    connect().set(root, "missed")
    assert watch.get(60).data == b"missed"
    assert len(events) == 1  # It has never reconnected.
