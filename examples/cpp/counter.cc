// A counter: read it, and write it unless another has done so meanwhile.
//
//   counter add N: prints the new value
#include <cstdio>
#include <string>

#include "connect.h"

namespace client = pando::client;

int main(int, char** argv) {
  const auto session = ToEnsemble();
  Must(session->Create("/counter", "0", {.if_not_exists = true}));
  for (;;) {
    const pando::v1::GetResponse old = Must(session->Get("/counter"));
    const std::string sum = std::to_string(std::stoll(old.data()) + std::stoll(argv[2]));
    const auto set = session->Set("/counter", sum, {.expected_version = old.stat().version()});
    if (client::ReasonOf(set.status()) == client::Reason::kBadVersion) continue;
    Must(set.status());
    std::puts(sum.c_str());
    return 0;
  }
}
