//! The calls on one node, with plain arguments in place of requests.

use std::future::{Future, IntoFuture};
use std::pin::Pin;
use std::time::Duration;

use crate::v1::transact_operation::Operation;
use crate::v1::transact_result::Result as Applied;
use crate::v1::{self, NodeKind, Stat};
use crate::{Error, Reason, Result, Session, Watch, watch_children, watch_node, watch_subtree};

impl Session {
    /// Returns the calls on a node, which need not exist: `session.node("/a").set("x").await?`.
    pub fn node(&self, path: impl Into<String>) -> Node {
        Node { session: self.clone(), path: path.into(), header: None }
    }
}

/// A path in a session. It keeps nothing of the node: each method is a call.
#[derive(Clone)]
pub struct Node {
    session: Session,
    path: String,
    header: Option<v1::RequestHeader>,
}

impl Node {
    pub fn path(&self) -> &str {
        &self.path
    }

    /// Makes `get`, `exists` and `children` see every write committed before them.
    #[must_use]
    pub fn linearizable(mut self) -> Self {
        self.header.get_or_insert_default().set_consistency(v1::Consistency::Linearizable);
        self
    }

    /// Creates the node and returns its path: `node.create("x").await?`, or with options, as in
    /// `node.create("x").ephemeral().with_parents().await?`.
    pub fn create(&self, data: impl Into<Vec<u8>>) -> Create {
        let (path, data) = (self.path.clone(), Some(data.into()));
        let request = v1::CreateRequest { path, data, ..Default::default() };
        Create { session: self.session.clone(), request }
    }

    /// Returns the data and the Stat. Null data is empty.
    pub async fn get(&self) -> Result<(Vec<u8>, Stat)> {
        self.read(false).await
    }

    /// Returns the Stat, or None if there is no such node.
    pub async fn exists(&self) -> Result<Option<Stat>> {
        match self.read(true).await {
            Err(error) if error.reason == Reason::NoNode => Ok(None),
            node => node.map(|(_, stat)| Some(stat)),
        }
    }

    /// Returns the names of all children, in order.
    pub async fn children(&self) -> Result<Vec<String>> {
        let (header, path) = (self.header, self.path.clone());
        let request = v1::ListRequest { header, path, ..Default::default() };
        Ok(self.session.children(request).await?.into_iter().map(|child| child.name).collect())
    }

    /// Replaces the data, and returns the new Stat.
    pub async fn set(&self, data: impl Into<Vec<u8>>) -> Result<Stat> {
        self.write(data.into(), None).await
    }

    /// Is the same as `set`, but fails with BAD_VERSION unless the node has this version.
    pub async fn set_if_version(&self, data: impl Into<Vec<u8>>, version: i64) -> Result<Stat> {
        self.write(data.into(), Some(version)).await
    }

    /// Replaces the data, or creates a persistent node with its missing parents, in one atomic
    /// step. Returns the new Stat.
    pub async fn put(&self, data: impl Into<Vec<u8>>) -> Result<Stat> {
        // A create without a path takes the path and the data of the set, so the data is sent once.
        let create = v1::CreateRequest { create_parents: true, ..Default::default() };
        let set = self.session.transaction().when_exists(&self.path).set(&self.path, data);
        let written = set.otherwise().operation(Operation::Create(create)).commit().await;
        match written.map_err(without_transaction)?.results.pop().and_then(|last| last.result) {
            Some(Applied::Set(set)) => Ok(set.stat.unwrap_or_default()),
            Some(Applied::Create(created)) => Ok(created.stat.unwrap_or_default()),
            _ => Err(Error::no_server("the server answered another operation")),
        }
    }

    pub async fn delete(&self) -> Result<()> {
        self.remove(None, false).await
    }

    /// Is the same as `delete`, but fails with BAD_VERSION unless the node has this version.
    pub async fn delete_if_version(&self, version: i64) -> Result<()> {
        self.remove(Some(version), false).await
    }

    /// Deletes the node with its descendants, at most 10,000 nodes.
    pub async fn delete_subtree(&self) -> Result<()> {
        self.remove(None, true).await
    }

    /// Watches all later changes of the node.
    pub async fn watch(&self) -> Result<Watch> {
        self.start_watch(watch_node(&self.path)).await
    }

    /// Watches the creation and deletion of its direct children.
    pub async fn watch_children(&self) -> Result<Watch> {
        self.start_watch(watch_children(&self.path)).await
    }

    /// Watches all later changes of the node and its descendants.
    pub async fn watch_subtree(&self) -> Result<Watch> {
        self.start_watch(watch_subtree(&self.path)).await
    }

    async fn read(&self, without_data: bool) -> Result<(Vec<u8>, Stat)> {
        let request = v1::GetRequest { header: self.header, path: self.path.clone(), without_data };
        let node = self.session.get(request).await?;
        Ok((node.data.unwrap_or_default(), node.stat.unwrap_or_default()))
    }

    async fn write(&self, data: Vec<u8>, expected_version: Option<i64>) -> Result<Stat> {
        let (path, data) = (self.path.clone(), Some(data));
        let request = v1::SetRequest { header: None, path, data, expected_version };
        Ok(self.session.set(request).await?.stat.unwrap_or_default())
    }

    async fn remove(&self, expected_version: Option<i64>, recursive: bool) -> Result<()> {
        let path = self.path.clone();
        let request = v1::DeleteRequest { header: None, path, expected_version, recursive };
        self.session.delete(request).await.map(drop)
    }

    async fn start_watch(&self, target: v1::WatchTarget) -> Result<Watch> {
        self.session.watch(v1::WatchRequest { targets: vec![target], ..Default::default() }).await
    }
}

/// Returns the error of a transaction's only operation as that of a plain call.
fn without_transaction(mut error: Error) -> Error {
    error.metadata.retain(|name, _| name != "branch" && name != "failed_operation");
    error
}

/// A request for a new node, which is persistent by default.
#[must_use = "it does nothing until it is awaited"]
pub struct Create {
    session: Session,
    request: v1::CreateRequest,
}

impl Create {
    /// The node is deleted when the session ends.
    pub fn ephemeral(mut self) -> Self {
        self.request.set_kind(NodeKind::Ephemeral);
        self
    }

    /// The node is deleted some time after its last child.
    pub fn container(mut self) -> Self {
        self.request.set_kind(NodeKind::Container);
        self
    }

    /// The node is deleted after this long without children or changes.
    pub fn ttl(mut self, ttl: Duration) -> Self {
        self.request.set_kind(NodeKind::Ttl);
        self.request.ttl_ms = ttl.as_millis().try_into().unwrap_or(i64::MAX);
        self
    }

    /// Appends a rising number to the path.
    pub fn sequential(mut self) -> Self {
        self.request.sequential = true;
        self
    }

    /// Also creates the ancestors that are missing.
    pub fn with_parents(mut self) -> Self {
        self.request.create_parents = true;
        self
    }

    /// Leaves a node that exists as it is, instead of failing with NODE_EXISTS.
    pub fn if_not_exists(mut self) -> Self {
        self.request.if_not_exists = true;
        self
    }

    /// Sets the node's ACL. See [`crate::parse_acl`].
    pub fn acl(mut self, acl: Vec<v1::AclEntry>) -> Self {
        self.request.acl = acl;
        self
    }
}

impl IntoFuture for Create {
    type Output = Result<String>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move { Ok(self.session.create(self.request).await?.path) })
    }
}
