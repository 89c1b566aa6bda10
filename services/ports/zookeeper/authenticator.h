// Authenticator lets the client of one connection prove who it is, with addauth or with SASL. As in
// ZooKeeper, both are answered ahead of earlier requests, with the request's xid and without a
// zxid.
#ifndef PANDO_ZOOKEEPER_AUTHENTICATOR_H_
#define PANDO_ZOOKEEPER_AUTHENTICATOR_H_

#include <memory>
#include <optional>
#include <string>

#include "jute/records.h"
#include "sasl/exchange.h"
#include "zookeeper/connection_context.h"

namespace pando::zookeeper {

class Authenticator {
 public:
  explicit Authenticator(ConnectionContext& ctx)
      : ctx_(ctx), must_authenticate_(!ctx.options.access->required_schemes.empty()) {}

  // Adds an identity that the client has proved. Returns false if it has too many.
  bool Grant(model::Identity identity, bool super);

  void OnAuth(int32_t xid, const jute::Auth& auth);
  void OnSaslToken(int32_t xid, std::string token);
  // Returns the client's token, once. OnSaslStep takes the result.
  std::optional<std::string> TakeSaslToken();
  void OnSaslStep(sasl::Step step);
  bool awaits_sasl_step() const { return sasl_ != nullptr && sasl_->awaits_step; }

  // Returns true while the client lacks an identity of a required scheme.
  bool must_authenticate() const { return must_authenticate_; }
  void RefuseUnauthenticated(const jute::RequestHeader& header);

 private:
  struct SaslExchange {
    base::Instant began;
    int32_t xid = 0;
    std::optional<std::string> token = {};
    bool awaits_step = false;
  };

  // Returns why the credential is refused, if it is.
  std::optional<std::string> TakeCredential(const jute::Auth& auth);
  void FailSasl(std::string why);
  // Counts and audits a refusal that is in the output, and ends the connection.
  void EndUnauthenticated(jute::Opcode type, base::Instant began, std::string why);

  ConnectionContext& ctx_;
  bool must_authenticate_;
  std::unique_ptr<SaslExchange> sasl_;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_AUTHENTICATOR_H_
