//! Reads profiles (docs/formats/profile.md). Errors are INVALID_ARGUMENT. They name the file, and
//! repeat no value, which may be a secret.

use std::collections::HashSet;
use std::path::Path;

use tonic::transport::ClientTlsConfig;

use crate::credential_files::{
    PEM_BYTES_MAX, check_identity, has_intact_certificate, in_file, read,
};
use crate::pem::tls_with_roots;
use crate::text::{trim_blanks, trimmed_lines};
use crate::{Error, Options, Result};

const BYTES_MAX: usize = 1 << 20;

/// The error says what is wrong.
type Checked<T = ()> = std::result::Result<T, String>;

pub(crate) struct Profile {
    pub endpoints: Vec<String>,
    pub identities: Vec<String>,
    pub tls: Option<ClientTlsConfig>,
}

impl Profile {
    pub fn read(path: &Path) -> Result<Self> {
        if is_profile_text(&path.to_string_lossy()) {
            return Err(Error::invalid("expected the path of a profile, but got its text"));
        }
        let parts = Parts::parse(&read(path, PEM_BYTES_MAX)?);
        parts.and_then(Parts::assemble).map_err(|why| in_file(path, &why))
    }

    /// Reads the file again, and refuses a change of the setting tls. A session cannot turn TLS on
    /// or off, and a password that is meant for TLS must not be sent without it.
    pub fn read_again(path: &Path, has_tls: bool) -> Result<Self> {
        let why = "the setting tls has changed, which needs a restart of the program";
        let current = Some(Self::read(path)?).filter(|one| one.tls.is_some() == has_tls);
        current.ok_or_else(|| in_file(path, why))
    }
}

/// What the lines of a profile say, before they are compared with each other.
#[derive(Default)]
struct Parts {
    names: HashSet<String>,
    endpoints: Vec<String>,
    identities: Vec<String>,
    /// TLS is the default, so that a truncated file never causes a password to be sent unencrypted.
    is_plaintext: bool,
    server_name: Option<String>,
    /// With a key, the first certificate is the client's own.
    certificates: Vec<String>,
    keys: Vec<String>,
}

impl Parts {
    fn parse(text: &str) -> Checked<Self> {
        demand(text.len() <= BYTES_MAX, "it is larger than 1 MiB")?;
        let lines = trimmed_lines(text);
        let mut lines = (1..).zip(lines).filter(|(_, line)| !line.is_empty());
        let mut parts = Self::default();
        while let Some((number, line)) = lines.next() {
            let outcome = if line.starts_with("-----BEGIN ") {
                parts.read_block(&line, lines.by_ref().map(|(_, line)| line))
            } else if line.starts_with('#') {
                Ok(())
            } else {
                parts.read_setting(&line)
            };
            outcome.map_err(|why| format!("line {number}: {why}"))?;
        }
        Ok(parts)
    }

    fn read_block(&mut self, first: &str, rest: impl Iterator<Item = String>) -> Checked {
        let mut block = format!("{first}\n");
        for line in rest.take_while(|line| !line.starts_with("-----BEGIN ")) {
            block.extend([&line, "\n"]);
            if line.starts_with("-----END ") {
                demand(
                    first.ends_with("-----") && line == first.replacen("BEGIN", "END", 1),
                    "the BEGIN or END line of the PEM block is damaged",
                )?;
                if first.ends_with(" CERTIFICATE-----") {
                    self.certificates.push(block);
                } else if first.ends_with(" PRIVATE KEY-----") {
                    self.keys.push(block);
                }
                return Ok(());
            }
        }
        Err("the PEM block has no END line".into())
    }

