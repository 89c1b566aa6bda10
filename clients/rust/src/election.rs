use std::convert::Infallible;
use std::future::{Future, IntoFuture};
use std::ops::Deref;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::select;
use tokio::sync::{broadcast, watch};
use tokio::time::Instant;
use tokio_stream::wrappers::BroadcastStream;
use tokio_stream::{Stream, StreamExt};

use crate::claim::Service;
use crate::connection::next;
use crate::life::Life;
use crate::silence::bounded;
use crate::succession::Succession;
use crate::v1::election_service_client::ElectionServiceClient;
use crate::v1::{
    ElectionLeader, LeaderRequest, ObserveRequest, ObserveResponse, RequestHeader, ResponseHeader,
};
use crate::{Acquire, Error, Lock, Reason, Result, Session, runtime};

const UNREAD_LEADERS_MAX: usize = 256;
/// The time in which a stream that replaces a healthy one must answer.
const REPLACEMENT_MAX: Duration = Duration::from_secs(1);

type Observed = Result<Option<ElectionLeader>>;

impl Session {
    /// Enters an election. Awaiting the result returns when this candidate is the leader.
    pub fn campaign(&self, path: impl Into<String>, data: impl Into<Vec<u8>>) -> Campaign {
        let mut acquire = self.lock(path).data(data);
        acquire.service = Service::Election;
        Campaign(acquire)
    }

    /// Returns the leader of an election, if there is one.
    pub async fn leader(&self, path: impl Into<String>) -> Result<Option<ElectionLeader>> {
        let name = &path.into();
        self.call_on_each_link(|connection, header| async move {
            let request = LeaderRequest { header: Some(header), name: name.clone() };
            let answer = ElectionServiceClient::new(connection).leader(request).await?.into_inner();
            self.received(answer.header).await;
            Ok(answer.leader)
        })
        .await
    }

    /// Observes an election, also after the session is lost, until either is closed.
    pub fn observe(&self, path: impl Into<String>) -> Observer {
        let (sender, leaders) = broadcast::channel(UNREAD_LEADERS_MAX);
        let name = path.into();
        let sessions = Succession::new(self, format!("the observer of {name}"));
        let denial = sessions.denial();
        let (source, followed) = watch::channel(None);
        runtime::spawn(async move {
            select! {
                Err(error) = follow(sessions, &name, &sender, &source) => if error.reason != Reason::Closed {
                    let _ = sender.send(Err(error));
                },
                () = sender.closed() => {}
            }
        });
        Observer { leaders: leaders.into(), denial, source: followed, _session: self.clone() }
    }
}

/// A candidacy, which waits without a time limit by default. Dropping its future withdraws it.
#[must_use = "it does nothing until it is awaited"]
pub struct Campaign(Acquire);

impl Campaign {
    /// Limits the wait, with the errors of [`Acquire::timeout`]. Zero: tries once.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self(self.0.timeout(timeout))
    }
}

impl IntoFuture for Campaign {
    type Output = Result<Leadership>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move { self.0.await.map(Leadership) })
    }
}

/// The leadership of an election, with the methods of a [`Lock`]. Dropping it resigns.
#[must_use = "dropping a leadership resigns"]
pub struct Leadership(Lock);

impl Leadership {
    /// Replaces the data that others see of the leader. Fails with NO_NODE if it leads no more.
    pub async fn proclaim(&self, data: impl Into<Vec<u8>>) -> Result<()> {
        let path = self.ownership_path();
        let set = self.session.transaction().when(self.guard()).set(path, data);
        if set.commit_plainly().await?.compared_true {
            return Ok(());
        }
        Err(Error::no_node(path, "was deleted: the leadership has ended"))
    }

    /// The same as [`Lock::release`].
    pub async fn resign(&self) -> Result<()> {
        self.release().await
    }
}

impl Deref for Leadership {
    type Target = Lock;

    fn deref(&self) -> &Lock {
        &self.0
    }
}

/// The stream that has answered an observer last.
struct Source {
    life: Arc<Life>,
    /// When it was given up to be replaced. None: it is open.
    left_at: Option<Instant>,
}

