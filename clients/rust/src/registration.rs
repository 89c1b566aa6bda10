use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tokio::select;
use tokio::sync::{oneshot, watch, Mutex};
use tokio::time::{sleep, timeout};

use crate::calls::ENDLESS;
use crate::successors::Succession;
use crate::transaction::equals;
use crate::v1::transact_operation::Operation;
use crate::v1::{CompareSubject, CreateRequest, EventKind, NodeKind, WatchTarget};
use crate::{watch_node, Error, Reason, Result, Session, Transaction};

/// Pause after the ensemble has refused the node, as for a quota or a missing permission.
const REFUSED_PAUSE: Duration = Duration::from_secs(1);

impl Session {
    /// Creates an ephemeral node, with its parents, that comes back after it is deleted or the
    /// session is lost. Fails with NODE_EXISTS if the path is taken.
    pub async fn register(
        &self,
        path: impl Into<String>,
        data: impl Into<Vec<u8>>,
    ) -> Result<Registration> {
        let wanted = Mutex::new(Wanted { data: data.into(), owners: Vec::new() });
        let keeper = Arc::new(Keeper { path: path.into(), wanted, status: Default::default() });
        let registration = Registration(keeper.clone());
        let (first, created) = oneshot::channel();
        tokio::spawn(keeper.run(Succession::new(self), first));
        match timeout(self.timeout, created).await {
            Ok(Ok(())) => Ok(registration),
            Ok(Err(_)) => Err(registration.error().unwrap_or_else(Error::closed)),
            Err(_) => Err(Error::timeout(registration.error())),
        }
    }
}

/// An ephemeral node that comes back by itself after it is deleted or its session is lost. If
/// another client has taken the path meanwhile, it waits until that node is gone. Dropping it
/// closes it in the background.
#[must_use = "dropping a registration deletes its node"]
pub struct Registration(Arc<Keeper>);

impl Registration {
    pub fn path(&self) -> &str {
        &self.0.path
    }

    /// Reports whether the node exists in a session that is alive, as far as this client knows.
    pub fn is_registered(&self) -> bool {
        let status = self.0.status.borrow();
        !status.closing && status.own.as_ref().is_some_and(|(by, _)| !by.life().has_ended())
    }

    /// Returns why the last attempt to bring the node back has failed, if it has.
    pub fn error(&self) -> Option<Error> {
        self.0.status.borrow().error.clone()
    }

    /// Replaces the data: of the node if it is registered, and of each later one.
    pub async fn set_data(&self, data: impl Into<Vec<u8>>) -> Result<()> {
        let data = data.into();
        let mut wanted = self.0.wanted.lock().await;
        if self.0.status.borrow().closing {
            return Err(Error { message: "the registration was closed".into(), ..Error::closed() });
        }
        self.0.if_own(|transaction| transaction.set(self.path(), data.clone())).await?;
        wanted.data = data;
        Ok(())
    }

    /// Deletes the node if it is this registration's own.
    pub async fn close(&self) -> Result<()> {
        self.0.status.send_modify(|status| status.closing = true);
        let mut changes = self.0.status.subscribe();
        let status = changes.wait_for(|status| status.closed.is_some()).await;
        status.ok().and_then(|status| status.closed.clone()).unwrap_or(Ok(()))
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.0.status.send_modify(|status| status.closing = true);
    }
}

struct Wanted {
    data: Vec<u8>,
    /// The sessions in which the node may have been created.
    owners: Vec<i64>,
}

#[derive(Default)]
struct Status {
    /// The session of the node, and its create_revision.
    own: Option<(Session, i64)>,
    error: Option<Error>,
    closing: bool,
    closed: Option<Result<()>>,
}

struct Keeper {
    path: String,
    /// Locked during each write, so that none is in doubt when the next begins.
    wanted: Mutex<Wanted>,
    status: watch::Sender<Status>,
}

impl Keeper {
    async fn run(self: Arc<Self>, sessions: Succession, first: oneshot::Sender<()>) {
        let mut first = Some(first);
        let closing = async {
            let _ = self.status.subscribe().wait_for(|status| status.closing).await;
            drop(self.wanted.lock().await);
        };
        select! {
            () = closing => {}
            Err(error) = self.live(sessions, &mut first) => self.status.send_modify(|status| {
                status.error = Some(error).filter(|error| error.reason != Reason::Closed);
                status.closing = true;
            }),
        }
        let deleted = self.if_own(|transaction| transaction.delete(&self.path)).await;
        self.status.send_modify(|status| (status.own, status.closed) = (None, Some(deleted)));
    }

