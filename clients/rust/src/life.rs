//! The state of a session: connecting, attached to one server at a time, lost.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::select;
use tokio::sync::{mpsc, watch, Notify};
use tokio::time::{sleep_until, Instant};
use tonic::metadata::MetadataValue;
use tonic::transport::Channel;
use tonic::Request;

use crate::backlog::Backlog;
use crate::connection::{Connection, Signer};
use crate::v1;
use crate::v1::session_service_client::SessionServiceClient;
use crate::watches::Watches;
use crate::{Error, Options, Reason, Result};

/// A change of a session's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// The session has been opened. Happens once, before all other events.
    Connected,
    /// The connection is broken, and calls wait for a new one. Pause work that a lock protects.
    Suspended,
    /// The session continues, on the same server or another one.
    Reconnected,
    /// The session has ended, and with it its ephemeral nodes. No event follows.
    Lost,
}

/// What the session's links and its callers share.
struct Standing {
    cluster_id: u64,
    revision: i64,
    id: i64,
    last_claim: i64,
    timeout: Duration,
    signer: Signer,
    channel: Option<Channel>,
    event: Option<Event>,
    feeds: Vec<mpsc::UnboundedSender<Event>>,
    end: Option<Error>,
}

pub(crate) struct Life {
    pub options: Options,
    pub name: String,
    pub backlog: Backlog,
    pub watches: Arc<Watches>,
    /// Notified when the session has to be closed.
    pub closing: Notify,
    /// Changes when a connection is made or lost, and when the session ends.
    pub turned: watch::Sender<()>,
    /// When the session ends unless a server confirms it.
    lease: watch::Sender<Instant>,
    standing: Mutex<Standing>,
}

impl Life {
    pub fn new(options: Options, name: String) -> Result<Self> {
        let options = options.checked()?;
        let standing = Standing {
            cluster_id: options.cluster_id,
            revision: 0,
            id: 0,
            last_claim: 0,
            timeout: options.session_timeout,
            signer: Signer::new(&options.identities, options.root())?,
            channel: None,
            event: None,
            feeds: Vec::new(),
            end: None,
        };
        Ok(Self {
            backlog: Backlog::default(),
            watches: Arc::default(),
            closing: Notify::new(),
            turned: watch::Sender::new(()),
            lease: watch::Sender::new(Instant::now() + options.connect_timeout),
            standing: Mutex::new(standing),
            options,
            name,
        })
    }

    pub async fn open(&self, connection: Connection) -> Result<()> {
        let timeout_ms = i64::try_from(self.options.session_timeout.as_millis())
            .map_err(|_| Error::invalid("session_timeout"))?;
        let mut request = Request::new(v1::OpenRequest { header: Some(self.header()), timeout_ms });
        if !self.name.is_empty() {
            let name = MetadataValue::from_bytes(self.name.as_bytes());
            request.metadata_mut().insert_bin("pando-client-name-bin", name);
        }
        let opened = SessionServiceClient::new(connection).open(request).await?.into_inner();
        self.heard(opened.header);
        let mut standing = self.standing.lock().unwrap();
        standing.id = opened.session_id;
        standing.signer = standing.signer.clone().with_token(&opened.token);
        standing.timeout = Duration::from_millis(u64::try_from(opened.timeout_ms).unwrap_or(0));
        Ok(())
    }

    /// Returns when no server has confirmed the session in time.
    pub async fn unheard(&self) {
        let mut lease = self.lease.subscribe();
        loop {
            let until = *lease.borrow_and_update();
            select! {
                () = sleep_until(until) => return,
                _ = lease.changed() => {}
            }
        }
    }

    pub fn turn(&self, channel: Option<Channel>) {
        let found = channel.is_some();
        self.standing.lock().unwrap().channel = channel;
        if found {
            let first = self.event().is_none();
            self.emit(if first { Event::Connected } else { Event::Reconnected });
        }
        self.turned.send_replace(());
    }

