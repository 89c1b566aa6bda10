//! The scenarios with many watches or calls, and with a proxy.

use std::time::Duration;

use crate::world::{World, eventually};
use pando::v1::{CreateRequest, GetRequest, SetRequest, WatchRequest};
use pando::{Event, Options, watch_node};
use tokio::task::JoinSet;
use tokio::time::timeout;

/// On a busy machine, the session stays on its server and no call times out.
fn patient(options: Options) -> Options {
    let long = Duration::from_secs(60);
    Options { session_timeout: long, operation_timeout: long, attempt_timeout: long, ..options }
}

fn watching(path: &str) -> WatchRequest {
    WatchRequest { targets: vec![watch_node(path)], ..Default::default() }
}

async fn one_stream(world: &mut World, server: usize, targets: usize) {
    let has = async || {
        let open = world.ask(&format!("watches {server}"));
        open["streams"] == 1 && open["targets"] == targets
    };
    eventually(&format!("one stream with {targets} targets"), has).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_watches() {
    const COUNT: usize = 10_000;
    let mut world = World::new().await;
    let server = world.follower();
    let session = world.connect(patient(world.first(server))).await;
    let prefix = format!("{}/{}", world.root, "x".repeat(550));
    let start = |i| {
        let (session, request) = (session.clone(), watching(&format!("{prefix}{i}")));
        tokio::spawn(async move { session.watch(request).await.unwrap() })
    };
    let mut watches = Vec::new();
    for started in (0..COUNT).map(start).collect::<Vec<_>>() {
        watches.push(started.await.unwrap());
    }
    one_stream(&mut world, server, COUNT).await;
    world.kill(server);
    watches.pop();
    for i in [0, COUNT - 2, COUNT - 1] {
        let path = format!("{prefix}{i}");
        session.create(CreateRequest { path, ..Default::default() }).await.unwrap();
    }
    let reached: Vec<_> = (0..watches.len()).filter(|i| !watches[*i].is_empty()).collect();
    assert_eq!(reached, [0, COUNT - 2]);
    assert_eq!(watches[0].next().await.unwrap().unwrap().path, format!("{prefix}0"));
    watches.pop();
    one_stream(&mut world, if server == 1 { 2 } else { 1 }, COUNT - 2).await;
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_calls() {
    let mut world = World::new().await;
    let session = world.connect(patient(world.options())).await;
    let mut calls = JoinSet::new();
    for i in 0..5000 {
        let (session, path) = (session.clone(), format!("{}/{i}", world.root));
        calls.spawn(async move {
            let data = Some(path.clone().into_bytes());
            let create =
                CreateRequest { path: path.clone(), data: data.clone(), ..Default::default() };
            session.create(create).await.unwrap();
            let got = session.get(GetRequest { path, ..Default::default() }).await.unwrap();
            assert_eq!(got.data, data);
        });
    }
    calls.join_all().await;
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn balancing_proxy() {
    let mut world = World::new().await;
    for kind in ["balancer apart", "balancer"] {
        let proxy = world.endpoint(kind);
        let session = world.connect(patient(Options::new([proxy]))).await;
        let mut watch = session.watch(watching(&world.root)).await.unwrap();
        for _ in 0..30 {
            let request = SetRequest { path: world.root.clone(), ..Default::default() };
            let stat = session.set(request).await.unwrap().stat;
            assert_eq!(watch.len(), 1, "the data came before its event");
            assert_eq!(watch.next().await.unwrap().unwrap().stat, stat);
        }
        for _ in 0..6 {
            let lock = session.lock(format!("{}/lock", world.root)).await.unwrap();
            assert!(lock.is_held());
            lock.release().await.unwrap();
        }
        assert_eq!(session.events().recv().await, Some(Event::Connected));
    }
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn silent_watch_stream() {
    let mut world = World::new().await;
    let proxy = world.endpoint("balancer fragile");
    let session = world.connect(patient(Options::new([proxy.clone()]))).await;
    let mut events = session.events();
    assert_eq!(events.recv().await, Some(Event::Connected));
    let mut watch = session.watch(watching(&world.root)).await.unwrap();
    world.ask(&format!("silence {proxy}"));
    let writer = world.connect(patient(world.options())).await;
    let request = SetRequest { path: world.root.clone(), ..Default::default() };
    let stat = writer.set(request).await.unwrap().stat;
    let event = timeout(Duration::from_secs(60), watch.next()).await.expect("the watch is stuck");
    assert_eq!(event.unwrap().unwrap().stat, stat);
    assert!(timeout(Duration::ZERO, events.recv()).await.is_err(), "it has reconnected");
    world.end().await;
}
