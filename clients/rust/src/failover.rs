//! Keeps a session attached to a server. Moves it to the next one when its link fails, and back to
//! one that it prefers when that serves again.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use log::Level;
use tokio::select;
use tokio::time::{sleep, timeout, Instant};
use tonic::transport::Channel;
use tonic::Code;

use crate::connection::tree;
use crate::life::Life;
use crate::link::Link;
use crate::logging::log;
use crate::resolver::{Address, Resolver};
use crate::search::Search;
use crate::v1::namespace_service_client::NamespaceServiceClient;
use crate::v1::session_service_client::SessionServiceClient;
use crate::{v1, Connection, Error, Event, Reason, Result};

/// A link that lasted at least this long resets the backoff.
const LINK_GOOD: Duration = Duration::from_secs(1);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

pub(crate) struct Failover<'a> {
    life: &'a Life,
    resolver: &'a mut Resolver,
    search: Search,
    is_successor: bool,
}

impl<'a> Failover<'a> {
    pub fn new(life: &'a Life, resolver: &'a mut Resolver, is_successor: bool) -> Self {
        Self { life, resolver, search: Search::new(life.config.ordered_endpoints), is_successor }
    }

    /// Connects the session after `pause`, and keeps it connected until it ends.
    pub async fn run(mut self, pause: Duration) {
        let life = self.life;
        let end = select! {
            // After a pause of the process, the end of the lease comes before any message.
            biased;
            () = life.unheard() => self.time_out(),
            error = self.live(pause) => match life.event() {
                Some(_) => Error::lost(error.to_string()),
                None => error,
            },
            () = close_on_request(life) => Error::closed(),
        };
        if self.is_successor && life.event().is_none() && end.reason != Reason::Closed {
            log(Level::Warn, format!("cannot open a new session: {end}"));
        }
        life.finish(end);
    }

    /// Keeps the session connected. Returns the first error that another server would return, too.
    async fn live(&mut self, pause: Duration) -> Error {
        let life = self.life;
        sleep(pause).await;
        self.search.update(self.resolver.resolve().await);
        let mut preferred = None;
        loop {
            let address = self.search.advance(preferred.take());
            let error = match self.serve(&address).await {
                Ok(next) => {
                    preferred = Some(next);
                    continue;
                }
                Err(error) if error.is_final() => return error,
                Err(error) => error,
            };
            if life.is_connected() {
                life.log(Level::Warn, format!("SUSPENDED: {address}: {error}"));
                life.emit(Event::Suspended);
            }
            let Some(pause) = self.search.fail(address, error.clone()) else { continue };
            let needs_root = life.id() == 0 && life.config.options.root().is_some();
            if needs_root && self.search.all_failed_with(Reason::Unimplemented) {
                return error;
            }
            self.follow_restore();
            sleep(pause).await;
            self.search.update(self.resolver.resolve().await);
        }
    }

    /// Attaches the session at `address`, and stays there until the link fails or it can return an
    /// address that the session prefers.
    async fn serve(&mut self, address: &Address) -> Result<Address> {
        let life = self.life;
        let link = attach(life, address).await?;
        let began = Instant::now();
        life.backlog.rewind();
        let (event, verb) = match life.event() {
            None => (Some(Event::Connected), "CONNECTED"),
            Some(Event::Suspended) => (Some(Event::Reconnected), "RECONNECTED"),
            Some(_) => (None, "moved"),
        };
        life.log(Level::Info, format!("{verb} to {address}"));
        life.turn(Some(link.channel.clone()), event);
        let end = select! {
            error = link.serve() => Err(error),
            next = self.find_preferred(), if !life.config.ordered_endpoints => Ok(next),
        };
        life.watches.disconnected();
        life.turn(None, None);
        if began.elapsed() > LINK_GOOD {
            self.search.reset();
        }
        end
    }

