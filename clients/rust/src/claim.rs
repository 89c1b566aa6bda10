//! A place in the queue of a lock or an election: entering, watching and leaving it.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::select;
use tokio::time::{Instant, timeout};

use crate::credentials::DENIED_PAUSE;
use crate::exit::ExitGuard;
use crate::life::Life;
use crate::own_holds::OwnHold;
use crate::own_node::OwnNode;
use crate::session::ENDLESS;
use crate::silence::{ATTEMPT_MAX, bounded};
use crate::successors::REFUSED_PAUSE;
use crate::v1::election_service_client::ElectionServiceClient;
use crate::v1::lock_service_client::LockServiceClient;
use crate::v1::{
    CampaignRequest, CampaignResponse, EventKind, LockRequest, LockResponse, ResignRequest,
    UnlockRequest, WatchTarget,
};
use crate::watches::STALL_INTERVAL;
use crate::{Connection, Error, Reason, Result, Session, Watch, runtime, watch_node};

/// Time for the server's answer to arrive after the timeout of a wait.
const ANSWER_GRACE: Duration = Duration::from_secs(1);

#[derive(Clone, Copy)]
pub(crate) enum Service {
    Lock,
    Election,
}

impl Service {
    async fn enter(self, connection: Connection, request: LockRequest) -> Result<LockResponse> {
        if let Self::Lock = self {
            return Ok(LockServiceClient::new(connection).lock(request).await?.into_inner());
        }
        let LockRequest { header, name, wait_timeout_ms, data, claim_id, keep_place, .. } = request;
        let request = CampaignRequest { header, name, wait_timeout_ms, data, claim_id, keep_place };
        let CampaignResponse { header, ownership_path, fencing_token } =
            ElectionServiceClient::new(connection).campaign(request).await?.into_inner();
        Ok(LockResponse { header, ownership_path, fencing_token })
    }

    /// Returns the first answer. After an error it keeps trying in the background until the session
    /// ends, because the heartbeats would otherwise keep a place that nobody uses.
    async fn leave(self, session: Session, request: UnlockRequest) -> Result<()> {
        let left = self.try_leave(&session, &request).await;
        if left.as_ref().is_err_and(|why| why.reason != Reason::InvalidPath) {
            runtime::spawn(async move {
                while timeout(DENIED_PAUSE, session.life().ended()).await.is_err() {
                    if self.try_leave(&session, &request).await.is_ok() {
                        break;
                    }
                }
            });
        }
        left
    }

    /// Repeats the request until it is answered or the session has ended.
    async fn try_leave(self, session: &Session, request: &UnlockRequest) -> Result<()> {
        let once = |connection, header| async move {
            let UnlockRequest { ownership_path, name, claim_id, .. } = request.clone();
            let header = Some(header);
            Ok(if let Self::Lock = self {
                let request = UnlockRequest { header, ownership_path, name, claim_id };
                LockServiceClient::new(connection).unlock(request).await?.into_inner().header
            } else {
                let request = ResignRequest { header, ownership_path, name, claim_id };
                ElectionServiceClient::new(connection).resign(request).await?.into_inner().header
            })
        };
        // An attempt is given up early, because a proxy may have sent it to a silent server.
        let session = session.with_timeout(ATTEMPT_MAX.min(session.session_timeout() / 2));
        loop {
            match session.call_on_each_link(once).await {
                Ok(header) => {
                    session.received(header).await;
                    return Ok(());
                }
                Err(error) => match error.reason {
                    Reason::Timeout => {}
                    // The end of the session deletes the place.
                    Reason::SessionExpired | Reason::Closed => return Ok(()),
                    _ => return Err(error),
                },
            }
        }
    }
}

/// One claim. Dropping it leaves the queue in the background.
pub(crate) struct Claim {
    /// Has no timeout.
    pub session: Session,
    service: Service,
    /// None once it has left.
    leaving: Option<UnlockRequest>,
    /// Whether a server refused the only attempt to enter the queue. Such a claim tries only once to
    /// leave. Otherwise every attempt of a client without access would leave one more task retrying
    /// in the background.
    was_refused_entry: bool,
    /// Empty until it is granted.
    pub place: LockResponse,
    /// Exists while the program holds the place.
    hold: Option<OwnHold>,
}

impl Claim {
    /// Waits until a new claim is granted. Returns it with the watch of its node, unless the
    /// server has refused that or is slow to start it.
    pub async fn granted(
        session: &Session,
        service: Service,
        request: LockRequest,
        timeout: Duration,
    ) -> Result<(Self, Option<Watch>)> {
        let until = (timeout < ENDLESS).then(|| Instant::now() + timeout);
        let left = || until.map(|until| until.saturating_duration_since(Instant::now()));
        let grace = if timeout.is_zero() { session.timeout.min(ENDLESS) } else { ANSWER_GRACE };
        let opening = session.with_timeout(if timeout.is_zero() { grace } else { timeout });
        let session =
            &opening.pin().await.map_err(|error| outage_unless_busy(error, &request.name))?;
        let own_holds = session.life().own_holds.clone();
        loop {
            let claim_id = session.life().next_claim();
            // A place can be used only with the identities that took it. If the session's
            // identities change, the loop starts again with a new claim.
            let identities = session.life().signer().identities;
            let is_outdated = |error: &Error| {
                error.is_denial() && session.life().signer().identities != identities
            };
            let name = request.name.clone();
            let mut claim = Self {
                session: session.for_background().with_timeout(ENDLESS),
                service,
                leaving: Some(UnlockRequest { name, claim_id, ..Default::default() }),
                was_refused_entry: false,
                place: LockResponse::default(),
                hold: None,
            };
            let attempts_count = AtomicU32::new(0);
            let enter = |connection, header| {
                attempts_count.fetch_add(1, Relaxed);
                let wait_timeout_ms = left().map(|left| left.as_micros().div_ceil(1000) as i64);
                let header = Some(header);
                let request = LockRequest {
                    header,
                    claim_id,
                    wait_timeout_ms,
                    keep_place: true,
                    ..request.clone()
                };
                async move {
                    bounded(service.enter(connection, request)).await.map_err(error_of_attempt)
                }
            };
            let patient = session.with_timeout(left().map_or(ENDLESS, |left| left + grace));
            let entered = select! {
                entered = patient.call_on_each_link(enter) => entered,
                never = own_holds.follow(&request.name) => match never {},
            };
            claim.was_refused_entry =
                attempts_count.into_inner() == 1 && entered.as_ref().is_err_and(refuses_entry);
            claim.place = match entered {
                Err(error) if error.reason == Reason::NoNode || is_outdated(&error) => continue,
                entered => entered.map_err(|error| outage_unless_busy(error, &request.name))?,
            };
            let ownership_path = claim.place.ownership_path.clone();
            claim.leaving = Some(UnlockRequest { ownership_path, ..Default::default() });
            session.received(claim.place.header).await;
            match claim.confirm().await {
                // The place was deleted as soon as it was granted.
                Err(error) if error.reason == Reason::NoNode => {}
                Err(error) if is_outdated(&error) => {}
                watch => {
                    claim.hold = Some(own_holds.add(&request.name));
                    return Ok((claim, watch?));
                }
            }
        }
    }

