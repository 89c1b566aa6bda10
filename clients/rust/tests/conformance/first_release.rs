//! Programs that name every field or variant of 0.1.0's types must keep compiling.

use pando::v1::{self, latest, transact_result};
use prost::Message;

#[test]
fn literals_of_the_first_release_are_the_same_requests() {
    let (header, name, wait_timeout_ms) = (None, String::from("/lock"), Some(5));
    let lock = v1::LockRequest { header, name: name.clone(), wait_timeout_ms, data: vec![1] };
    let today = latest::LockRequest { name, wait_timeout_ms, data: vec![1], ..Default::default() };
    assert_eq!(lock.encode_to_vec(), today.encode_to_vec());

    let v1::CampaignRequest { header: _, name: _, wait_timeout_ms: _, data: _ } =
        Default::default();
    let v1::UnlockRequest { header: _, ownership_path: _ } = Default::default();
    let v1::ResignRequest { header: _, ownership_path: _ } = Default::default();
    let v1::DescribeResponse { header: _, holder: _, waiting: _, waiting_count: _ } =
        Default::default();
    let v1::LockPlace { session_id: _, ownership_path: _, fencing_token: _, since_ms: _, data: _ } =
        Default::default();
    let v1::WalkEntry { path: _, stat: _, data: _, acl: _ } = Default::default();
    let v1::AddMemberRequest { header: _, id: _, addresses: _, storage_id: _ } = Default::default();
    let v1::Member {
        id: _,
        storage_id: _,
        role: _,
        addresses: _,
        machine_version_min: _,
        machine_version_max: _,
    } = Default::default();
    let v1::MemberStatus {
        id: _,
        role: _,
        term: _,
        applied_revision: _,
        lag: _,
        disk_bytes: _,
        version: _,
        reachable: _,
        addresses: _,
    } = Default::default();
    let pando::Options {
        endpoints: _,
        session_timeout: _,
        connect_timeout: _,
        operation_timeout: _,
        attempt_timeout: _,
        cluster_id: _,
        tls: _,
        identities: _,
    } = pando::Options::new([""]);

    use transact_result::Result::{Check, Create, Delete, Get, Set, SetAcl};
    let (None | Some(Create(_) | Set(_) | Delete(_) | SetAcl(_) | Check(_) | Get(_))) =
        v1::TransactResult::default().result;
}
