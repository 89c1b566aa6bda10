//! Watch targets, and the program's side of a watch.

use std::collections::VecDeque;
use std::future::Future;
use std::sync::{Arc, Mutex};

use tokio::sync::Notify;

use crate::v1::{EventKind, WalkEntry, WatchEvent, WatchKind, WatchTarget};
use crate::watches::{Key, Watches};
use crate::{Error, Reason, Result};

/// A watch with more unread events lags: it leaves the stream until half of them are read.
const WATCH_EVENTS_MAX: usize = 10_000;

fn target(path: impl Into<String>, kind: WatchKind) -> WatchTarget {
    WatchTarget { path: path.into(), kind: kind.into(), with_data: true, once: false }
}

/// Returns a target for all changes of one node.
pub fn watch_node(path: impl Into<String>) -> WatchTarget {
    target(path, WatchKind::Node)
}

/// Returns a target for the creation and deletion of a node's direct children.
pub fn watch_children(path: impl Into<String>) -> WatchTarget {
    target(path, WatchKind::Children)
}

/// Returns a target for all changes of a node and its descendants.
pub fn watch_subtree(path: impl Into<String>) -> WatchTarget {
    target(path, WatchKind::Subtree)
}

/// Reports whether a target selects an event. It has to agree with the server.
pub(crate) fn matches(target: &WatchTarget, event: &WatchEvent) -> bool {
    if target.kind() == WatchKind::Children {
        let parent = event.path.rsplit_once('/').map_or("", |(parent, _)| parent);
        let parent = if parent.is_empty() { "/" } else { parent };
        return matches!(event.kind(), EventKind::Created | EventKind::Deleted)
            && event.path != "/"
            && parent == target.path;
    }
    let root = target.path.trim_end_matches('/');
    let below = || event.path.strip_prefix(root).is_some_and(|rest| rest.starts_with('/'));
    event.path == target.path || target.kind() == WatchKind::Subtree && below()
}

/// Takes the events of whole revisions. Runs while the session's watches are locked.
type Sink = Box<dyn FnMut(Vec<WatchEvent>) + Send>;

#[derive(Default)]
struct Unread {
    /// If there is one, it gets the events, and none is unread.
    sink: Option<Sink>,
    events: VecDeque<WatchEvent>,
    lagging: bool,
    /// CLOSED stands for an end without an error.
    end: Option<Box<Error>>,
}

/// The events of a watch that the stream has delivered and the program has not read.
#[derive(Default)]
pub(crate) struct Inbox {
    unread: Mutex<Unread>,
    ready: Notify,
}

impl Inbox {
    /// Adds the events of whole revisions. Returns true if the watch lags from now on.
    pub fn put(&self, events: Vec<WatchEvent>) -> bool {
        let mut unread = self.unread.lock().unwrap();
        if let Some(sink) = &mut unread.sink {
            sink(events);
            return false;
        }
        unread.events.extend(events);
        unread.lagging = unread.events.len() > WATCH_EVENTS_MAX;
        self.ready.notify_one();
        unread.lagging
    }

    pub fn end(&self, why: Error) {
        self.unread.lock().unwrap().end = Some(Box::new(why));
        self.ready.notify_one();
    }
}

/// Delivers the events of its targets: each one once, in order and without gaps.
pub struct Watch {
    /// With `send_initial`, the state before the first event, as of `start_revision` - 1.
    pub initial: Vec<WalkEntry>,
    pub start_revision: i64,
    key: Key,
    inbox: Arc<Inbox>,
    home: Arc<Watches>,
}

impl Watch {
    pub(crate) fn new(key: Key, inbox: Arc<Inbox>, home: Arc<Watches>) -> Self {
        Self { initial: Vec::new(), start_revision: 0, key, inbox, home }
    }

    /// Returns the next event, and waits for it if necessary. Returns None after the session was
    /// closed. An error is the last item: COMPACTED if changes that the watch needs have been
    /// discarded, or the reason why the session has ended. Cancel safe: if the future is dropped,
    /// no event is lost.
    pub async fn next(&mut self) -> Option<Result<WatchEvent>> {
        match self.take(VecDeque::pop_front).await {
            Err(end) if end.reason == Reason::Closed => None,
            taken => taken.transpose(),
        }
    }

    /// Returns the number of events that `next` returns without waiting.
    pub fn len(&self) -> usize {
        self.inbox.unread.lock().unwrap().events.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns all unread events, which are at least one whole revision.
    pub(crate) async fn next_revisions(&mut self) -> Result<Vec<WatchEvent>> {
        self.take(|events| std::mem::take(events).into()).await
    }

    /// Passes the unread events to `sink` at once, and later ones as they arrive, so before any
    /// response that they precede. The future returns the reason why the watch has ended.
    pub(crate) fn forward(
        mut self,
        mut sink: impl FnMut(Vec<WatchEvent>) + Send + 'static,
    ) -> impl Future<Output = Error> {
        let mut unread = self.inbox.unread.lock().unwrap();
        sink(std::mem::take(&mut unread.events).into());
        unread.sink = Some(Box::new(sink));
        let lagged = std::mem::take(&mut unread.lagging);
        drop(unread);
        if lagged {
            self.home.resume(self.key);
        }
        async move { self.next_revisions().await.expect_err("the sink takes all events") }
    }

    async fn take<T>(&self, some: impl FnOnce(&mut VecDeque<WatchEvent>) -> T) -> Result<T> {
        loop {
            {
                let mut unread = self.inbox.unread.lock().unwrap();
                if !unread.events.is_empty() {
                    let taken = some(&mut unread.events);
                    if unread.lagging && unread.events.len() <= WATCH_EVENTS_MAX / 2 {
                        unread.lagging = false;
                        drop(unread);
                        self.home.resume(self.key);
                    }
                    return Ok(taken);
                }
                if let Some(end) = &mut unread.end {
                    return Err(std::mem::replace(end, Error::closed()));
                }
            }
            self.inbox.ready.notified().await;
        }
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.home.remove(self.key);
    }
}
