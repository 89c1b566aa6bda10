//! stubs OUT: generates the stubs of protos/pando/v1 in the directory OUT. Run it in the
//! repository's root.
//!
//! Not a build.rs, so that users of the crate need neither protoc nor the protos.
//!
//! A new field breaks Rust programs that write out a whole struct, or match all of a oneof. So
//! `pando::v1` lacks the fields of `ADDED_FIELDS`, and `pando::v1::latest` has a second version of
//! each message and service that they change.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use tonic_prost_build::{Config, FileDescriptorSet, configure};

/// The names of some fields, by their messages.
type Fields = [(&'static str, &'static [&'static str])];

/// The fields that messages have gained since their first release.
const ADDED_FIELDS: &Fields = &[
    ("AddMemberRequest", &["becomes_voter"]),
    ("CampaignRequest", &["claim_id", "keep_place"]),
    ("CreateNamespaceRequest", &["members_own_top_node", "members"]),
    ("DescribeResponse", &["other_holders", "holders_count"]),
    ("GetActivityResponse", &["clients", "paths"]),
    ("HistoryEntry", &["previous", "previous_data_omitted", "unreadable", "namespace_removed"]),
    (
        "ListChangesRequest",
        &["newest_first", "page_size", "end_revision", "with_previous", "allow_gaps"],
    ),
    ("ListChangesResponse", &["newest_first", "log_bytes_max"]),
    ("LockPlace", &["mode", "permits"]),
    ("LockRequest", &["mode", "permits", "claim_id", "keep_place"]),
    ("Member", &["becomes_voter"]),
    ("MemberStatus", &["health", "lost_data", "rejoined_ago_ms"]),
    ("Namespace", &["members_own_top_node"]),
    ("OpenResponse", &["accepts_shared_data"]),
    ("ResignRequest", &["name", "claim_id"]),
    ("StatusResponse", &["server"]),
    ("TransactOperation", &["import_stat"]),
    ("TransactResult", &["import_stat"]),
    ("UnlockRequest", &["name", "claim_id"]),
    ("WalkEntry", &["kind", "ttl_ms"]),
];

/// The new fields that `latest` lacks, too. A second version of their messages would change the
/// type of a field or of an argument that `latest` had in a release.
const OMITTED_FIELDS: &Fields = &[
    ("CheckOperation", &["expected_acl_version"]),
    ("FollowSuccessorRequest", &["source_storage_id"]),
    ("MemberStatus", &["tree_bytes", "tree_bytes_max"]),
    ("RecoverQuorumRequest", &["storage_id", "above_revision", "finish_within_ms"]),
    ("RestoreRequest", &["finish_within_ms"]),
    (
        "ServerState",
        &[
            "phase",
            "known_servers",
            "start_id",
            "restore_error",
            "has_unfinished_successor",
            "rival_cluster_id",
            "other_founding_ids",
        ],
    ),
];

fn full_name(name: &str) -> String {
    format!(".pando.v1.{name}")
}

fn without(fields: &Fields, mut protos: FileDescriptorSet) -> FileDescriptorSet {
    for message in protos.file.iter_mut().flat_map(|file| &mut file.message_type) {
        if let Some((_, added)) = fields.iter().find(|(name, _)| *name == message.name()) {
            message.field.retain(|field| !added.contains(&field.name()));
        }
    }
    protos
}

/// Returns the full names of the messages that have an added field, or contain one that has.
fn changed_messages(protos: &FileDescriptorSet) -> BTreeSet<String> {
    let mut changed: BTreeSet<_> = ADDED_FIELDS.iter().map(|(name, _)| full_name(name)).collect();
    loop {
        let before = changed.len();
        for message in protos.file.iter().flat_map(|file| &file.message_type) {
            if message.field.iter().any(|field| changed.contains(field.type_name())) {
                changed.insert(full_name(message.name()));
            }
        }
        if changed.len() == before {
            return changed;
        }
    }
}

/// Generates the changed messages and their services, which take all other types from `v1`.
fn generate_latest(mut protos: FileDescriptorSet, out: &Path) -> std::io::Result<()> {
    let changed = changed_messages(&protos);
    let mut generator = configure().build_server(false).out_dir(out);
    for file in &mut protos.file {
        let messages = file.message_type.iter().map(|message| message.name());
        for name in messages.chain(file.enum_type.iter().map(|one| one.name())) {
            if !changed.contains(&full_name(name)) {
                generator = generator.extern_path(full_name(name), format!("crate::v1::{name}"));
            }
        }
        let mut methods = file.service.iter().flat_map(|service| &service.method);
        if !methods
            .any(|rpc| changed.contains(rpc.input_type()) || changed.contains(rpc.output_type()))
        {
            file.service.clear();
        }
    }
    generator.compile_fds(protos)?;
    std::fs::rename(out.join("pando.v1.rs"), out.join("pando.v1.latest.rs"))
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
    let protos = without(OMITTED_FIELDS, Config::new().load_fds(&paths, &["protos"])?);
    generate_latest(protos.clone(), &out)?;
    configure().build_server(false).out_dir(out).compile_fds(without(ADDED_FIELDS, protos))?;
    Ok(())
}
