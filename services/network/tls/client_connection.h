// ClientConnection: the client's end of a TLS connection, version 1.2 or newer. The caller
// provides the socket.
#ifndef PANDO_TLS_CLIENT_CONNECTION_H_
#define PANDO_TLS_CLIENT_CONNECTION_H_

#include <string>

#include "tls/material.h"
#include "tls/openssl.h"

namespace pando::tls {

// The settings that a client's connections share. To make them takes as long as a handshake, so a
// client with many connections keeps them.
class ClientContext {
 public:
  // Without a CA in `material`, trusts the CAs of the system. `http2`: offers HTTP/2 by ALPN.
  // REQUIRES: `material` came from Load.
  ClientContext(const Material& material, bool http2);

  // The connection presents the certificate of `material`, and may outlive this object. Its
  // handshake fails unless the server's certificate is valid for `host`, a DNS name or an IP
  // address, and chains to a trusted CA; VerifyErrorOf() then says why.
  Connection MakeConnection(const std::string& host) const;

 private:
  Context context_;
  bool verify_hosts_;
};

// Returns a single connection for HTTP/2. REQUIRES: `material` came from Load, and has a CA.
Connection MakeClientConnection(const Material& material, const std::string& host);

}  // namespace pando::tls

#endif  // PANDO_TLS_CLIENT_CONNECTION_H_
