// A barrier: nobody passes until enough have arrived.
//
//   barrier NAME COUNT: joins, waits until COUNT have joined, and stays until its input ends
#include <cstdio>
#include <latch>
#include <string>

#include "connect.h"
#include "pando/client/discovery.h"
#include "pando/client/registration.h"

int main(int, char** argv) {
  const std::string root = "/barrier";
  const auto session = ToEnsemble();
  const auto joined = Must(session->Register(root + "/" + argv[1]));
  std::printf("waiting\n");
  std::latch passed(1);
  const auto members = Must(session->Discover(root));
  members->Follow([&passed, missing = std::stoi(argv[2])](const auto&, const auto& data) mutable {
    if (missing == 0) return;
    missing += data ? -1 : 1;
    if (missing == 0) passed.count_down();
  });
  passed.wait();
  std::printf("passed\n");
  WaitForEnd();
}
