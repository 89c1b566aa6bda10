//! stubs OUT: generates the stubs of protos/pando/v1 in the directory OUT. Run it in the
//! repository's root.
//!
//! Not a build.rs, so that users of the crate need neither protoc nor the protos.
//!
//! Oneofs, and the messages that only servers send, are `#[non_exhaustive]`, so that a new field
//! breaks no program. Requests cannot be, because that forbids their literals, even with
//! `..Default::default()`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use tonic_prost_build::{Config, FileDescriptorSet, configure};

/// Returns the full names of the requests, and of all messages in them.
fn sent_messages(protos: &FileDescriptorSet) -> BTreeSet<String> {
    let services = protos.file.iter().flat_map(|file| &file.service);
    let rpcs = services.flat_map(|service| &service.method);
    let mut unvisited: Vec<_> = rpcs.map(|rpc| rpc.input_type()).collect();
    let mut sent = BTreeSet::new();
    while let Some(name) = unvisited.pop() {
        let mut messages = protos.file.iter().flat_map(|file| &file.message_type);
        if let Some(message) = messages.find(|message| full_name(message.name()) == name)
            && sent.insert(name.to_owned())
        {
            unvisited.extend(message.field.iter().map(|field| field.type_name()));
        }
    }
    sent
}

fn full_name(name: &str) -> String {
    format!(".pando.v1.{name}")
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let out = PathBuf::from(std::env::args().nth(1).ok_or("usage: stubs OUT")?);
    let mut paths = Vec::new();
    for entry in std::fs::read_dir("protos/pando/v1")? {
        let path: PathBuf = entry?.path();
        if path.extension().is_some_and(|extension| extension == "proto") {
            paths.push(path);
        }
    }
    paths.sort();
    let protos = Config::new().load_fds(&paths, &["protos"])?;
    let sent = sent_messages(&protos);
    let mut generator = configure().build_server(false).out_dir(out);
    for message in protos.file.iter().flat_map(|file| &file.message_type) {
        let name = full_name(message.name());
        for oneof in &message.oneof_decl {
            generator =
                generator.enum_attribute(format!("{name}.{}", oneof.name()), "#[non_exhaustive]");
        }
        if !sent.contains(&name) {
            generator = generator.message_attribute(name, "#[non_exhaustive]");
        }
    }
    Ok(generator.compile_fds(protos)?)
}
