// A counter: read it, and write it unless another has done so meanwhile.
//
//   counter add N: prints the new value
#include <cstdio>
#include <string>

#include "connect.h"
#include "pando/client/transaction.h"

namespace client = pando::client;

int main(int, char** argv) {
  const auto session = ToEnsemble();
  pando::v1::CreateRequest create;
  create.set_path("/counter");
  create.set_data("0");
  create.set_if_not_exists(true);
  Must(session->Create(create));
  pando::v1::GetRequest get;
  get.set_path(create.path());
  for (;;) {
    const pando::v1::GetResponse old = Must(session->Get(get));
    const std::string sum = std::to_string(std::stoll(old.data()) + std::stoll(argv[2]));
    const auto unchanged = client::VersionIs(get.path(), old.stat().version());
    if (Must(session->Transact(client::Transaction().If(unchanged).Set(get.path(), sum)))
            .compared_true()) {
      std::puts(sum.c_str());
      return 0;
    }
  }
}
