// Releaser: the steps by which a caller gives up a place (queue.h). Performs no I/O: the owner
// executes each Step and reports its outcome.
//
// A claim's mode is part of its path, so a caller that knows only the claim's id needs a listing to
// find the place. That is read from this server's state, which may lag:
//
//   list ──► found: release it ──► done
//     └────► not found: release the exclusive place, which also catches up ──► list once more
#ifndef PANDO_RECIPE_RELEASER_H_
#define PANDO_RECIPE_RELEASER_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "model/command.h"
#include "model/ids.h"
#include "model/query.h"
#include "model/reply.h"

namespace pando::recipe {

class Releaser {
 public:
  // Execute the transaction with the caller's permissions, or the listing regardless of them, and
  // call OnReply(). An Error, which may be OK, is the end.
  using Step = std::variant<model::Transaction, model::List, model::Error>;

  // Releases the place at `path`.
  Releaser(std::string path, model::SessionId session);
  // Releases the place of a claim in the queue `name`. REQUIRES: claim_id > 0.
  Releaser(std::string_view name, model::SessionId session, int64_t claim_id);

  Step Start();
  Step OnReply(const model::Reply& reply);

 private:
  Step OnListed(const model::Reply& reply);

  model::SessionId session_;
  std::string exclusive_path_;      // of the claim; the others begin with it
  std::vector<std::string> paths_;  // still to release, the last one first
  bool must_list_ = false;          // after paths_
  bool has_written_ = false;
  bool is_hidden_ = false;  // the caller may not read the last of paths_
};

}  // namespace pando::recipe

#endif  // PANDO_RECIPE_RELEASER_H_
