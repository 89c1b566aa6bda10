// Trust has the CAs of an ensemble. A rotation has three steps, because everybody must trust a CA
// before anybody presents one of its certificates, and must have given up those of the old CA
// before that is dropped:
//
//                 signing   next   old
//   at rest       A
//   step 1        A         B
//   step 2        B                A
//   step 3        B
//
// The adoption of servers that have certificates is a step 1 without the key of A:
//
//   adopted                 B      A
#ifndef PANDO_CLIENTS_CLI_SETUP_TRUST_H_
#define PANDO_CLIENTS_CLI_SETUP_TRUST_H_

#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "cli/setup/issuer.h"

namespace pando::cli::setup {

// This is a verb of `steps`.
inline constexpr char kAdoptionBegins[] = "begins-adoption";

struct Trust {
  // Invariant: at least one of these two is set.
  std::optional<Issuer> signing;
  std::optional<Issuer> next;
  std::string old;  // certificates in PEM
  // This has a line for each step so far, so that a host can tell a folder from a copy that has
  // missed a step. A line that begins with "adopts" or "drops" has the fingerprints of those CAs.
  std::string steps = "# Each step of `pando rotate-ca` adds a line.\n";

  Issuer& Signer() { return signing ? *signing : next.value(); }
  // Returns all certificates, with those of the signer first. Clients need the roots.
  std::string ForClients() const;
  // Leaves out the CAs above a dropped one, because these would still admit what it has signed.
  std::string ForServers() const;
  // Returns the fingerprints of the dropped CAs, without those above a CA that is still in use.
  std::set<std::string> Dropped() const;
  void AddStep(const std::string& verb, const std::string& certificates = "");
  // Returns true if each of `certificates` is trusted, or has been dropped.
  bool Knows(const std::string& certificates) const;
};

std::set<std::string> Fingerprints(const std::string& certificates);
// Also removes repetitions.
std::string WithoutCertificates(const std::string& pem, std::set<std::string> fingerprints);
// Returns true if `certificates` has the CA of `issuer`.
bool HasCa(const std::string& certificates, const Issuer& issuer);
// Returns the fingerprints in the lines of `steps` that begin with `verb`.
std::set<std::string> FingerprintsInSteps(const std::string& steps, const std::string& verb);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_TRUST_H_
