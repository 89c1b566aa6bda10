// Servers joining and leaving: each is in the list for as long as it lives.
//
//   membership NAME ADDRESS: joins, says who comes and goes, and leaves when its input ends
#include <cstdio>
#include <optional>
#include <string>

#include "connect.h"
#include "pando/client/discovery.h"
#include "pando/client/registration.h"

int main(int, char** argv) {
  const std::string root = "/members";
  const auto session = ToEnsemble();
  // The node goes when this process is killed, and comes back by itself after an outage.
  const auto registration = Must(session->Register(root + "/" + argv[1], argv[2]));
  const auto members = Must(session->Discover(root));
  members->Follow([](const std::string& name, const std::optional<std::string>& address) {
    if (address) {
      std::printf("%s at %s\n", name.c_str(), address->c_str());
    } else {
      std::printf("%s left\n", name.c_str());
    }
  });
  WaitForEnd();
}
