use tokio::time::Instant;

use crate::v1::transact_operation::Operation;
use crate::v1::{self, Compare, CompareRelation, CompareSubject};
use crate::{Error, Result, Session};

/// Returns the condition that a number of a node has a value.
pub(crate) fn equals(path: impl Into<String>, subject: CompareSubject, number: i64) -> Compare {
    let relation = CompareRelation::Equal.into();
    Compare { path: path.into(), subject: subject.into(), relation, number, data: None }
}

/// Reports whether a condition has the form of [`crate::Lock::guard`].
fn is_guard(compare: &Compare) -> bool {
    compare.subject() == CompareSubject::CreateRevision
        && compare.relation() == CompareRelation::Equal
        && compare.number > 0
        && compare.path.rsplit_once('/').is_some_and(|(_, name)| name.starts_with("session-"))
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

    /// Runs `then_operations` if all compares are true, and else `else_operations`. If an operation
    /// fails, none of them takes effect. Fails with COMPARE_FAILED if a lock's guard is false and
    /// there are no `else_operations`. Any other false compare is reported in the response.
    pub async fn transact(&self, request: v1::TransactRequest) -> Result<v1::TransactResponse> {
        let guards: Vec<_> = request.compares.iter().filter(|one| is_guard(one)).cloned().collect();
        let is_guarded = !guards.is_empty() && request.else_operations.is_empty();
        let has_other_compares = guards.len() < request.compares.len();
        let began = Instant::now();
        let response = self.transact_plainly(request).await?;
        if response.compared_true || !is_guarded {
            return Ok(response);
        }
        // The response does not say which compare was false. A guard never becomes true again, so
        // one that is true afterwards was true in the transaction.
        if has_other_compares {
            let session = self.with_timeout(self.timeout.saturating_sub(began.elapsed()));
            let check = v1::TransactRequest { compares: guards, ..Default::default() };
            let checked = session.transact_plainly(check).await.map_err(|mut error| {
                error.metadata.remove("maybe_applied");
                error
            })?;
            if checked.compared_true {
                return Ok(response);
            }
        }
        Err(Error::compare_failed())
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
        self.operation(Operation::Check(v1::CheckOperation {
            path: path.into(),
            expected_version,
            ..Default::default()
        }))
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

    /// Runs the transaction. `compared_true` of the response tells which operations ran. Fails with
    /// COMPARE_FAILED if a lock's guard is false and no operation follows `otherwise`.
    pub async fn commit(self) -> Result<v1::TransactResponse> {
        self.session.transact(self.request).await
    }

    /// Is the same as `commit`, but fails with COMPARE_FAILED if a condition does not hold. The
    /// operations after `otherwise` have then been applied.
    pub async fn commit_or_fail(self) -> Result<v1::TransactResponse> {
        let response = self.commit_plainly().await?;
        if response.compared_true { Ok(response) } else { Err(Error::compare_failed()) }
    }

    /// Runs the transaction, and reports every false condition in the response.
    pub(crate) async fn commit_plainly(self) -> Result<v1::TransactResponse> {
        self.session.transact_plainly(self.request).await
    }
}
