#include "codec/command.h"
#include "fuzz.h"

FUZZ(bytes) {
  pando::fuzz::ComesBack<pando::model::Command>(
      bytes, pando::codec::DecodeCommand,
      +[](const pando::model::Command& command) { return pando::codec::EncodeCommand(command); });
}
