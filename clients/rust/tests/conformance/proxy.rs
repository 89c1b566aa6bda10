//! A proxy that balances each call lets the heartbeats through, while other calls hang or fail.

use std::time::Duration;

use pando::tonic::{GrpcMethod, Request};
use pando::v1::election_service_client::ElectionServiceClient;
use pando::v1::lock_service_client::LockServiceClient;
use pando::v1::{LeaderRequest, LockRequest, SetAclRequest, WalkRequest};
use pando::{Event, Options, Reason, Session, Watch, parse_acl};
use tokio::time::timeout;

use crate::steered_proxy::SteeredProxy;
use crate::world::{PATIENCE, World, eventually, failed, soon, until};

const SECOND: Duration = Duration::from_secs(1);

/// Returns a proxy and its ways: a server, and a front of that server that can fall silent.
fn start(world: &mut World) -> (SteeredProxy, [String; 2]) {
    let ways = [world.endpoints()[0].clone(), world.front(1)];
    (SteeredProxy::start(&ways.each_ref().map(String::as_str)), ways)
}

fn lasting(seconds: u32) -> Options {
    Options { session_timeout: seconds * SECOND, ..Options::default() }
}

async fn has_places(session: &Session, name: &str, count: usize) {
    let places = async || session.node(name).linearizable().children().await;
    eventually("the places", async || places().await.is_ok_and(|all| all.len() == count)).await;
}

/// Waits longer than a watch stream may be silent at first, but not twice as long.
async fn next_data(watch: &mut Watch) -> Vec<u8> {
    let event = timeout(55 * SECOND, watch.next()).await.expect("the watch is still silent");
    event.unwrap().unwrap().data.unwrap()
}

/// The time counts although the caller of the unanswered operation has given up.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn silent_pipeline() {
    let mut world = World::new().await;
    let (proxy, [server, front]) = start(&mut world);
    proxy.steer("Pipeline", &front);
    let session = proxy.connect(lasting(16)).await;
    let mut events = session.events();
    proxy.steer("Pipeline", &server);
    world.ask(&format!("silence {front}"));
    failed(session.with_timeout(SECOND).node(&world.root).set("lost").await, Reason::Timeout);
    until(&mut events, Event::Reconnected, PATIENCE).await;
    assert_eq!(session.node(&world.root).set("kept").await.unwrap().version, 1);
    session.close().await;
    world.end().await;
}

