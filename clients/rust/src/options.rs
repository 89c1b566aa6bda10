use std::time::Duration;

use tonic::transport::{ClientTlsConfig, Endpoint};

use crate::pem::with_tls;
use crate::{Error, Result};

/// Servers would close a connection with much more metadata, and not say why.
const ROOT_BYTES_MAX: usize = 4096;

/// Configures a session. [`crate::Session::builder`] has further choices.
#[derive(Clone, Debug)]
pub struct Options {
    /// Client addresses of the servers, as HOST:PORT. Each address of a name counts as a server.
    /// Each may also be a list with commas. A path after the last, as in `a:7400,b:7400/app`, is
    /// the session's root: all its paths are relative to that node.
    pub endpoints: Vec<String>,
    /// The ensemble ends a session that it has not heard from for this long. Default: 10 s.
    pub session_timeout: Duration,
    /// Time for `connect` to open a session. Default: 10 s.
    pub connect_timeout: Duration,
    /// Timeout of calls, unless changed by [`crate::Session::with_timeout`]. Default: 10 s.
    pub operation_timeout: Duration,
    /// Time for a server to answer a connection attempt before the next one is tried. Default: 1 s.
    /// It doubles after each round of the servers in which none worked and one took that long.
    pub attempt_timeout: Duration,
    /// Id of the ensemble to connect to. 0: that of the first server that answers, and later that
    /// of an ensemble restored from its backup.
    pub cluster_id: u64,
    /// See [`crate::tls_from_pem`], and [`crate::Builder::tls_files`] for certificates that change.
    pub tls: Option<ClientTlsConfig>,
    /// Credentials as SCHEME:CREDENTIAL, such as `digest:user:password`. See
    /// [`crate::Builder::identities_file`] for those that change.
    pub identities: Vec<String>,
}

/// The default has no endpoints, and is for [`crate::Builder::profile`].
impl Default for Options {
    fn default() -> Self {
        Self::new(Vec::<String>::new())
    }
}

impl Options {
    pub fn new<E: Into<String>>(endpoints: impl IntoIterator<Item = E>) -> Self {
        Self {
            endpoints: endpoints.into_iter().map(Into::into).collect(),
            session_timeout: Duration::from_secs(10),
            connect_timeout: Duration::from_secs(10),
            operation_timeout: Duration::from_secs(10),
            attempt_timeout: Duration::from_secs(1),
            cluster_id: 0,
            tls: None,
            identities: Vec::new(),
        }
    }

    /// Returns the options with one endpoint per item, if they can be used.
    pub(crate) fn checked(mut self) -> Result<Self> {
        let text = self.endpoints.join(",").replace('\u{feff}', "");
        let items = text.split([',', '\r', '\n']).map(str::trim);
        self.endpoints = items.filter(|item| !item.is_empty()).map(String::from).collect();
        if self.endpoints.is_empty() {
            return Err(Error::invalid("at least one endpoint is needed, as HOST:PORT"));
        }
        self.addresses().try_for_each(|address| transport(address, self.tls.as_ref()).map(drop))?;
        self.check_root()?;
        Ok(self)
    }

    /// Returns the endpoints without the root.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = &str> {
        self.endpoints.iter().map(|endpoint| split_root(endpoint).0)
    }

    /// Returns None for the whole tree.
    pub(crate) fn root(&self) -> Option<&str> {
        self.endpoints.last().map(|last| split_root(last).1).filter(|root| root.len() > 1)
    }

    /// The servers check the characters of a path.
    fn check_root(&self) -> Result<()> {
        let is_port = |port: &str| port.parse::<u16>().is_ok();
        let mut roots = Vec::new();
        for endpoint in &self.endpoints {
            let (address, root) = split_root(endpoint);
            let has_port = address.rsplit_once(':').is_some_and(|(_, port)| is_port(port));
            if !root.is_empty() && !has_port || root.contains(char::is_whitespace) {
                let expected = "expected HOST:PORT or HOST:PORT/path, separated by commas";
                return Err(Error::invalid(format!("{endpoint:?}: {expected}")));
            }
            roots.push(root);
        }
        let last = roots.pop().unwrap_or_default();
        if roots.iter().any(|root| !root.is_empty()) && roots.iter().any(|root| *root != last) {
            return Err(Error::invalid(
                "the endpoints have different roots: write it once, as in a:7400,b:7400/app",
            ));
        }
        let root = self.root().unwrap_or_default();
        let mut names = root.split('/').skip(1);
        if names.any(|name| matches!(name, "" | "." | "..")) || root.len() > ROOT_BYTES_MAX {
            return Err(Error::invalid(format!(
                "the root is not a valid path: expected one like /app/jobs, without a last slash, \
                 of at most {ROOT_BYTES_MAX} bytes"
            )));
        }
        Ok(())
    }
}

pub(crate) fn transport(endpoint: &str, tls: Option<&ClientTlsConfig>) -> Result<Endpoint> {
    let scheme = if tls.is_some() { "https" } else { "http" };
    let transport = Endpoint::from_shared(format!("{scheme}://{endpoint}")).map_err(|error| {
        Error::invalid(format!("{endpoint:?}: expected HOST:PORT, separated by commas ({error})"))
    })?;
    match tls {
        Some(tls) => with_tls(transport, tls),
        None => Ok(transport),
    }
}

fn split_root(endpoint: &str) -> (&str, &str) {
    endpoint.split_at(endpoint.find('/').unwrap_or(endpoint.len()))
}
