//! The watches of a session, which share one stream.
//!
//! With a stream each, responses would be delayed: `stream_revision` covers all streams of the
//! session together, and a stream without events reports its progress only once a second. Each
//! watch has its own cursor. A new stream starts after the lowest one, and each watch ignores
//! events up to its own.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use tokio::sync::{mpsc, watch};
use tonic::Code;

use crate::v1::{EventKind, WalkEntry, WatchEvent, WatchKind, WatchTarget};
use crate::{v1, Error, Reason, Result};

/// A watch with more unread events lags: it leaves the stream until half of them are read.
const WATCH_EVENTS_MAX: usize = 10_000;
/// Of all watches of a session.
const TARGETS_MAX: usize = 10_000;
const NEVER: i64 = i64::MAX;

fn target(path: impl Into<String>, kind: WatchKind, with_data: bool) -> WatchTarget {
    WatchTarget { path: path.into(), kind: kind.into(), with_data, once: false }
}

/// Returns a target for all changes of one node.
pub fn watch_node(path: impl Into<String>) -> WatchTarget {
    target(path, WatchKind::Node, true)
}

/// Returns a target for the creation and deletion of a node's direct children.
pub fn watch_children(path: impl Into<String>) -> WatchTarget {
    target(path, WatchKind::Children, false)
}

/// Returns a target for all changes of a node and its descendants.
pub fn watch_subtree(path: impl Into<String>) -> WatchTarget {
    target(path, WatchKind::Subtree, true)
}

