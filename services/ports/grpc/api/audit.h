#ifndef PANDO_API_AUDIT_H_
#define PANDO_API_AUDIT_H_

#include <google/protobuf/message.h>

#include "api/call_context.h"
#include "model/reply.h"

namespace pando::api {

// Writes an entry of the audit log if the call was denied or is administrative. `request` is null
// if the call has not kept one.
void Audit(const CallContext& context, const google::protobuf::Message* request,
           const char* outcome, const model::Error& error);

}  // namespace pando::api

#endif  // PANDO_API_AUDIT_H_
