//! Keeps a session attached to a server. Moves it to the next one when its link fails, and back to
//! one that it prefers when that serves again. After its identities have changed, attaches it anew.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use log::Level;
use tokio::select;
use tokio::time::{Instant, sleep, timeout};
use tonic::Code;
use tonic::transport::Channel;

use crate::connection::tree;
use crate::credentials::{Credentials, Supply};
use crate::life::Life;
use crate::link::Link;
use crate::logging::log;
use crate::resolver::{Address, Resolver};
use crate::search::Search;
use crate::v1::session_service_client::SessionServiceClient;
use crate::{Connection, Error, Event, Reason, Result, v1};

/// A link that lasted at least this long resets the backoff.
const LINK_GOOD: Duration = Duration::from_secs(1);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Where a session goes next, although its link works.
struct Move {
    address: Address,
    credentials: Credentials,
    channel: Channel,
}

pub(crate) struct Failover<'a> {
    life: &'a Life,
    resolver: &'a mut Resolver,
    search: Search,
    is_successor: bool,
}

impl<'a> Failover<'a> {
    pub fn new(life: &'a Life, resolver: &'a mut Resolver, is_successor: bool) -> Self {
        let search =
            Search::new(life.config.ordered_endpoints, life.config.options.attempt_timeout);
        Self { life, resolver, search, is_successor }
    }

    /// Connects the session after `pause`, and keeps it connected until it ends.
    pub async fn run(mut self, pause: Duration) {
        let life = self.life;
        let end = select! {
            // The lease is checked first, so that after a pause of the process its expiry is
            // noticed before any message is handled.
            biased;
            () = life.unheard() => self.time_out(),
            error = self.live(pause) => match life.event() {
                Some(_) => Error::lost(error.to_string()),
                None => error,
            },
            () = close_on_request(life) => Error::closed(),
        };
        // Denials are not logged here, because they repeat every second. The objects that wait for
        // the session log a denial once.
        let is_news = end.reason != Reason::Closed && !end.is_denial();
        if self.is_successor && life.event().is_none() && is_news {
            log(Level::Warn, format!("cannot open a new session: {end}"));
        }
        life.finish(end);
    }

    /// Keeps the session connected. Returns the first error that another server would return, too.
    async fn live(&mut self, pause: Duration) -> Error {
        let life = self.life;
        sleep(pause).await;
        self.search.update(self.resolver.resolve().await);
        let supply = Supply::new(life);
        let mut planned: Option<Move> = None;
        loop {
            let address = self.search.advance(planned.as_ref().map(|next| next.address.clone()));
            let error = match self.visit(&supply, &address, planned.take()).await {
                Ok(next) => {
                    planned = Some(next);
                    continue;
                }
                Err(error) if self.is_final(&error) => return error,
                Err(error) => error,
            };
            if life.is_connected() {
                life.log(Level::Warn, format!("SUSPENDED: {address}: {error}"));
                life.emit(Event::Suspended);
            }
            let pause = self.search.fail(address, error);
            life.set_problem(Some(self.search.to_string()));
            let Some(pause) = pause else { continue };
            self.follow_restore();
            sleep(pause).await;
            self.search.update(self.resolver.resolve().await);
        }
    }

    /// Reports whether an error ends the session. A denial does not end an open session if the next
    /// attempt may get other identities.
    fn is_final(&self, error: &Error) -> bool {
        let may_renew = self.life.id() != 0 && self.life.config.identities_source.is_some();
        error.is_final() && !(error.is_denial() && may_renew)
    }

    /// Attaches the session at `address`, and stays there until the link fails or the session
    /// moves.
    async fn visit(
        &mut self,
        supply: &Supply<'_>,
        address: &Address,
        planned: Option<Move>,
    ) -> Result<Move> {
        let (credentials, channel) = match planned {
            Some(planned) => (planned.credentials, Some(planned.channel)),
            None => (self.ask(supply).await?, None),
        };
        let patience = self.search.patience();
        let end = match timeout(patience, attach(self.life, address, &credentials, channel)).await {
            Ok(Ok(link)) => self.serve(supply, address, &credentials, link).await,
            Ok(Err(error)) => Err(error),
            Err(_) => {
                self.search.note_slow();
                let message =
                    format!("took the connection, and did not answer within {patience:?}");
                Err(Error::no_server(message))
            }
        };
        end.map_err(|error| credentials.explain(error.of_own_call()))
    }

