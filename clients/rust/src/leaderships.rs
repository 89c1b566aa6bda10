use crate::succession::Succession;
use crate::{Leadership, Reason, Result, Session};

impl Session {
    /// Returns a candidate that enters an election again and again, also after a lost session.
    pub fn leaderships(&self, path: impl Into<String>, data: impl Into<Vec<u8>>) -> Leaderships {
        let path = path.into();
        let sessions = Succession::new(self, format!("the candidacy at {path}"));
        let (session, data) = (self.clone(), data.into());
        Leaderships { session, sessions, path, data, term: None, has_ended: false }
    }
}

/// The terms in which one candidate leads an election. Dropping it resigns.
#[must_use = "it does nothing until `next` is awaited"]
pub struct Leaderships {
    session: Session,
    sessions: Succession,
    path: String,
    data: Vec<u8>,
    term: Option<Leadership>,
    has_ended: bool,
}

impl Leaderships {
    /// Resigns the last term, and waits for the next one. Dropping the future leaves the queue.
    /// Returns None after the session was closed. An error is the last item.
    pub async fn next(&mut self) -> Option<Result<&Leadership>> {
        if self.has_ended {
            return None;
        }
        self.term = None;
        match self.campaign().await {
            Ok(term) => Some(Ok(self.term.insert(term))),
            Err(error) => {
                self.has_ended = true;
                (error.reason != Reason::Closed).then_some(Err(error))
            }
        }
    }

    async fn campaign(&mut self) -> Result<Leadership> {
        loop {
            let session = self.session.pinned_to(self.sessions.session().await?.life());
            match session.campaign(&self.path, self.data.clone()).await {
                Err(error) => self.sessions.recover(error, true).await?,
                elected => return elected,
            }
        }
    }
}
