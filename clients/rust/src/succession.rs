//! Gives an object that outlives a lost session the session to use next.

use std::time::Duration;

use tokio::time::sleep;

use crate::calls::{ENDLESS, REFUSED_PAUSE};
use crate::{Error, Result, Session};

const RETRY_PAUSE: Duration = Duration::from_millis(200);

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
            self.current.held = self.first.held.successors.after(self.current.life())?;
            if let Err(error) = self.current.opened().await {
                sleep(if error.is_refusal() { REFUSED_PAUSE } else { RETRY_PAUSE }).await;
            }
        }
        Ok(self.current.clone())
    }

    /// Notes that the current session may own nodes of registrations.
    pub fn record_owner(&self) {
        self.first.held.successors.record_owner(self.current.id());
    }

    /// Reports whether a session is a predecessor of the current one, and may have left such nodes.
    pub fn is_earlier_owner(&self, id: i64) -> bool {
        id != self.current.id() && self.first.held.successors.is_owner(id)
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