/// Marks the source as given up when its attempt is dropped.
struct Attempt<'a>(&'a watch::Sender<Option<Source>>);

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        self.0.send_modify(|source| {
            if let Some(source) = source {
                source.left_at.get_or_insert_with(Instant::now);
            }
        });
    }
}

/// Delivers the leader of an election, and then each change: another leader, new data, or none.
/// Keeps the latest 256 unread changes.
pub struct Observer {
    leaders: BroadcastStream<Observed>,
    denial: watch::Receiver<Option<Error>>,
    source: watch::Receiver<Option<Source>>,
    _session: Session,
}

impl Observer {
    /// Returns None after the session was closed. An error is the last item. Cancel safe.
    pub async fn next(&mut self) -> Option<Result<Option<ElectionLeader>>> {
        StreamExt::next(self).await
    }

    /// Reports whether the last leader may be out of date: the observer has no stream to a server,
    /// its session is suspended or lost, or it has ended.
    pub fn is_stale(&self) -> bool {
        self.source.borrow().as_ref().is_none_or(|Source { life, left_at }| {
            life.is_behind() || left_at.is_some_and(|at| at.elapsed() > REPLACEMENT_MAX)
        })
    }

    /// Returns PERMISSION_DENIED or UNAUTHENTICATED while the observer is shut out. It keeps
    /// trying, and goes on when it has access again.
    pub fn error(&self) -> Option<Error> {
        self.denial.borrow().clone()
    }
}

impl Stream for Observer {
    type Item = Result<Option<ElectionLeader>>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        loop {
            // Errors of the channel are skipped, because they only say that unread changes were
            // dropped.
            if let Ok(next) = ready!(Pin::new(&mut self.leaders).poll_next(context)).transpose() {
                return Poll::Ready(next);
            }
        }
    }
}

async fn follow(
    mut sessions: Succession,
    name: &str,
    leaders: &broadcast::Sender<Observed>,
    source: &watch::Sender<Option<Source>>,
) -> Result<Infallible> {
    let last = Mutex::new(None::<ObserveResponse>);
    let tell = &|response: ObserveResponse| {
        let now = response.header.unwrap_or_default();
        let precedes = |last: ResponseHeader| {
            last.cluster_id != now.cluster_id || last.revision <= now.revision
        };
        let mut last = last.lock().unwrap();
        if last.as_ref().and_then(|last| last.header).is_none_or(precedes) {
            if last.as_ref().is_none_or(|last| last.leader != response.leader) {
                // The send fails only if the observer was dropped.
                let _ = leaders.send(Ok(response.leader.clone()));
            }
            *last = Some(response);
        }
    };
    loop {
        let Err(error) = read_leaders(&mut sessions, name, tell, source).await;
        let has_opened = last.lock().unwrap().is_some();
        sessions.recover(error, has_opened).await?;
    }
}

/// Passes each response to `tell`, for as long as one session lasts and no server refuses.
async fn read_leaders(
    sessions: &mut Succession,
    name: &str,
    tell: &impl Fn(ObserveResponse),
    source: &watch::Sender<Option<Source>>,
) -> Result<Infallible> {
    let (session, sessions) = (&sessions.session().await?, &*sessions);
    let read = |connection, header| async move {
        // The session id is left out, because no reply has to be ordered after this stream's
        // messages.
        let header = Some(RequestHeader { session_id: 0, ..header });
        let request = ObserveRequest { header, name: name.into() };
        let mut client = ElectionServiceClient::new(connection);
        let mut stream = client.observe(request).await?.into_inner();
        loop {
            let response = next(&mut stream).await?;
            session.life().heard(response.header);
            sessions.note_access();
            source.send_replace(Some(Source { life: session.life(), left_at: None }));
            tell(response);
        }
    };
    // OVERLOADED is returned as a result instead of an error, because `call_on_each_link` would
    // retry it too soon.
    let attempt = |connection, header| async move {
        let _attempt = Attempt(source);
        let reading = async {
            let failed: Result<Infallible> = read(connection, header).await;
            source.send_replace(None);
            failed
        };
        let Err(error) = bounded(reading).await;
        if error.reason == Reason::Overloaded {
            return Ok(error);
        }
        Err(error)
    };
    let _permit = session.life().signer().waiting_permit()?;
    Err(session.call_on_each_link(attempt).await?)
}
