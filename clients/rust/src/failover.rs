//! Keeps a session attached to a server, and moves it to the next one when its link fails.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::select;
use tokio::time::{sleep, timeout, Instant};
use tonic::transport::Channel;

use crate::life::{Event, Life};
use crate::link::Link;
use crate::v1::namespace_service_client::NamespaceServiceClient;
use crate::{v1, Connection, Error, Reason, Result};

/// Backoff after a round in which no endpoint was usable.
const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(500);
/// A link that lasted at least this long resets the backoff.
const LINK_GOOD: Duration = Duration::from_secs(1);

/// Connects the session and keeps it connected until it ends.
pub(crate) async fn run(life: Arc<Life>) {
    let mut search = Search::new(life.options.addresses().map(String::from).collect());
    let end = select! {
        error = live(&life, &mut search) => Some(error),
        () = life.unheard() => None,
        () = life.closing.notified() => Some(Error::closed()),
    };
    let connected = life.event().is_some();
    life.finish(match end {
        Some(error) if error.reason == Reason::Closed || !connected => error,
        Some(error) => Error::lost(error.to_string()),
        None if connected => {
            let within = life.timeout();
            Error::lost(format!("no server confirmed the session within {within:?}: {search}"))
        }
        None => {
            let within = life.options.connect_timeout;
            Error::no_server(format!("no session within {within:?}: {search}"))
        }
    });
}

/// Keeps the session connected. Returns the first error that another server would return, too.
async fn live(life: &Life, search: &mut Search) -> Error {
    loop {
        let error = match attach(life, search).await {
            Ok(link) => {
                let began = Instant::now();
                life.backlog.rewind();
                life.turn(Some(link.channel.clone()));
                let error = link.serve().await;
                life.turn(None);
                if began.elapsed() > LINK_GOOD {
                    search.rest();
                }
                if !error.is_final() {
                    life.emit(Event::Suspended);
                }
                error
            }
            Err(error) => error,
        };
        if error.is_final() || life.id() == 0 && search.too_old.len() == search.endpoints.len() {
            return error;
        }
        search.leave(error).await;
    }
}

async fn attach<'a>(life: &'a Life, search: &mut Search) -> Result<Link<'a>> {
    let patience = life.options.attempt_timeout;
    timeout(patience, async {
        let channel = life.options.transport(search.endpoint())?.connect().await?;
        if life.options.root().is_some() && !knows_roots(life, channel.clone()).await? {
            search.too_old.insert(search.at);
            return Err(Error::outdated("the root"));
        }
        if life.id() == 0 {
            life.open(Connection::new(channel.clone(), life.signer())).await?;
        }
        let sent = Instant::now();
        let link = Link::attach(life, channel).await?;
        life.renew(sent + life.timeout());
        Ok(link)
    })
    .await
    .unwrap_or_else(|_| {
        let message = format!("took the connection, and did not answer within {patience:?}");
        Err(Error::no_server(message))
    })
}

/// Returns false for an older server, which would ignore the root.
async fn knows_roots(life: &Life, channel: Channel) -> Result<bool> {
    let mut client = NamespaceServiceClient::new(Connection::new(channel, life.signer()));
    match client.get_root(v1::GetRootRequest::default()).await.map_err(Error::from) {
        Err(error) if error.reason == Reason::Unimplemented => Ok(false),
        answer => answer.map(|_| true),
    }
}

/// Tries the endpoints in turn, and remembers what was wrong with each.
struct Search {
    endpoints: Vec<String>,
    at: usize,
    tried: usize,
    pause: Duration,
    failures: HashMap<String, Error>,
    /// The indexes of the endpoints that know no roots.
    too_old: HashSet<usize>,
}

impl Search {
    fn new(endpoints: Vec<String>) -> Self {
        let (failures, too_old) = Default::default();
        Self { endpoints, at: 0, tried: 0, pause: PAUSE_MIN, failures, too_old }
    }

    fn endpoint(&self) -> &str {
        &self.endpoints[self.at]
    }

    /// Forgets the failures, and resets the backoff.
    fn rest(&mut self) {
        self.tried = 0;
        self.pause = PAUSE_MIN;
        self.failures.clear();
    }

    /// Moves to the next endpoint. Pauses after a round without a usable one.
    async fn leave(&mut self, error: Error) {
        self.failures.insert(self.endpoint().to_owned(), error);
        self.at = (self.at + 1) % self.endpoints.len();
        self.tried += 1;
        if self.tried.is_multiple_of(self.endpoints.len()) {
            sleep(self.pause).await;
            self.pause = PAUSE_MAX.min(2 * self.pause);
        }
    }
}

impl std::fmt::Display for Search {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let failed = |endpoint: &String| match self.failures.get(endpoint) {
            Some(error) if error.reason == Reason::NoServer => {
                Some(format!("{endpoint}: {}", error.message))
            }
            Some(error) => Some(format!("{endpoint}: {error}")),
            None if endpoint == self.endpoint() => {
                Some(format!("{endpoint}: has not answered yet"))
            }
            None => None,
        };
        let why: Vec<_> = self.endpoints.iter().filter_map(failed).collect();
        to.write_str(&why.join("; "))
    }
}
