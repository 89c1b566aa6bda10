//! The watches of a session, which share one WatchMany stream. Performs no I/O.
//!
//! ```text
//! add ──► unsent ──next_request──► sent ──take──► started ──10,000 unread──► lagging
//!           ▲                       │                │                          │
//!           └───────────────────────┴──disconnected──┴───────── half are read ──┘
//! ```

use std::collections::{BTreeSet, HashMap, HashSet};
use std::mem::{replace, take};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{Notify, oneshot, watch};
use tokio::time::timeout;

use crate::backlog::measure;
use crate::inbox::Inbox;
use crate::progress::Progress;
use crate::target::matches;
use crate::v1::{self, WalkEntry, WatchEvent};
use crate::{Error, Result};

/// How long the stream may owe a message before the watches count as behind.
pub(crate) const STALL_INTERVAL: Duration = Duration::from_millis(500);
/// Limit of a message with more than one change.
const BATCH_BYTES_MAX: usize = 1 << 20;
/// Limit of a single watch. Every server accepts a message of 4 MiB, including its header.
const WATCH_BYTES_MAX: usize = (4 << 20) - 1024;
/// The most that an id, a start revision and their tags add to a message.
const ID_BYTES_MAX: usize = 32;

/// Identifies a watch for its whole life. Its id on the stream changes whenever it is added again.
pub(crate) type Key = u64;
/// The initial state of a watch, and the revision before its first event.
type Start = Result<(Vec<WalkEntry>, i64)>;

/// The stream's side of a watch.
struct Entry {
    add: v1::AddWatch,
    bytes: usize,
    /// The revision that the session had seen when it asked. The watch does not start before it.
    floor: i64,
    /// Until the watch first starts.
    starter: Option<oneshot::Sender<Start>>,
    initial: Vec<WalkEntry>,
    inbox: Arc<Inbox>,
    /// Events up to here were delivered, and perhaps more: see [`Progress`].
    cursor: i64,
    /// The number of the message that started it under its present id.
    started_in: Option<u64>,
}

/// What is known of the current stream.
#[derive(Default)]
struct Stream {
    keys: HashMap<i64, Key>,
    progress: Progress,
    cancels: Vec<i64>,
    /// Events of a revision that is not complete yet, with the ids of their watches.
    partial: Vec<(WatchEvent, v1::WatchMatch)>,
    server_id: i64,
    /// The server's revision when it last started a watch. Later responses know all watches.
    started_at: i64,
    /// The report_revision that is outstanding, or 0, and whether it has yet to be sent.
    report: i64,
    report_unsent: bool,
}

#[derive(Default)]
struct State {
    entries: HashMap<Key, Entry>,
    unsent: BTreeSet<Key>,
    /// Their initial state was older than their floor. They wait for the server to catch up.
    early: HashSet<Key>,
    /// Watches that the program has and that do not lag. Responses wait for their events.
    live: HashSet<Key>,
    /// The live ones that have not started on the current stream.
    resuming: HashSet<Key>,
    stream: Stream,
    last_key: Key,
    last_id: i64,
    /// Set when the session has ended. Later watches fail with it.
    end: Option<Error>,
}

impl State {
    fn has_request(&self) -> bool {
        !self.unsent.is_empty() || !self.stream.cancels.is_empty() || self.stream.report_unsent
    }

    fn request(&mut self) -> Option<v1::WatchManyRequest> {
        if !self.has_request() {
            return None;
        }
        let stream = &mut self.stream;
        let later = stream.cancels.len().saturating_sub(BATCH_BYTES_MAX / ID_BYTES_MAX);
        let cancel = stream.cancels.split_off(later);
        let (mut add, mut bytes) = (Vec::new(), cancel.len() * ID_BYTES_MAX);
        while let Some(&key) = self.unsent.first() {
            let entry = self.entries.get_mut(&key).expect("an unsent watch exists");
            if bytes > 0 && bytes + entry.bytes > BATCH_BYTES_MAX {
                break;
            }
            bytes += entry.bytes;
            self.unsent.remove(&key);
            self.last_id += 1;
            entry.add.watch_id = self.last_id;
            if entry.starter.is_none() {
                (entry.add.start_revision, entry.add.send_initial) = (entry.cursor + 1, false);
            }
            entry.initial.clear();
            stream.keys.insert(self.last_id, key);
            add.push(entry.add.clone());
        }
        let report_revision = if take(&mut stream.report_unsent) { stream.report } else { 0 };
        Some(v1::WatchManyRequest { header: None, add, cancel, report_revision })
    }

