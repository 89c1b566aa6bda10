use std::collections::HashMap;
use std::fmt;

use tonic::{Code, Status};
use tonic_types::StatusExt;

use crate::v1;

pub type Result<T> = std::result::Result<T, Error>;

macro_rules! reasons {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        /// Why a call failed. common.proto explains the reasons, except for the last five, which
        /// only this crate uses.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum Reason { $($(#[$doc])* $variant,)* }

        impl Reason {
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $name,)* }
            }

            fn named(name: &str) -> Self {
                match name { $($name => Self::$variant,)* _ => Self::Unknown }
            }
        }
    };
}

reasons! {
    NoNode = "NO_NODE",
    NodeExists = "NODE_EXISTS",
    NoParent = "NO_PARENT",
    NotEmpty = "NOT_EMPTY",
    BadVersion = "BAD_VERSION",
    NoChildrenForEphemerals = "NO_CHILDREN_FOR_EPHEMERALS",
    InvalidPath = "INVALID_PATH",
    InvalidArgument = "INVALID_ARGUMENT",
    InvalidAcl = "INVALID_ACL",
    TooLarge = "TOO_LARGE",
    /// The session has ended: see [`crate::Event::Lost`].
    SessionExpired = "SESSION_EXPIRED",
    SessionMoved = "SESSION_MOVED",
    PermissionDenied = "PERMISSION_DENIED",
    Unauthenticated = "UNAUTHENTICATED",
    QuotaExceeded = "QUOTA_EXCEEDED",
    NoSpace = "NO_SPACE",
    NoLeader = "NO_LEADER",
    Behind = "BEHIND",
    Compacted = "COMPACTED",
    Overloaded = "OVERLOADED",
    /// A write may have been applied: see [`Error::maybe_applied`]. For a lock or a campaign, see
    /// [`Error::is_lock_busy`].
    Timeout = "TIMEOUT",
    WrongCluster = "WRONG_CLUSTER",
    ConfigInProgress = "CONFIG_IN_PROGRESS",
    /// The transaction was applied, but the connection broke, and its reads were too large for the
    /// servers to keep. Do not run it again.
    ResponseLost = "RESPONSE_LOST",
    /// No server answers.
    NoServer = "NO_SERVER",
    /// The session was closed by [`crate::Session::close`].
    Closed = "CLOSED",
    /// The endpoint does not know the rpc of a [`crate::Session::call`].
    Unimplemented = "UNIMPLEMENTED",
    /// A reason that only newer servers know.
    Unknown = "UNKNOWN",
    /// A lock's guard, or a condition of [`crate::Transaction::commit_or_fail`], did not hold.
    CompareFailed = "COMPARE_FAILED",
}

/// The error of all calls. Match on the reason, never on the message.
#[derive(Clone, Debug)]
pub struct Error {
    pub reason: Reason,
    pub code: Code,
    pub message: String,
    pub metadata: HashMap<String, String>,
}

impl Error {
    pub(crate) fn new(reason: Reason, code: Code, message: impl Into<String>) -> Self {
        Self { reason, code, message: message.into(), metadata: HashMap::new() }
    }