    /// Returns the credentials for an attempt. An unusable file is a final error only for the first
    /// connect. Later it is retried, because a program that renews the file may be writing it.
    async fn ask(&mut self, supply: &Supply<'_>) -> Result<Credentials> {
        let (began, patience) = (Instant::now(), self.search.patience());
        let is_first = !self.is_successor && self.life.id() == 0;
        supply.ask(patience).await.map_err(|error| {
            if began.elapsed() >= patience {
                self.search.note_slow();
            }
            if is_first { error } else { Error::no_server(error.message) }
        })
    }

    /// Runs a link until it fails, or until there is a better server or there are new identities.
    async fn serve(
        &mut self,
        supply: &Supply<'_>,
        address: &Address,
        credentials: &Credentials,
        link: Link<'_>,
    ) -> Result<Move> {
        let (life, channel) = (self.life, link.channel.clone());
        self.search.note_success();
        life.set_problem(None);
        let began = Instant::now();
        life.backlog.rewind();
        let (event, verb) = match life.event() {
            None => (Some(Event::Connected), "CONNECTED"),
            Some(Event::Suspended) => (Some(Event::Reconnected), "RECONNECTED"),
            Some(_) => (None, "moved"),
        };
        life.log(Level::Info, format!("{verb} to {address}"));
        life.turn(Some(channel.clone()), event);
        let end = select! {
            error = link.serve() => Err(error),
            next = self.find_preferred(supply), if !life.config.ordered_endpoints => Ok(next),
            // Identities are sent with each rpc, so new streams on the same channel are enough.
            credentials = supply.renewed(credentials, &channel) => {
                Ok(Move { address: address.clone(), credentials, channel: channel.clone() })
            }
        };
        life.watches.disconnected();
        life.turn(None, None);
        if began.elapsed() > LINK_GOOD {
            self.search.reset();
        }
        end
    }

    /// Returns once a preferred server serves. It checks at random intervals of one to two session
    /// timeouts, so that not all sessions move at the same moment.
    async fn find_preferred(&mut self, supply: &Supply<'_>) -> Move {
        let life = self.life;
        loop {
            let fraction = RandomState::new().hash_one(()) as f64 / u64::MAX as f64;
            life.renewed_after(life.timeout().mul_f64(1.0 + fraction)).await;
            self.search.update(self.resolver.resolve().await);
            for address in self.search.preferred().cloned().collect::<Vec<_>>() {
                let patience = life.config.options.attempt_timeout;
                let Ok(credentials) = supply.ask(patience).await else { break };
                let answer = timeout(patience, probe(life, &address, &credentials)).await;
                let Ok(Ok(channel)) = answer else { continue };
                // A move cancels the calls on the old server, and a bare Lock may lose its place.
                if !life.signer().is_queued() && !life.is_closing() {
                    return Move { address, credentials, channel };
                }
            }
        }
    }

    /// Switches to an ensemble that was restored from the predecessor's ensemble, unless the
    /// program has set a cluster id.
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
        // Check for a restore here too, because the timeout may end the search before a round is
        // complete. The next successor inherits the new cluster id.
        self.follow_restore();
        if self.is_successor && self.search.half_failed_with(Reason::WrongCluster) {
            return Error::new(Reason::WrongCluster, Code::FailedPrecondition, message);
        }
        Error::no_server(message)
    }
}

/// Connects to `address`, unless there is a `channel` to it already.
async fn attach<'a>(
    life: &'a Life,
    address: &Address,
    credentials: &Credentials,
    channel: Option<Channel>,
) -> Result<Link<'a>> {
    let channel = match channel {
        Some(channel) => channel,
        None => address.connect(credentials.tls.as_ref()).await?,
    };
    life.set_identities(credentials.identities.clone());
    if life.id() == 0 {
        life.open(Connection::new(channel.clone(), life.signer())).await?;
    }
    let sent = Instant::now();
    let link = Link::attach(life, channel).await?;
    life.renew(sent + life.timeout());
    Ok(link)
}

/// Succeeds if the server belongs to the session's ensemble, and has caught up with its leader.
async fn probe(life: &Life, address: &Address, credentials: &Credentials) -> Result<Channel> {
    let channel = address.connect(credentials.tls.as_ref()).await?;
    let header = Some(v1::RequestHeader { session_id: 0, ..life.header() });
    tree(&credentials.sign(life, &channel)).sync(v1::SyncRequest { header }).await?;
    Ok(channel)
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
