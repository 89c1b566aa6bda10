use std::convert::Infallible;
use std::future::pending;
use std::sync::Arc;

use tokio::select;
use tokio::sync::{Mutex, oneshot, watch};
use tokio::time::{sleep, timeout};

use crate::exit::ExitGuard;
use crate::own_node::OwnNode;
use crate::session::ENDLESS;
use crate::succession::Succession;
use crate::successors::REFUSED_PAUSE;
use crate::transaction::equals;
use crate::v1::transact_operation::Operation;
use crate::v1::{
    CompareSubject, CreateRequest, EventKind, GetRequest, NodeKind, Stat, TransactResponse,
    WatchTarget,
};
use crate::{Error, Reason, Result, Session, Transaction, runtime, watch_node};

/// A denial counts as final after this many renewals of the identities. One is not enough, because
/// that renewal may have begun before the password was changed.
const RENEWALS_BEFORE_WITHDRAWAL: u64 = 2;

impl Session {
    /// Creates an ephemeral node, with its parents, that comes back after it is deleted or the
    /// session is lost. Fails with NODE_EXISTS if the path is taken, unless by a lost predecessor
    /// of this session: that node is replaced.
    pub async fn register(
        &self,
        path: impl Into<String>,
        data: impl Into<Vec<u8>>,
    ) -> Result<Registration> {
        self.start_registration(path.into(), data.into(), false).await
    }

    /// Is the same as `register`, but waits without a time limit while the path is taken, as it is
    /// after a crash until the old session has expired. Dropping the future leaves nothing behind.
    pub async fn register_when_free(
        &self,
        path: impl Into<String>,
        data: impl Into<Vec<u8>>,
    ) -> Result<Registration> {
        self.with_timeout(ENDLESS).start_registration(path.into(), data.into(), true).await
    }

    async fn start_registration(
        &self,
        path: String,
        data: Vec<u8>,
        waits: bool,
    ) -> Result<Registration> {
        let sessions = Succession::new(self, format!("the registration of {path}"));
        let keeper =
            Arc::new(Keeper { path, waits, data: data.into(), status: Default::default() });
        let registration = Registration { keeper: keeper.clone(), _session: self.clone() };
        let (first, created) = oneshot::channel();
        runtime::spawn(keeper.run(sessions, first));
        match timeout(self.timeout, created).await {
            Ok(Ok(())) => Ok(registration),
            Ok(Err(_)) => Err(registration.error().unwrap_or_else(Error::closed)),
            Err(_) => Err(Error::timeout(registration.error())),
        }
    }
}

/// An ephemeral node that is created again after it is deleted or its session is lost. If another
/// client has taken the path meanwhile, the registration waits until that node is gone. If the
/// session is denied access, the registration deletes its node, and creates it again when access
/// returns. If the session's identities can change, the node is deleted only after fresh identities
/// were denied too. Dropping the registration closes it in the background.
#[must_use = "dropping a registration deletes its node"]
pub struct Registration {
    keeper: Arc<Keeper>,
    _session: Session,
}

impl Registration {
    pub fn path(&self) -> &str {
        &self.keeper.path
    }

    /// Reports whether the node exists in a session that is alive, as far as this client knows.
    pub fn is_registered(&self) -> bool {
        let status = self.keeper.status.borrow();
        !status.closing
            && !runtime::is_inherited()
            && status.is_present
            && status.own.as_ref().is_some_and(|(by, _)| by.life().is_alive())
    }

    /// Returns why the last attempt to watch the node or bring it back has failed, if it has.
    pub fn error(&self) -> Option<Error> {
        self.keeper.status.borrow().error.clone()
    }

    /// Replaces the data: of the node if it is registered, and of each later one.
    pub async fn set_data(&self, data: impl Into<Vec<u8>>) -> Result<()> {
        let data = data.into();
        let mut wanted = self.keeper.data.lock().await;
        if self.keeper.status.borrow().closing {
            return Err(Error { message: "the registration was closed".into(), ..Error::closed() });
        }
        let mut is_present = false;
        self.keeper.status.send_modify(|status| {
            is_present = status.is_present;
            status.is_stale |= !is_present;
        });
        if is_present {
            self.keeper.if_own(|transaction| transaction.set(self.path(), data.clone())).await?;
        }
        *wanted = data;
        Ok(())
    }

    /// Deletes the node if it is this registration's own. That of a lost session is left to expire.
    /// After an error, the deletion is repeated in the background.
    pub async fn close(&self) -> Result<()> {
        self.keeper.status.send_modify(|status| status.closing = true);
        let mut changes = self.keeper.status.subscribe();
        let status = changes.wait_for(|status| status.closed.is_some()).await;
        status.ok().and_then(|status| status.closed.clone()).unwrap_or(Ok(()))
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.keeper.status.send_modify(|status| {
            status.closing = true;
            status.exit_guard = status.closed.is_none().then(ExitGuard::new);
        });
    }
}

