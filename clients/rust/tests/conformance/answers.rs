//! A call returns what has happened, or an error.

use std::pin::pin;
use std::time::Duration;

use pando::v1::transact_result::Result as Applied;
use pando::v1::{ListRequest, SetAclRequest, WalkRequest};
use pando::{Change, Options, Reason, Session, parse_acl};
use tokio::time::timeout;

use crate::world::{World, eventually, exists, failed, soon};

const SECOND: Duration = Duration::from_secs(1);

/// Returns options with which a session outlasts a test without a heartbeat.
fn patient(endpoint: &str) -> Options {
    Options {
        session_timeout: 120 * SECOND,
        operation_timeout: 120 * SECOND,
        ..Options::new([endpoint])
    }
}

async fn set_acl(session: &Session, path: &str, entry: &str) {
    let (path, acl) = (path.into(), parse_acl([entry]).unwrap());
    session.set_acl(SetAclRequest { path, acl, ..Default::default() }).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn response_lost() {
    let mut world = World::new().await;
    let (front, job) = (world.front(1), format!("{}/job", world.root));
    let session = world.connect(patient(&front)).await;
    let other = world.connect(world.options()).await;
    let mut take = async |data: Vec<u8>| {
        session.node(&job).create(data).await.unwrap();
        world.ask(&format!("mute {front}"));
        let taken = tokio::spawn(session.transaction().get(&job).delete(&job).commit());
        eventually("it is applied", async || !exists(&other, &job).await).await;
        world.ask(&format!("cut {front}"));
        taken.await.unwrap()
    };
    let small = take("work".into()).await.unwrap();
    assert!(matches!(&small.results[0].result, Some(Applied::Get(got)) if got.data() == b"work"));
    let lost = failed(take(vec![b'x'; 300 << 10]).await, Reason::ResponseLost);
    assert!(lost.maybe_applied() && !lost.retriable());
    assert!(lost.message.contains("was applied"), "{lost}");
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn list_of_one_revision() {
    let mut world = World::new().await;
    let server = world.ask("forgetful");
    let session = world.connect(patient(server["direct"].as_str().unwrap())).await;
    let tree = session.transaction().create("/t", "").create("/t/a", "").create("/t/b", "");
    tree.create("/t/c", "").commit().await.unwrap();
    let request = ListRequest { path: "/t".into(), page_size: 2, ..Default::default() };
    let mut children = pin!(session.children(request));
    // This polls the future once, which asks for the first page only.
    tokio::select! {
        biased;
        _ = &mut children => panic!("it has not waited for the server"),
        () = std::future::ready(()) => {}
    }
    session.node("/t").get().await.unwrap();
    session.transaction().delete("/t/a").create("/t/z", "").commit().await.unwrap();
    world.ask(&format!("compact {}", server["endpoint"].as_str().unwrap()));
    let names: Vec<_> = children.await.unwrap().into_iter().map(|child| child.name).collect();
    assert_eq!(names, ["b", "c", "z"]);
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn read_without_leader() {
    let mut world = World::new().await;
    let session = world.connect(patient(&world.endpoints()[0])).await;
    let (hasty, path) = (session.with_timeout(SECOND), world.root.clone());
    world.kill(2);
    world.kill(3);
    eventually("the refusal", async || hasty.node(&path).get().await.is_err()).await;
    failed(hasty.leader(&path).await, Reason::Timeout);
    failed(hasty.walk(WalkRequest { path, ..Default::default() }).await, Reason::Timeout);
    world.heal();
    session.node(&world.root).get().await.unwrap();
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn false_guard() {
    let mut world = World::new().await;
    let (session, root) = (world.connect(world.options()).await, &world.root);
    let lock = session.lock(format!("{root}/lock")).await.unwrap();
    let write = |version| {
        session.transaction().when_version(root, version).when(lock.guard()).set(root, "x")
    };
    assert!(!write(7).commit().await.unwrap().compared_true);
    assert!(write(0).commit().await.unwrap().compared_true);
    lock.release().await.unwrap();
    failed(write(1).commit().await, Reason::CompareFailed);
    failed(write(7).commit().await, Reason::CompareFailed);
    assert!(!write(1).otherwise().get(root).commit().await.unwrap().compared_true);
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hidden_node() {
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let path = &format!("{}/a", world.root);
    session.node(path).create("1").await.unwrap();
    let (cache, of_node) =
        (session.cache(&world.root).await.unwrap(), session.cache(path).await.unwrap());
    let (mut changes, mut watch) =
        (cache.changes(), session.node(&world.root).watch_subtree().await.unwrap());
    set_acl(&session, path, "world:anyone:wa").await;
    let change = soon(changes.recv()).await.unwrap();
    assert!(matches!(&change, Change::Deleted { old, .. } if old.path == *path), "{change:?}");
    assert!(cache.error().is_none());
    failed(soon(watch.next()).await.unwrap(), Reason::PermissionDenied);
    failed(session.node(path).watch().await, Reason::PermissionDenied);
    eventually("the denial", async || of_node.error().is_some()).await;
    assert!(of_node.is_stale());

    session.node(path).set("2").await.unwrap();
    set_acl(&session, path, "world:anyone:r").await;
    eventually("both follow", async || !cache.is_stale() && !of_node.is_stale()).await;
    for cache in [cache, of_node] {
        assert_eq!(cache.get(path).unwrap().data.as_deref(), Some(&b"2"[..]));
    }
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn register_behind_hidden_node() {
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let acl = parse_acl(["world:anyone:a"]).unwrap();
    let other = world.connect(world.options()).await.with_default_acl(acl);
    let path = &format!("{}/ann", world.root);
    other.node(path).create("").await.unwrap();
    session.sync(Default::default()).await.unwrap();
    failed(session.register(path, "").await, Reason::NodeExists);
    let mut waiting = pin!(session.register_when_free(path, ""));
    assert!(timeout(SECOND, &mut waiting).await.is_err());
    other.node(path).delete().await.unwrap();
    assert!(soon(waiting).await.unwrap().is_registered());
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hidden_place() {
    let mut world = World::new().await;
    let (session, other) =
        (world.connect(world.options()).await, world.connect(world.options()).await);
    let held = other.lock(&world.root).await.unwrap();
    let waiting = tokio::spawn(session.lock(&world.root).into_future());
    let queue = other.node(&world.root);
    eventually("it waits", async || queue.children().await.unwrap().len() == 2).await;
    for name in queue.children().await.unwrap() {
        set_acl(&other, &format!("{}/{name}", world.root), "world:anyone:w").await;
    }
    held.release().await.unwrap();
    let lock = soon(waiting).await.unwrap().unwrap();
    other.node(lock.ownership_path()).delete().await.unwrap();
    assert_eq!(soon(lock.lost()).await.reason, Reason::NoNode);
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unreadable_registration_comes_back() {
    let mut world = World::new().await;
    let acl = parse_acl(["world:anyone:w"]).unwrap();
    let session = world.connect(world.options()).await.with_default_acl(acl);
    let registration = session.register(format!("{}/ann", world.root), "").await.unwrap();
    for _ in 0..2 {
        session.node(registration.path()).delete().await.unwrap();
        let is_back =
            async || world.names(&session).await.len() == 1 && registration.is_registered();
        eventually("the node", is_back).await;
    }
    world.end().await;
}
