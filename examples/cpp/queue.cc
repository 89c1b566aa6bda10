// A queue: each item is taken once, the oldest first.
//
//   queue put ITEM… | queue take: waits for an item, and prints it
#include <cstdio>
#include <string>

#include "connect.h"
#include "pando/client/transaction.h"
#include "pando/client/tree_cache.h"

namespace client = pando::client;

constexpr char kRoot[] = "/queue";

std::string Take(client::Session* session) {
  const auto changes = Must(session->Watch({client::WatchChildren(kRoot)}));
  const auto cache = Must(session->Cache(kRoot));
  for (;; Must(changes->Next())) {
    // The cache has every change that came before a response.
    Must(session->Sync());
    for (const auto& item : cache->Children(kRoot)) {
      // Of several takers, one deletes it.
      const auto take = client::Transaction().If(client::NodeExists(item->path)).Delete(item->path);
      if (Must(session->Transact(take)).compared_true()) return item->data.value_or("");
    }
  }
}

int main(int, char** argv) {
  const auto session = ToEnsemble();
  if (argv[1] == std::string("take")) return std::puts(Take(session.get()).c_str()) < 0 ? 1 : 0;
  const std::string prefix = std::string(kRoot) + "/item-";
  for (char** item = argv + 2; *item != nullptr; ++item) {
    Must(session->Create(prefix, *item, {.sequential = true, .create_parents = true}));
  }
}
