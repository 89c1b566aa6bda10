//! The events of a session, and their readers.

use std::sync::Mutex;

use tokio::sync::mpsc;

/// A change of a session's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// The session has been opened. Happens before all its other events.
    Connected,
    /// The connection is broken, and calls wait for a new one. Pause work that a lock protects.
    Suspended,
    /// The session continues, on the same server or another one.
    Reconnected,
    /// The session has ended, and with it its ephemeral nodes. No event follows, except with
    /// [`crate::Builder::reopen`]: then the next session begins with `Connected`.
    Lost,
}

#[derive(Default)]
struct State {
    last: Option<Event>,
    feeds: Vec<mpsc::UnboundedSender<Event>>,
    has_ended: bool,
}

#[derive(Default)]
pub(crate) struct Events(Mutex<State>);

impl Events {
    /// Returns the last event and all later ones.
    pub fn subscribe(&self) -> mpsc::UnboundedReceiver<Event> {
        let (feed, events) = mpsc::unbounded_channel();
        let mut state = self.0.lock().unwrap();
        if let Some(event) = state.last {
            let _ = feed.send(event);
        }
        if !state.has_ended {
            state.feeds.retain(|feed| !feed.is_closed());
            state.feeds.push(feed);
        }
        events
    }

    /// Does nothing after `end`.
    pub fn emit(&self, event: Event) {
        let mut state = self.0.lock().unwrap();
        if !state.has_ended {
            state.last = Some(event);
            state.feeds.retain(|feed| feed.send(event).is_ok());
        }
    }

    pub fn end(&self) {
        let mut state = self.0.lock().unwrap();
        state.has_ended = true;
        state.feeds.clear();
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn dropped_event_receivers_are_removed() {
        let events = super::Events::default();
        let _used = events.subscribe();
        for _ in 0..100 {
            drop(events.subscribe());
        }
        assert_eq!(events.0.lock().unwrap().feeds.len(), 2);
    }
}
