//! The examples of README.md after the quick start.

async fn objects(session: &pando::Session) -> pando::Result<()> {
    let lock = session.lock("/locks/report").await?; // or .shared(), .permits(3), .timeout(limit)
    let write = session.transaction().when(lock.guard()).create("/report", "done");
    tokio::select! {
        written = write.commit() => drop(written?), // CompareFailed without the lock
        why = lock.lost() => return Err(why),
    }
    lock.release().await?; // or drop it

    let mut leaders = session.observe("/boss");
    let leadership = session.campaign("/boss", "ann").await?;
    println!("{:?}", leaders.next().await);
    leadership.resign().await?;

    let registration = session.register("/web/a", "10.0.0.1:80").await?;
    println!("{:?}", session.discover("/web").await?.members());

    let cache = session.cache("/web").await?;
    let mut changes = cache.changes();
    registration.close().await?;
    println!("{:?} {:?}", changes.recv().await, cache.children("/web"));
    Ok(())
}

async fn lead(options: pando::Options, work: impl AsyncFn()) -> pando::Result<()> {
    let session = pando::Session::builder(options).name("scheduler").reopen(true).connect().await?;
    let mut terms = session.leaderships("/scheduler", "10.0.0.1:80");
    while let Some(term) = terms.next().await {
        tokio::select! {
            () = work() => break,
            why = term?.lost() => eprintln!("no longer the leader: {why}"),
        }
    }
    Ok(())
}

async fn with_profile() -> pando::Result<pando::Session> {
    pando::Session::builder(pando::Options::default()).profile("shop.profile")?.connect().await
}

async fn connect(options: pando::Options) -> pando::Result<pando::Session> {
    pando::Session::builder(options)
        .tls_files("tls/ca.crt", Some(("tls/tls.crt", "tls/tls.key")))
        .identities_file("app.auth") // one SCHEME:CREDENTIAL a line
        .connect()
        .await
}

#[tokio::test]
async fn a_lost_lock_is_noticed() -> Result<(), Box<dyn std::error::Error>> {
    let mut server = pando::testing::TestServer::new()?;
    let session = server.connect().await?;
    let lock = session.lock("/locks/report").await?;
    server.break_connections()?;
    assert!(lock.is_held());
    server.expire(&session).await?;
    assert!(!lock.is_held());
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn objects_of_the_readme() {
    for printed in include_str!("../../README.md").split("```rust\n").skip(2) {
        let printed = printed.split("```").next().unwrap();
        assert!(include_str!("readme.rs").contains(printed), "not what README.md prints");
    }
    let mut world = crate::world::World::new().await;
    objects(&world.connect(world.options()).await).await.unwrap();
    lead(world.options(), async || ()).await.unwrap();
    let error = connect(world.options()).await.err().expect("the files do not exist");
    assert!(error.message.contains("the file cannot be read"), "{error}");
    assert!(with_profile().await.is_err_and(|error| error.message.contains("shop.profile")));
    world.end().await;
}
