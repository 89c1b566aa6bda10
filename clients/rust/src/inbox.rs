//! The queue between the stream of watch events and the program that reads one watch.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::task::Waker;

use crate::Error;
use crate::v1::WatchEvent;

/// A watch with more unread events lags: it leaves the stream until half of them are read.
pub(crate) const WATCH_EVENTS_MAX: usize = 10_000;

/// Takes the events of whole revisions. Runs while the session's watches are locked.
type Sink = Box<dyn FnMut(Vec<WatchEvent>) + Send>;

#[derive(Default)]
pub(crate) struct Unread {
    /// If there is one, it gets the events, and none is unread.
    pub sink: Option<Sink>,
    pub events: VecDeque<WatchEvent>,
    pub lagging: bool,
    /// CLOSED stands for an end without an error.
    pub end: Option<Box<Error>>,
    /// The task that waits for an event or for the end.
    pub reader: Option<Waker>,
}

impl Unread {
    fn wake_reader(&mut self) {
        if let Some(reader) = self.reader.take() {
            reader.wake();
        }
    }
}

/// The events of a watch that the stream has delivered and the program has not read.
#[derive(Default)]
pub(crate) struct Inbox {
    pub unread: Mutex<Unread>,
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
        unread.wake_reader();
        unread.lagging
    }

    pub fn has_ended(&self) -> bool {
        self.unread.lock().unwrap().end.is_some()
    }

    pub fn end(&self, why: Error) {
        let mut unread = self.unread.lock().unwrap();
        unread.end = Some(Box::new(why));
        unread.wake_reader();
    }
}
