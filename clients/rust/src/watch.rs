//! The program's side of a watch.

use std::collections::VecDeque;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use tokio_stream::{Stream, StreamExt};

use crate::inbox::{Inbox, WATCH_EVENTS_MAX};
use crate::v1::{WalkEntry, WatchEvent, WatchRequest};
use crate::watches::{Key, Watches};
use crate::{Error, Reason, Result};

/// Delivers the events of its targets: each one once, in order and without gaps. It is a `Stream`.
pub struct Watch {
    /// With `send_initial`, the state before the first event, as of `start_revision` - 1.
    pub initial: Vec<WalkEntry>,
    pub start_revision: i64,
    key: Key,
    inbox: Arc<Inbox>,
    home: Arc<Watches>,
}

impl Watch {
    /// Returns the watch once it has started. Unless the request has a start revision, the watch
    /// starts no earlier than revision `floor`.
    pub(crate) async fn start(
        home: &Arc<Watches>,
        request: WatchRequest,
        floor: i64,
    ) -> Result<Self> {
        let inbox = Arc::new(Inbox::default());
        let (key, started) = home.add(request, floor, inbox.clone())?;
        // From here on, dropping this future cancels the watch.
        let mut watch =
            Self { initial: Vec::new(), start_revision: 0, key, inbox, home: home.clone() };
        let (initial, cursor) = started.await.unwrap_or_else(|_| Err(Error::closed()))?;
        (watch.initial, watch.start_revision) = (initial, cursor + 1);
        Ok(watch)
    }

    /// Returns the next event, and waits for it if necessary. Returns None after the session was
    /// closed. An error is the last item: COMPACTED if changes that the watch needs have been
    /// discarded, PERMISSION_DENIED if a change hides a node that it follows, or the reason why the
    /// session has ended. Cancel safe: if the future is dropped, no event is lost.
    pub async fn next(&mut self) -> Option<Result<WatchEvent>> {
        StreamExt::next(self).await
    }

    /// Returns the number of events that `next` returns without waiting.
    pub fn len(&self) -> usize {
        self.inbox.unread.lock().unwrap().events.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Reports whether events do not reach the watch at present: its session is suspended, its
    /// stream is down or late, it has too many unread events, or it has ended.
    pub fn is_stale(&self) -> bool {
        let unread = self.inbox.unread.lock().unwrap();
        self.home.is_behind() || unread.lagging || unread.end.is_some()
    }

    /// Returns the watch's queue, which knows of the watch's end before any reader does.
    pub(crate) fn inbox(&self) -> Weak<Inbox> {
        Arc::downgrade(&self.inbox)
    }

    /// Returns all unread events, which are at least one whole revision.
    pub(crate) async fn next_revisions(&mut self) -> Result<Vec<WatchEvent>> {
        poll_fn(|context| self.poll_take(context, |events| std::mem::take(events).into())).await
    }

    /// Passes the unread events to `sink` at once, and later events as they arrive. The sink thus
    /// gets each event before any response that follows the event is returned. The future returns
    /// the reason why the watch has ended.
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

    fn poll_take<T>(
        &self,
        context: &Context<'_>,
        some: impl FnOnce(&mut VecDeque<WatchEvent>) -> T,
    ) -> Poll<Result<T>> {
        let mut unread = self.inbox.unread.lock().unwrap();
        if !unread.events.is_empty() {
            let taken = some(&mut unread.events);
            if unread.lagging && unread.events.len() <= WATCH_EVENTS_MAX / 2 {
                unread.lagging = false;
                drop(unread);
                self.home.resume(self.key);
            }
            return Poll::Ready(Ok(taken));
        }
        if let Some(end) = &mut unread.end {
            return Poll::Ready(Err(std::mem::replace(end, Error::closed())));
        }
        unread.reader = Some(context.waker().clone());
        Poll::Pending
    }
}

impl Stream for Watch {
    type Item = Result<WatchEvent>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.poll_take(context, VecDeque::pop_front).map(|taken| match taken {
            Err(end) if end.reason == Reason::Closed => None,
            taken => taken.transpose(),
        })
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.home.remove(self.key);
    }
}
