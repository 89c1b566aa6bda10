// The calls that take a path instead of a request.
#include <future>
#include <string>

#include "world.h"

namespace pando::client {
namespace {

using PlainCalls = World;

TEST_F(PlainCalls, CreateTakesItsOptions) {
  const auto session = Connect(), other = Connect();
  const std::string node = root_ + "/a/b";
  EXPECT_THAT(session->Create(node, "x"), FailedWith(Reason::kNoParent));
  EXPECT_EQ(Must(session->Create(node, "x", {.create_parents = true})).path(), node);
  EXPECT_THAT(session->Create(node), FailedWith(Reason::kNodeExists));
  EXPECT_TRUE(Must(session->Create(node, "y", {.if_not_exists = true})).existed());
  EXPECT_EQ(Must(session->Get(node)).data(), "x");

  const v1::CreateResponse job = Must(session->Create(
      node + "/job-", std::nullopt, {.kind = v1::NODE_KIND_EPHEMERAL, .sequential = true}));
  EXPECT_EQ(job.path(), node + "/job-0000000000");
  EXPECT_EQ(job.stat().ephemeral_owner(), session->id());
  EXPECT_FALSE(Must(session->Get(job.path())).has_data());
  Must(session->Create(node + "/brief", "", {.kind = v1::NODE_KIND_TTL, .ttl = seconds(60)}));

  EXPECT_THAT(session->Create(root_ + "/c", "", {.acl = {"x"}}), FailedWith(Reason::kInvalidAcl));
  Must(session->Create(root_ + "/c", "", {.acl = {"world:anyone:w"}}));
  EXPECT_THAT(other->Exists(root_ + "/c", {.linearizable = true}),
              FailedWith(Reason::kPermissionDenied));
}

TEST_F(PlainCalls, SetAndDeleteCheckTheVersion) {
  const auto session = Connect();
  const std::string node = root_ + "/a";
  EXPECT_THAT(session->Set(node, "x"), FailedWith(Reason::kNoNode));
  for (const char* child : {"/z", "/y"}) {
    Must(session->Create(node + child, "", {.create_parents = true}));
  }
  EXPECT_THAT(Must(session->Children(node)), testing::ElementsAre("y", "z"));
  EXPECT_EQ(Must(session->Set(node, "x", {.expected_version = 0})).stat().version(), 1);
  EXPECT_THAT(session->Set(node, "y", {.expected_version = 0}), FailedWith(Reason::kBadVersion));
  EXPECT_THAT(session->Delete(node + "/y", {.expected_version = 1}),
              FailedWith(Reason::kBadVersion));
  EXPECT_THAT(session->Delete(node), FailedWith(Reason::kNotEmpty));
  EXPECT_TRUE(Must(session->Exists(node)));
  EXPECT_EQ(Must(session->Delete(node, {.recursive = true})).removed_count(), 3);
  EXPECT_FALSE(Must(session->Exists(node)));
  EXPECT_THAT(session->Children(node), FailedWith(Reason::kNoNode));
}

TEST_F(PlainCalls, Put) {
  const std::string front = Front(1);
  const auto session = Connect({.endpoints = {front},
                                .identities = {"digest:ann:secret"},
                                .default_acl = {"auth::cdrwa", "world:anyone:r"}});
  const auto other = Connect();
  const std::string node = root_ + "/a/b";
  const v1::Stat created = Must(session->Put(node, "one")).stat();
  EXPECT_EQ(created.version(), 0);
  EXPECT_EQ(created.data_length(), 3);
  EXPECT_EQ(created.ephemeral_owner(), 0);
  EXPECT_EQ(Must(session->Put(node, "two")).stat().version(), 1);

  // The response is lost, so the request is sent twice.
  Ask("mute " + front);
  std::promise<absl::StatusOr<v1::SetResponse>> put;
  session->AsyncPut(node, "three", [&](auto response) { put.set_value(std::move(response)); });
  EXPECT_TRUE(
      Eventually([&] { return Must(other->Get(node, {.linearizable = true})).data() == "three"; }));
  Ask("cut " + front);
  EXPECT_EQ(Must(put.get_future().get()).stat().version(), 2);

  const auto expect_same = [](const absl::Status& error, const absl::Status& expected) {
    EXPECT_FALSE(error.ok());
    EXPECT_EQ(error.message(), expected.message());
    EXPECT_EQ(PathOf(error), PathOf(expected));
    EXPECT_EQ(MetadataOf(error, "failed_operation"), "");
  };
  expect_same(other->Put(node, "x").status(), other->Set(node, "x").status());
  expect_same(other->Put(node + "/c", "x").status(), other->Create(node + "/c").status());
  expect_same(other->Put("no-slash", "x").status(), other->Set("no-slash", "x").status());
}

}  // namespace
}  // namespace pando::client
