//! The threads on which all sessions work. No task of the program runs on them, so heartbeats go on
//! while the program's own runtime is busy, blocked or shut down.

use std::future::Future;
use std::process;
use std::sync::{LazyLock, OnceLock};

use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;

/// The process that has started the threads.
static OWNER: OnceLock<u32> = OnceLock::new();

static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    OWNER.get_or_init(process::id);
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(2).thread_name("pando-session").enable_all();
    builder.build().expect("cannot start the threads of Pando's client")
});

pub(crate) fn spawn(task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    RUNTIME.spawn(task)
}

/// Returns true in a forked process, which has neither the threads nor the sessions of its parent.
pub(crate) fn is_inherited() -> bool {
    OWNER.get().is_some_and(|owner| *owner != process::id())
}