    /// Returns when the place is lost, with the reason. While no watch works, it polls.
    pub async fn lost(&self, mut watch: Option<Watch>) -> Error {
        let life = self.session.life();
        let node = self.node(&life);
        loop {
            let why = match watch.take() {
                Some(watch) => select! {
                    why = deletion(watch) => why,
                    why = node.poll_while_behind() => why,
                },
                None => select! {
                    anew = self.watch_again() => match anew {
                        Ok(anew) => {
                            watch = Some(anew);
                            continue;
                        }
                        Err(why) => why,
                    },
                    why = node.poll() => why,
                },
            };
            if why.reason != Reason::Compacted && !why.is_refusal() {
                return why;
            }
        }
    }

    pub async fn leave(mut self) -> Result<()> {
        self.hold = None;
        let request = self.leaving.take().expect("it leaves once");
        self.service.leave(self.session.clone(), request).await
    }

    fn node<'a>(&'a self, life: &'a Life) -> OwnNode<'a> {
        OwnNode {
            life,
            path: &self.place.ownership_path,
            create_revision: self.place.fencing_token,
        }
    }

    /// Fails with NO_NODE if the place is gone. Returns its watch, if that starts at once.
    async fn confirm(&self) -> Result<Option<Watch>> {
        match timeout(STALL_INTERVAL, self.watch()).await {
            Ok(Ok(watch)) => Ok(Some(watch)),
            Ok(Err(error)) if !error.is_refusal() => Err(error),
            _ => self.node(&self.session.life()).check().await.map(|()| None),
        }
    }

    async fn watch_again(&self) -> Result<Watch> {
        match timeout(REFUSED_PAUSE, self.session.life().ended()).await {
            Ok(end) => Err(end),
            Err(_) => self.watch().await,
        }
    }

    /// Fails with NO_NODE if the place is gone.
    async fn watch(&self) -> Result<Watch> {
        let target = WatchTarget { with_data: false, ..watch_node(&self.place.ownership_path) };
        let watch = self.session.watch_state(target).await?;
        match watch.initial.first().and_then(|node| node.stat) {
            Some(stat) if stat.create_revision == self.place.fencing_token => Ok(watch),
            _ => Err(self.node(&self.session.life()).deleted()),
        }
    }
}

/// Converts the error of a Lock or Campaign rpc. Only a TIMEOUT that is not retriable says that
/// others hold the lock. Any other TIMEOUT, and an error of the server's own reads, says nothing
/// about the lock, so the call is repeated with the same claim.
fn error_of_attempt(mut error: Error) -> Error {
    match error.reason {
        Reason::Timeout if !error.retriable() => {
            error.metadata.insert("busy".into(), "true".into());
            error
        }
        Reason::Timeout | Reason::Compacted => Error::no_server(error.message),
        _ => error,
    }
}

/// Reports whether a server has refused a Lock or Campaign for its credentials or its arguments.
fn refuses_entry(error: &Error) -> bool {
    error.is_denial() || matches!(error.reason, Reason::InvalidArgument | Reason::TooLarge)
}

/// Turns a TIMEOUT that is not marked as busy into NO_SERVER, so that the caller does not mistake
/// an outage for a held lock.
fn outage_unless_busy(error: Error, name: &str) -> Error {
    if error.reason != Reason::Timeout || error.is_lock_busy() {
        return error;
    }
    Error::no_server(format!("no server has said whether {name} is free: {}", error.message))
}

/// Returns NO_NODE when the watched node is deleted, or else the reason why the watch has ended.
async fn deletion(mut watch: Watch) -> Error {
    loop {
        match watch.next().await {
            None => return Error::closed(),
            Some(Ok(event)) if event.kind() == EventKind::Deleted => {
                return Error::no_node(&event.path, "was deleted");
            }
            Some(Ok(_)) => {}
            Some(Err(error)) => return error,
        }
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        if let Some(request) = self.leaving.take() {
            let (service, session, guard) = (self.service, self.session.clone(), ExitGuard::new());
            let was_refused_entry = self.was_refused_entry;
            runtime::spawn(async move {
                let left = if was_refused_entry {
                    service.try_leave(&session, &request).await
                } else {
                    service.leave(session, request).await
                };
                drop((left, guard));
            });
        }
    }
}
