// The detail of an error as a kept reply stores it (docs/formats/records.md).
//
// The format has no field for an error's model::Cause. It encodes each cause, with its subject, as
// a fixed text in the place of the detail. Kept replies count for the digest, so these texts never
// change: servers whose texts differ would get different digests from the same log.
#ifndef PANDO_CODEC_STORED_DETAIL_H_
#define PANDO_CODEC_STORED_DETAIL_H_

#include <string>

#include "model/reply.h"

namespace pando::codec {

// Returns the fixed text of the error's cause, or its own detail if it has no cause.
std::string EncodeDetail(const model::Error& error);

// Returns the error that was stored with these three fields. If `stored_detail` encodes a cause,
// that is the error which model::ErrorOf makes of it.
model::Error DecodeDetail(model::Reason reason, std::string path, std::string stored_detail);

}  // namespace pando::codec

#endif  // PANDO_CODEC_STORED_DETAIL_H_
