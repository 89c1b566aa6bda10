//! The scenarios of locks and elections.

use std::future::IntoFuture;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering::SeqCst};
use std::time::Duration;

use crate::programs::{lines_with, logged};
use crate::world::{PATIENCE, World, eventually, failed, soon, until};
use pando::v1::lock_service_client::LockServiceClient;
use pando::v1::{DeleteRequest, DescribeRequest, LockPlace, SetAclRequest};
use pando::{Event, Observer, Options, Reason, Session, parse_acl};
use tokio::select;
use tokio::time::{sleep, timeout};

const MOMENT: Duration = Duration::from_millis(200);

/// Returns options for a session that opens on this server even if that is slow.
fn on(world: &World, server: usize) -> Options {
    Options { attempt_timeout: PATIENCE, ..world.first(server) }
}

async fn places(world: &World, session: &Session, count: usize) {
    let has = async || world.names(session).await.len() == count;
    eventually(&format!("{count} places"), has).await;
}

async fn waiting(world: &World, session: &Session) -> Vec<LockPlace> {
    let name = &world.root;
    let describe = |connection, header| async move {
        let request = DescribeRequest { header: Some(header), name: name.clone() };
        Ok(LockServiceClient::new(connection).describe(request).await?.into_inner().waiting)
    };
    session.call(describe).await.unwrap()
}

