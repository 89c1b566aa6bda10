//! Gives an object that outlives a lost session the session to use next.

use log::Level;
use tokio::time::sleep;

use crate::calls::CALL_PAUSE;
use crate::session::ENDLESS;
use crate::successors::REFUSED_PAUSE;
use crate::{Error, Reason, Result, Session};

/// One object's way through the sessions. Their calls have no timeout: each is answered unless its
/// session ends.
pub(crate) struct Succession {
    current: Session,
    /// What the log calls the object.
    name: String,
}

impl Succession {
    pub fn new(first: &Session, name: String) -> Self {
        Self { current: first.for_background().with_timeout(ENDLESS), name }
    }

    /// Returns the session to use now. An error ends the object.
    pub async fn session(&mut self) -> Result<Session> {
        let life = self.current.successors.open().await.inspect_err(|why| self.log_end(why))?;
        self.current = self.current.pinned_to(life);
        Ok(self.current.clone())
    }

    /// Notes that the current session may own nodes of registrations.
    pub fn record_owner(&self) {
        let own = self.current.life().header();
        self.current.successors.record_owner(own.cluster_id, own.session_id);
    }

    /// Reports whether a session is a predecessor of the current one, and may have left such nodes.
    pub fn is_earlier_owner(&self, id: i64) -> bool {
        let own = self.current.life().header();
        id != own.session_id && self.current.successors.is_owner(own.cluster_id, id)
    }

    /// Returns when it is time for a new attempt, or the error if none can mend it. Only an object
    /// that has opened waits for the end of a refusal: until then, its caller gets the error.
    pub async fn recover(&self, error: Error, has_opened: bool) -> Result<()> {
        if !error.is_recoverable() || error.is_refusal() && !has_opened {
            if has_opened {
                self.log_end(&error);
            }
            return Err(error);
        }
        sleep(if error.is_refusal() { REFUSED_PAUSE } else { CALL_PAUSE }).await;
        Ok(())
    }

    fn log_end(&self, why: &Error) {
        if why.reason != Reason::Closed {
            self.current.life().log(Level::Error, format!("{} has ended: {why}", self.name));
        }
    }
}
