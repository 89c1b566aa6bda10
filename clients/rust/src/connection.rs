//! A channel to one server, which adds the session's credentials to each request.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::Instant;
use tonic::metadata::{Ascii, Binary, MetadataValue};
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;
use tonic::{Code, GrpcMethod, Request, Status, Streaming};
use tonic_types::{ErrorDetails, StatusExt};

use crate::config::{Config, Intercept};
use crate::v1::tree_service_client::TreeServiceClient;
use crate::{Error, Reason, Result};

/// More than any message of the API, which has at most 4 MiB besides a value of up to 16 MiB.
const MESSAGE_BYTES_MAX: usize = 24 << 20;
/// Calls of a session that can wait for locks and elections. A server accepts 1,000 streams per
/// connection. Without a limit, these calls could use all of them, and an Unlock that they wait for
/// would have none.
const WAITING_CALLS_MAX: usize = 500;

/// A connection to the session's server, for the stubs of any service. It adds the session's
/// credentials to each request.
pub type Connection = InterceptedService<Channel, Signer>;

/// Counts a call both in `permits` and in `queued` of its [`Signer`].
type QueuePermit = (OwnedSemaphorePermit, watch::Receiver<()>);

/// Identities as the metadata of a request.
#[derive(Clone, PartialEq)]
pub(crate) struct Identities {
    text: Vec<MetadataValue<Ascii>>,
    binary: Vec<MetadataValue<Binary>>,
}

impl Identities {
    pub fn new(identities: &[String]) -> Result<Self> {
        // gRPC's text metadata is ASCII, and does not end with a blank.
        let (text, binary): (Vec<_>, Vec<_>) =
            identities.iter().partition(|one| one.is_ascii() && !one.ends_with(' '));
        let parse = |one: &&String| {
            one.parse().map_err(|error| Error::invalid(format!("identity: {error}")))
        };
        Ok(Self {
            text: text.iter().map(parse).collect::<Result<_>>()?,
            binary: binary.iter().map(|one| MetadataValue::from_bytes(one.as_bytes())).collect(),
        })
    }
}

/// Adds the session's credentials and root, and the deadline of the call, to each request. Refuses
/// a Lock or Campaign if too many calls of the session wait already.
#[derive(Clone)]
pub struct Signer {
    pub(crate) identities: Identities,
    root: Option<MetadataValue<Binary>>,
    token: Option<MetadataValue<Binary>>,
    deadline: Option<Instant>,
    /// Shared by all calls of the session.
    permits: Arc<Semaphore>,
    /// Set by the first Lock or Campaign of a call, and kept until the call has ended.
    permit: Arc<OnceLock<Option<QueuePermit>>>,
    /// Has one receiver for each waiting Lock or Campaign of the session. Observers take a permit,
    /// but are not counted here.
    queued: watch::Sender<()>,
    interceptors: Vec<Intercept>,
}

impl Signer {
    pub(crate) fn new(config: &Config) -> Result<Self> {
        Ok(Self {
            identities: Identities::new(&config.options.identities)?,
            root: config.options.root().map(|root| MetadataValue::from_bytes(root.as_bytes())),
            token: None,
            deadline: None,
            permits: Arc::new(Semaphore::new(WAITING_CALLS_MAX)),
            permit: Arc::default(),
            queued: watch::Sender::new(()),
            interceptors: config.interceptors.clone(),
        })
    }

    pub(crate) fn with_token(self, token: &[u8]) -> Self {
        Self { token: Some(MetadataValue::from_bytes(token)), ..self }
    }

    pub(crate) fn with_identities(self, identities: Identities) -> Self {
        Self { identities, ..self }
    }

    /// Returns a signer for all attempts of one call.
    pub(crate) fn for_call(self, deadline: Option<Instant>) -> Self {
        Self { deadline, permit: Arc::default(), ..self }
    }

    /// Counts a long call of another kind among those that wait, while the permit exists.
    pub(crate) fn waiting_permit(&self) -> Result<OwnedSemaphorePermit> {
        self.permits.clone().try_acquire_owned().map_err(|_| too_many_waiting().into())
    }

    /// Reports whether the call was refused because too many others wait.
    pub(crate) fn has_refused(&self) -> bool {
        matches!(self.permit.get(), Some(None))
    }

    /// Reports whether any call of the session waits in the queue of a lock or an election.
    pub(crate) fn is_queued(&self) -> bool {
        self.queued.receiver_count() > 0
    }
}

impl Interceptor for Signer {
    fn call(&mut self, mut request: Request<()>) -> std::result::Result<Request<()>, Status> {
        let method = request.extensions().get::<GrpcMethod>().map(GrpcMethod::method);
        if matches!(method, Some("Lock" | "Campaign")) {
            let acquire = || Some((self.waiting_permit().ok()?, self.queued.subscribe()));
            if self.permit.get_or_init(acquire).is_none() {
                return Err(too_many_waiting());
            }
        }
        for intercept in &self.interceptors {
            request = intercept(request)?;
        }
        let metadata = request.metadata_mut();
        for identity in &self.identities.text {
            metadata.append("pando-auth", identity.clone());
        }
        for identity in &self.identities.binary {
            metadata.append_bin("pando-auth-bin", identity.clone());
        }
        if let Some(root) = &self.root {
            metadata.insert_bin("pando-root-bin", root.clone());
        }
        if let Some(token) = &self.token {
            metadata.insert_bin("pando-session-token-bin", token.clone());
            // This lets the servers refuse an attempt of Lock that arrives after its release.
            metadata.insert("pando-claim-ids", MetadataValue::from_static("ascending"));
        }
        if let Some(deadline) = self.deadline {
            request.set_timeout(deadline.saturating_duration_since(Instant::now()));
        }
        Ok(request)
    }
}

fn too_many_waiting() -> Status {
    let message = format!("{WAITING_CALLS_MAX} calls of this session wait for locks or elections");
    let metadata = HashMap::from([("retriable".into(), "true".into())]);
    let details = ErrorDetails::with_error_info(Reason::Overloaded.name(), "pando", metadata);
    Status::with_error_details(Code::ResourceExhausted, message, details)
}

pub(crate) fn tree(connection: &Connection) -> TreeServiceClient<Connection> {
    TreeServiceClient::new(connection.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX)
}

/// Returns the next message of a stream. Servers end streams without an error only to shut down.
pub(crate) async fn next<M>(stream: &mut Streaming<M>) -> Result<M> {
    stream.message().await?.ok_or_else(|| Error::no_server("the server is going away"))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::Instant;
    use tonic::Request;
    use tonic::service::Interceptor;

    use super::Signer;

    /// Without the deadline, a server would keep the session in a lock's queue after the call has
    /// timed out.
    #[test]
    fn requests_include_the_deadline() {
        let deadline = Instant::now() + Duration::from_secs(3600);
        let config = super::Config::new(crate::Options::new(["127.0.0.1:1"]));
        let mut signer = Signer::new(&config).unwrap().for_call(Some(deadline));
        let request = signer.call(Request::new(())).unwrap();
        assert!(request.metadata().contains_key("grpc-timeout"));
    }
}
