//! The threads on which all sessions work. No task of the program runs on them, so heartbeats go on
//! while the program's own runtime is busy, blocked or shut down.

use std::future::Future;
use std::sync::LazyLock;

use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;

static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(2).thread_name("pando-session").enable_all();
    builder.build().expect("cannot start the threads of Pando's client")
});

pub(crate) fn spawn(task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    RUNTIME.spawn(task)
}
