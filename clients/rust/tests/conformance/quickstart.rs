// The same code as in README.md, which the test checks.
async fn quickstart(endpoints: &[String]) -> pando::Result<String> {
    let session = pando::Session::connect(pando::Options::new(endpoints)).await?;
    let color = session.node("/color");
    let mut watch = color.watch().await?;
    // This sets the node, or creates it.
    color.put("green").await?;
    // An ephemeral node is deleted when its session ends.
    session.node("/painters/ann").create("at work").ephemeral().with_parents().await?;
    let event = watch.next().await.expect("the session is open")?;
    session.close().await;
    Ok(format!("{} {}", event.path, String::from_utf8_lossy(event.data())))
}

#[cfg(test)]
mod test {
    use crate::world::World;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn quickstart() {
        let readme = include_str!("../../README.md");
        let printed = readme.split("```").find_map(|block| block.strip_prefix("rust\n")).unwrap();
        assert!(include_str!("quickstart.rs").contains(printed), "not what README.md prints");
        let world = World::new().await;
        assert_eq!(super::quickstart(world.endpoints()).await.unwrap(), "/color green");
        world.end().await;
    }
}
