#include "jute/part_counts.h"

#include <gtest/gtest.h>

#include <string>

#include "jute/encode_request.h"
#include "jute/frame.h"

namespace pando::jute {
namespace {

std::string PayloadWithParts(const Request& request) {
  std::string frame;
  AppendRequest(1, request, &frame);
  return frame.substr(kLengthBytes);
}

TEST(PartCounts, AreThoseOfEachListInARequest) {
  const Create create{.path = "/a", .data = "data", .acl = model::Acl(3)};
  const Create with_ttl{.type = Opcode::kCreateTtl, .path = "/a", .acl = model::Acl(2)};
  const Multi multi{{with_ttl, Check{"/a", 0, model::Stat()}, SetData{"/a", "data"}, Delete{"/a"},
                     RemoveRecursive{"/a"}, create}};
  const MultiRead reads{{Read{Opcode::kDetailedList, "/a"}, Read{Opcode::kGetData, "/b"}}};
  const SetWatches watches{.data = {"/a", ""}, .child = {"/b"}, .persistent_recursive = {"/c"}};
  EXPECT_EQ(CountParts(PayloadWithParts(create)), PartCounts{.acl_entries = 3});
  EXPECT_EQ(CountParts(PayloadWithParts(SetAcl{"/a", model::Acl(7)})),
            PartCounts{.acl_entries = 7});
  EXPECT_EQ(CountParts(PayloadWithParts(multi)), (PartCounts{.operations = 6, .acl_entries = 5}));
  EXPECT_EQ(CountParts(PayloadWithParts(reads)), PartCounts{.reads = 2});
  EXPECT_EQ(CountParts(PayloadWithParts(watches)), PartCounts{.paths = 4});
  EXPECT_EQ(CountParts(PayloadWithParts(SetData{"/a", "data"})), PartCounts{});
}

// The decoder allocates a vector before it reads the elements.
TEST(PartCounts, IncludeTheElementsThatAMalformedVectorAnnounces) {
  std::string payload = PayloadWithParts(SetWatches{.data = {"/a", "/b", "/c"}});
  payload[payload.find("/a") - 4] = '\x7f';
  EXPECT_EQ(CountParts(payload), PartCounts{.paths = 3});
}

}  // namespace
}  // namespace pando::jute
