// Sharing information between servers: what one puts, all others get.
//
//   sharing put KEY VALUE | sharing get KEY
#include <cstdio>
#include <string>

#include "connect.h"

int main(int argc, char** argv) {
  const auto session = ToEnsemble();
  const std::string path = std::string("/sharing/") + argv[2];
  if (argc == 4) {
    Must(session->Put(path, argv[3]));
  } else {
    // What any server was told before, wherever this one is connected.
    std::printf("%s\n", Must(session->Get(path, {.linearizable = true})).data().c_str());
  }
}
