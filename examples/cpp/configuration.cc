// System management: a configuration that services follow.
//
//   configuration set KEY=VALUE… (all at once, or none) | configuration follow
#include <unistd.h>

#include <cstdio>
#include <string>

#include "connect.h"
#include "pando/client/transaction.h"
#include "pando/client/tree_cache.h"

using pando::client::Session;

const std::string kRoot = "/configuration";

void Change(Session* session, char** settings) {
  pando::client::Transaction transaction;
  for (; *settings != nullptr; ++settings) {
    const std::pair<std::string, std::string> setting =
        absl::StrSplit(*settings, absl::MaxSplits('=', 1));
    const std::string path = kRoot + "/" + setting.first;
    Must(session->Create(path, std::nullopt, {.create_parents = true, .if_not_exists = true}));
    transaction.Set(path, setting.second);
  }
  Must(session->Transact(transaction));
}

void Follow(Session* session) {
  const auto cache = Must(session->Cache(kRoot));
  // First as it stands, then every change after that: nothing is between the two.
  cache->Follow([](const pando::client::TreeChange& change) {
    if (!change.after || !change.after->data) return;
    std::printf("%s = %s\n", NameIn(kRoot, change.path()).c_str(), change.after->data->c_str());
  });
  pause();
}

int main(int, char** argv) {
  const auto session = ToEnsemble();
  if (argv[1] == std::string("set")) {
    Change(session.get(), argv + 2);
  } else {
    Follow(session.get());
  }
}
