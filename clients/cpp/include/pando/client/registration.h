// Registration: an ephemeral node that comes back by itself. After a lost session it replaces its
// old node at once, without waiting for that to expire. If the node is deleted, it creates it
// again; if another client has taken the path, it waits until that is free. Session::Register
// returns it.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_REGISTRATION_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_REGISTRATION_H_

#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "pando/client/session.h"

namespace pando::client {

// Thread-safe. May outlive its session.
class Registration final {
 public:
  ~Registration();  // as Close, without waiting
  Registration(const Registration&) = delete;
  Registration& operator=(const Registration&) = delete;

  const std::string& path() const;
  // True while the node exists and belongs to a session that is not lost.
  bool is_registered() const;
  // OK until it is closed, or an error has ended it. kPermissionDenied and kUnauthenticated do not
  // end it: while a namespace shuts the session out, or the node may not be created again, it has
  // no node and tries once a second. With Options::load_identities, it keeps the node until loading
  // them again has not helped.
  absl::Status status() const;
  // Replaces the node's data, now and whenever it is created again. Data that the servers refuse is
  // not kept; after kTimeout, it is.
  absl::Status SetData(std::string data);
  // Deletes the node, unless it is another's. After kTimeout, that goes on in the background.
  absl::Status Close();

 private:
  friend class Session;
  class State;
  explicit Registration(std::shared_ptr<State> state) : state_(std::move(state)) {}

  const std::shared_ptr<State> state_;
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_REGISTRATION_H_