/// One test has all these calls, because each takes 20 or 30 s to notice the silence.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn silent_calls() {
    let mut world = World::new().await;
    // Behind a plain front, the server's pings would end the silence after 40 s.
    let fickle = ["Lock", "Observe", "Walk", "WatchMany"]
        .map(|method| (method, world.endpoint(&format!("fickle {method}"))));
    let (leader, second_watches) = (world.leader(), world.endpoint("fickle WatchMany"));
    let server = world.endpoints()[leader - 1].clone();
    let ways = [&server, &second_watches].into_iter().chain(fickle.iter().map(|(_, way)| way));
    let proxy = SteeredProxy::start(&ways.map(String::as_str).collect::<Vec<_>>());
    for (method, way) in &fickle {
        proxy.steer(method, way);
    }
    let holder = world.connect(Options { session_timeout: 60 * SECOND, ..world.options() }).await;
    let (waiter, watcher) = (proxy.connect(lasting(60)).await, proxy.connect(lasting(60)).await);
    let (name, config) = (format!("{}/lock", world.root), holder.node(&world.root));
    let held = holder.lock(&name).data("holder").await.unwrap();
    waiter.sync(Default::default()).await.unwrap();
    let mut leaders = waiter.observe(&name);
    assert_eq!(soon(leaders.next()).await.unwrap().unwrap().unwrap().data, b"holder");
    let waiting = tokio::spawn(waiter.lock(&name).data("waiter").into_future());
    has_places(&holder, &name, 2).await;
    let queued_at = holder.sync(Default::default()).await.unwrap().header.unwrap().revision;
    let mut watch = watcher.node(&world.root).watch().await.unwrap();

    for (_, way) in &fickle {
        world.ask(&format!("silence {way}"));
    }
    let (walker, path) = (waiter.with_timeout(2 * PATIENCE), world.root.clone());
    let walked =
        tokio::spawn(async move { walker.walk(WalkRequest { path, ..Default::default() }).await });
    eventually("the walk", async || proxy.calls_count("Walk") == 1).await;
    for (method, _) in &fickle {
        proxy.steer(method, &server);
    }
    proxy.steer("WatchMany", &second_watches);
    held.release().await.unwrap();
    config.set("1").await.unwrap();
    assert_eq!(next_data(&mut watch).await, b"1");
    assert_eq!(soon(leaders.next()).await.unwrap().unwrap().unwrap().data, b"waiter");
    let lock = soon(waiting).await.unwrap().unwrap();
    assert!(lock.fencing_token() <= queued_at, "the waiter has lost its position");
    assert_eq!(walked.await.unwrap().unwrap().0[0].path, world.root);

    // A healthy stream has reset the limit, which would otherwise be 60 s.
    config.set("2").await.unwrap();
    assert_eq!(next_data(&mut watch).await, b"2");
    proxy.steer("WatchMany", &server);
    world.ask(&format!("silence {second_watches}"));
    config.set("3").await.unwrap();
    assert_eq!(next_data(&mut watch).await, b"3");
    assert!(timeout(Duration::ZERO, leaders.next()).await.is_err(), "a leader was repeated");
    tokio::join!(waiter.close(), watcher.close());
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waiter_keeps_position() {
    let mut world = World::new().await;
    let (proxy, [server, front]) = start(&mut world);
    proxy.steer("Lock", &front);
    let (holder, waiter) = (world.connect(world.options()).await, proxy.connect(lasting(60)).await);
    let held = holder.lock(&world.root).await.unwrap();
    let waiting = tokio::spawn(waiter.lock(&world.root).into_future());
    has_places(&holder, &world.root, 2).await;
    let queued_at = holder.sync(Default::default()).await.unwrap().header.unwrap().revision;
    // The server deletes this second place some time after its call has broken, because the request
    // lacks keep_place. The first place must outlast it.
    let (bare, name) = (waiter.with_timeout(3 * PATIENCE), world.root.clone());
    let bare = tokio::spawn(async move {
        let request = &LockRequest { name, claim_id: 1000, ..Default::default() };
        let call = bare.call(|connection, header| async move {
            let request = LockRequest { header: Some(header), ..request.clone() };
            Ok(LockServiceClient::new(connection).lock(request).await?)
        });
        call.await
    });
    has_places(&holder, &world.root, 3).await;
    proxy.steer("Lock", "403");
    world.ask(&format!("cut {front}"));
    has_places(&holder, &world.root, 2).await;
    bare.abort();
    proxy.steer("Lock", &server);
    held.release().await.unwrap();
    assert!(soon(waiting).await.unwrap().unwrap().fencing_token() <= queued_at);
    waiter.close().await;
    world.end().await;
}

