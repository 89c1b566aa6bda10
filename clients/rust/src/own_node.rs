//! Checks a session's own ephemeral node over the Pipeline, while no watch reports its deletion.

use tokio::select;
use tokio::time::sleep;

use crate::life::Life;
use crate::transaction::equals;
use crate::v1::pipeline_operation::Operation;
use crate::v1::pipeline_result::Result as Answered;
use crate::v1::{CompareSubject, GetRequest, Reason, TransactRequest};
use crate::watches::STALL_INTERVAL;
use crate::{Error, Result};

/// A node of the session. One of the same path that was created at another revision is not it.
pub(crate) struct OwnNode<'a> {
    pub life: &'a Life,
    pub path: &'a str,
    pub create_revision: i64,
}

impl OwnNode<'_> {
    /// Asks until a server has answered. Fails with NO_NODE if the node is gone, and with the end
    /// of the session.
    pub async fn check(&self) -> Result<()> {
        let ask = async {
            loop {
                match self.exists().await {
                    Some(true) => return Ok(()),
                    Some(false) => return Err(self.deleted()),
                    None => sleep(STALL_INTERVAL).await,
                }
            }
        };
        select! {
            checked = ask => checked,
            end = self.life.ended() => Err(end),
        }
    }

    /// Checks the node twice a second, and returns why it is gone.
    pub async fn poll(&self) -> Error {
        loop {
            if let Err(why) = self.check().await {
                return why;
            }
            sleep(STALL_INTERVAL).await;
        }
    }

    /// As `poll`, but only while the watches of the session are behind.
    pub async fn poll_while_behind(&self) -> Error {
        loop {
            self.life.watches.fallen_behind().await;
            if let Err(why) = self.check().await {
                return why;
            }
            sleep(STALL_INTERVAL).await;
        }
    }

    pub fn deleted(&self) -> Error {
        Error::no_node(self.path, "was deleted")
    }

    /// Returns None if the server has not said.
    async fn exists(&self) -> Option<bool> {
        let get = GetRequest { path: self.path.into(), without_data: true, ..Default::default() };
        match self.life.backlog.probe(Operation::Get(get)).await.ok()? {
            Answered::Get(node) => Some(node.stat?.create_revision == self.create_revision),
            Answered::Error(error) if error.reason() == Reason::NoNode => Some(false),
            Answered::Error(error) if error.reason() == Reason::PermissionDenied => {
                self.exists_hidden().await
            }
            _ => None,
        }
    }

    /// A session may compare the Stat of its own node without the permission READ. That costs an
    /// entry in the servers' log, so a read is tried first.
    async fn exists_hidden(&self) -> Option<bool> {
        let compares =
            vec![equals(self.path, CompareSubject::CreateRevision, self.create_revision)];
        let compare = Operation::Transact(TransactRequest { compares, ..Default::default() });
        match self.life.backlog.probe(compare).await.ok()? {
            Answered::Transact(response) => Some(response.compared_true),
            Answered::Error(error) if error.reason() == Reason::PermissionDenied => Some(false),
            _ => None,
        }
    }
}