    /// Looks every one to two session timeouts, so that not all sessions move at the same moment.
    async fn find_preferred(&mut self) -> Address {
        let life = self.life;
        loop {
            let fraction = RandomState::new().hash_one(()) as f64 / u64::MAX as f64;
            life.renewed_after(life.timeout().mul_f64(1.0 + fraction)).await;
            self.search.update(self.resolver.resolve().await);
            for address in self.search.preferred().cloned().collect::<Vec<_>>() {
                let answer = timeout(life.config.options.attempt_timeout, probe(life, &address));
                // A move cancels the calls on the old server, and a waiter would lose its place.
                if matches!(answer.await, Ok(Ok(())))
                    && !life.signer().is_queued()
                    && !life.is_closing()
                {
                    return address;
                }
            }
        }
    }

    /// Turns to an ensemble that was restored from the predecessor's, unless the program named one.
    fn follow_restore(&mut self) {
        let may_follow = self.life.id() == 0 && self.life.config.options.cluster_id == 0;
        if let Some(id) = self.search.restored_cluster_id().filter(|_| may_follow) {
            let line =
                format!("the ensemble was restored from a backup: following cluster {id:016x}");
            log(Level::Warn, line);
            self.life.adopt_cluster(id);
            self.search.reset();
        }
    }

    /// Returns the error for a lease or a connect timeout that has run out.
    fn time_out(&mut self) -> Error {
        let Self { life, search, .. } = &*self;
        if life.event().is_some() {
            let within = life.timeout();
            return Error::lost(format!(
                "no server confirmed the session within {within:?}: {search}"
            ));
        }
        let message =
            format!("no session within {:?}: {search}", life.config.options.connect_timeout);
        // A round may take longer than the timeout. The next successor inherits the cluster.
        self.follow_restore();
        if self.is_successor && self.search.half_failed_with(Reason::WrongCluster) {
            return Error::new(Reason::WrongCluster, Code::FailedPrecondition, message);
        }
        Error::no_server(message)
    }
}

async fn attach<'a>(life: &'a Life, address: &Address) -> Result<Link<'a>> {
    let patience = life.config.options.attempt_timeout;
    timeout(patience, async {
        let channel = connect(life, address).await?;
        if life.id() == 0 {
            life.open(Connection::new(channel.clone(), life.signer())).await?;
        }
        let sent = Instant::now();
        let link = Link::attach(life, channel).await?;
        life.renew(sent + life.timeout());
        Ok(link)
    })
    .await
    .unwrap_or_else(|_| {
        let message = format!("took the connection, and did not answer within {patience:?}");
        Err(Error::no_server(message))
    })
}

/// Fails with UNIMPLEMENTED for an older server, which would ignore the session's root.
async fn connect(life: &Life, address: &Address) -> Result<Channel> {
    let channel = address.connect(&life.config.options).await?;
    if life.config.options.root().is_none() {
        return Ok(channel);
    }
    let mut client = NamespaceServiceClient::new(Connection::new(channel.clone(), life.signer()));
    match client.get_root(v1::GetRootRequest::default()).await.map_err(Error::from) {
        Err(error) if error.reason == Reason::Unimplemented => Err(Error::outdated("the root")),
        answer => answer.map(|_| channel),
    }
}

/// Succeeds if the server belongs to the session's ensemble, and has caught up with its leader.
async fn probe(life: &Life, address: &Address) -> Result<()> {
    let connection = Connection::new(connect(life, address).await?, life.signer());
    let header = Some(v1::RequestHeader { session_id: 0, ..life.header() });
    tree(&connection).sync(v1::SyncRequest { header }).await?;
    Ok(())
}

/// Waits for `Life::close`, and ends the session on its server. Without one, the session expires.
async fn close_on_request(life: &Life) {
    life.closing.notified().await;
    let mut turned = life.turned.subscribe();
    let close = async {
        // A session that is connected has no channel while it moves.
        while life.is_connected() {
            if let Ok(Some(channel)) = life.channel() {
                let mut client = SessionServiceClient::new(Connection::new(channel, life.signer()));
                return drop(client.close(v1::CloseRequest { header: Some(life.header()) }).await);
            }
            let _ = turned.changed().await; // `life` has the sender
        }
    };
    let _ = timeout(CLOSE_TIMEOUT, close).await;
}
