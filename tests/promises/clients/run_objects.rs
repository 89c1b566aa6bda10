// scripts/examples-test appends this file to the code of a release's README that has `objects`.

#[tokio::test]
async fn the_objects_work() {
    let session = pando::Session::connect(pando::Options::new(endpoints())).await.unwrap();
    objects(&session).await.unwrap();
    session.close().await;
}