#[derive(Default)]
struct Status {
    /// The session and the create_revision of the node that it has created last. They are kept when
    /// the node seems gone, because an ACL may only hide it.
    own: Option<(Session, i64)>,
    /// Whether that node was there when the registration last looked.
    is_present: bool,
    /// Whether the data was replaced while that node could not be written.
    is_stale: bool,
    error: Option<Error>,
    closing: bool,
    closed: Option<Result<()>>,
    exit_guard: Option<ExitGuard>,
}

struct Keeper {
    path: String,
    /// The first create waits until the path is free, as the later ones do.
    waits: bool,
    /// Locked during each write, so that none is in doubt when the next begins.
    data: Mutex<Vec<u8>>,
    status: watch::Sender<Status>,
}

impl Keeper {
    async fn run(self: Arc<Self>, sessions: Succession, first: oneshot::Sender<()>) {
        let mut first = Some(first);
        let closing = async {
            let _ = self.status.subscribe().wait_for(|status| status.closing).await;
            drop(self.data.lock().await);
        };
        select! {
            () = closing => {}
            Err(error) = self.live(sessions, &mut first) => self.status.send_modify(|status| {
                status.error = Some(error).filter(|error| error.reason != Reason::Closed);
                status.closing = true;
            }),
        }
        let mut deleted = self.delete().await;
        self.status.send_modify(|status| {
            (status.closed, status.exit_guard) = (Some(deleted.clone()), None);
        });
        drop(first);
        // The session's heartbeats would keep the node alive. The end of the session ends this loop.
        while deleted.is_err() {
            sleep(REFUSED_PAUSE).await;
            deleted = self.delete().await;
        }
        self.status.send_modify(|status| status.own = None);
    }

    async fn live(
        &self,
        mut sessions: Succession,
        first: &mut Option<oneshot::Sender<()>>,
    ) -> Result<Infallible> {
        // A denial is final once the count of renewals reaches this value. None after the node was
        // deleted because of a denial.
        let mut final_from = None;
        loop {
            let renewals = sessions.renewals_count().unwrap_or(u64::MAX);
            let Err(error) = self.keep(&mut sessions, first).await;
            self.status.send_modify(|status| status.error = Some(error.clone()));
            if error.is_denial() {
                self.note_node(None);
                if !sessions.is_denied() {
                    let so_far = sessions.renewals_count().unwrap_or(0);
                    final_from = Some(so_far + RENEWALS_BEFORE_WITHDRAWAL);
                }
                if final_from.is_some_and(|count| renewals >= count) && self.delete().await.is_ok()
                {
                    final_from = None;
                }
            }
            sessions.recover(error, first.is_none()).await?;
        }
    }

    /// Keeps the node in existence for as long as the session and the watch last.
    async fn keep(
        &self,
        sessions: &mut Succession,
        first: &mut Option<oneshot::Sender<()>>,
    ) -> Result<Infallible> {
        let (session, sessions) = (&sessions.session().await?, &*sessions);
        sessions.record_owner();
        let left_by = |stat: Option<Stat>| {
            stat.map(|stat| stat.ephemeral_owner).filter(|id| sessions.is_earlier_owner(*id))
        };
        let settle = async |stat: Option<Stat>| {
            self.note_node(stat.map(|stat| stat.create_revision));
            match (stat, left_by(stat)) {
                (Some(own), _) if self.has_old_data() => {
                    self.restore(session, Some(own.ephemeral_owner)).await?;
                }
                (Some(_), None) => {}
                (_, owner) => self.restore(session, owner).await?,
            }
            sessions.note_access();
            Result::Ok(())
        };
        let target = WatchTarget { with_data: false, ..watch_node(&self.path) };
        loop {
            let mut watch = match session.watch_state(target.clone()).await {
                // A session may always watch its own node, so a hidden one is another's. Until a
                // watch is possible, each attempt to get one also tries to create the node.
                Err(error)
                    if error.is_hidden()
                        || error.reason == Reason::Overloaded && first.is_some() =>
                {
                    if first.is_some() {
                        self.create_first(session, None, first).await?;
                    } else {
                        settle(None).await?;
                    }
                    sleep(REFUSED_PAUSE).await;
                    continue;
                }
                // The server has no room for the watch, so each attempt to get it also reads the
                // node, and restores it if necessary.
                Err(error) if error.is_refusal() && first.is_none() => {
                    settle(self.read(session).await?).await?;
                    return Err(error);
                }
                watch => watch?,
            };
            let stat = watch.initial.first().and_then(|node| node.stat);
            if first.is_some() {
                self.create_first(session, left_by(stat), first).await?;
            } else {
                // The initial state has the session's own node even if it is unreadable. Such a
                // node is replaced, because its ACL may name an earlier password.
                settle(if stat.is_some() { self.read(session).await? } else { None }).await?;
                self.status.send_modify(|status| drop(status.error.take_if(|_| status.is_present)));
            }
            loop {
                let events = select! {
                    events = watch.next_revisions() => events,
                    // The create is applied at once, but its answer waits for the watch's events.
                    () = self.deleted_unseen() => {
                        settle(None).await?;
                        continue;
                    }
                };
                let last = match events {
                    Err(error) if error.is_hidden() => break,
                    events => events?.pop().filter(|last| last.kind() != EventKind::Deleted),
                };
                let stat = last.and_then(|last| last.stat);
                if first.is_some() {
                    self.create_first(session, left_by(stat), first).await?;
                } else {
                    settle(stat).await?;
                }
            }
        }
    }

