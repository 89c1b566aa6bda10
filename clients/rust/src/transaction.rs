use crate::v1::transact_operation::Operation;
use crate::v1::{self, Compare, CompareRelation, CompareSubject};
use crate::{Error, Reason, Result, Session};

/// Returns the condition that a number of a node has a value.
pub(crate) fn equals(path: impl Into<String>, subject: CompareSubject, number: i64) -> Compare {
    let relation = CompareRelation::Equal.into();
    Compare { path: path.into(), subject: subject.into(), relation, number, data: None }
}

/// Builds a transaction. If all conditions hold, it applies the operations before
/// [`otherwise`](Self::otherwise), and else those after it. If an operation fails, none is applied,
/// and the error's metadata has `branch` and `failed_operation`.
#[must_use = "a transaction does nothing until it is committed"]
pub struct Transaction {
    session: Session,
    request: v1::TransactRequest,
    in_else: bool,
}

impl Session {
    /// Returns a builder for a transaction.
    pub fn transaction(&self) -> Transaction {
        Transaction { session: self.clone(), request: Default::default(), in_else: false }
    }
}

impl Transaction {
    /// Adds a condition, such as [`crate::Lock::guard`].
    pub fn when(mut self, compare: Compare) -> Self {
        self.request.compares.push(compare);
        self
    }

    pub fn when_exists(self, path: impl Into<String>) -> Self {
        self.when(equals(path, CompareSubject::Exists, 1))
    }

    pub fn when_absent(self, path: impl Into<String>) -> Self {
        self.when(equals(path, CompareSubject::Exists, 0))
    }

    pub fn when_version(self, path: impl Into<String>, version: i64) -> Self {
        self.when(equals(path, CompareSubject::Version, version))
    }

    pub fn when_data(self, path: impl Into<String>, data: impl Into<Vec<u8>>) -> Self {
        self.when(Compare { data: Some(data.into()), ..equals(path, CompareSubject::Data, 0) })
    }

    /// The operations that follow run if a condition does not hold.
    pub fn otherwise(self) -> Self {
        Self { in_else: true, ..self }
    }

    /// Creates a persistent node. [`operation`](Self::operation) takes any other request.
    pub fn create(self, path: impl Into<String>, data: impl Into<Vec<u8>>) -> Self {
        let (path, data) = (path.into(), Some(data.into()));
        self.operation(Operation::Create(v1::CreateRequest { path, data, ..Default::default() }))
    }

    pub fn set(self, path: impl Into<String>, data: impl Into<Vec<u8>>) -> Self {
        let (path, data) = (path.into(), Some(data.into()));
        self.operation(Operation::Set(v1::SetRequest { path, data, ..Default::default() }))
    }

    pub fn delete(self, path: impl Into<String>) -> Self {
        let path = path.into();
        self.operation(Operation::Delete(v1::DeleteRequest { path, ..Default::default() }))
    }

    /// Fails the transaction unless the node exists, with the expected version.
    pub fn check(self, path: impl Into<String>, expected_version: Option<i64>) -> Self {
        self.operation(Operation::Check(v1::CheckOperation { path: path.into(), expected_version }))
    }

    pub fn get(self, path: impl Into<String>) -> Self {
        self.operation(Operation::Get(v1::GetRequest { path: path.into(), ..Default::default() }))
    }

    pub fn operation(mut self, operation: Operation) -> Self {
        let v1::TransactRequest { then_operations, else_operations, .. } = &mut self.request;
        let branch = if self.in_else { else_operations } else { then_operations };
        branch.push(v1::TransactOperation { operation: Some(operation) });
        self
    }

    /// Runs the transaction. `compared_true` of the response tells which operations ran.
    pub async fn commit(self) -> Result<v1::TransactResponse> {
        self.session.transact(self.request).await
    }

    /// Is the same as `commit`, but fails with COMPARE_FAILED if a condition does not hold. The
    /// operations after `otherwise` have then been applied.
    pub async fn commit_or_fail(self) -> Result<v1::TransactResponse> {
        let response = self.commit().await?;
        if response.compared_true {
            return Ok(response);
        }
        let message = "a condition of the transaction does not hold";
        Err(Error::new(Reason::CompareFailed, tonic::Code::FailedPrecondition, message))
    }
}
