// The encoding of the scalar `move` (docs/formats/records.md).
#ifndef PANDO_CODEC_MOVE_H_
#define PANDO_CODEC_MOVE_H_

#include <string>
#include <string_view>

#include "model/move.h"

namespace pando::codec {

inline constexpr std::string_view kMoveScalar = "move";

std::string EncodeMove(const model::Move& move);
bool DecodeMove(std::string_view bytes, model::Move* move);

}  // namespace pando::codec

#endif  // PANDO_CODEC_MOVE_H_