    fn take(&mut self, response: v1::WatchManyResponse) {
        let header = response.header.unwrap_or_default();
        self.stream.server_id = header.server_id;
        for part in response.initial {
            let key = self.stream.keys.get(&part.watch_id);
            if let Some(entry) = key.and_then(|key| self.entries.get_mut(key)) {
                entry.initial.extend(part.nodes);
            }
        }
        for started in response.started {
            if let Some(&key) = self.stream.keys.get(&started.watch_id) {
                self.stream.started_at = header.revision;
                self.start(key, started.progress_revision);
            }
        }
        self.stream.partial.extend(response.events.into_iter().zip(response.matches));
        let lagging = self.deliver(response.partial);
        for ended in response.ended {
            if let Some(key) = self.stream.keys.remove(&ended.watch_id) {
                let cancelled = || Error::no_server("the watch was ended");
                self.end(key, ended.error.map_or_else(cancelled, Error::from));
            }
        }
        self.stream.progress.record(response.progress_revision);
        if self.stream.report <= response.progress_revision {
            (self.stream.report, self.stream.report_unsent) = (0, false);
        }
        for key in lagging {
            self.leave(key);
            self.live.remove(&key);
        }
        for key in take(&mut self.early) {
            let floor = self.entries[&key].floor;
            if floor <= header.revision {
                self.send(key);
            } else {
                self.early.insert(key);
                self.ask_report(floor);
            }
        }
    }

    fn send(&mut self, key: Key) {
        let Some(entry) = self.entries.get(&key) else { return };
        self.unsent.insert(key);
        if entry.starter.is_none() {
            self.live.insert(key);
            self.resuming.insert(key);
        }
    }

    fn start(&mut self, key: Key, progress: i64) {
        let entry = self.entries.get_mut(&key).expect("a watch of the stream exists");
        entry.started_in = Some(self.stream.progress.next_message());
        self.resuming.remove(&key);
        // Behind a proxy, the stream's server may be behind the one that the session has read from.
        let early = entry.add.start_revision == 0 && progress < entry.floor;
        if early && entry.add.send_initial {
            self.leave(key);
            self.early.insert(key);
        } else if let Some(starter) = entry.starter.take() {
            entry.cursor = if early { entry.floor } else { progress };
            self.live.insert(key);
            let _ = starter.send(Ok((take(&mut entry.initial), entry.cursor))); // or it gave up
        }
    }

    /// Delivers the revisions that are complete. Returns the watches that lag afterwards.
    fn deliver(&mut self, last_is_partial: bool) -> Vec<Key> {
        let pending = &mut self.stream.partial;
        let last = pending.last().map(|(event, _)| event.revision).filter(|_| last_is_partial);
        let complete = pending.partition_point(|(event, _)| Some(event.revision) != last);
        let mut batches: HashMap<Key, Vec<WatchEvent>> = HashMap::new();
        for (event, matched) in pending.drain(..complete) {
            let shared_data = matched.watch_ids.len() > 1 && event.data.is_some();
            for key in matched.watch_ids.iter().filter_map(|id| self.stream.keys.get(id)) {
                let entry = &self.entries[key];
                if event.revision > entry.cursor {
                    let mut own = event.clone();
                    let asks =
                        |target: &v1::WatchTarget| target.with_data && matches(target, &event);
                    if shared_data && !entry.add.targets.iter().any(asks) {
                        own.data = None;
                    }
                    batches.entry(*key).or_default().push(own);
                }
            }
        }
        let lags = |(key, events): (Key, Vec<WatchEvent>)| {
            let entry = self.entries.get_mut(&key)?;
            entry.cursor = events.last()?.revision;
            entry.inbox.put(events).then_some(key)
        };
        batches.into_iter().filter_map(lags).collect()
    }

    /// Takes a watch off the stream, and brings its cursor up to date.
    fn leave(&mut self, key: Key) {
        let Some(entry) = self.entries.get_mut(&key) else { return };
        if let Some(message) = entry.started_in.take() {
            entry.cursor = entry.cursor.max(self.stream.progress.since(message));
        }
        if self.stream.keys.remove(&entry.add.watch_id).is_some() {
            self.stream.cancels.push(entry.add.watch_id);
        }
    }

    fn end(&mut self, key: Key, why: Error) {
        self.leave(key);
        self.unsent.remove(&key);
        for set in [&mut self.early, &mut self.live, &mut self.resuming] {
            set.remove(&key);
        }
        match self.entries.remove(&key) {
            Some(Entry { starter: Some(starter), .. }) => drop(starter.send(Err(why))),
            Some(entry) => entry.inbox.end(why),
            None => {}
        }
    }

