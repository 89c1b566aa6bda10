use std::convert::Infallible;
use std::mem::take;
use std::sync::{Arc, Mutex, Weak};

use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::inbox::Inbox;
use crate::life::Life;
use crate::succession::Succession;
use crate::{CachedNode, Change, Error, Reason, Result, Session, Snapshot, runtime, watch_subtree};

impl Session {
    /// Returns a copy of a subtree that is kept up to date. The node need not exist.
    pub async fn cache(&self, path: impl Into<String>) -> Result<TreeCache> {
        let shared = Arc::new(Shared { path: path.into(), state: Mutex::default() });
        let (first, loaded) = oneshot::channel();
        let sessions = Succession::new(self, format!("the cache of {}", shared.path));
        let denial = sessions.denial();
        let task = runtime::spawn(shared.clone().run(sessions, first));
        let cache = TreeCache { shared, task, denial, _session: self.clone() };
        match timeout(self.timeout, loaded).await {
            Ok(Ok(())) => Ok(cache),
            Ok(Err(_)) => Err(cache.error().unwrap_or_else(Error::closed)),
            Err(_) => Err(Error::timeout(None)),
        }
    }
}

/// A local copy of a subtree, always at one revision. When a call of the session returns, the copy
/// has the changes that precede its response. After COMPACTED, a lost session, a refusal of its
/// watch or a time without access, it reads the subtree again and reports the differences. Until
/// then, and after its end, it keeps the last state. A node that an ACL hides is reported as
/// deleted, unless it is the top node: then the cache is stale. Dropping it closes it.
pub struct TreeCache {
    shared: Arc<Shared>,
    task: JoinHandle<()>,
    denial: watch::Receiver<Option<Error>>,
    _session: Session,
}

impl TreeCache {
    pub fn path(&self) -> &str {
        &self.shared.path
    }

    /// Returns the revision of the last change or full read.
    pub fn revision(&self) -> i64 {
        self.read(Snapshot::revision)
    }

    /// Returns the node at a full path.
    pub fn get(&self, path: &str) -> Option<Arc<CachedNode>> {
        self.read(|tree| tree.get(path).cloned())
    }

    /// Returns the names of a node's children, in order.
    pub fn children(&self, path: &str) -> Vec<String> {
        self.read(|tree| tree.children(path).map(String::from).collect())
    }

    /// Returns all nodes at one revision. If it still exists at the next change, the cache copies
    /// its index, but no data.
    pub fn snapshot(&self) -> Arc<Snapshot> {
        self.shared.state.lock().unwrap().tree.clone()
    }

    /// Returns each later change, once all changes of its revision are applied. Changes that are
    /// not read take memory, and delay nothing. They end with the cache.
    pub fn changes(&self) -> mpsc::UnboundedReceiver<Change> {
        let (feed, changes) = mpsc::unbounded_channel();
        let mut state = self.shared.state.lock().unwrap();
        if state.end.is_none() {
            state.feeds.retain(|feed| !feed.is_closed());
            state.feeds.push(feed);
        }
        changes
    }

    /// Reports whether changes do not reach the copy at present: its session is suspended or lost,
    /// the stream of the watches is down or late, it is shut out or has yet to catch up, or it has
    /// ended.
    pub fn is_stale(&self) -> bool {
        let source = self.shared.state.lock().unwrap().source.clone();
        source.is_none_or(|(life, inbox)| {
            life.is_behind() || inbox.upgrade().is_none_or(|inbox| inbox.has_ended())
        })
    }

    /// Returns why the cache has stopped, if it has. After PERMISSION_DENIED or UNAUTHENTICATED it
    /// keeps trying, and goes on when it has access again. Any other error has ended it: CLOSED
    /// with its session, or one that no new attempt can mend, such as WRONG_CLUSTER.
    pub fn error(&self) -> Option<Error> {
        self.shared.state.lock().unwrap().end.clone().or_else(|| self.denial.borrow().clone())
    }

    pub(crate) fn read<T>(&self, read: impl FnOnce(&Snapshot) -> T) -> T {
        read(&self.shared.state.lock().unwrap().tree)
    }
}

impl Drop for TreeCache {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[derive(Default)]
struct State {
    tree: Arc<Snapshot>,
    /// The session and the queue of the watch that keeps `tree` up to date.
    source: Option<(Arc<Life>, Weak<Inbox>)>,
    feeds: Vec<mpsc::UnboundedSender<Change>>,
    end: Option<Error>,
}

struct Shared {
    path: String,
    state: Mutex<State>,
}

impl Shared {
    async fn run(self: Arc<Self>, sessions: Succession, first: oneshot::Sender<()>) {
        let mut first = Some(first);
        let Err(end) = self.live(sessions, &mut first).await;
        let mut state = self.state.lock().unwrap();
        state.end = Some(end);
        state.feeds.clear();
    }

    async fn live(
        self: &Arc<Self>,
        mut sessions: Succession,
        first: &mut Option<oneshot::Sender<()>>,
    ) -> Result<Infallible> {
        loop {
            let end = self.follow(&mut sessions, first).await;
            self.state.lock().unwrap().source = None;
            match end {
                // A change has hidden a node. A new watch leaves it out, or is refused if it is the
                // top node.
                Ok(end) if end.reason == Reason::PermissionDenied => {}
                Ok(error) | Err(error) => sessions.recover(error, first.is_none()).await?,
            }
        }
    }

    /// Reads the subtree, and applies its changes until the watch ends. Returns why it has ended, or
    /// fails if it cannot start.
    async fn follow(
        self: &Arc<Self>,
        sessions: &mut Succession,
        first: &mut Option<oneshot::Sender<()>>,
    ) -> Result<Error> {
        let session = sessions.session().await?;
        let mut watch = session.watch_state(watch_subtree(&self.path)).await?;
        self.update(|tree| tree.replace(take(&mut watch.initial), watch.start_revision - 1));
        let (shared, inbox) = (self.clone(), watch.inbox());
        let end = watch.forward(move |events| {
            shared.update(|tree| events.into_iter().filter_map(|one| tree.apply(one)).collect());
        });
        sessions.note_access();
        self.state.lock().unwrap().source = Some((session.life(), inbox));
        first.take().map(|first| first.send(()));
        Ok(end.await)
    }

    fn update(&self, change: impl FnOnce(&mut Snapshot) -> Vec<Change>) {
        let mut state = self.state.lock().unwrap();
        let changes = change(Arc::make_mut(&mut state.tree));
        state.feeds.retain(|feed| changes.iter().all(|change| feed.send(change.clone()).is_ok()));
    }
}