    /// Returns if the node is found to be gone while its watch is behind.
    async fn deleted_unseen(&self) {
        let own = {
            let status = self.status.borrow();
            status.own.clone().filter(|_| status.is_present)
        };
        let Some((session, create_revision)) = own else { return pending().await };
        OwnNode { life: &session.life(), path: &self.path, create_revision }
            .poll_while_behind()
            .await;
    }

    /// Tries to create the first node, and tells `first` if that succeeds. A path that is taken is
    /// an error unless the registration waits.
    async fn create_first(
        &self,
        session: &Session,
        owner: Option<i64>,
        first: &mut Option<oneshot::Sender<()>>,
    ) -> Result<()> {
        match self.create(session, owner).await {
            Err(error) if self.waits && error.reason == Reason::NodeExists => Ok(()),
            created => {
                created?;
                first.take().map(|first| first.send(()));
                Ok(())
            }
        }
    }

    /// Returns the node's Stat, or None if it is missing or the session may not read it.
    async fn read(&self, session: &Session) -> Result<Option<Stat>> {
        let path = self.path.clone();
        match session.get(GetRequest { path, without_data: true, ..Default::default() }).await {
            Err(error) if matches!(error.reason, Reason::NoNode | Reason::PermissionDenied) => {
                Ok(None)
            }
            node => Ok(node?.stat),
        }
    }

    /// Notes which node the path has.
    fn note_node(&self, create_revision: Option<i64>) {
        self.status.send_modify(|status| {
            status.is_present =
                status.own.as_ref().is_some_and(|own| Some(own.1) == create_revision);
        });
    }

    fn has_old_data(&self) -> bool {
        let status = self.status.borrow();
        status.is_present && status.is_stale
    }

    /// Returns when the path has a node: this registration's or another's.
    async fn restore(&self, session: &Session, owner: Option<i64>) -> Result<()> {
        while let Err(error) = self.create(session, owner).await {
            if error.is_recoverable() || error.is_denial() || error.reason == Reason::Closed {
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
        let data = self.data.lock().await;
        if self.status.borrow().closing {
            return Err(Error::closed());
        }
        let create = Operation::Create(CreateRequest {
            path: self.path.clone(),
            data: Some(data.clone()),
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
        let response = match transaction.operation(create.clone()).commit().await {
            Err(taken) if taken.reason == Reason::NodeExists => {
                self.replace_hidden(session, create).await?.ok_or(taken)?
            }
            response => response?,
        };
        let own = Some((session.clone(), response.header.unwrap_or_default().revision));
        self.status.send_modify(|status| {
            (status.own, status.is_present, status.is_stale, status.error) =
                (own, true, false, None)
        });
        Ok(())
    }

    /// Replaces the node that it has created in this session, whose ACL may name an earlier
    /// password. Returns None if the path does not have that node.
    async fn replace_hidden(
        &self,
        session: &Session,
        create: Operation,
    ) -> Result<Option<TransactResponse>> {
        let own = self.status.borrow().own.clone();
        let own = own.filter(|(by, _)| Arc::ptr_eq(&by.life(), &session.life()));
        let Some((_, create_revision)) = own else {
            return Ok(None);
        };
        let is_own = equals(&self.path, CompareSubject::CreateRevision, create_revision);
        let replace = session.transaction().when(is_own).delete(&self.path).operation(create);
        match replace.commit_plainly().await {
            // A session may always compare its own node, so a denial means that the node is another
            // client's.
            Err(error) if error.reason == Reason::PermissionDenied => Ok(None),
            Ok(response) if !response.compared_true => {
                self.status.send_modify(|status| status.own = None);
                Ok(None)
            }
            replaced => replaced.map(Some),
        }
    }

    /// Deletes the node if it is this registration's own. A session may do that without any access,
    /// so PERMISSION_DENIED means that the node is gone.
    async fn delete(&self) -> Result<()> {
        self.note_node(None);
        match self.if_own(|transaction| transaction.delete(&self.path)).await {
            Err(error) if error.reason == Reason::PermissionDenied => Ok(()),
            deleted => deleted,
        }
    }

    async fn if_own(&self, operation: impl FnOnce(Transaction) -> Transaction) -> Result<()> {
        let Some((session, create_revision)) = self.status.borrow().own.clone() else {
            return Ok(());
        };
        let own = equals(&self.path, CompareSubject::CreateRevision, create_revision);
        match operation(session.transaction().when(own)).commit_plainly().await {
            // The node ends with its session.
            Err(error) if matches!(error.reason, Reason::SessionExpired | Reason::Closed) => Ok(()),
            written => written.map(drop),
        }
    }
}
