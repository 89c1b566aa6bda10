// The wording of errors for clients.
//
// The details that operations produce become part of kept replies, and so of the digest. Servers
// that apply the same log must produce the same bytes, so those texts are part of the disk format
// and never change. To improve a message, add a row to wording.cc: it is applied to the reply that
// leaves the machine, after the reply has been kept or read back.
#ifndef PANDO_MACHINE_WORDING_H_
#define PANDO_MACHINE_WORDING_H_

#include "model/reply.h"

namespace pando::machine {

// Replaces the recorded detail of `error` by the text for clients, if there is one. Also sets
// about_namespace.
void Reword(model::Error* error);
// The same for the error of a reply, and for that of a transaction's failed operation.
void Reword(model::Reply* reply);

}  // namespace pando::machine

#endif  // PANDO_MACHINE_WORDING_H_