    /// Reports whether all events that precede a response with this header are delivered.
    fn passed(&mut self, header: &v1::ResponseHeader) -> bool {
        if self.live.is_empty() || !self.resuming.is_empty() {
            return self.live.is_empty();
        }
        let progress = self.stream.progress.current();
        // stream_revision covers only the watches that the response's server knew at the time.
        if header.server_id == self.stream.server_id && header.revision > self.stream.started_at {
            return header.stream_revision <= progress;
        }
        if header.revision > progress {
            self.ask_report(header.revision);
        }
        header.revision <= progress
    }

    fn ask_report(&mut self, revision: i64) {
        if self.stream.report == 0 {
            (self.stream.report, self.stream.report_unsent) = (revision, true);
        }
    }
}

#[derive(Default)]
pub(crate) struct Watches {
    /// Notified when there is a request to send.
    changed: Notify,
    /// Changes when a response that waits for events may be due.
    moved: watch::Sender<()>,
    /// True from a suspension, or a stall of the stream, until the watches have the events that
    /// they missed.
    behind: watch::Sender<bool>,
    state: Mutex<State>,
}

impl Watches {
    /// Adds a watch whose events go to `inbox`. The receiver reports when it has started.
    pub fn add(
        &self,
        request: v1::WatchRequest,
        floor: i64,
        inbox: Arc<Inbox>,
    ) -> Result<(Key, oneshot::Receiver<Start>)> {
        let v1::WatchRequest { targets, start_revision, send_initial, .. } = request;
        let add = v1::AddWatch { watch_id: 0, targets, start_revision, send_initial };
        let (starter, started) = oneshot::channel();
        let entry = Entry {
            bytes: measure(&add, WATCH_BYTES_MAX)? + ID_BYTES_MAX,
            add,
            floor,
            starter: Some(starter),
            initial: Vec::new(),
            inbox,
            cursor: 0,
            started_in: None,
        };
        let key = self.update(|state| {
            if let Some(end) = &state.end {
                return Err(end.clone());
            }
            state.last_key += 1;
            state.entries.insert(state.last_key, entry);
            state.send(state.last_key);
            Ok(state.last_key)
        })?;
        Ok((key, started))
    }

    pub fn remove(&self, key: Key) {
        self.update(|state| state.end(key, Error::closed()));
        self.moved.send_replace(());
    }

    /// Adds a lagging watch to the stream again.
    pub fn resume(&self, key: Key) {
        self.update(|state| state.send(key));
    }

    /// Returns the next message for the stream, without a header. Cancel safe.
    pub async fn next_request(&self) -> v1::WatchManyRequest {
        loop {
            if let Some(request) = self.update(State::request) {
                return request;
            }
            self.changed.notified().await;
        }
    }

    /// Handles a message of the stream.
    pub fn take(&self, response: v1::WatchManyResponse) {
        self.update(|state| state.take(response));
        self.moved.send_replace(());
    }

    /// Prepares for a new stream, on which each watch continues after its cursor.
    pub fn disconnected(&self) {
        self.update(|state| {
            let sent = state.stream.keys.values().copied();
            for key in sent.chain(state.early.drain()).collect::<Vec<_>>() {
                state.leave(key);
                state.send(key);
            }
            state.stream = Stream::default();
        });
    }

    /// Waits until the watches have all events that precede a response with this header.
    pub async fn precede(&self, header: &v1::ResponseHeader) {
        let mut moved = self.moved.subscribe();
        while !self.update(|state| state.passed(header)) {
            if timeout(STALL_INTERVAL, moved.changed()).await.is_err() {
                self.set_behind(true);
            }
        }
    }

    pub fn is_behind(&self) -> bool {
        *self.behind.borrow()
    }

    pub fn set_behind(&self, is_behind: bool) {
        self.behind.send_if_modified(|behind| replace(behind, is_behind) != is_behind);
    }

    /// Returns as soon as the watches are behind.
    pub async fn fallen_behind(&self) {
        let _ = self.behind.subscribe().wait_for(|behind| *behind).await; // `self` has the sender
    }

    /// Ends all watches. Later ones fail with `end`.
    pub fn finish(&self, end: &Error) {
        self.update(|state| {
            state.end = Some(end.clone());
            state.stream = Stream::default();
            for key in state.entries.keys().copied().collect::<Vec<_>>() {
                state.end(key, end.clone());
            }
        });
        self.moved.send_replace(());
    }

    fn update<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock().unwrap();
        let result = change(&mut state);
        if state.has_request() {
            self.changed.notify_one();
        }
        result
    }
}

#[cfg(test)]
mod tests;
