//! The second example of README.md.

async fn objects(session: &pando::Session) -> pando::Result<()> {
    let lock = session.lock("/locks/report").await?; // or .shared(), .permits(3), .timeout(limit)
    let write = session.transaction().when(lock.guard()).create("/report", "done");
    tokio::select! {
        written = write.commit() => assert!(written?.compared_true),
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn objects_of_the_readme() {
    let printed = include_str!("../../README.md").split("```rust\n").nth(2).unwrap();
    let printed = printed.split("```").next().unwrap();
    assert!(include_str!("readme.rs").contains(printed), "not what README.md prints");
    let mut world = crate::world::World::new().await;
    objects(&world.connect(world.options()).await).await.unwrap();
    world.end().await;
}