async fn delete(session: &Session, path: &str) {
    session.delete(DeleteRequest { path: path.into(), ..Default::default() }).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lock_excludes() {
    let mut world = World::new().await;
    let one = world.connect(world.options()).await;
    let other = world.connect(world.options()).await;
    let (inside, token) = (AtomicBool::new(false), AtomicI64::new(0));
    let work = async |session: &Session| {
        for _ in 0..5 {
            let lock = session.lock(&world.root).await.unwrap(); // released by its drop
            assert!(!inside.swap(true, SeqCst) && lock.is_held());
            assert!(token.swap(lock.fencing_token(), SeqCst) < lock.fencing_token());
            let write = session.transaction().when(lock.guard()).set(&world.root, "x");
            assert!(write.commit().await.unwrap().compared_true);
            inside.store(false, SeqCst);
        }
    };
    soon(async { tokio::join!(work(&one), work(&one), work(&other)) }).await;
    let lock = one.lock(&world.root).await.unwrap();
    lock.release().await.unwrap();
    lock.release().await.unwrap();
    failed(one.transaction().when(lock.guard()).commit().await, Reason::CompareFailed);
    assert!(!lock.is_held() && timeout(Duration::ZERO, lock.lost()).await.is_err());
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lock_shared() {
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let read = || session.lock(&world.root).shared().into_future();
    let readers = (read().await.unwrap(), soon(read()).await.unwrap());
    let writing = tokio::spawn(session.lock(&world.root).into_future());
    places(&world, &session, 3).await;
    let reading = tokio::spawn(read());
    places(&world, &session, 4).await;
    assert_eq!(waiting(&world, &session).await.len(), 2);
    drop(readers);
    let writer = soon(writing).await.unwrap().unwrap();
    assert_eq!(waiting(&world, &session).await.len(), 1);
    drop(writer);
    assert!(soon(reading).await.unwrap().unwrap().is_held());
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lock_permits() {
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let enter = |permits| session.lock(&world.root).permits(permits);
    let first = enter(2).await.unwrap();
    let _second = enter(2).timeout(Duration::ZERO).await.unwrap();
    failed(enter(2).timeout(Duration::ZERO).await, Reason::Timeout);
    for wrong in [3, 0, u32::MAX] {
        failed(enter(wrong).timeout(PATIENCE).await, Reason::InvalidArgument);
    }
    let next = tokio::spawn(enter(2).into_future());
    places(&world, &session, 3).await;
    first.release().await.unwrap();
    assert!(soon(next).await.unwrap().unwrap().is_held());
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lock_waits() {
    let mut world = World::new().await;
    let server = world.follower();
    let holder = world.connect(world.first(server % 3 + 1)).await;
    let waiter = world.connect(on(&world, server)).await.with_timeout(MOMENT / 2);
    let held = holder.lock(&world.root).await.unwrap();
    failed(waiter.lock(&world.root).timeout(MOMENT).await, Reason::Timeout);
    places(&world, &holder, 1).await;
    let wait = tokio::spawn(waiter.lock(&world.root).into_future());
    places(&world, &holder, 2).await;
    sleep(MOMENT).await; // outlasts the operation timeout
    world.kill(server);
    until(&mut waiter.events(), Event::Reconnected, PATIENCE).await;
    // A waiter whose place is deleted takes a new one.
    places(&world, &holder, 2).await;
    delete(&holder, &waiting(&world, &holder).await[0].ownership_path).await;
    places(&world, &holder, 2).await;
    held.release().await.unwrap();
    assert!(soon(wait).await.unwrap().unwrap().fencing_token() > held.fencing_token());
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lock_attempt_arrives_late() {
    let mut world = World::new().await;
    let front = world.endpoint(&format!("strand 1 {}", world.root));
    let session = world.connect(Options::new([&front])).await;
    session.lock(&world.root).await.unwrap().release().await.unwrap();
    world.ask(&format!("deliver {front}"));
    assert!(session.lock(&world.root).timeout(Duration::ZERO).await.unwrap().is_held());
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lock_cancelled() {
    let mut world = World::new().await;
    let holder = world.connect(world.options()).await;
    let waiter = world.connect(world.options()).await;
    let held = holder.lock(&world.root).await.unwrap();
    let wait = tokio::spawn(waiter.lock(&world.root).into_future());
    places(&world, &holder, 2).await;
    wait.abort();
    places(&world, &holder, 1).await;
    held.release().await.unwrap();
    assert!(holder.lock(&world.root).timeout(Duration::ZERO).await.unwrap().is_held());
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lock_lost() {
    let mut world = World::new().await;
    let (front, session_timeout) = (world.front(1), Duration::from_secs(4));
    let session = world.connect(Options { session_timeout, ..Options::new([&front]) }).await;
    let other = world.connect(world.options()).await;
    let deleted = session.lock(&world.root).await.unwrap();
    delete(&other, deleted.ownership_path()).await;
    assert_eq!(soon(deleted.lost()).await.reason, Reason::NoNode);
    assert!(!deleted.is_held());
    deleted.release().await.unwrap();

    let cut_off = session.lock(&world.root).await.unwrap();
    world.ask(&format!("silence {front}"));
    let _next = other.lock(&world.root).timeout(PATIENCE).await.unwrap();
    assert!(!cut_off.is_held());
    assert_eq!(soon(cut_off.lost()).await.reason, Reason::SessionExpired);
    cut_off.release().await.unwrap();
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn place_that_may_not_be_read_is_granted() {
    let mut world = World::new().await;
    let holder = world.connect(world.options()).await;
    let waiter = world.connect(world.options()).await;
    let held = holder.lock(&world.root).await.unwrap();
    let wait = tokio::spawn(waiter.lock(&world.root).into_future());
    places(&world, &holder, 2).await;
    let path = waiting(&world, &holder).await.remove(0).ownership_path;
    let acl = parse_acl(["world:anyone:w"]).unwrap();
    holder.set_acl(SetAclRequest { path, acl, ..Default::default() }).await.unwrap();
    held.release().await.unwrap();
    soon(wait).await.unwrap().unwrap().release().await.unwrap();
    places(&world, &holder, 0).await;
    world.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn place_deleted_right_after_its_grant_queues_again() {
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let held = session.lock(&world.root).await.unwrap();
    // It is not polled again, and so cannot read its grant, until its place is deleted.
    let mut wait = session.lock(&world.root).into_future();
    select! {
        _ = &mut wait => panic!("it did not wait"),
        () = places(&world, &session, 2) => {}
    }
    let place = waiting(&world, &session).await.remove(0).ownership_path;
    held.release().await.unwrap();
    sleep(MOMENT).await; // for the server to send the grant
    delete(&session, &place).await;
    let lock = soon(wait).await.unwrap();
    assert!(session.transaction().when(lock.guard()).commit().await.unwrap().compared_true);
    world.end().await;
}

#[tokio::test]
async fn nothing_is_held_after_a_pause() {
    let mut world = World::new().await;
    let session_timeout = Duration::from_secs(4);
    let session = world.connect(Options { session_timeout, ..world.options() }).await;
    let lock = session.lock(format!("{}/lock", world.root)).await.unwrap();
    let registration = session.register(format!("{}/a", world.root), "").await.unwrap();
    assert!(lock.is_held() && registration.is_registered());
    let pause = format!("kill -STOP {0}; sleep 4; kill -CONT {0}", std::process::id());
    assert!(std::process::Command::new("sh").args(["-c", &pause]).status().unwrap().success());
    assert_eq!((lock.is_held(), registration.is_registered()), (false, false));
    assert_eq!(soon(lock.lost()).await.reason, Reason::SessionExpired);
    world.end().await;
}

pub async fn next_leader(leaders: &mut Observer) -> Option<String> {
    let leader = soon(leaders.next()).await.unwrap().unwrap()?;
    Some(String::from_utf8(leader.data).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn election() {
    let mut world = World::new().await;
    let server = world.follower();
    let ann = world.connect(on(&world, server)).await;
    let bob = world.connect(on(&world, server)).await;
    let mut leaders = bob.observe(&world.root);
    assert_eq!(next_leader(&mut leaders).await, None);
    assert_eq!(ann.leader(&world.root).await.unwrap(), None);
    let first = ann.campaign(&world.root, "ann").await.unwrap();
    assert_eq!(next_leader(&mut leaders).await.unwrap(), "ann");
    let campaign = tokio::spawn(bob.campaign(&world.root, "bob").into_future());
    places(&world, &ann, 2).await;
    first.proclaim("ann again").await.unwrap();
    assert_eq!(next_leader(&mut leaders).await.unwrap(), "ann again");
    world.kill(server);
    until(&mut bob.events(), Event::Reconnected, PATIENCE).await;
    places(&world, &ann, 2).await;
    first.resign().await.unwrap();
    let second = soon(campaign).await.unwrap().unwrap();
    assert_eq!(next_leader(&mut leaders).await.unwrap(), "bob");
    let leader = bob.leader(&world.root).await.unwrap().unwrap();
    assert_eq!(leader.fencing_token, second.fencing_token());
    failed(first.proclaim("too late").await, Reason::NoNode);
    drop(second);
    assert_eq!(next_leader(&mut leaders).await, None);
    failed(soon(bob.observe("no-slash").next()).await.unwrap(), Reason::InvalidPath);
    bob.close().await;
    assert!(soon(leaders.next()).await.is_none());
    world.end().await;
}

#[tokio::test]
async fn a_forked_process_holds_nothing() {
    unsafe extern "C" {
        fn fork() -> i32;
        fn _exit(status: i32) -> !;
        fn waitpid(process: i32, status: *mut i32, options: i32) -> i32;
    }
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let lock = session.lock(&world.root).await.unwrap();
    let mut status = -1;
    // SAFETY: These are the signatures in POSIX, and the child only reads before it exits.
    unsafe {
        let child = fork();
        if child == 0 {
            _exit(lock.is_held().into());
        }
        waitpid(child, &mut status, 0);
    }
    assert_eq!(status, 0);
    assert!(lock.is_held());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wait_for_the_own_session_is_logged() {
    logged();
    let mut world = World::new().await;
    let session = world.connect(world.options()).await;
    let other = world.connect(world.options()).await;
    let (own, foreign) = (format!("{}/own", world.root), format!("{}/foreign", world.root));
    session.lock(&foreign).await.unwrap().release().await.unwrap();
    let foreign_hold = other.lock(&foreign).await.unwrap();
    // This wait begins first. If it wrongly caused a warning, that warning would come first.
    let first = tokio::spawn(session.lock(&foreign).into_future());
    let own_hold = session.lock(&own).await.unwrap();
    let second = tokio::spawn(session.lock(&own).into_future());
    let warning = format!("waits for {own}, which the same session holds");
    eventually("the warning", async || lines_with(&["WARN", &warning]) == 1).await;
    assert_eq!(lines_with(&[&foreign]), 0);
    drop((foreign_hold, own_hold));
    drop((first.await.unwrap().unwrap(), second.await.unwrap().unwrap()));
    world.end().await;
}
