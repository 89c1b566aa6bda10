//! Chooses the next server to try, and remembers what was wrong with each. Performs no I/O.

use std::collections::HashMap;
use std::fmt;
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use crate::resolver::Address;
use crate::{Error, Reason};

/// Backoff after a round in which no address was usable.
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(500);

pub(crate) struct Search {
    /// Gives the addresses an order that differs between sessions, and in which an address keeps its
    /// rank when others come and go (rendezvous hashing). None keeps the given order.
    ranks: Option<RandomState>,
    addresses: Vec<Address>,
    current: Option<Address>,
    failures: HashMap<Address, Error>,
    /// The number of failed attempts in this round.
    tried: usize,
    pause: Duration,
    /// The attempt timeout of the options, and that of this round.
    patience_min: Duration,
    patience: Duration,
    /// Whether an attempt of this round has timed out.
    was_slow: bool,
}

impl Search {
    pub fn new(ordered: bool, attempt_timeout: Duration) -> Self {
        let (addresses, current, failures) = Default::default();
        let ranks = (!ordered).then(RandomState::new);
        Self {
            ranks,
            addresses,
            current,
            failures,
            tried: 0,
            pause: PAUSE_MIN,
            patience_min: attempt_timeout,
            patience: attempt_timeout,
            was_slow: false,
        }
    }

    /// Returns the timeout of the next attempt. It needs no limit, because the connect timeout or
    /// the lease ends the search.
    pub fn patience(&self) -> Duration {
        self.patience
    }

    /// Notes that an attempt has timed out, so that those of the next round get twice the time.
    pub fn note_slow(&mut self) {
        self.was_slow = true;
    }

    /// Notes that an attempt has succeeded, which resets the timeout.
    pub fn note_success(&mut self) {
        (self.patience, self.was_slow) = (self.patience_min, false);
    }

    /// Replaces the addresses, of which there must be at least one.
    pub fn update(&mut self, mut addresses: Vec<Address>) {
        if let Some(ranks) = &self.ranks {
            addresses.sort_by_key(|address| ranks.hash_one(address));
        }
        self.failures.retain(|address, _| addresses.contains(address));
        self.addresses = addresses;
    }

    /// Moves to `wanted`, or else to the next address, and returns it.
    pub fn advance(&mut self, wanted: Option<Address>) -> Address {
        let next = self.addresses.get(self.preferred().count() + 1).unwrap_or(&self.addresses[0]);
        self.current.insert(wanted.unwrap_or_else(|| next.clone())).clone()
    }

    /// Returns the addresses that rank before the current one, or all if that is no longer listed.
    pub fn preferred(&self) -> impl Iterator<Item = &Address> {
        self.addresses.iter().take_while(|address| Some(*address) != self.current.as_ref())
    }

    /// Records a failure. If it completes a round, returns the pause before the next round.
    pub fn fail(&mut self, address: Address, error: Error) -> Option<Duration> {
        self.failures.insert(address, error);
        self.tried += 1;
        if self.tried < self.addresses.len() {
            return None;
        }
        if std::mem::take(&mut self.was_slow) {
            self.patience = self.patience.saturating_mul(2);
        }
        let pause = self.pause;
        (self.tried, self.pause) = (0, PAUSE_MAX.min(2 * pause));
        Some(pause)
    }

    /// Forgets the failures, and resets the backoff.
    pub fn reset(&mut self) {
        (self.tried, self.pause) = (0, PAUSE_MIN);
        self.failures.clear();
    }

    pub fn half_failed_with(&self, reason: Reason) -> bool {
        2 * self.count(reason) >= self.addresses.len().max(1)
    }

    /// Returns the id of an ensemble that was restored from the one that the session asks for.
    pub fn restored_cluster_id(&self) -> Option<u64> {
        self.failures.values().find_map(|one| one.metadata.get("restored_cluster_id")?.parse().ok())
    }

    fn count(&self, reason: Reason) -> usize {
        self.failures.values().filter(|error| error.reason == reason).count()
    }
}

impl fmt::Display for Search {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let failed = |address: &Address| match self.failures.get(address) {
            Some(error) if error.reason == Reason::NoServer => {
                Some(format!("{address}: {}", error.message))
            }
            Some(error) => Some(format!("{address}: {error}")),
            None if Some(address) == self.current.as_ref() => {
                Some(format!("{address}: has not answered yet"))
            }
            None => None,
        };
        let why: Vec<_> = self.addresses.iter().filter_map(failed).collect();
        to.write_str(&why.join("; "))
    }
}
