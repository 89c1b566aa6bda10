use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity};

use crate::text::{decode, trimmed_lines};
use crate::{Error, Result};

/// Returns a configuration for [`crate::Options::tls`] from the contents of PEM files, which may
/// have a byte order mark, any line ends, and indentation. `own` is the client's certificate and
/// key, for mutual TLS. The key is in PKCS #8, PKCS #1 or SEC 1 form, and not encrypted.
///
/// Fails with INVALID_ARGUMENT if one of them cannot be used.
pub fn tls_from_pem(ca: &[u8], own: Option<(&[u8], &[u8])>) -> Result<ClientTlsConfig> {
    tls_with_roots(Some(ca), own)
}

/// Without `ca`, it trusts the roots that the program has enabled as features of tonic.
pub(crate) fn tls_with_roots(
    ca: Option<&[u8]>,
    own: Option<(&[u8], &[u8])>,
) -> Result<ClientTlsConfig> {
    let mut config = match ca {
        Some(ca) => ClientTlsConfig::new().ca_certificate(Certificate::from_pem(clean(
            "ca",
            ca,
            "CERTIFICATE",
        )?)),
        None => ClientTlsConfig::new().with_enabled_roots(),
    };
    if let Some((certificate, key)) = own {
        let certificate = clean("certificate", certificate, "CERTIFICATE")?;
        let key = clean("key", key, "PRIVATE KEY")?;
        if key.contains("BEGIN ENCRYPTED ") || key.contains("4,ENCRYPTED") {
            return Err(Error::invalid("tls key: it is encrypted; decrypt it with `openssl pkey`"));
        }
        config = config.identity(Identity::from_pem(certificate, key));
    }
    // This parses them, and does not connect.
    with_tls(Endpoint::from_static("https://localhost"), &config)?;
    Ok(config)
}

pub(crate) fn with_tls(endpoint: Endpoint, config: &ClientTlsConfig) -> Result<Endpoint> {
    endpoint.tls_config(config.clone()).map_err(|error| {
        let why = Error::from(error).message;
        Error::invalid(format!("tls: cannot use the certificates, the key or the name: {why}"))
    })
}

pub(crate) fn clean(name: &str, text: &[u8], label: &str) -> Result<String> {
    let text = decode(text).map_err(|why| Error::invalid(format!("tls {name}: {why}")))?;
    let mut lines = trimmed_lines(text);
    lines.retain(|line| !line.is_empty());
    let end = format!("{label}-----");
    if !lines.iter().any(|line| line.starts_with("-----BEGIN ") && line.ends_with(&end)) {
        return Err(Error::invalid(format!(
            "tls {name}: there is no PEM {label} in it; pass the file's contents"
        )));
    }
    Ok(lines.join("\n") + "\n")
}