/// Each object must notice long before the limit of the stream's silence, which is 30 s.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watch_without_route() {
    let mut world = World::new().await;
    let (proxy, [server, front]) = start(&mut world);
    let other = world.connect(world.first(1)).await;
    for fault in ["cut", "silence"] {
        proxy.steer("WatchMany", &front);
        let (session, top) = (proxy.connect(lasting(20)).await, format!("{}/{fault}", world.root));
        let lock = async |name| session.lock(format!("{top}/{name}")).await.unwrap();
        let (kept, hidden) = (lock("kept").await, lock("hidden").await);
        let (deleted, replaced) = (lock("deleted").await, lock("replaced").await);
        let registration = session.register(format!("{top}/ann"), "").await.unwrap();
        for path in [&kept, &hidden].map(|held| held.ownership_path().into()) {
            let acl = parse_acl(["world:anyone:w"]).unwrap();
            session.set_acl(SetAclRequest { path, acl, ..Default::default() }).await.unwrap();
        }
        let (cache, watch) =
            (session.cache(&top).await.unwrap(), session.node(&top).watch().await.unwrap());
        eventually("they follow", async || !cache.is_stale() && !watch.is_stale()).await;

        proxy.steer("WatchMany", "404");
        world.ask(&format!("{fault} {front}"));
        // The answers to these calls wait for events. The checks of the places must pass them.
        for _ in 0..10 {
            let _ = session.with_timeout(SECOND / 50).node(&top).set("").await;
        }
        let mut removal = other.transaction().delete(registration.path());
        for held in [&hidden, &deleted, &replaced] {
            removal = removal.delete(held.ownership_path());
        }
        removal.create(replaced.ownership_path(), "").commit().await.unwrap();
        for held in [&hidden, &deleted, &replaced] {
            assert_eq!(timeout(20 * SECOND, held.lost()).await.unwrap().reason, Reason::NoNode);
        }
        let have_noticed =
            async || !registration.is_registered() && cache.is_stale() && watch.is_stale();
        eventually("they notice", have_noticed).await;
        let node = other.node(registration.path());
        eventually("the node is back", async || node.exists().await.unwrap().is_some()).await;

        proxy.steer("WatchMany", &server);
        world.ask(&format!("cut {front}"));
        let are_back =
            async || registration.is_registered() && !cache.is_stale() && !watch.is_stale();
        eventually("they follow again", are_back).await;
        assert!(kept.is_held());
        session.close().await;
    }
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_idle_holder_notices_a_silent_watch() {
    let mut world = World::new().await;
    let (proxy, [_, front]) = start(&mut world);
    proxy.steer("WatchMany", &front);
    let (session, other) = (proxy.connect(lasting(10)).await, world.connect(world.options()).await);
    let lock = session.lock(&world.root).await.unwrap();
    world.ask(&format!("silence {front}"));
    other.node(lock.ownership_path()).delete().await.unwrap();
    assert_eq!(timeout(20 * SECOND, lock.lost()).await.unwrap().reason, Reason::NoNode);
    session.close().await;
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn observer_without_route() {
    let mut world = World::new().await;
    let (proxy, [server, front]) = start(&mut world);
    proxy.steer("Observe", &front);
    let (session, other) = (proxy.connect(lasting(20)).await, world.connect(world.options()).await);
    let mut leaders = session.observe(&world.root);
    assert_eq!(soon(leaders.next()).await.unwrap().unwrap(), None);
    assert!(!leaders.is_stale());
    proxy.steer("Observe", "404");
    world.ask(&format!("cut {front}"));
    let _leadership = other.campaign(&world.root, "ann").await.unwrap();
    eventually("it is stale", async || leaders.is_stale()).await;
    proxy.steer("Observe", &server);
    assert_eq!(soon(leaders.next()).await.unwrap().unwrap().unwrap().data, b"ann");
    eventually("it follows", async || !leaders.is_stale()).await;
    session.close().await;
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_blocked_interceptor_is_no_silent_server() {
    let world = World::new().await;
    let options = Options { session_timeout: 12 * SECOND, ..world.options() };
    let builder =
        Session::builder(options).ordered_endpoints(true).interceptor(|request: Request<()>| {
            if request.extensions().get::<GrpcMethod>().unwrap().method() == "WatchMany" {
                std::thread::sleep(6 * SECOND + SECOND / 10);
            }
            Ok(request)
        });
    let session = builder.connect().await.unwrap().with_timeout(PATIENCE);
    let (events, node) = (session.events(), session.node(&world.root));
    let (written, watch) = tokio::join!(node.set(""), node.watch());
    assert!(written.is_ok() && watch.is_ok());
    assert_eq!(events.len(), 1, "the session was suspended");
    session.close().await;
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn release_repeated() {
    let mut world = World::new().await;
    let (proxy, [server, front]) = start(&mut world);
    let other = world.connect(world.options()).await;
    let session = proxy.connect(lasting(16)).await.with_timeout(SECOND);
    world.ask(&format!("silence {front}"));
    for way in ["404", "403", &front] {
        let lock = session.lock(&world.root).await.unwrap();
        proxy.steer("Unlock", way);
        failed(lock.release().await, Reason::Timeout);
        proxy.steer("Unlock", &server);
        has_places(&other, &world.root, 0).await;
    }
    session.with_timeout(PATIENCE).node(&world.root).get().await.unwrap();
    session.close().await;
    world.end().await;
}

/// Answers an rpc with 404 until `call` has tried it twice.
async fn outlasts<T>(
    proxy: &SteeredProxy,
    server: &str,
    method: &str,
    call: impl IntoFuture<Output = pando::Result<T>>,
) {
    proxy.steer(method, "404");
    let before = proxy.calls_count(method);
    let mend = async {
        eventually(method, async || proxy.calls_count(method) > before + 1).await;
        proxy.steer(method, server);
    };
    tokio::join!(call.into_future(), mend).0.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn own_calls_outlast_a_lost_route() {
    let mut world = World::new().await;
    let (proxy, [server, _]) = start(&mut world);
    let (session, root) = (proxy.connect(lasting(16)).await.with_timeout(PATIENCE), &world.root);
    outlasts(&proxy, &server, "WatchMany", session.node(root).watch()).await;
    outlasts(&proxy, &server, "Lock", session.lock(root)).await;
    outlasts(&proxy, &server, "Leader", session.leader(root)).await;
    outlasts(&proxy, &server, "Observe", async { session.observe(root).next().await.unwrap() })
        .await;

    proxy.steer("Leader", "404");
    let generic = session.call(|connection, header| async move {
        let request = LeaderRequest { header: Some(header), name: root.clone() };
        Ok(ElectionServiceClient::new(connection).leader(request).await?)
    });
    failed(generic.await, Reason::Unimplemented);
    session.close().await;
    world.end().await;
}
