//! How long a call may be silent before it is replaced. Heartbeats do not show that a call works,
//! because a proxy may send them to another server.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::time::{sleep, timeout};

use crate::{Error, Result};

/// How long an attempt of a call without progress messages may last.
pub(crate) const ATTEMPT_MAX: Duration = Duration::from_secs(20);
const DOUBLINGS_MAX: u32 = 3;

/// Ends an attempt after [`ATTEMPT_MAX`], with an error after which the call is repeated.
pub(crate) async fn bounded<T>(attempt: impl Future<Output = Result<T>>) -> Result<T> {
    timeout(ATTEMPT_MAX, attempt).await.unwrap_or_else(|_| Err(fell_silent(ATTEMPT_MAX)))
}

/// Returns after `limit`. The time passes in two steps. If an interceptor has blocked the thread
/// through the first, the answers that have arrived are read in the second.
pub(crate) async fn await_answer(limit: Duration) {
    let last_step = limit / 4;
    sleep(limit - last_step).await;
    sleep(last_step).await;
}

pub(crate) fn fell_silent(limit: Duration) -> Error {
    Error::no_server(format!("a call has been without an answer for {limit:?}"))
}

/// The limit on the silence of a stream. It doubles whenever it is reached, so that a large message
/// still gets through a slow network, and returns to its base once a stream has proved healthy.
#[derive(Default)]
pub(crate) struct SilenceLimit {
    doublings: AtomicU32,
}

impl SilenceLimit {
    pub fn of(&self, base: Duration) -> Duration {
        base * (1 << self.doublings.load(Relaxed))
    }

    /// Fails if `step` takes longer than the limit, which then doubles.
    pub async fn apply<T>(&self, base: Duration, step: impl Future<Output = T>) -> Result<T> {
        let limit = self.of(base);
        timeout(limit, step).await.map_err(|_| {
            self.double();
            fell_silent(limit)
        })
    }

    pub fn double(&self) {
        self.doublings.store(DOUBLINGS_MAX.min(self.doublings.load(Relaxed) + 1), Relaxed);
    }

    pub fn reset(&self) {
        self.doublings.store(0, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::SilenceLimit;

    #[test]
    fn the_limit_doubles_up_to_eight_times_its_base_until_it_is_reset() {
        let (limit, second) = (SilenceLimit::default(), Duration::from_secs(1));
        for expected in [1, 2, 4, 8, 8] {
            assert_eq!(limit.of(second), expected * second);
            limit.double();
        }
        limit.reset();
        assert_eq!(limit.of(second), second);
    }
}