    pub fn emit(&self, event: Event) {
        let mut standing = self.standing.lock().unwrap();
        standing.event = Some(event);
        standing.feeds.retain(|feed| feed.send(event).is_ok());
    }

    pub fn finish(&self, end: Error) {
        if self.event().is_some() && end.reason != Reason::Closed {
            self.emit(Event::Lost);
        }
        let mut standing = self.standing.lock().unwrap();
        standing.channel = None;
        standing.feeds.clear();
        standing.end = Some(end.clone());
        drop(standing);
        self.backlog.finish(&end);
        self.watches.finish(&end);
        self.turned.send_replace(());
    }

    // Used by links and calls.

    pub fn header(&self) -> v1::RequestHeader {
        let standing = self.standing.lock().unwrap();
        v1::RequestHeader {
            cluster_id: standing.cluster_id,
            session_id: standing.id,
            min_revision: standing.revision,
            ..Default::default()
        }
    }

    pub fn heard(&self, header: Option<v1::ResponseHeader>) {
        let Some(header) = header else { return };
        let mut standing = self.standing.lock().unwrap();
        if header.cluster_id != 0 {
            standing.cluster_id = header.cluster_id;
        }
        standing.revision = standing.revision.max(header.revision);
    }

    /// Does nothing once the lease has run out, so that `is_alive` never becomes true again.
    pub fn renew(&self, until: Instant) {
        self.lease.send_if_modified(|lease| {
            let runs = Instant::now() < *lease;
            if runs {
                *lease = until;
            }
            runs
        });
    }

    pub fn id(&self) -> i64 {
        self.standing.lock().unwrap().id
    }

    pub fn timeout(&self) -> Duration {
        self.standing.lock().unwrap().timeout
    }

    /// Returns the last event, or None before the session is open.
    pub fn event(&self) -> Option<Event> {
        self.standing.lock().unwrap().event
    }

    /// Returns the connection, None while there is none, or an error if the session has ended.
    pub fn channel(&self) -> Result<Option<Channel>> {
        let standing = self.standing.lock().unwrap();
        standing.end.clone().map_or_else(|| Ok(standing.channel.clone()), Err)
    }

    pub fn has_ended(&self) -> bool {
        self.standing.lock().unwrap().end.is_some()
    }

    /// Reads the clock, because after a pause of the process the lease's timer may not have run.
    pub fn is_alive(&self) -> bool {
        !self.has_ended() && self.lease.borrow().checked_duration_since(Instant::now()).is_some()
    }

    /// Returns when the session has ended, with the reason.
    pub async fn ended(&self) -> Error {
        let mut turned = self.turned.subscribe();
        loop {
            if let Err(end) = self.channel() {
                return end;
            }
            let _ = turned.changed().await; // `self` has the sender
        }
    }

    /// Returns a claim id that the session has not used.
    pub fn next_claim(&self) -> i64 {
        let mut standing = self.standing.lock().unwrap();
        standing.last_claim += 1;
        standing.last_claim
    }

    pub fn events(&self) -> mpsc::UnboundedReceiver<Event> {
        let (feed, events) = mpsc::unbounded_channel();
        let mut standing = self.standing.lock().unwrap();
        if let Some(event) = standing.event {
            let _ = feed.send(event);
        }
        if standing.end.is_none() {
            standing.feeds.retain(|feed| !feed.is_closed());
            standing.feeds.push(feed);
        }
        events
    }

    pub fn signer(&self) -> Signer {
        self.standing.lock().unwrap().signer.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::Life;
    use crate::Options;

    #[test]
    fn dropped_event_receivers_are_removed() {
        let life = Life::new(Options::new(["127.0.0.1:1"]), String::new()).unwrap();
        let _used = life.events();
        for _ in 0..100 {
            drop(life.events());
        }
        assert_eq!(life.standing.lock().unwrap().feeds.len(), 2);
    }
}
