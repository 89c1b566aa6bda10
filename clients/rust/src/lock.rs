use std::future::{Future, IntoFuture, pending};
use std::pin::Pin;
use std::time::Duration;

use tokio::select;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::claim::{Claim, Service};
use crate::exit::ExitGuard;
use crate::session::ENDLESS;
use crate::transaction::equals;
use crate::v1::{Compare, CompareSubject, LockMode, LockRequest};
use crate::{Error, Result, Session, runtime};

impl Session {
    /// Acquires a lock: `session.lock("/a").await?`, or with options, as in
    /// `session.lock("/a").shared().timeout(limit).await?`. Each call has its own place in the
    /// queue, so a lock is not reentrant.
    pub fn lock(&self, path: impl Into<String>) -> Acquire {
        let request = LockRequest { name: path.into(), ..Default::default() };
        Acquire { session: self.clone(), service: Service::Lock, request, timeout: ENDLESS }
    }
}

/// A request for a lock: by default exclusive, and without a time limit. Dropping its future leaves
/// the queue.
#[must_use = "it does nothing until it is awaited"]
pub struct Acquire {
    session: Session,
    pub(crate) service: Service,
    request: LockRequest,
    timeout: Duration,
}

impl Acquire {
    /// Holds the lock together with other shared holders, and with no exclusive one.
    pub fn shared(mut self) -> Self {
        self.request.set_mode(LockMode::Shared);
        self
    }

    /// Makes the lock a semaphore for 1 to 1,000 holders. All must name the same number.
    pub fn permits(mut self, permits: u32) -> Self {
        self.request.set_mode(LockMode::Semaphore);
        self.request.permits = permits.try_into().unwrap_or(i32::MAX);
        self
    }

    /// Sets what others see of this holder.
    pub fn data(mut self, data: impl Into<Vec<u8>>) -> Self {
        self.request.data = data.into();
        self
    }

    /// Limits the wait. Zero: tries once. If others hold the lock for that long, it fails with a
    /// TIMEOUT for which [`Error::is_lock_busy`] is true. If no server has said so by then, it
    /// fails with NO_SERVER.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }
}

impl IntoFuture for Acquire {
    type Output = Result<Lock>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send>>;

    fn into_future(self) -> Self::IntoFuture {
        let Self { session, service, request, timeout } = self;
        Box::pin(async move {
            if runtime::is_inherited() {
                return Err(Error::lost("a forked process cannot use the session of its parent"));
            }
            let (claim, watch) = Claim::granted(&session, service, request, timeout).await?;
            let lock = Lock {
                session: session.pinned_to(claim.session.life()),
                fencing_token: claim.place.fencing_token,
                ownership_path: claim.place.ownership_path.clone(),
                state: watch::Sender::new(State::Held),
            };
            runtime::spawn(hold(claim, watch, lock.state.clone()));
            Ok(lock)
        })
    }
}

enum State {
    Held,
    Releasing { _guard: ExitGuard },
    Released(Result<()>),
    Lost(Error),
}

/// Ends the state `Held`, if nothing else has.
fn stop_holding(state: &watch::Sender<State>, next: State) -> bool {
    state.send_if_modified(|state| {
        let held = matches!(state, State::Held);
        if held {
            *state = next;
        }
        held
    })
}

async fn hold(claim: Claim, watch: Option<crate::Watch>, state: watch::Sender<State>) {
    let mut changes = state.subscribe();
    let lost = select! {
        why = claim.lost(watch) => stop_holding(&state, State::Lost(why)),
        _ = changes.wait_for(|state| !matches!(state, State::Held)) => false,
    };
    // Leave the queue after a loss too, because the place may still exist if only its watch failed.
    let left = claim.leave().await;
    if !lost {
        state.send_replace(State::Released(left));
    }
}

/// A lock that has been acquired. Dropping it releases it in the background, and the exit of the
/// process waits up to a second for that.
#[must_use = "dropping a lock releases it"]
pub struct Lock {
    pub(crate) session: Session,
    fencing_token: i64,
    ownership_path: String,
    state: watch::Sender<State>,
}

impl Lock {
    /// Returns the fencing token. For an exclusive lock, it is higher than the token of every
    /// earlier holder. Holders that share a lock, such as two readers, may get it in any order, so
    /// the later one may have the lower token.
    pub fn fencing_token(&self) -> i64 {
        self.fencing_token
    }

    /// Returns the path of the ephemeral node that is this holder's place.
    pub fn ownership_path(&self) -> &str {
        &self.ownership_path
    }

    /// Returns the condition for transactions that holds for as long as the place exists. If it is
    /// false, a transaction without an else branch fails with COMPARE_FAILED.
    pub fn guard(&self) -> Compare {
        equals(&self.ownership_path, CompareSubject::CreateRevision, self.fencing_token)
    }

    /// Returns false once it is released or lost, and in a forked process.
    pub fn is_held(&self) -> bool {
        !runtime::is_inherited()
            && matches!(*self.state.borrow(), State::Held)
            && self.session.life().is_alive()
    }

    /// Resolves with the reason when the node is deleted, or the session is lost or closed. Never
    /// resolves after a release. Select on it beside the work that the lock protects.
    pub fn lost(&self) -> impl Future<Output = Error> + Send + 'static + use<> {
        let mut changes = self.state.subscribe();
        async move {
            loop {
                if let State::Lost(why) = &*changes.borrow_and_update() {
                    return why.clone();
                }
                if changes.changed().await.is_err() {
                    pending::<()>().await;
                }
            }
        }
    }

    /// Gives the place up. May be repeated, and does nothing after a loss. After an error, the
    /// release is repeated in the background until it is done or the session has ended.
    pub async fn release(&self) -> Result<()> {
        stop_holding(&self.state, State::Releasing { _guard: ExitGuard::new() });
        let mut changes = self.state.subscribe();
        let over = changes.wait_for(|state| !matches!(state, State::Releasing { .. }));
        let state = timeout(self.session.timeout, over).await.map_err(|_| Error::timeout(None))?;
        match state.as_deref() {
            Ok(State::Released(result)) => result.clone(),
            _ => Ok(()),
        }
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        stop_holding(&self.state, State::Releasing { _guard: ExitGuard::new() });
    }
}
