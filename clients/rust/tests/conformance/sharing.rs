//! The scenarios of roots, session names and namespaces.

use std::time::Duration;

use crate::world::{World, eventually, exists, failed, soon};
use pando::v1::inspection_service_client::InspectionServiceClient;
use pando::v1::{CreateRequest, GetRequest, GetSessionRequest, NodeKind, transact_result};
use pando::v1::{WatchRequest, WatchTarget};
use pando::{Options, Reason, Session, Watch, watch_node, watch_subtree};

async fn create(session: &Session, path: &str, sequential: bool) -> String {
    let request = CreateRequest { path: path.into(), sequential, ..Default::default() };
    session.create(request).await.unwrap().path
}

async fn watch_of(session: &Session, target: WatchTarget) -> Watch {
    session.watch(WatchRequest { targets: vec![target], ..Default::default() }).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn root() {
    let mut world = World::new().await;
    let plain = world.connect(world.options()).await;
    let front = world.front(1);
    let top = world.create(&plain, "grün", NodeKind::Persistent).await;
    let session = world.connect(Options::new([format!("{front},{front}{top}")])).await;
    let mut watch = watch_of(&session, watch_subtree("/")).await;
    assert_eq!(create(&session, "/a", false).await, "/a");
    assert!(exists(&plain, &format!("{top}/a")).await);
    assert_eq!(soon(watch.next()).await.unwrap().unwrap().path, "/a");
    world.ask(&format!("cut {front}"));
    let job = create(&session, "/job-", true).await;
    assert!(job.starts_with("/job-0"), "{job}");
    assert_eq!(soon(watch.next()).await.unwrap().unwrap().path, job);
    let done = session.transaction().delete(job).create("/b", "2").commit().await.unwrap();
    let second = &done.results[1].result;
    assert!(matches!(second, Some(transact_result::Result::Create(made)) if made.path == "/b"));
    assert!(exists(&plain, &format!("{top}/b")).await);
    assert_eq!(session.cache("/").await.unwrap().children("/"), ["a", "b"]);
    let missing = session.get(GetRequest { path: "/missing".into(), ..Default::default() }).await;
    assert_eq!(failed(missing, Reason::NoNode).path(), "/missing");
    let lock = session.lock("/lock").await.unwrap();
    assert!(lock.ownership_path().starts_with("/lock/"));
    assert!(session.transaction().when(lock.guard()).commit().await.unwrap().compared_true);
    failed(plain.lock(format!("{top}/lock")).timeout(Duration::ZERO).await, Reason::Timeout);
    lock.release().await.unwrap();
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn root_refused() {
    let mut world = World::new().await;
    let long = format!("a:1/{}", "x".repeat(4096));
    for (list, says) in [
        ("a:1/x,b:2/y", "different roots"),
        ("a:1/x,b:2", "different roots"),
        ("a:1/x/", "not a valid path"),
        ("a:1/x/../y", "not a valid path"),
        (&long, "not a valid path"),
        ("a/x", "HOST:PORT"),
    ] {
        let error = failed(Session::connect(Options::new([list])).await, Reason::InvalidArgument);
        assert!(error.message.contains(says), "{error}");
    }
    let good = world.endpoints()[0].clone();
    let session = world.connect(Options::new([format!("{good}{}", world.root)])).await;
    create(&session, "/a", false).await;
    let plain = world.connect(Options::new([good + "/"])).await;
    assert_eq!(world.names(&plain).await, ["a"]);
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn session_name() {
    let world = World::new().await;
    let session = Session::connect_named(world.options(), "Zürich 1").await.unwrap();
    let session_id = session.id();
    let get = |connection, header| async move {
        let request = GetSessionRequest { header: Some(header), session_id };
        Ok(InspectionServiceClient::new(connection).get_session(request).await?.into_inner())
    };
    assert_eq!(session.call(get).await.unwrap().session.unwrap().name, "Zürich 1");
    session.close().await;
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shut_out() {
    let mut world = World::new().await;
    let front = world.front(1);
    let (closed, full) = (format!("{}/closed", world.root), format!("{}/full", world.root));
    let session = world.connect(Options::new([&front])).await;
    let registration = session.register(format!("{closed}/member"), "").await.unwrap();
    let lock = session.lock(format!("{closed}/lock")).await.unwrap();
    let cache = session.cache(&closed).await.unwrap();
    let mut watch = watch_of(&session, watch_node(&closed)).await;
    world.ask(&format!("enclose {closed}"));
    failed(soon(watch.next()).await.unwrap(), Reason::PermissionDenied);
    assert_eq!(soon(lock.lost()).await.reason, Reason::PermissionDenied);
    let denied = |error: pando::Error| error.reason == Reason::PermissionDenied;
    eventually("the cache shows it", async || cache.error().is_some_and(denied)).await;
    eventually("the registration, too", async || registration.error().is_some_and(denied)).await;
    assert!(cache.is_stale() && !registration.is_registered());
    world.ask(&format!("ration {full}"));
    session.sync(Default::default()).await.unwrap();
    let _only = watch_of(&session, watch_node(&full)).await;
    failed(session.cache(&full).await, Reason::QuotaExceeded);
    world.ask(&format!("calm {front}"));
    assert!(exists(&session, &world.root).await);
    registration.close().await.unwrap();
    world.end().await;
}