    pub(crate) fn no_server(message: impl Into<String>) -> Self {
        Self::new(Reason::NoServer, Code::Unavailable, message)
    }

    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::new(Reason::InvalidArgument, Code::InvalidArgument, message)
    }

    pub(crate) fn lost(message: impl Into<String>) -> Self {
        Self::new(Reason::SessionExpired, Code::FailedPrecondition, message)
    }

    pub(crate) fn closed() -> Self {
        Self::new(Reason::Closed, Code::Cancelled, "the session was closed")
    }

    pub(crate) fn no_node(path: &str, what: &str) -> Self {
        let mut error = Self::new(Reason::NoNode, Code::NotFound, format!("{path} {what}"));
        error.metadata.insert("path".into(), path.into());
        error
    }

    pub(crate) fn response_lost() -> Self {
        let message =
            "the transaction was applied, but the server has not kept the data that it read";
        let mut error = Self::new(Reason::ResponseLost, Code::DataLoss, message);
        error.metadata.insert("maybe_applied".into(), "true".into());
        error
    }

    pub(crate) fn compare_failed() -> Self {
        let message = "a condition of the transaction does not hold";
        Self::new(Reason::CompareFailed, Code::FailedPrecondition, message)
    }

    /// Returns the error for an rpc that this crate has chosen. Every server has these rpcs, so
    /// UNIMPLEMENTED comes from a proxy that has lost its route.
    pub(crate) fn of_own_call(self) -> Self {
        if self.reason != Reason::Unimplemented {
            return self;
        }
        let colon = if self.message.is_empty() { "" } else { ": " };
        Self::no_server(format!("the call did not reach a Pando server{colon}{}", self.message))
    }

    pub(crate) fn timeout(last: Option<Self>) -> Self {
        let why = last.map_or(String::new(), |last| format!(": {last}"));
        Self::new(Reason::Timeout, Code::DeadlineExceeded, format!("not answered in time{why}"))
    }

    /// Reports whether the write may have been applied, or may yet be.
    pub fn maybe_applied(&self) -> bool {
        self.says("maybe_applied")
    }

    /// Reports whether the same request may succeed later or on another server.
    pub fn retriable(&self) -> bool {
        self.says("retriable")
    }

    /// Reports whether a wait for a lock or a leadership has ended because others hold it. The
    /// reason is then [`Reason::Timeout`]. If no server has answered, it is [`Reason::NoServer`].
    pub fn is_lock_busy(&self) -> bool {
        self.says("busy")
    }

    /// Returns the path of the node that caused the error.
    pub fn path(&self) -> &str {
        self.metadata.get("path").map_or("", String::as_str)
    }

    /// Returns, for [`Reason::Compacted`], the oldest revision from which a watch can still start.
    pub fn oldest_revision(&self) -> i64 {
        self.metadata.get("oldest_revision").and_then(|text| text.parse().ok()).unwrap_or(0)
    }

    fn says(&self, name: &str) -> bool {
        self.metadata.get(name).is_some_and(|value| value == "true")
    }

    /// Reports whether every other server would return the same error.
    pub(crate) fn is_final(&self) -> bool {
        use Reason::{NoServer, SessionMoved, WrongCluster};
        !matches!(self.reason, NoServer | WrongCluster | SessionMoved) && !self.retriable()
    }

    /// Reports whether the server has no room for a request now, but may have later.
    pub(crate) fn is_refusal(&self) -> bool {
        self.reason == Reason::QuotaExceeded || self.retriable()
    }

    /// Reports whether the caller is shut out, until it gets access or other identities.
    pub(crate) fn is_denial(&self) -> bool {
        matches!(self.reason, Reason::PermissionDenied | Reason::Unauthenticated)
    }

    /// Reports whether a node's ACL has denied a read or a watch, as opposed to its namespace.
    pub(crate) fn is_hidden(&self) -> bool {
        self.reason == Reason::PermissionDenied && !self.says("about_namespace")
    }

    /// Reports whether an object that outlives its session can start again after this error.
    pub(crate) fn is_recoverable(&self) -> bool {
        use Reason::{Compacted, NoServer, SessionExpired, Timeout};
        matches!(self.reason, SessionExpired | Compacted | NoServer | Timeout) || self.is_refusal()
    }

    /// Returns the error for an unanswered operation.
    pub(crate) fn of_unanswered(mut self, may_be_applied: bool) -> Self {
        if may_be_applied {
            self.metadata.insert("maybe_applied".into(), "true".into());
        }
        self
    }
}

impl fmt::Display for Error {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{} ({})", self.message, self.reason.name())
    }
}

impl std::error::Error for Error {}

/// Without Pando's ErrorInfo, the status is that of a proxy or of the transport, and becomes
/// NO_SERVER. Only UNIMPLEMENTED is kept, because a server may lack an rpc that a program calls.
impl From<Status> for Error {
    fn from(status: Status) -> Self {
        if let Some(info) = status.get_details_error_info().filter(|info| info.domain == "pando") {
            let reason = Reason::named(&info.reason);
            let metadata = info.metadata;
            return Self {
                reason,
                code: status.code(),
                message: status.message().into(),
                metadata,
            };
        }
        match status.code() {
            Code::Unimplemented => {
                Self::new(Reason::Unimplemented, status.code(), status.message())
            }
            _ => Self::no_server(chain(&status)),
        }
    }
}

impl From<tonic::transport::Error> for Error {
    fn from(error: tonic::transport::Error) -> Self {
        Self::no_server(chain(&error))
    }
}

impl From<v1::OperationError> for Error {
    fn from(error: v1::OperationError) -> Self {
        let name = error.reason().as_str_name();
        Self {
            reason: Reason::named(name.strip_prefix("REASON_").unwrap_or(name)),
            code: Code::from(error.code),
            message: error.message,
            metadata: error.metadata,
        }
    }
}

/// Returns the messages of an error and its sources. That of a transport error alone is only
/// "transport error".
fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let cause_text = cause.to_string();
        if !text.ends_with(&cause_text) {
            text = format!("{text}: {cause_text}"); // otherwise a wrapper has included it
        }
        source = cause.source();
    }
    text
}
