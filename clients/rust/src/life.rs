//! The state of a session: connecting, attached to one server at a time, lost.

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use log::Level;
use tokio::select;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep_until};
use tonic::Request;
use tonic::metadata::MetadataValue;
use tonic::transport::Channel;

use crate::backlog::Backlog;
use crate::config::Config;
use crate::connection::{Connection, Identities, Signer};
use crate::events::{Event, Events};
use crate::exit::ExitGuard;
use crate::logging::log;
use crate::own_holds::OwnHolds;
use crate::silence::SilenceLimit;
use crate::v1;
use crate::v1::session_service_client::SessionServiceClient;
use crate::watches::Watches;
use crate::{Error, Reason, Result};

/// What the session's links and its callers share.
struct Standing {
    cluster_id: u64,
    revision: i64,
    id: i64,
    last_claim: i64,
    timeout: Duration,
    signer: Signer,
    channel: Option<Channel>,
    /// While there is no channel, what was wrong with each server that was tried.
    problem: Option<String>,
    event: Option<Event>,
    /// Exists from `close` until the end.
    closing: Option<ExitGuard>,
    end: Option<Error>,
}

pub(crate) struct Life {
    pub config: Arc<Config>,
    events: Arc<Events>,
    pub backlog: Backlog,
    pub watches: Arc<Watches>,
    pub own_holds: OwnHolds,
    /// Notified when the session has to be closed.
    pub closing: Notify,
    /// Notified when a server has denied a request, so that the identities are asked for again.
    pub denied: Notify,
    /// The limit outlives the links, because reaching it ends one.
    pub pipeline_silence: SilenceLimit,
    /// How often denials have made it ask for the identities, whatever the outcome was.
    pub renewals_count: AtomicU64,
    /// Changes when a connection is made or lost, and when the session ends.
    pub turned: watch::Sender<()>,
    /// When the session ends unless a server confirms it.
    lease: watch::Sender<Instant>,
    standing: Mutex<Standing>,
}

impl Life {
    /// The connect timeout begins after `pause`.
    pub fn new(config: Arc<Config>, events: Arc<Events>, pause: Duration) -> Result<Self> {
        let options = &config.options;
        let standing = Standing {
            cluster_id: options.cluster_id,
            revision: 0,
            id: 0,
            last_claim: 0,
            timeout: options.session_timeout,
            signer: Signer::new(&config)?,
            channel: None,
            problem: None,
            event: None,
            closing: None,
            end: None,
        };
        Ok(Self {
            backlog: Backlog::default(),
            watches: Arc::default(),
            own_holds: OwnHolds::default(),
            closing: Notify::new(),
            denied: Notify::new(),
            pipeline_silence: SilenceLimit::default(),
            renewals_count: AtomicU64::new(0),
            turned: watch::Sender::new(()),
            lease: watch::Sender::new(Instant::now() + pause + options.connect_timeout),
            standing: Mutex::new(standing),
            config,
            events,
        })
    }

    pub async fn open(&self, connection: Connection) -> Result<()> {
        let timeout_ms = i64::try_from(self.config.options.session_timeout.as_millis())
            .map_err(|_| Error::invalid("session_timeout"))?;
        let mut request = Request::new(v1::OpenRequest { header: Some(self.header()), timeout_ms });
        if !self.config.name.is_empty() {
            let name = MetadataValue::from_bytes(self.config.name.as_bytes());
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

    /// Returns at the first heartbeat after `pause`. A timer would wake an idle process more often.
    pub async fn renewed_after(&self, pause: Duration) {
        let began = Instant::now();
        let _ = self.lease.subscribe().wait_for(|_| began.elapsed() >= pause).await;
    }

    pub fn turn(&self, channel: Option<Channel>, event: Option<Event>) {
        self.standing.lock().unwrap().channel = channel;
        if let Some(event) = event {
            self.emit(event);
        }
        self.turned.send_replace(());
    }

    pub fn set_identities(&self, identities: Identities) {
        self.standing.lock().unwrap().signer.identities = identities;
    }

    pub fn set_problem(&self, problem: Option<String>) {
        self.standing.lock().unwrap().problem = problem;
    }

    /// Returns why the session has no server, if an attempt to get one has failed.
    pub fn problem(&self) -> Option<Error> {
        self.standing.lock().unwrap().problem.clone().map(Error::no_server)
    }

    pub fn emit(&self, event: Event) {
        let mut standing = self.standing.lock().unwrap();
        standing.event = Some(event);
        if event == Event::Suspended {
            self.watches.set_behind(true);
        }
        self.events.emit(event);
    }

    pub fn log(&self, level: Level, text: String) {
        log(level, format!("session {}: {text}", self.id()));
    }

    /// Begins to close the session. `ended` returns when that is done.
    pub fn close(&self) {
        let mut standing = self.standing.lock().unwrap();
        if standing.end.is_none() {
            standing.closing = Some(ExitGuard::new());
            self.closing.notify_one();
        }
    }

    pub fn is_closing(&self) -> bool {
        self.standing.lock().unwrap().closing.is_some()
    }

    pub fn finish(&self, end: Error) {
        // This is one step under the lock, so that a call made after LOST goes to the successor.
        let mut standing = self.standing.lock().unwrap();
        let end = if standing.closing.take().is_some() { Error::closed() } else { end };
        if standing.event.is_some() && end.reason != Reason::Closed {
            log(Level::Warn, format!("session {}: LOST: {}", standing.id, end.message));
            standing.event = Some(Event::Lost);
            self.events.emit(Event::Lost);
        }
        if !self.config.reopen {
            self.events.end();
        }
        standing.channel = None;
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

    /// Takes note of the error of a call or a watch.
    pub fn heard_error(&self, error: &Error) {
        if error.is_denial() && self.config.identities_source.is_some() {
            self.denied.notify_one();
        }
    }

    /// Turns to another ensemble, in which the revisions seen so far mean nothing.
    pub fn adopt_cluster(&self, id: u64) {
        let mut standing = self.standing.lock().unwrap();
        (standing.cluster_id, standing.revision) = (id, 0);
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

    /// Stays true while the session moves to a server that it prefers.
    pub fn is_connected(&self) -> bool {
        matches!(self.event(), Some(Event::Connected | Event::Reconnected))
    }

    /// Reports whether the watches may lack events: they are behind, or the session may have ended.
    pub fn is_behind(&self) -> bool {
        self.watches.is_behind() || !self.is_alive()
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

    /// Returns when the session has been opened, or fails with the reason for its end.
    pub async fn opened(&self) -> Result<()> {
        let mut turned = self.turned.subscribe();
        while self.channel().map(|_| self.event().is_none())? {
            let _ = turned.changed().await; // `self` has the sender
        }
        Ok(())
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

    pub fn signer(&self) -> Signer {
        self.standing.lock().unwrap().signer.clone()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use tokio::time::Instant;

    use super::{Config, Life};
    use crate::Options;

    /// No task runs here, as in a process that has just been continued after a pause.
    #[test]
    fn a_session_is_not_alive_beyond_its_lease() {
        let config = Arc::new(Config::new(Options::new(["127.0.0.1:1"])));
        let life = Life::new(config, Arc::default(), Duration::ZERO).unwrap();
        assert!(life.is_alive());
        life.renew(Instant::now() - Duration::from_millis(1));
        life.renew(Instant::now() + Duration::from_secs(60));
        assert!(!life.is_alive());
    }
}
