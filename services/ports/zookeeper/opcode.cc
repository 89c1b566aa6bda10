#include "zookeeper/opcode.h"

#include <array>
#include <cstddef>
#include <cstdint>

namespace pando::zookeeper {
namespace {

using jute::Opcode;

enum Trait : uint8_t { kNoTrait, kNeedsMajority, kOnlyReads };

struct Named {
  Opcode type;
  const char* name;
  const char* abbreviation;
  Trait trait = kNoTrait;
};
constexpr Named kOther = {Opcode::kError, "zookeeper/other", "NA"};
constexpr Named kOpcodeNames[] = {
    {Opcode::kCreate, "zookeeper/create", "CREA", kNeedsMajority},
    {Opcode::kDelete, "zookeeper/delete", "DELE", kNeedsMajority},
    {Opcode::kExists, "zookeeper/exists", "EXIS", kOnlyReads},
    {Opcode::kGetData, "zookeeper/getData", "GETD", kOnlyReads},
    {Opcode::kSetData, "zookeeper/setData", "SETD", kNeedsMajority},
    {Opcode::kGetAcl, "zookeeper/getACL", "GETA", kOnlyReads},
    {Opcode::kSetAcl, "zookeeper/setACL", "SETA", kNeedsMajority},
    {Opcode::kGetChildren, "zookeeper/getChildren", "GETC", kOnlyReads},
    {Opcode::kSync, "zookeeper/sync", "SYNC", kNeedsMajority},
    {Opcode::kPing, "zookeeper/ping", "PING"},
    {Opcode::kGetChildren2, "zookeeper/getChildren2", "GETC", kOnlyReads},
    {Opcode::kCheck, "zookeeper/check", "CHEC", kNeedsMajority},
    {Opcode::kMulti, "zookeeper/multi", "MULT", kNeedsMajority},
    {Opcode::kCreate2, "zookeeper/create2", "CREA", kNeedsMajority},
    {Opcode::kReconfig, "zookeeper/reconfig", "RECO", kNeedsMajority},
    {Opcode::kCheckWatches, "zookeeper/checkWatches", "CHKW"},
    {Opcode::kRemoveWatches, "zookeeper/removeWatches", "REMW"},
    {Opcode::kCreateContainer, "zookeeper/createContainer", "CREA", kNeedsMajority},
    {Opcode::kCreateTtl, "zookeeper/createTTL", "CREA", kNeedsMajority},
    {Opcode::kMultiRead, "zookeeper/multiRead", "MLTR", kOnlyReads},
    {Opcode::kSetWatches, "zookeeper/setWatches", "SETW"},
    {Opcode::kGetEphemerals, "zookeeper/getEphemerals", "GETE", kOnlyReads},
    {Opcode::kGetAllChildrenNumber, "zookeeper/getAllChildrenNumber", "GETACN", kOnlyReads},
    {Opcode::kAddWatch, "zookeeper/addWatch", "ADDW"},
    {Opcode::kWhoAmI, "zookeeper/whoAmI", "HOMI"},
    {Opcode::kCreateSession, "zookeeper/createSession", "SESS"},
    {Opcode::kFilteredList, "zookeeper/filteredList", "GETC", kOnlyReads},
    {Opcode::kCheckNotExists, "zookeeper/checkNotExists", "CHEC", kNeedsMajority},
    {Opcode::kCreateIfNotExists, "zookeeper/createIfNotExists", "CREA", kNeedsMajority},
    {Opcode::kRemoveRecursive, "zookeeper/removeRecursive", "DELE", kNeedsMajority},
    {Opcode::kCheckStat, "zookeeper/checkStat", "CHEC", kNeedsMajority},
    {Opcode::kTryRemove, "zookeeper/tryRemove", "DELE", kNeedsMajority},
    {Opcode::kDetailedList, "zookeeper/filteredListWithStatsAndData", "GETC", kOnlyReads},
    {Opcode::kCloseSession, "zookeeper/closeSession", "CLOS"},
    {Opcode::kAuth, "zookeeper/auth", "NA"},
    {Opcode::kSasl, "zookeeper/sasl", "SASL"},
};

constexpr auto kFirst = static_cast<int32_t>(Opcode::kCloseSession);
constexpr auto kLast = static_cast<int32_t>(Opcode::kDetailedList);

// Indexed by opcode, because every request is looked up.
constexpr auto kNamesByOpcode = [] {
  std::array<const Named*, kLast - kFirst + 1> names{};
  names.fill(&kOther);
  for (const Named& named : kOpcodeNames)
    names[static_cast<size_t>(static_cast<int32_t>(named.type) - kFirst)] = &named;
  return names;
}();

const Named& RowOf(Opcode type) {
  const auto number = static_cast<int32_t>(type);
  if (number < kFirst || number > kLast) return kOther;
  return *kNamesByOpcode[static_cast<size_t>(number - kFirst)];
}

}  // namespace

const char* NameOf(Opcode type) { return RowOf(type).name; }
const char* AbbreviationOf(Opcode type) { return RowOf(type).abbreviation; }
bool NeedsMajority(Opcode type) { return RowOf(type).trait == kNeedsMajority; }
bool OnlyReads(Opcode type) { return RowOf(type).trait == kOnlyReads; }

std::vector<std::string> OpcodeNames() {
  std::vector<std::string> names = {kOther.name};
  for (const Named& named : kOpcodeNames) names.emplace_back(named.name);
  return names;
}

}  // namespace pando::zookeeper
