//! The sessions of the objects that outlive a lost session: first the program's own, then one after
//! another with the same options. A successor is opened on demand, and shared by these objects.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, Weak};

use crate::life::Life;
use crate::v1::ResponseHeader;
use crate::{failover, Error, Options, Result};

/// Sessions whose nodes are taken over. Older ones have long expired.
const OWNERS_MAX: usize = 64;

/// Disconnects the session when the last clone is dropped.
pub(crate) struct Held {
    pub life: Arc<Life>,
    pub successors: Successors,
}

impl Drop for Held {
    fn drop(&mut self) {
        self.life.closing.notify_one();
    }
}

impl Held {
    /// Returns a session that is still looking for a server.
    pub fn start(options: Options, name: String) -> Result<Arc<Self>> {
        let life = Arc::new(Life::new(options, name)?);
        tokio::spawn(failover::run(life.clone()));
        Ok(Arc::new(Self { life, successors: Successors::default() }))
    }
}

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
    pub fn after(&self, lost: &Life) -> Result<Arc<Held>> {
        let mut latest = self.0.lock().unwrap();
        if latest.closed {
            return Err(Error::closed());
        }
        let seen = lost.header();
        let options = || Options { cluster_id: seen.cluster_id, ..lost.options.clone() };
        let held = match latest.held.upgrade().filter(|held| !held.life.has_ended()) {
            Some(held) => held,
            None => Held::start(options(), lost.name.clone())?,
        };
        held.life.heard(Some(ResponseHeader { revision: seen.min_revision, ..Default::default() }));
        latest.held = Arc::downgrade(&held);
        Ok(held)
    }

    /// Notes that the session `id` may own nodes of registrations.
    pub fn record_owner(&self, id: i64) {
        let owners = &mut self.0.lock().unwrap().owners;
        if !owners.contains(&id) {
            owners.push_front(id);
            owners.truncate(OWNERS_MAX);
        }
    }

    pub fn is_owner(&self, id: i64) -> bool {
        self.0.lock().unwrap().owners.contains(&id)
    }
}
