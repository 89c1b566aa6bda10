//! Reads certificates and identities from files. Errors are INVALID_ARGUMENT. They name the file,
//! and never quote it.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use tonic::transport::ClientTlsConfig;
use x509_cert::der::{AnyRef, Decode};

use crate::pem::{clean, tls_from_pem};
use crate::text::{decode, trimmed_lines};
use crate::{Error, Result};

/// The same limit as that of `pando --auth-file`.
const IDENTITIES_BYTES_MAX: u64 = 64 << 10;
/// Several times the size of a system's bundle of authorities.
pub(crate) const PEM_BYTES_MAX: u64 = 4 << 20;

/// `own` has the paths of the client's certificate and key.
pub(crate) fn read_tls(ca: &Path, own: Option<(&Path, &Path)>) -> Result<ClientTlsConfig> {
    let authorities = read_certificates(ca)?;
    let Some((certificate, key)) = own else {
        return tls_from_pem(&authorities, None).map_err(|error| in_file(ca, &error.message));
    };
    let own = (read_certificates(certificate)?, read_pem(key, "PRIVATE KEY")?);
    tls_from_pem(&authorities, Some((&own.0, &own.1))).map_err(|error| {
        let [ca, certificate, key] = [ca, certificate, key].map(Path::display);
        Error::invalid(format!("{ca}, {certificate} and {key}: {}", error.message))
    })
}

/// Reads the format of `pando --auth-file`: one SCHEME:CREDENTIAL a line, and comments after `#`.
pub(crate) fn read_identities(path: &Path) -> Result<Vec<String>> {
    parse_identities(&read(path, IDENTITIES_BYTES_MAX)?).map_err(|why| in_file(path, &why))
}

/// rustls would skip a damaged authority in silence, and then blame the server's certificate.
pub(crate) fn has_intact_certificate(pem: &[u8]) -> bool {
    CertificateDer::pem_slice_iter(pem).flatten().any(|one| AnyRef::from_der(&one).is_ok())
}

fn read_certificates(path: &Path) -> Result<Vec<u8>> {
    let text = read_pem(path, "CERTIFICATE")?;
    if has_intact_certificate(&text) {
        return Ok(text);
    }
    Err(in_file(path, "the certificate in it is incomplete or damaged"))
}

fn read_pem(path: &Path, label: &str) -> Result<Vec<u8>> {
    let text = clean("file", read(path, PEM_BYTES_MAX)?.as_bytes(), label);
    text.map(Vec::from).map_err(|_| in_file(path, &format!("there is no PEM {label} in it")))
}

pub(crate) fn read(path: &Path, bytes_max: u64) -> Result<String> {
    let mut bytes = Vec::new();
    match File::open(path).and_then(|file| file.take(bytes_max + 1).read_to_end(&mut bytes)) {
        Err(why) => Err(in_file(path, &format!("the file cannot be read: {why}"))),
        Ok(size) if size as u64 > bytes_max => {
            Err(in_file(path, &format!("the file has more than {bytes_max} bytes")))
        }
        Ok(_) => decode(&bytes).map(String::from).map_err(|why| in_file(path, why)),
    }
}

pub(crate) fn in_file(path: &Path, why: &str) -> Error {
    Error::invalid(format!("{}: {why}", path.display()))
}

fn parse_identities(text: &str) -> std::result::Result<Vec<String>, String> {
    let mut identities = Vec::new();
    for (number, line) in (1..).zip(trimmed_lines(text)) {
        if !line.is_empty() && !line.starts_with('#') {
            check_identity(&line).map_err(|why| format!("line {number}: {why}"))?;
            identities.push(line);
        }
    }
    if identities.is_empty() {
        let why = "there is no credential in it; write one per line, like digest:user:password";
        return Err(why.into());
    }
    Ok(identities)
}

pub(crate) fn check_identity(line: &str) -> std::result::Result<(), &'static str> {
    if line.contains(|one: char| one.is_ascii_control()) {
        return Err("a credential must be UTF-8 without control characters");
    }
    let is_of_scheme = |one: char| one.is_ascii_alphanumeric() || "-_.".contains(one);
    match line.split_once(':') {
        Some((scheme, _)) if !scheme.is_empty() && scheme.chars().all(is_of_scheme) => Ok(()),
        _ => Err("a credential has the form SCHEME:CREDENTIAL, without quotes, like \
                  digest:user:password"),
    }
}

#[cfg(test)]
mod tests {
    use super::parse_identities;

    #[test]
    fn identities_read_the_same_however_an_editor_saves_them() {
        let text = "# note: mine\n\n  digest:ann:a b#c, \t\ndigest:bob:grün";
        let windows = format!("\u{feff}{}\r\n", text.replace('\n', "\r\n"));
        for saved in [text, &text.replace('\n', "\r"), &windows] {
            assert_eq!(parse_identities(saved).unwrap(), ["digest:ann:a b#c,", "digest:bob:grün"]);
        }
    }

    #[test]
    fn errors_name_the_line_and_not_the_password() {
        for line in [
            "secret",
            "\"digest:ann:secret\"",
            "PANDO_AUTH=digest:ann:secret",
            "digest:ann:secret\x1b",
        ] {
            let why = parse_identities(&format!("digest:bob:x\r\n\r\n{line}")).unwrap_err();
            assert!(why.starts_with("line 3: ") && !why.contains("secret"), "{why}");
        }
    }

    #[test]
    fn a_file_without_an_identity_is_refused() {
        for text in ["", " \n\n", "# digest:ann:secret\n"] {
            assert!(parse_identities(text).unwrap_err().contains("no credential"));
        }
    }
}
