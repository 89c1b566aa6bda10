#include "from_zookeeper/member_lines.h"

#include <string>

#include "from_zookeeper/testing/replaced_server_fixture.h"

namespace pando::server {
namespace {

using testing::HasSubstr;

class MemberLinesTest : public ReplacedServerFixture {
 protected:
  std::string Warning(const model::Membership& members) {
    return LogOf([&] { CompareMemberLines(replaced(), members); });
  }
};

TEST_F(MemberLinesTest, WarningNamesTheVotersOfBothSides) {
  EXPECT_EQ(Warning(Voters({1, 2, 3})), "");
  EXPECT_THAT(Warning(Voters({1, 2, 4})),
              HasSubstr("zoo.cfg has the voters 1, 2, 3, but Pando's data has the voters 1, 2, 4"));
}

TEST_F(MemberLinesTest, ServerThatKnowsNoMembersYetIsSilent) { EXPECT_EQ(Warning({}), ""); }

TEST_F(MemberLinesTest, WeightsObserversAndRenumberedServersAreNoDifference) {
  replaced().has_weighted_quorums = true;
  replaced().servers[1].observer = true;
  replaced().servers[2].id = 100'000;
  EXPECT_EQ(Warning(Voters({1, 3})), "");
}

}  // namespace
}  // namespace pando::server