    fn read_setting(&mut self, line: &str) -> Checked {
        let (name, value) = line.split_once('=').unwrap_or_default();
        let (name, value) = (trim_blanks(name), trim_blanks(value));
        demand(self.names.insert(name.into()) || name == "auth", &format!("{name} is set twice"))?;
        match name {
            "endpoints" => {
                let items = value.split(',').map(trim_blanks).filter(|item| !item.is_empty());
                self.endpoints = items.map(String::from).collect();
                demand(
                    !self.endpoints.is_empty() && self.endpoints.iter().all(|one| is_endpoint(one)),
                    "expected endpoints like a:7400,b:7400 or a:7400,b:7400/app",
                )
            }
            "auth" => {
                self.identities.push(value.into());
                Ok(check_identity(value)?)
            }
            "tls" => {
                self.is_plaintext = value == "off";
                demand(self.is_plaintext || value == "on", "tls must be on or off")
            }
            "tls-server-name" => {
                self.server_name = Some(value.into());
                demand(
                    is_word(value, "_.-:"),
                    "tls-server-name must be a host name, without quotes",
                )
            }
            _ => Err("expected NAME = VALUE with endpoints, auth, tls or tls-server-name, or a \
                      PEM block"
                .into()),
        }
    }

    fn assemble(self) -> Checked<Profile> {
        let Self { endpoints, identities, is_plaintext, server_name, certificates, keys, .. } =
            self;
        demand(!endpoints.is_empty(), "the line endpoints = HOST:PORT is missing")?;
        demand(
            keys.len() <= certificates.len().min(1),
            "it may have one private key, which needs its certificate",
        )?;
        demand(
            !is_plaintext || certificates.is_empty() && server_name.is_none(),
            "tls = off contradicts its certificates or tls-server-name",
        )?;
        Options::new(&endpoints).checked().map_err(|error| error.message)?;
        let are_intact = certificates.iter().all(|one| has_intact_certificate(one.as_bytes()));
        demand(are_intact, "a certificate in it is damaged")?;
        let (ca, chain) = (certificates[keys.len()..].concat(), certificates.concat());
        let ca = (!ca.is_empty()).then_some(ca.as_bytes());
        let own = keys.first().map(|key| (chain.as_bytes(), key.as_bytes()));
        let mut tls = tls_with_roots(ca, own).map_err(|error| error.message)?;
        if let Some(name) = server_name {
            tls = tls.domain_name(name);
        }
        Ok(Profile { endpoints, identities, tls: (!is_plaintext).then_some(tls) })
    }
}

/// Reports whether the text of a profile was passed in place of its path. An error about a missing
/// file would otherwise print its secrets.
fn is_profile_text(path: &str) -> bool {
    path.contains(['\r', '\n'])
        || path.contains("-----BEGIN ")
        || path.replace([' ', '\t'], "").contains("endpoints=")
}

fn is_endpoint(item: &str) -> bool {
    let (address, root) = item.split_once('/').unwrap_or((item, ""));
    let (host, port) = address.rsplit_once(':').unwrap_or_default();
    let bracketed = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    bracketed.map_or(is_word(host, "_.-"), |inner| is_word(inner, "_.-:%"))
        && is_word(port, "")
        && port.parse::<u16>().is_ok_and(|port| port > 0)
        && !root.contains(|one: char| one.is_ascii_control() || one == ' ')
}

/// Reports whether `text` is not empty, and has only letters, digits and these `signs`.
fn is_word(text: &str, signs: &str) -> bool {
    !text.is_empty() && text.chars().all(|one| one.is_ascii_alphanumeric() || signs.contains(one))
}

fn demand(condition: bool, otherwise: &str) -> Checked {
    condition.then_some(()).ok_or_else(|| otherwise.into())
}

#[cfg(test)]
mod tests {
    use super::Profile;
    use crate::credential_files::{read_identities, read_tls};

    #[test]
    fn files_must_be_utf8() {
        let path = std::env::temp_dir().join(format!("pando-encoding-{}", std::process::id()));
        let wide = |text: &str| text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in
            [wide("digest:a:b"), wide("\u{feff}digest:a:b"), b"# gr\xfcn\ndigest:a:b".to_vec()]
        {
            std::fs::write(&path, bytes).unwrap();
            let errors = [
                read_identities(&path).err(),
                read_tls(&path, None).err(),
                Profile::read(&path).err(),
            ];
            std::fs::remove_file(&path).unwrap();
            for error in errors.map(|error| error.expect("it was read").message) {
                assert!(error.starts_with(&format!("{}: the file must be UTF-8", path.display())));
            }
        }
    }
}
