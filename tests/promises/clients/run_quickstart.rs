// scripts/examples-test appends this file to the code of a release's README.

fn endpoints() -> Vec<String> {
    std::env::var("PANDO_ENDPOINTS").unwrap().split(',').map(String::from).collect()
}

#[tokio::test]
async fn the_quickstart_runs() {
    assert_eq!(quickstart(&endpoints()).await.unwrap(), "/color green");
}
