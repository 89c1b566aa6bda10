#include "codec/move.h"

#include "base/wire.h"
#include "codec/parts.h"

namespace pando::codec {

std::string EncodeMove(const model::Move& move) {
  std::string bytes;
  base::Writer writer(&bytes);
  Write(&writer, move.last_zxid);
  Write(&writer, move.first_revision);
  writer.Bool(move.reversible);
  WriteEnum(&writer, move.quotas);
  return bytes;
}

bool DecodeMove(std::string_view bytes, model::Move* move) {
  base::Reader reader(bytes);
  Read(&reader, &move->last_zxid);
  Read(&reader, &move->first_revision);
  move->reversible = reader.Bool();
  move->quotas = ReadEnum(&reader, model::Move::Quotas::kNone, model::Move::Quotas::kAll);
  return reader.done();
}

}  // namespace pando::codec
