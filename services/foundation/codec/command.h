// The encoding of commands, the payloads of log entries (docs/formats/commands.md).
#ifndef PANDO_CODEC_COMMAND_H_
#define PANDO_CODEC_COMMAND_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "model/command.h"

namespace pando::codec {

std::string EncodeCommand(const model::Command& command);
// Returns false unless some release could have encoded a command as `bytes`.
bool DecodeCommand(std::string_view bytes, model::Command* command);

// Distinguishes a repeated request from a different one with the same id. Hashes only the body, so
// the value does not depend on when and through which server the request came.
uint64_t HashBody(const model::CommandBody& body);

}  // namespace pando::codec

#endif  // PANDO_CODEC_COMMAND_H_
