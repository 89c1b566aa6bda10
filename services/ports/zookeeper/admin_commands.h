// AdminCommands: answers four-letter words and AdminServer commands, if they are enabled. Sessions
// and members have to be requested from the core; everything else is available immediately.
//
// Used by its Host's thread only.
#ifndef PANDO_ZOOKEEPER_ADMIN_COMMANDS_H_
#define PANDO_ZOOKEEPER_ADMIN_COMMANDS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "io/client.h"
#include "zookeeper/four_letter.h"
#include "zookeeper/overview.h"

namespace pando::zookeeper {

// An HTTP response.
struct CommandAnswer {
  int status = 200;
  const char* type = "application/json";
  std::string body;
};

// Which of the AdminServer's commands are answered. ZooKeeper's whitelist does not apply to them.
enum class CommandScope : uint8_t { kEnabledWords, kAll };

class AdminCommands {
 public:
  // What the commands need from the server.
  class Host {
   public:
    virtual ~Host() = default;
    // Returns an overview without the parts that must be requested from the core.
    virtual Overview GetOverview() = 0;
    virtual void ResetServerStats() = 0;
    virtual void ResetConnectionStats() = 0;
    // Opens and closes a lane for requests to the core.
    virtual uint64_t OpenLane() = 0;
    virtual void CloseLane(uint64_t lane) = 0;
    // Returns false if there is no room.
    virtual bool TryPost(uint64_t lane, std::vector<io::Request> requests) = 0;
  };

  // Limits of concurrent requests. A dump holds all sessions and their nodes, a survey only the
  // members.
  static constexpr size_t kDumpsMax = 4;
  static constexpr size_t kSurveysMax = 64;
  // A dump asks for the nodes of so many sessions at once, so that no turn of the core takes long.
  static constexpr size_t kDumpStep = 64;

  AdminCommands(std::vector<Word> enabled, Host* host)
      : enabled_(std::move(enabled)), host_(host) {}

  // Calls `reply` with the answer, immediately or later.
  void AnswerWord(Word word, std::function<void(std::string)> reply);
  // `name` is what follows /commands/ in the URL; "" lists the commands.
  void AnswerCommand(std::string_view name, std::function<void(CommandAnswer)> reply,
                     CommandScope scope = CommandScope::kEnabledWords);

  // Returns false if the completion is for another lane.
  bool OnCompletion(io::Completion* completion);

 private:
  using OnOverview = std::function<void(const Overview&)>;
  struct Waiting {
    CoreQuery query;
    OnOverview reply;
    size_t unanswered = 0;  // requests to the core
    Ensemble ensemble = {};
    std::vector<SessionRow> sessions = {};
    std::vector<size_t> owners = {};  // indexes of the sessions that have ephemeral nodes
    size_t owners_asked = 0;
  };

  void Act(Word word);
  bool HasRoomFor(CoreQuery query) const;
  void QueryOverview(CoreQuery query, OnOverview reply);
  // Posts `requests`, or ends the query if there are none.
  void ContinueQuery(uint64_t lane, std::vector<io::Request> requests);
  static void TakeReply(model::Reply& reply, Waiting* waiting);
  Overview Busy(CoreQuery query);

  const std::vector<Word> enabled_;
  Host* const host_;
  absl::flat_hash_map<uint64_t, Waiting> waiting_;  // by lane
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_ADMIN_COMMANDS_H_