/// Reports whether a target selects an event. It has to agree with the server.
fn matches(target: &WatchTarget, event: &WatchEvent) -> bool {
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

/// Shared by the reader of a watch and the stream.
#[derive(Default)]
struct Backpressure {
    waiting: AtomicUsize,
    lagging: AtomicBool,
}

/// Delivers the events of its targets: each one once, in order and without gaps.
pub struct Watch {
    /// With `send_initial`, the state before the first event, as of `start_revision` - 1.
    pub initial: Vec<WalkEntry>,
    pub start_revision: i64,
    id: u64,
    events: mpsc::UnboundedReceiver<Result<WatchEvent>>,
    pressure: Arc<Backpressure>,
    home: Arc<Watches>,
}

impl Watch {
    /// Returns the next event, and waits for it if necessary. Returns None after the session was
    /// closed. An error is the last item: COMPACTED if changes that the watch needs have been
    /// discarded, or the reason why the session has ended. Cancel safe: if the future is dropped,
    /// no event is lost.
    pub async fn next(&mut self) -> Option<Result<WatchEvent>> {
        let event = self.events.recv().await?;
        if event.is_ok() {
            let left = self.pressure.waiting.fetch_sub(1, Ordering::SeqCst) - 1;
            if left <= WATCH_EVENTS_MAX / 2 && self.pressure.lagging.load(Ordering::SeqCst) {
                self.home.resume(&self.pressure);
            }
        }
        Some(event)
    }

    /// Returns the number of events that `next` returns without waiting.
    pub fn len(&self) -> usize {
        self.pressure.waiting.load(Ordering::SeqCst)
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.home.remove(self.id);
    }
}

/// The stream's side of a watch.
struct Entry {
    id: u64,
    targets: Vec<WatchTarget>,
    /// Events up to this revision are delivered.
    cursor: i64,
    events: mpsc::UnboundedSender<Result<WatchEvent>>,
    pressure: Arc<Backpressure>,
}

impl Entry {
    fn lags(&self) -> bool {
        self.pressure.lagging.load(Ordering::SeqCst)
    }

    /// Delivers the events that match the watch and are after its cursor. Returns true if it lags.
    fn take(&mut self, events: &[WatchEvent], progress: i64) -> bool {
        for event in events {
            let its = self.targets.iter().any(|target| matches(target, event));
            if its && event.revision > self.cursor {
                self.pressure.waiting.fetch_add(1, Ordering::SeqCst);
                let _ = self.events.send(Ok(event.clone())); // fails if the watch was dropped
            }
        }
        self.cursor = self.cursor.max(progress);
        let Backpressure { waiting, lagging } = &*self.pressure;
        if waiting.load(Ordering::SeqCst) > WATCH_EVENTS_MAX {
            lagging.store(true, Ordering::SeqCst);
            // The reader may have read them all in the meantime. Then nothing would make the watch
            // rejoin the stream.
            if waiting.load(Ordering::SeqCst) <= WATCH_EVENTS_MAX / 2 {
                lagging.store(false, Ordering::SeqCst);
            }
        }
        lagging.load(Ordering::SeqCst)
    }
}

struct State {
    all: Vec<Entry>,
    last_id: u64,
    /// If false, the stream has to be replaced, and its messages are ignored.
    open: bool,
    /// Events of a revision whose events are not complete yet.
    partial: Vec<WatchEvent>,
    /// Revision of the stream's first message, or NEVER before that.
    opened_at: i64,
    /// Set when the session has ended. Later watches fail with it.
    end: Option<Error>,
}

impl State {
    fn live(&self) -> impl Iterator<Item = &Entry> {
        self.all.iter().filter(|entry| !entry.lags())
    }

    fn cursor(&self) -> i64 {
        self.live().map(|entry| entry.cursor).min().unwrap_or(NEVER)
    }

    fn close_stream(&mut self) {
        self.open = false;
        self.opened_at = NEVER;
        self.partial.clear();
    }
}

pub(crate) struct Watches {
    /// Changes when the stream has to be replaced.
    pub changed: watch::Sender<()>,
    /// Changes when a cursor may have moved.
    moved: watch::Sender<()>,
    state: Mutex<State>,
}

impl Watches {
    pub fn new() -> Self {
        let state = State {
            all: Vec::new(),
            last_id: 0,
            open: false,
            partial: Vec::new(),
            opened_at: NEVER,
            end: None,
        };
        Self {
            changed: watch::Sender::new(()),
            moved: watch::Sender::new(()),
            state: Mutex::new(state),
        }
    }

    pub fn add(
        self: &Arc<Self>,
        targets: Vec<WatchTarget>,
        start_revision: i64,
        initial: Vec<WalkEntry>,
    ) -> Result<Watch> {
        let mut state = self.state.lock().unwrap();
        if let Some(end) = &state.end {
            return Err(end.clone());
        }
        let others: usize = state.all.iter().map(|entry| entry.targets.len()).sum();
        if others + targets.len() > TARGETS_MAX {
            let message = format!("a session watches at most {TARGETS_MAX} targets");
            return Err(Error::new(Reason::TooLarge, Code::InvalidArgument, message));
        }
        let (sender, events) = mpsc::unbounded_channel();
        let pressure = Arc::new(Backpressure::default());
        state.last_id += 1;
        let id = state.last_id;
        state.all.push(Entry {
            id,
            targets,
            cursor: start_revision - 1,
            events: sender,
            pressure: pressure.clone(),
        });
        self.change(&mut state);
        Ok(Watch { initial, start_revision, id, events, pressure, home: self.clone() })
    }

    fn remove(&self, id: u64) {
        let mut state = self.state.lock().unwrap();
        state.all.retain(|entry| entry.id != id);
        self.change(&mut state);
    }

    fn resume(&self, pressure: &Backpressure) {
        let mut state = self.state.lock().unwrap();
        pressure.lagging.store(false, Ordering::SeqCst);
        self.change(&mut state);
    }

    /// Returns the request for a new stream, or None if there is nothing to watch.
    pub fn request(&self, header: v1::RequestHeader) -> Option<v1::WatchRequest> {
        let mut state = self.state.lock().unwrap();
        state.close_stream();
        state.open = true;
        let targets: Vec<_> = state.live().flat_map(|entry| entry.targets.clone()).collect();
        (!targets.is_empty()).then(|| v1::WatchRequest {
            header: Some(header),
            targets,
            start_revision: state.cursor() + 1,
            send_initial: false,
            batch_revisions: true,
        })
    }

    pub fn disconnected(&self) {
        self.state.lock().unwrap().close_stream();
    }

    /// Passes the events of a message to the watches that they match.
    pub fn take(&self, response: v1::WatchResponse) {
        let mut guard = self.state.lock().unwrap();
        let state = &mut *guard;
        if !state.open {
            return;
        }
        if state.opened_at == NEVER {
            state.opened_at = response.header.unwrap_or_default().revision;
        }
        state.partial.extend(response.events);
        if response.partial {
            return; // if the stream breaks here, the next one starts with the same revision
        }
        let events = std::mem::take(&mut state.partial);
        let mut changed = false;
        for entry in state.all.iter_mut().filter(|entry| !entry.lags()) {
            changed |= entry.take(&events, response.progress_revision);
        }
        if changed {
            self.change(state);
        }
        self.moved.send_replace(());
    }

    /// Ends the watches that need changes from before `error.oldest_revision()`.
    pub fn compacted(&self, error: &Error) {
        let mut state = self.state.lock().unwrap();
        if !state.open {
            return; // the watch that needed them may have left the stream
        }
        let oldest = error.oldest_revision();
        let all_live = !state.live().any(|entry| entry.cursor + 1 < oldest);
        state.all.retain(|entry| {
            let gone = !entry.lags() && (all_live || entry.cursor + 1 < oldest);
            if gone {
                let _ = entry.events.send(Err(error.clone()));
            }
            !gone
        });
        self.change(&mut state);
    }

    /// Waits until the watches have all events that precede a response with this header.
    pub async fn precede(&self, header: &v1::ResponseHeader) {
        let mut moved = self.moved.subscribe();
        while !self.passed(header) && moved.changed().await.is_ok() {}
    }

    fn passed(&self, header: &v1::ResponseHeader) -> bool {
        let state = self.state.lock().unwrap();
        let before_stream = header.revision <= state.opened_at;
        // The server may have written the response before it knew the stream.
        let due = if before_stream { header.revision } else { header.stream_revision };
        state.cursor() >= due
    }

    /// Ends all watches. Later ones fail with `end`.
    pub fn finish(&self, end: &Error) {
        let mut state = self.state.lock().unwrap();
        state.end = Some(end.clone());
        for entry in state.all.drain(..).filter(|_| end.reason != Reason::Closed) {
            let _ = entry.events.send(Err(end.clone()));
        }
        self.moved.send_replace(());
    }

    /// Makes the link replace the stream.
    fn change(&self, state: &mut State) {
        state.close_stream();
        self.changed.send_replace(());
        self.moved.send_replace(());
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;
    use std::sync::Arc;

    use super::{watch_node, Watch, Watches};
    use crate::v1::{RequestHeader, WatchEvent, WatchResponse};

    fn add(all: &Arc<Watches>, path: &str, start_revision: i64) -> Watch {
        all.add(vec![watch_node(path)], start_revision, Vec::new()).unwrap()
    }

    /// Opens a stream and returns its start revision.
    fn open(all: &Watches) -> i64 {
        all.request(RequestHeader::default()).unwrap().start_revision
    }

    fn response(progress_revision: i64, events: &[(&str, i64)]) -> WatchResponse {
        let event = |&(path, revision): &(&str, i64)| WatchEvent {
            path: path.into(),
            revision,
            ..Default::default()
        };
        let events = events.iter().map(event).collect();
        WatchResponse { progress_revision, events, ..Default::default() }
    }

    /// A stream that was opened before a watch does not carry the watch's events.
    #[test]
    fn new_watch_ignores_the_old_stream() {
        let all = Arc::new(Watches::new());
        let _busy = add(&all, "/a", 11);
        open(&all);
        all.take(response(20, &[]));
        let added = add(&all, "/b", 21);
        all.take(response(30, &[])); // does not contain the event below
        assert_eq!(open(&all), 21);
        all.take(response(30, &[("/b", 25)]));
        assert_eq!(added.len(), 1);
    }

    /// While a watch lags, it misses the events of the stream. They have to be sent again.
    #[test]
    fn resumed_watch_ignores_the_old_stream() {
        let all = Arc::new(Watches::new());
        let watch = add(&all, "/a", 11);
        open(&all);
        watch.pressure.lagging.store(true, Ordering::SeqCst);
        all.take(response(20, &[("/a", 15)]));
        all.resume(&watch.pressure);
        all.take(response(30, &[]));
        assert_eq!(open(&all), 11);
    }
}
