use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::life::{Event, Life};
use crate::successors::Held;
use crate::v1::session_service_client::SessionServiceClient;
use crate::{v1, Connection, Options, Result};

const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// A session with an ensemble. It uses one server at a time. Clones refer to the same session.
///
/// While no server is available, calls wait until their timeout. Then they fail with
/// [`crate::Reason::Timeout`], and `maybe_applied` reports whether a write had been sent. Calls
/// that a broken connection leaves unanswered are sent again to the next server, and applied once.
/// Sequential calls of one task are applied in order. When the last clone is dropped, the session
/// is no longer kept alive, and expires. Locks, registrations, caches and observers have a clone.
#[derive(Clone)]
pub struct Session {
    pub(crate) held: Arc<Held>,
    pub(crate) timeout: Duration,
    pub(crate) default_acl: Arc<[v1::AclEntry]>,
}

impl Session {
    /// Opens a session on the first endpoint that answers. Fails with NO_SERVER if none does within
    /// the connect timeout; the message lists the problem with each endpoint. Fails with
    /// UNAUTHENTICATED if a server rejects one of the identities.
    pub async fn connect(options: Options) -> Result<Self> {
        Self::connect_named(options, "").await
    }

    /// Is the same as [`Self::connect`], with a name that `pando session ls` shows for the session,
    /// such as "billing on host-7".
    pub async fn connect_named(options: Options, name: impl Into<String>) -> Result<Self> {
        let session = Self::start(options, name.into())?;
        session.opened().await?;
        Ok(session)
    }

    /// Returns the same session with another timeout for calls.
    pub fn with_timeout(&self, timeout: Duration) -> Self {
        Self { timeout, ..self.clone() }
    }

    /// Returns the same session with an ACL for the nodes that it creates without one, also in
    /// transactions and registrations. See [`crate::parse_acl`].
    pub fn with_default_acl(&self, acl: Vec<v1::AclEntry>) -> Self {
        Self { default_acl: acl.into(), ..self.clone() }
    }

    pub fn id(&self) -> i64 {
        self.life().id()
    }

    /// Returns the session timeout that the ensemble granted.
    pub fn session_timeout(&self) -> Duration {
        self.life().timeout()
    }

    /// Returns the session's events, starting with the current state. They end with the session.
    pub fn events(&self) -> mpsc::UnboundedReceiver<Event> {
        self.life().events()
    }

    /// Ends the session and deletes its ephemeral nodes. If no server can be reached, they remain
    /// until the session times out. Also closes its registrations, caches and observers, which
    /// otherwise outlive a lost session.
    pub async fn close(&self) {
        if let Some(held) = self.held.successors.close() {
            Self { held, ..self.clone() }.end().await;
        }
        self.end().await;
    }

    /// Returns a session that is still looking for a server.
    fn start(options: Options, name: String) -> Result<Self> {
        let timeout = options.operation_timeout;
        let held = Held::start(options, name)?;
        Ok(Self { held, timeout, default_acl: Arc::default() })
    }

    pub(crate) async fn opened(&self) -> Result<()> {
        let life = self.life();
        let mut turned = life.turned.subscribe();
        while life.channel()?.is_none() && life.event().is_none() {
            let _ = turned.changed().await; // `life` has the sender
        }
        Ok(())
    }

    async fn end(&self) {
        let life = self.life();
        if let Ok(Some(channel)) = life.channel() {
            let request = v1::CloseRequest { header: Some(life.header()) };
            let mut client = SessionServiceClient::new(Connection::new(channel, life.signer()));
            let _ = timeout(CLOSE_TIMEOUT, client.close(request)).await; // otherwise it expires
        }
        life.closing.notify_one();
        life.ended().await;
    }

    pub(crate) fn life(&self) -> &Life {
        &self.held.life
    }
}
