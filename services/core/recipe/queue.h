// A queue: places under one node, first come, first served. Locks and elections are queues: the
// places at the front hold the lock, and the one at the head is the leader.
//
//   /name/session-00000000000000ab   a place (claim.h): an ephemeral node of session 0xab
//
// The revision that created a place is both its order in the queue and its fencing token. A claim
// has at most one place in a queue, which all calls with that claim share. A call that finds the
// place raises its version before it relies on it. A call gives the place up only at the version
// that it has written itself, so it cannot remove a place that another call has kept since.
#ifndef PANDO_RECIPE_QUEUE_H_
#define PANDO_RECIPE_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "model/acl.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/node.h"
#include "model/query.h"
#include "model/reply.h"
#include "recipe/claim.h"

namespace pando::recipe {

struct Place {
  model::SessionId session;
  std::string path;
  model::Revision token;  // the fencing token
  int64_t version = 0;    // how often it was kept, or its data was set
  base::WallTime since;   // by the clock of the leader at the time
  size_t data_bytes = 0;  // the size of its data, whether that was read or not
  model::NodeBytes data;
  Mode mode;
  // A place behind a contender (model/contender.h) does not hold the lock.
  bool is_behind_contender = false;
};

// How many of `places`, from the head on, hold the lock.
size_t CountHolders(const std::vector<Place>& places);

// Creates the claim's place. If that exists, the transaction's compare is true, and nothing
// changes. `acl` is the place's ACL; empty means open.
model::Transaction Join(std::string_view name, const Claim& claim, const model::NodeBytes& data,
                        const model::Acl& acl);
// Sets the data of the place, which raises its version. The compare is false if the place is gone
// or has another version.
model::Transaction Keep(const Place& place, const model::NodeBytes& data);
// Gives the place up, unless it is gone or has another version.
model::Transaction Leave(const Place& place);
// Gives the place up, whichever call took it.
model::Transaction Release(const std::string& path, model::SessionId session);
// The error of a Release(): OK also if the place did not exist; PERMISSION_DENIED if it belongs to
// another session.
model::Error ReleasedError(const std::string& path, const model::Reply& reply);

// Reads a queue, page by page. The pages of one list are of one revision.
class Listing {
 public:
  // Which places are read with their data: none, only the head, or the first places up to a total
  // of kPlacesShownBytesMax. With kOfHead, if a contender is at the head of the queue, it is
  // returned as the only place.
  enum class Data : uint8_t { kNone, kOfHead, kOfFirst };

  // A node of another client library's recipe (model/contender.h).
  struct Contender {
    std::string path;
    model::Revision created;
    model::SessionId session;  // A persistent node has none.
  };

  explicit Listing(std::string name, Data data = Data::kNone);
  // A listing without data that also looks for contenders, and so reads all children.
  static Listing WithContenders(std::string name);

  model::List NextPage() const;
  // Adds a page. REQUIRES: !IsError(reply). NO_NODE is an empty queue: nobody has joined it yet.
  // Returns true after the last page.
  bool Add(model::Reply reply);
  // True if `reply` is an error other than NO_NODE, and other than COMPACTED, after which the
  // listing starts again.
  static bool IsError(const model::Reply& reply);
  // All places, head first.
  std::vector<Place> TakePlaces();
  const std::optional<Contender>& oldest_contender() const { return oldest_contender_; }
  // Returns an error if a contender is at the head of the queue. A listing with data looks for
  // contenders by itself whenever the queue has children that are not places. REQUIRES: TakePlaces
  // was not called yet.
  model::Error CheckNoContender() const;
  // Returns PERMISSION_DENIED if the caller may not read one of the places, because that place may
  // be the one that holds the lock.
  model::Error CheckNoneHidden() const;

 private:
  void Restart();
  // Returns false if the data of the head is still to be read.
  bool EndPages();
  bool HasContenderAtHead() const;
  void AddPlaces(model::ListResult* page);
  void AddContenders(const model::ListResult& page);
  bool AddHead(model::ListResult* page);
  // Sorts the places, and drops the data beyond kPlacesShownBytesMax.
  void SortAndDrop();

  std::string name_;
  Data data_;
  std::string after_;
  std::optional<model::List::FirstPage> first_page_;  // There is one while `after_` is not empty.
  std::string hidden_place_;   // The path of a place that the caller may not read, if there is one.
  std::vector<Place> places_;  // head first after the last page
  size_t held_bytes_ = 0;      // of data in places_, at most
  // All places are known, and the next page is the head alone, with its data.
  bool reads_head_ = false;

  enum class Leases : uint8_t { kNone, kFound, kReading };  // the child kLeasesName
  bool with_contenders_ = false;
  Leases leases_ = Leases::kNone;
  std::optional<Contender> oldest_contender_;
};

}  // namespace pando::recipe

#endif  // PANDO_RECIPE_QUEUE_H_
