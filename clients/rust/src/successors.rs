//! The sessions of the objects that outlive a lost session: first the program's own, then one after
//! another with the same options. A successor is opened on demand, and shared by these objects.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::time::sleep;

use crate::calls::{ENDLESS, REFUSED_PAUSE};
use crate::session::Held;
use crate::v1::ResponseHeader;
use crate::{Error, Options, Result, Session};

const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// Sessions whose nodes are taken over. Older ones have long expired.
const OWNERS_MAX: usize = 64;

#[derive(Default)]
struct Latest {
    /// Weak, so that it ends with the last object that uses it.
    held: Weak<Held>,
    closed: bool,
    /// The sessions that registrations have used, of which at most one is alive.
    owners: VecDeque<i64>,
}

/// Belongs to the program's own session.
#[derive(Default)]
pub(crate) struct Successors(Mutex<Latest>);

impl Successors {
    /// Refuses further successors. Returns the latest one, for the caller to close.
    pub fn close(&self) -> Option<Arc<Held>> {
        let mut latest = self.0.lock().unwrap();
        latest.closed = true;
        latest.held.upgrade()
    }

    /// Returns a successor that is open or about to be, and sees nothing older than `lost` has.
    fn after(&self, lost: &Session) -> Result<Session> {
        let mut latest = self.0.lock().unwrap();
        if latest.closed {
            return Err(Error::closed());
        }
        let seen = lost.life().header();
        let options = || Options { cluster_id: seen.cluster_id, ..lost.life().options.clone() };
        let held = match latest.held.upgrade().filter(|held| !held.life.has_ended()) {
            Some(held) => held,
            None => Session::start(options(), lost.life().name.clone())?.held,
        };
        held.life.heard(Some(ResponseHeader { revision: seen.min_revision, ..Default::default() }));
        latest.held = Arc::downgrade(&held);
        Ok(Session { held, ..lost.clone() })
    }
}

/// One object's way through the sessions. Their calls have no timeout: each is answered unless its
/// session ends.
pub(crate) struct Succession {
    first: Session,
    current: Session,
}

impl Succession {
    pub fn new(first: &Session) -> Self {
        Self { first: first.clone(), current: first.with_timeout(ENDLESS) }
    }

    /// Returns the session to use now, or CLOSED.
    pub async fn session(&mut self) -> Result<Session> {
        while self.current.life().has_ended() {
            self.current = self.first.held.successors.after(&self.current)?;
            if let Err(error) = self.current.opened().await {
                sleep(if error.is_refusal() { REFUSED_PAUSE } else { RETRY_PAUSE }).await;
            }
        }
        Ok(self.current.clone())
    }

    /// Notes that the current session may own nodes of registrations.
    pub fn record_owner(&self) {
        let owners = &mut self.first.held.successors.0.lock().unwrap().owners;
        if !owners.contains(&self.current.id()) {
            owners.push_front(self.current.id());
            owners.truncate(OWNERS_MAX);
        }
    }

    /// Reports whether a session is a predecessor of the current one, and may have left such nodes.
    pub fn is_earlier_owner(&self, id: i64) -> bool {
        id != self.current.id() && self.first.held.successors.0.lock().unwrap().owners.contains(&id)
    }

    /// Returns when it is time for a new attempt, or the error if none can mend it. Only an object
    /// that has opened waits for the end of a refusal: until then, its caller gets the error.
    pub async fn recover(&self, error: Error, has_opened: bool) -> Result<()> {
        if !error.is_recoverable() || error.is_refusal() && !has_opened {
            return Err(error);
        }
        if error.is_refusal() {
            sleep(REFUSED_PAUSE).await;
        } else if !self.current.life().has_ended() {
            sleep(RETRY_PAUSE).await;
        }
        Ok(())
    }
}
