// Tests what a session may do with its ephemeral nodes after it has lost its permissions.
#include <string>
#include <utility>

#include "machine/testing/machine_fixture.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

// The superuser creates the nodes, and a caller without credentials tries to remove them.
class OwnEphemerals : public MachineFixture {
 protected:
  using Reason = model::Reason;
  using Subject = model::Compare::Subject;

  OwnEphemerals() {
    Do(model::SetMachineVersion{model::kLeaseGraceVersion - 1});
    EXPECT_TRUE(Do(model::CreateNamespace{"/space"}).ok());
    Create("/guarded", "", {.acl = closed_});
  }

  void OpenWithNodes(model::Protocol protocol, const std::string& name) {
    const model::Reply opened = Do(model::OpenSession{10'000, std::string(32, 't'), protocol});
    session_ = std::get<model::SessionResult>(opened.result).session;
    for (const std::string parent : {"/space/", "/guarded/"}) {
      EXPECT_EQ(Create(parent + name, "", {.kind = model::NodeKind::kEphemeral, .acl = closed_}),
                Reason::kOk);
    }
  }
  Reason AsOutsider(model::CommandBody body) {
    return Apply({.stamp = {stamp_}, .session = session_, .body = std::move(body)})
        .reply.error.reason;
  }
  Reason DeleteIf(const std::string& path, Subject subject) {
    const model::Compare compare{
        .path = path, .subject = subject, .number = static_cast<int64_t>(session_.value())};
    return AsOutsider(
        model::Transaction{.compares = {compare}, .then_operations = {model::Delete{path}}});
  }

  const model::Acl closed_ = {{model::kRead, {"ip", "10.0.0.1"}}};
};

TEST_F(OwnEphemerals, GrpcSessionRemovesThemFromVersion8On) {
  OpenWithNodes(model::Protocol::kGrpc, "a");
  EXPECT_EQ(AsOutsider(model::Delete{"/space/a"}), Reason::kPermissionDenied);
  EXPECT_EQ(AsOutsider(model::Delete{"/guarded/a"}), Reason::kPermissionDenied);
  Do(model::SetMachineVersion{model::kLeaseGraceVersion});
  EXPECT_EQ(AsOutsider(model::Delete{"/space/a"}), Reason::kOk);
  EXPECT_EQ(AsOutsider(model::Delete{"/guarded/a"}), Reason::kOk);
  OpenWithNodes(model::Protocol::kGrpc, "b");
  for (const char* path : {"/space/b", "/guarded/b"}) {
    EXPECT_EQ(DeleteIf(path, Subject::kOwner), Reason::kOk);
    EXPECT_FALSE(Exists(path));
  }
}

TEST_F(OwnEphemerals, GrpcSessionKeepsItsPlaceUnlessANamespaceShutsItOut) {
  Do(model::SetMachineVersion{model::kLeaseGraceVersion});
  const std::string place = "session-0000000000000001";
  OpenWithNodes(model::Protocol::kGrpc, place);
  EXPECT_EQ(AsOutsider(model::Set{"/guarded/" + place, "kept"}), Reason::kOk);
  EXPECT_EQ(AsOutsider(model::Set{"/space/" + place, "kept"}), Reason::kPermissionDenied);
  OpenWithNodes(model::Protocol::kGrpc, "other");
  EXPECT_EQ(AsOutsider(model::Set{"/guarded/" + place, "taken"}), Reason::kPermissionDenied);
}

TEST_F(OwnEphemerals, AllElseIsStillDenied) {
  Do(model::SetMachineVersion{model::kLeaseGraceVersion});
  OpenWithNodes(model::Protocol::kZooKeeper, "other");
  EXPECT_EQ(AsOutsider(model::Delete{"/space/other"}), Reason::kPermissionDenied);
  EXPECT_EQ(AsOutsider(model::Delete{"/guarded/other"}), Reason::kPermissionDenied);
  OpenWithNodes(model::Protocol::kGrpc, "own");
  for (const std::string parent : {"/space/", "/guarded/"}) {
    EXPECT_EQ(AsOutsider(model::Delete{parent + "other"}), Reason::kPermissionDenied);
    EXPECT_EQ(AsOutsider(model::Delete{parent + "missing"}), Reason::kPermissionDenied);
    EXPECT_EQ(DeleteIf(parent + "other", Subject::kOwner), Reason::kPermissionDenied);
    EXPECT_EQ(DeleteIf(parent + "own", Subject::kData), Reason::kPermissionDenied);
    EXPECT_EQ(AsOutsider(model::Set{parent + "own", "new"}), Reason::kPermissionDenied);
  }
}

}  // namespace
}  // namespace pando::machine
