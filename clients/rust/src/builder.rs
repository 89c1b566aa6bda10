use std::io;
use std::net::SocketAddr;
use std::panic::{catch_unwind, AssertUnwindSafe};
use std::sync::Arc;

use tonic::service::Interceptor;
use tonic::Status;

use crate::config::Config;
use crate::{Options, Result, Session};

impl Session {
    /// Returns a builder for a session with more choices than [`Options`] has.
    pub fn builder(options: Options) -> Builder {
        Builder(Config::new(options))
    }
}

/// Configures and opens a session: `Session::builder(options).reopen(true).connect().await?`.
#[derive(Clone)]
#[must_use = "it does nothing until `connect` is awaited"]
pub struct Builder(Config);

impl Builder {
    /// Sets what `pando session ls` shows for the session, such as "billing on host-7".
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.0.name = name.into();
        self
    }

    /// Makes the [`Session`] open a new session whenever it has lost one. New calls wait for that,
    /// within their timeout. The calls, locks and watches of the lost session still fail. An error
    /// that waiting cannot mend, such as WRONG_CLUSTER, ends the `Session` for good.
    pub fn reopen(mut self, reopen: bool) -> Self {
        self.0.reopen = reopen;
        self
    }

    /// Tries the endpoints in the given order. By default each session has a random order, and
    /// returns to its first server when that is back, so that sessions spread over the servers.
    pub fn ordered_endpoints(mut self, ordered: bool) -> Self {
        self.0.ordered_endpoints = ordered;
        self
    }

    /// Replaces the system's resolver. The function gets HOST:PORT, and may block.
    pub fn resolver(
        mut self,
        resolver: impl Fn(&str) -> io::Result<Vec<SocketAddr>> + Send + Sync + 'static,
    ) -> Self {
        self.0.resolver = Arc::new(resolver);
        self
    }

    /// Adds an interceptor, of which a clone sees each rpc. As anywhere in tonic, it must not block.
    pub fn interceptor(mut self, one: impl Interceptor + Clone + Send + Sync + 'static) -> Self {
        self.0.interceptors.push(Arc::new(move |request| {
            // A panic would end the task that also reports the loss of the session.
            catch_unwind(AssertUnwindSafe(|| one.clone().call(request)))
                .unwrap_or_else(|_| Err(Status::internal("an interceptor has panicked")))
        }));
        self
    }

    /// Opens the session, with the errors of [`Session::connect`].
    pub async fn connect(self) -> Result<Session> {
        Session::open(self.0).await
    }
}
