// MakeContext: the settings that the contexts of clients and servers have in common.
#ifndef PANDO_TLS_CONTEXT_H_
#define PANDO_TLS_CONTEXT_H_

#include "tls/material.h"
#include "tls/openssl.h"

namespace pando::tls {

// Returns a context for TLS 1.2 or newer that presents the certificate of `material`, if it has
// one. REQUIRES: `material` came from Load.
Context MakeContext(const SSL_METHOD* method, const Material& material);

}  // namespace pando::tls

#endif  // PANDO_TLS_CONTEXT_H_