    async fn live(
        &self,
        mut sessions: Succession,
        first: &mut Option<oneshot::Sender<()>>,
    ) -> Result<Infallible> {
        loop {
            let session = sessions.session().await?;
            let Err(error) = self.keep(&session, first).await;
            self.status.send_modify(|status| status.error = Some(error.clone()));
            sessions.recover(error).await?;
        }
    }

    /// Keeps the node in existence for as long as the session lasts.
    async fn keep(
        &self,
        session: &Session,
        first: &mut Option<oneshot::Sender<()>>,
    ) -> Result<Infallible> {
        if first.is_some() {
            // The attempt of a session that was lost meanwhile may have created the node.
            let earlier = self.earlier_owners(session).await.pop();
            self.create(session, earlier).await?;
            first.take().map(|first| first.send(()));
        }
        let target = WatchTarget { with_data: false, ..watch_node(&self.path) };
        let mut watch = session.watch_state(target).await?;
        let mut stat = watch.initial.first().and_then(|node| node.stat);
        loop {
            self.disown_unless(stat.map(|stat| stat.create_revision));
            match stat {
                None => self.restore(session, None).await?,
                Some(stat)
                    if self.earlier_owners(session).await.contains(&stat.ephemeral_owner) =>
                {
                    self.restore(session, Some(stat.ephemeral_owner)).await?;
                }
                Some(_) => {}
            }
            // Another client's node may have an ACL that hides its deletion.
            let patience = if self.status.borrow().own.is_some() { ENDLESS } else { REFUSED_PAUSE };
            let events = timeout(patience, watch.next_revisions()).await.ok().transpose()?;
            let last = events.and_then(|mut events| events.pop());
            stat = last.filter(|last| last.kind() != EventKind::Deleted).and_then(|last| last.stat);
        }
    }

    async fn earlier_owners(&self, session: &Session) -> Vec<i64> {
        let wanted = self.wanted.lock().await;
        wanted.owners.iter().copied().filter(|id| *id != session.id()).collect()
    }

    fn disown_unless(&self, create_revision: Option<i64>) {
        self.status.send_modify(|status| {
            status.own.take_if(|(_, own)| Some(*own) != create_revision);
        });
    }

    /// Returns when the path has a node: this registration's or another's.
    async fn restore(&self, session: &Session, owner: Option<i64>) -> Result<()> {
        while let Err(error) = self.create(session, owner).await {
            if error.is_recoverable() || error.reason == Reason::Closed {
                return Err(error);
            }
            let taken = error.reason == Reason::NodeExists;
            self.status.send_modify(|status| status.error = Some(error));
            if taken {
                break;
            }
            sleep(REFUSED_PAUSE).await;
        }
        Ok(())
    }

    /// Creates the node, in place of one that the session `owner` has left.
    async fn create(&self, session: &Session, owner: Option<i64>) -> Result<()> {
        let mut wanted = self.wanted.lock().await;
        if self.status.borrow().closing {
            return Err(Error::closed());
        }
        if !wanted.owners.contains(&session.id()) {
            wanted.owners.push(session.id());
        }
        let create = Operation::Create(CreateRequest {
            path: self.path.clone(),
            data: Some(wanted.data.clone()),
            kind: NodeKind::Ephemeral.into(),
            create_parents: true,
            ..Default::default()
        });
        let mut transaction = session.transaction();
        if let Some(owner) = owner {
            let left_over = equals(&self.path, CompareSubject::EphemeralOwner, owner);
            let replace = transaction.when(left_over).delete(&self.path).operation(create.clone());
            transaction = replace.otherwise();
        }
        let header = transaction.operation(create).commit().await?.header.unwrap_or_default();
        wanted.owners = vec![session.id()];
        let own = Some((session.clone(), header.revision));
        self.status.send_modify(|status| (status.own, status.error) = (own, None));
        Ok(())
    }

    async fn if_own(&self, operation: impl FnOnce(Transaction) -> Transaction) -> Result<()> {
        let Some((session, create_revision)) = self.status.borrow().own.clone() else {
            return Ok(());
        };
        let own = equals(&self.path, CompareSubject::CreateRevision, create_revision);
        match operation(session.transaction().when(own)).commit().await {
            // The node ends with its session.
            Err(error) if matches!(error.reason, Reason::SessionExpired | Reason::Closed) => Ok(()),
            written => written.map(drop),
        }
    }
}
