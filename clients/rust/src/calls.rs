//! The calls of a session. They can be made from any task.

use std::future::Future;
use std::time::Duration;

use tokio::select;
use tokio::time::{Instant, sleep, timeout};

use crate::acl::apply_default;
use crate::backlog::Answer;
use crate::connection::tree;
use crate::session::ENDLESS;
use crate::silence::{ATTEMPT_MAX, SilenceLimit};
use crate::v1::pipeline_operation::Operation;
use crate::v1::pipeline_result::Result as Answered;
use crate::v1::{self, Consistency, RequestHeader};
use crate::{Connection, Error, Reason, Result, Session, Watch};

/// Pause before a failed call is retried. Its link is usually about to be found broken.
pub(crate) const CALL_PAUSE: Duration = Duration::from_millis(20);

/// The largest page of children that a server returns.
const CHILDREN_PAGE_SIZE: i32 = 10_000;

/// Defines calls of TreeService that use the Pipeline. They ignore the caller's header except for
/// the consistency.
macro_rules! calls {
    ($($(#[$doc:meta])* $visibility:vis fn $name:ident($request:ident) -> $response:ident: $variant:ident, $is_write:literal;)*) => {
        $($(#[$doc])*
        $visibility async fn $name(&self, mut request: v1::$request) -> Result<v1::$response> {
            let header = request.header.take().filter(|_| !$is_write).unwrap_or_default();
            match self.ask(Operation::$variant(request), $is_write, header.consistency()).await? {
                (Answered::$variant(mut response), header) => {
                    response.header = Some(header);
                    Ok(response)
                }
                _ => Err(Error::no_server("the server answered another operation")),
            }
        })*
    };
}

impl Session {
    calls! {
        /// Creates a node. The response has its path, with the number if it is sequential.
        pub fn create(CreateRequest) -> CreateResponse: Create, true;
        /// Returns a node's data and Stat. They are never older than the session has seen.
        pub fn get(GetRequest) -> GetResponse: Get, false;
        /// Replaces a node's data.
        pub fn set(SetRequest) -> SetResponse: Set, true;
        /// Deletes a node.
        pub fn delete(DeleteRequest) -> DeleteResponse: Delete, true;
        /// Returns one page of a node's children.
        pub fn list(ListRequest) -> ListResponse: List, false;
        /// Returns a node's ACL.
        pub fn get_acl(GetAclRequest) -> GetAclResponse: GetAcl, false;
        /// Replaces a node's ACL.
        pub fn set_acl(SetAclRequest) -> SetAclResponse: SetAcl, true;
        /// Runs a transaction, and reports every false compare in the response.
        pub(crate) fn transact_plainly(TransactRequest) -> TransactResponse: Transact, true;
        /// Makes later reads of the session see every write committed before it.
        pub fn sync(SyncRequest) -> SyncResponse: Sync, false;
    }

    /// Returns all children of a node at one revision, ordered by name. The timeout applies to each
    /// page, and limits how long the list is begun again if the servers forget that revision.
    pub async fn children(&self, mut request: v1::ListRequest) -> Result<Vec<v1::ListEntry>> {
        if request.page_size == 0 {
            request.page_size = CHILDREN_PAGE_SIZE;
        }
        let (began, is_whole_list) = (Instant::now(), request.page_token.is_empty());
        let mut entries = Vec::new();
        loop {
            let page = match self.list(request.clone()).await {
                Err(error) if error.reason == Reason::Compacted && is_whole_list => {
                    if began.elapsed() >= self.timeout {
                        return Err(Error::timeout(Some(error)));
                    }
                    entries.clear();
                    request.page_token.clear();
                    continue;
                }
                page => page?,
            };
            entries.extend(page.entries);
            if page.next_page_token.is_empty() {
                return Ok(entries);
            }
            request.page_token = page.next_page_token;
        }
    }

    /// Returns a subtree, each node before its children, and the revision at which it was read.
    pub async fn walk(&self, request: v1::WalkRequest) -> Result<(Vec<v1::WalkEntry>, i64)> {
        let consistency = request.header.map_or(0, |header| header.consistency);
        let (request, silence) = (&request, &SilenceLimit::default());
        self.call_on_each_link(|connection, header| async move {
            let header = Some(RequestHeader { consistency, ..header });
            let mut client = tree(&connection);
            let call = client.walk(v1::WalkRequest { header, ..request.clone() });
            let mut stream = silence.apply(ATTEMPT_MAX, call).await??.into_inner();
            let (mut entries, mut revision) = (Vec::new(), 0);
            while let Some(part) = silence.apply(ATTEMPT_MAX, stream.message()).await?? {
                self.received(part.header).await;
                entries.extend(part.entries);
                revision = part.revision;
            }
            Ok((entries, revision))
        })
        .await
    }

    /// Starts a watch. [`crate::watch_node`], [`crate::watch_children`] and
    /// [`crate::watch_subtree`] return targets for it. The first event is that of the next change,
    /// of the first one from `start_revision` on, or, with `send_initial`, of the first one after
    /// the state in [`Watch::initial`].
    ///
    /// From then on, a call returns only once the events that precede its response can be read from
    /// the watch. Targets with `once` fail with INVALID_ARGUMENT: drop the watch instead.
    pub async fn watch(&self, request: v1::WatchRequest) -> Result<Watch> {
        if request.targets.iter().any(|target| target.once) {
            return Err(Error::invalid("once is not supported: drop the watch instead"));
        }
        let session = self.pin().await?;
        let life = session.life();
        let started = Watch::start(&life.watches, request, life.header().min_revision);
        timeout(session.timeout, started).await.unwrap_or_else(|_| Err(Error::timeout(None)))
    }

    /// Watches one target, starting with its state.
    pub(crate) async fn watch_state(&self, target: v1::WatchTarget) -> Result<Watch> {
        let targets = vec![target];
        self.watch(v1::WatchRequest { targets, send_initial: true, ..Default::default() }).await
    }

    /// Runs `body` on the session's server, with a connection that adds the session's credentials
    /// and the deadline to each request, and a header that names the session. Repeats that until a
    /// server has answered. Use it for the rpcs of other services than TreeService, all of which
    /// can be repeated.
    ///
    /// At most 500 calls of a session can wait in Lock or Campaign. Further ones fail at once with
    /// OVERLOADED.
    ///
    /// Prefer [`Session::lock`] and [`Session::campaign`] to the bare rpcs. If such a call times out
    /// before its `wait_timeout_ms`, or its future is dropped, the session may keep its place, and
    /// be granted the lock later.
    pub async fn call<R, F>(&self, body: impl Fn(Connection, RequestHeader) -> F) -> Result<R>
    where
        F: Future<Output = Result<R>>,
    {
        self.pin().await?.repeat(false, body).await
    }

    /// As `call`, for the rpcs that this crate chooses. It repeats `body` as soon as the session has
    /// left its server, which may have fallen silent, and also after UNIMPLEMENTED.
    pub(crate) async fn call_on_each_link<R, F>(
        &self,
        body: impl Fn(Connection, RequestHeader) -> F,
    ) -> Result<R>
    where
        F: Future<Output = Result<R>>,
    {
        self.pin().await?.repeat(true, body).await
    }

    /// Returns once the events that precede a response are delivered. Later reads are not older.
    pub(crate) async fn received(&self, header: Option<v1::ResponseHeader>) {
        self.life().watches.precede(&header.unwrap_or_default()).await;
        self.life().heard(header);
    }

    async fn repeat<R, F>(
        &self,
        is_own: bool,
        body: impl Fn(Connection, RequestHeader) -> F,
    ) -> Result<R>
    where
        F: Future<Output = Result<R>>,
    {
        let deadline = (self.timeout < ENDLESS).then(|| Instant::now() + self.timeout);
        let signer = self.life().signer().for_call(deadline);
        let mut last = None;
        let answered = timeout(self.timeout, async {
            let mut turned = self.life().turned.subscribe();
            loop {
                turned.borrow_and_update();
                let Some(channel) = self.life().channel()? else {
                    let _ = turned.changed().await; // the session has the sender
                    continue;
                };
                let current = signer.clone().with_identities(self.life().signer().identities);
                let attempt = body(Connection::new(channel, current), self.life().header());
                let answer = select! {
                    answer = attempt => answer,
                    _ = turned.changed(), if is_own => continue,
                };
                match answer.map_err(|error| if is_own { error.of_own_call() } else { error }) {
                    Err(error) if signer.has_refused() => return Err(error),
                    // The server knows the call's deadline, so there is no time left for a retry.
                    Err(error) if error.reason == Reason::Timeout => return Err(error),
                    Err(error)
                        if matches!(error.reason, Reason::NoServer | Reason::SessionMoved)
                            || error.retriable() =>
                    {
                        last = Some(error);
                        sleep(CALL_PAUSE).await;
                    }
                    answer => return answer.inspect_err(|error| self.life().heard_error(error)),
                }
            }
        })
        .await;
        answered.unwrap_or_else(|_| Err(Error::timeout(self.life().problem().or(last))))
    }

    async fn ask(
        &self,
        mut operation: Operation,
        is_write: bool,
        consistency: Consistency,
    ) -> Result<Answer> {
        apply_default(&mut operation, &self.default_acl);
        let session = self.pin().await?;
        let mut asked = session.life().backlog.add(operation, is_write, consistency)?;
        let answer = match timeout(session.timeout, &mut asked.answer).await {
            Ok(answer) => answer.unwrap_or_else(|_| Err(Error::closed())),
            Err(_) => asked.give_up(),
        };
        answer.inspect_err(|error| session.life().heard_error(error))
    }
}
