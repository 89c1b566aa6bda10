//! The scenarios of registrations, caches, transactions and ACLs.

use std::time::Duration;

use crate::locks::next_leader;
use crate::world::{PATIENCE, World, eventually, exists, failed, linearizable, soon, until};
use pando::v1::transact_result::Result::Get;
use pando::v1::{CreateRequest, GetAclRequest, GetRequest, NodeKind, SetAclRequest, WalkRequest};
use pando::{Change, Event, MemberChange, Options, Reason, Session, TreeCache, parse_acl};

const SHORT_SESSION: Duration = Duration::from_secs(4);

fn get(path: &str) -> GetRequest {
    GetRequest { path: path.into(), header: linearizable(), ..Default::default() }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn registration() {
    let mut world = World::new().await;
    let front = world.front(1);
    let options = Options { session_timeout: SHORT_SESSION, ..Options::new([&front]) };
    let session = world.connect(options).await;
    let other = world.connect(world.options()).await;
    let (path, boss) = (&format!("{}/web/a", world.root), &format!("{}/boss", world.root));
    let web = other.discover(format!("{}/web", world.root)).await.unwrap();
    let mut changes = web.changes();
    let mut next = async || soon(changes.next()).await.unwrap();
    let name = || String::from("a");
    let created = |data: &str| MemberChange::Created { name: name(), data: data.into() };
    let deleted = || MemberChange::Deleted { name: name() };
    let registration = session.register(path, "1").await.unwrap();
    let mut leaders = session.observe(boss);
    assert_eq!((next().await, next_leader(&mut leaders).await), (created("1"), None));
    failed(other.register(path, "").await, Reason::NodeExists);

    other.transaction().delete(path).commit().await.unwrap();
    assert_eq!([next().await, next().await], [deleted(), created("1")]);
    world.ask(&format!("sustain {front}"));
    world.ask(&format!("silence {front}"));
    until(&mut session.events(), Event::Lost, PATIENCE).await;
    registration.set_data("2").await.unwrap();
    assert!(!registration.is_registered());
    assert_eq!(other.get(get(path)).await.unwrap().stat.unwrap().ephemeral_owner, session.id());
    world.ask(&format!("cut {front}"));
    assert_eq!([next().await, next().await], [deleted(), created("2")]);
    world.ask(&format!("abandon {front}"));
    assert_eq!(web.members(), [(name(), "2".into())].into());
    eventually("the takeover", async || registration.is_registered()).await;
    let _boss = other.campaign(boss, "other").await.unwrap();
    assert_eq!(next_leader(&mut leaders).await.unwrap(), "other");

    other.transaction().delete(path).create(path, "taken").commit().await.unwrap();
    eventually("giving way", async || !registration.is_registered()).await;
    registration.set_data("3").await.unwrap();
    other.transaction().delete(path).commit().await.unwrap();
    for expected in [deleted(), created("taken"), deleted(), created("3")] {
        assert_eq!(next().await, expected);
    }
    registration.set_data("4").await.unwrap();
    assert_eq!(next().await, MemberChange::Changed { name: name(), data: "4".into() });
    registration.close().await.unwrap();
    assert!(!exists(&other, path).await);

    let again = session.register(path, "").await.unwrap();
    let hidden = other.with_default_acl(parse_acl(["world:anyone:a"]).unwrap());
    hidden.transaction().delete(path).create(path, "").commit().await.unwrap();
    eventually("the refusal", async || again.error().is_some()).await;
    other.transaction().delete(path).commit().await.unwrap();
    eventually("the node after a hidden one", async || again.is_registered()).await;
    session.close().await;
    eventually("the end of the successor", async || !exists(&other, path).await).await;
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_registration_takes_over_the_node_of_a_lost_session() {
    let mut world = World::new().await;
    let front = world.front(1);
    let options = Options { session_timeout: SHORT_SESSION, ..Options::new([&front]) };
    let session = world.connect(options).await;
    let other = world.connect(world.options()).await;
    let path = &format!("{}/a", world.root);
    let old = session.register(path, "old").await.unwrap();
    world.ask(&format!("sustain {front}"));
    world.ask(&format!("silence {front}"));
    until(&mut session.events(), Event::Lost, PATIENCE).await;
    old.close().await.unwrap();
    world.ask(&format!("cut {front}"));
    let _new = session.register(path, "new").await.unwrap();
    assert_eq!(other.get(get(path)).await.unwrap().data(), b"new");
    failed(session.register(path, "").await, Reason::NodeExists);
    world.ask(&format!("abandon {front}"));
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cache_shows_the_sessions_own_write() {
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let cache = session.cache(&world.root).await.unwrap();
    let root = world.root.clone();
    // The writes are in a task, because the runtime may run that task before one that an earlier
    // event has woken.
    let writes = tokio::spawn(async move {
        for round in 0..200 {
            session.transaction().set(&root, [round]).commit().await.unwrap();
            assert_eq!(cache.get(&root).unwrap().data, Some(vec![round]));
        }
    });
    writes.await.unwrap();
    world.end().await;
}

async fn must_equal(cache: &TreeCache, session: &Session) {
    let request = WalkRequest { path: cache.path().into(), ..Default::default() };
    let (entries, _) = session.walk(request).await.unwrap();
    let is_equal = async || {
        let copy = cache.snapshot();
        let has = |entry: &pando::v1::WalkEntry| {
            let node = copy.get(&entry.path).map(|node| (&node.data, node.modify_revision));
            node == Some((&entry.data, entry.stat.unwrap().modify_revision))
        };
        copy.nodes().count() == entries.len() && entries.iter().all(has)
    };
    eventually("a cache equal to the tree", is_equal).await;
}

fn describe(change: &Change) -> String {
    let name = |path: &str| path.rsplit('/').next().unwrap().to_owned();
    match change {
        Change::Created { node, .. } => format!("created {}", name(&node.path)),
        Change::Changed { old, node, .. } => {
            format!("changed {} from {} to {}", name(&node.path), old.version, node.version)
        }
        Change::Deleted { old, .. } => format!("deleted {}", name(&old.path)),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tree_cache() {
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let b = world.create(&session, "b", NodeKind::Persistent).await;
    let a = world.create(&session, "a", NodeKind::Persistent).await;
    let cache = session.cache(&world.root).await.unwrap();
    assert_eq!(cache.children(&world.root), ["a", "b"]);
    let (before, mut changes, _unread) = (cache.snapshot(), cache.changes(), cache.changes());
    for round in 0..100 {
        tokio::spawn(session.transaction().set(&a, [round]).set(&b, [round]).commit());
    }
    for count in 0..200 {
        let (name, old) = (["a", "b"][count % 2], count / 2);
        let change = describe(&soon(changes.recv()).await.unwrap());
        assert_eq!(change, format!("changed {name} from {old} to {}", old + 1));
        let now = cache.snapshot();
        assert_eq!(now.get(&a).unwrap().data, now.get(&b).unwrap().data);
        assert!(now.get(&b).unwrap().version > old as i64);
    }
    let deep = world.create(&session, "a/deep", NodeKind::Persistent).await;
    must_equal(&cache, &session).await;
    let header = session.transaction().delete(&deep).commit().await.unwrap().header.unwrap();
    for expected in ["created deep", "deleted deep"] {
        assert_eq!(describe(&soon(changes.recv()).await.unwrap()), expected);
    }
    assert_eq!((cache.revision(), cache.get(&deep)), (header.revision, None));
    assert_eq!(before.get(&a).unwrap().version, 0);

    let acl = parse_acl(["world:anyone:a"]).unwrap();
    session.set_acl(SetAclRequest { path: b.clone(), acl, ..Default::default() }).await.unwrap();
    failed(session.cache(&b).await, Reason::PermissionDenied);
    failed(session.cache("no-slash").await, Reason::InvalidPath);
    session.close().await;
    while soon(changes.recv()).await.is_some() {}
    assert_eq!(cache.error().unwrap().reason, Reason::Closed);
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tree_cache_recovers() {
    let mut world = World::new().await;
    let server = world.ask("forgetful");
    let [front, direct] = ["endpoint", "direct"].map(|name| server[name].as_str().unwrap());
    let writer = world.connect(Options::new([direct])).await;
    for (root, session_timeout) in [("/compacted", 2 * PATIENCE), ("/lost", SHORT_SESSION)] {
        let at = |name: &str| format!("{root}/{name}");
        let mut fill = writer.transaction().create(root, "");
        for name in ["same", "set", "gone", "again"] {
            fill = fill.create(at(name), "old");
        }
        fill.commit().await.unwrap();
        let session = world.connect(Options { session_timeout, ..Options::new([front]) }).await;
        let cache = session.cache(root).await.unwrap();
        let mut changes = cache.changes();
        world.ask(&format!("silence {front}"));
        let change = writer.transaction().set(at("set"), "between").set(at("set"), "new");
        let change = change.delete(at("gone")).delete(at("again")).create(at("again"), "old");
        change.commit().await.unwrap();
        if root == "/lost" {
            until(&mut session.events(), Event::Lost, PATIENCE).await;
        } else {
            world.ask(&format!("compact {front}"));
        }
        world.ask(&format!("cut {front}"));
        for expected in
            ["deleted gone", "deleted again", "created again", "changed set from 0 to 2"]
        {
            assert_eq!(describe(&soon(changes.recv()).await.unwrap()), expected, "{root}");
        }
        writer.transaction().create(at("later"), "").commit().await.unwrap();
        must_equal(&cache, &writer).await;
        session.close().await;
    }
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn transaction_builder() {
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let path = &format!("{}/a", world.root);
    let once = || session.transaction().when_absent(path).create(path, "ä").otherwise().get(path);
    assert!(once().commit().await.unwrap().compared_true);
    let again = once().commit().await.unwrap();
    assert!(!again.compared_true);
    assert!(matches!(&again.results[0].result, Some(Get(got)) if got.data() == "ä".as_bytes()));
    let holds = session.transaction().when_exists(path).when_version(path, 0).when_data(path, "ä");
    let failing = holds.delete(path).check(&world.root, Some(7));
    let metadata = failed(failing.commit().await, Reason::BadVersion).metadata;
    assert_eq!([&metadata["branch"], &metadata["failed_operation"]], ["then", "1"]);
    assert!(exists(&session, path).await);
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn default_acl() {
    let mut world = World::new().await;
    let identities = vec!["digest:zoë:pässwörd 🔑".to_owned()];
    let acl = parse_acl(["digest:zoë:FU6nI07k2wxpglBASc2Uf4pqMxI=:cdrwa"]).unwrap();
    let session = world.connect(Options { identities, ..world.options() }).await;
    let session = session.with_default_acl(acl.clone());
    let anybody = world.connect(world.options()).await;
    let at = |name: &str| format!("{}/{name}", world.root);
    world.create(&session, "node", NodeKind::Persistent).await;
    session
        .transaction()
        .when_absent("/")
        .otherwise()
        .create(at("built"), "")
        .commit()
        .await
        .unwrap();
    let _registration = session.register(at("registered"), "").await.unwrap();
    for path in ["node", "built", "registered"].map(at) {
        failed(anybody.get(get(&path)).await, Reason::PermissionDenied);
        assert_eq!(session.get_acl(GetAclRequest { path, header: None }).await.unwrap().acl, acl);
    }
    let acl = parse_acl(["world:anyone:r", "ip:::1:w"]).unwrap();
    session.create(CreateRequest { path: at("open"), acl, ..Default::default() }).await.unwrap();
    assert!(exists(&anybody, &at("open")).await);
    for text in ["", "world:anyone", "world:anyone:", "world:anyone:x", "digest:ann:secret:r"] {
        assert!(!failed(parse_acl([text]), Reason::InvalidAcl).message.contains("secret"));
    }
    world.end().await;
}
