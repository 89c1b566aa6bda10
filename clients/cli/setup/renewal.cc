#include "cli/setup/renewal.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/host_port.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/setup/adoption.h"
#include "cli/setup/issuing.h"
#include "cli/setup/tree_access.h"

namespace pando::cli::setup {
namespace {

// Issues all files again, and says between `before` and `after` what to do with them.
absl::Status IssueAndFinish(Site* site, const std::string& before, std::string after = "") {
  PANDO_RETURN_IF_ERROR(IssueAll(&site->folder));
  if (site->running == nullptr)
    after += "Run `pando renew` once the servers serve, because only they know all applications.\n";
  const Delivery delivery = DeliveryOf(site->folder);
  return site->Finish(before + delivery.how_to_install + delivery.how_to_hand_out + after);
}

// Fails unless each member admits a client that `signer` has signed, and presents a certificate of
// one of the CAs in `trusted`. On Kubernetes, a member that is down is left out, because its pod
// gets the newest Secrets when it returns. A host has only the files that somebody has installed.
// The answers replace the members' descriptions, because a member that was still loading its new
// files when the command began has none.
absl::Status ProbeMembers(Site* site, Issuer* signer, const std::string& trusted) {
  absl::StatusOr<ConnectionOptions> options = site->AdminOptions(signer, trusted);
  if (!options.ok()) return options.status();
  std::vector<std::string> addresses = options->endpoints;
  if (site->running != nullptr) {
    addresses.clear();
    for (const auto& [id, server] : site->running->servers) {
      if (server.description.ok() || !site->folder.layout.IsOnKubernetes())
        addresses.push_back(server.member.addresses().client());
    }
  }
  for (const std::string& address : addresses) {
    options->endpoints = {address};
    Connection connection(*options);
    const absl::StatusOr<v1::DescribeServerResponse> server = AskDescription(&connection);
    // The handshake cannot tell apart two CAs below one root.
    if (server.ok() && HasCa(server->peer_cas(), *signer) &&
        (site->folder.trust.next || HasCa(server->certificate(), *signer))) {
      if (site->running != nullptr) {
        const auto member = site->running->servers.find(server->header().server_id());
        if (member != site->running->servers.end()) member->second.description = server;
      }
      continue;
    }
    return absl::FailedPreconditionError(
        absl::StrCat("nothing was changed, because ", base::SplitHostPort(address).host,
                     " has not shown that it has the previous step: ",
                     DeliveryOf(site->folder).if_server_is_behind,
                     server.ok() ? "" : absl::StrCat(" (", server.status().message(), ")")));
  }
  return absl::OkStatus();
}

absl::Status TrustNewCa(EnsembleFolder* folder, const OwnCa& own) {
  absl::StatusOr<Issuer> next = MakeIssuer(own, folder->layout.Organization());
  if (!next.ok()) return next.status();
  if (folder->trust.Knows(next->authority.Pem().certificate) ||
      HasCa(next->chain, folder->trust.Signer())) {
    return absl::InvalidArgumentError(
        absl::StrCat(own.certificate,
                     " is a CA that this ensemble has had, or is above or below one, so a rotation "
                     "to it would withdraw nothing"));
  }
  PANDO_RETURN_IF_ERROR(CheckIsNotWithdrawn(folder->withdrawn, *next));
  folder->trust.next = *std::move(next);
  folder->trust.AddStep("trusts");
  return absl::OkStatus();
}

absl::Status SignWithNewCa(Site* site, Issuer* next) {
  Trust& trust = site->folder.trust;
  PANDO_RETURN_IF_ERROR(ProbeMembers(site, next, trust.ForClients()));
  const bool is_adopted = !trust.signing;
  if (trust.signing) trust.old = trust.signing->chain;
  trust.signing = std::exchange(trust.next, std::nullopt);
  trust.AddStep("signs");
  if (!is_adopted || site->running == nullptr) return absl::OkStatus();
  PutSecuringChanges(site, Securing::kOwnCertificates);
  return KeepNamesOfServers(site);
}

absl::Status DropOldCa(Site* site) {
  Trust& trust = site->folder.trust;
  PANDO_RETURN_IF_ERROR(ProbeMembers(site, &trust.Signer(), trust.Signer().chain));
  trust.AddStep("drops", std::exchange(trust.old, ""));
  return absl::OkStatus();
}

// They do not stop a rotation, which may be meant to shut out just them.
std::string ClientsOfOtherCas(Site* site) {
  if (site->running == nullptr) return "";
  const std::string signer = FirstCertificateIn(site->folder.trust.Signer().chain)->subject;
  std::set<std::string> subjects;
  for (const auto& [id, server] : site->running->servers) {
    if (!server.description.ok()) continue;
    for (const v1::ClientCertificate& one : server.description->client_certificates()) {
      if (one.connections() > 0 && one.issuer() != signer)
        subjects.insert(base::Quoted(one.subject()));
    }
  }
  if (subjects.empty()) return "";
  return absl::StrCat("They shut out these clients, which are connected with old certificates: ",
                      absl::StrJoin(subjects, ", "), ".\n");
}

}  // namespace

absl::Status RenewCertificates(Site* site) { return IssueAndFinish(site, ""); }

absl::Status ReplaceCaAtOnce(Site* site, const OwnCa& own) {
  EnsembleFolder& folder = site->folder;
  Trust& trust = folder.trust;
  if (!trust.signing) {
    return absl::FailedPreconditionError(
        "the adopted servers still have their own certificates, so leave out --at-once");
  }
  const std::string earlier = trust.ForClients();
  PANDO_RETURN_IF_ERROR(TrustNewCa(&folder, own));
  trust.signing = std::exchange(trust.next, std::nullopt);
  trust.old.clear();
  trust.AddStep("signs");
  trust.AddStep("drops", earlier);
  folder.PutTrust();
  return IssueAndFinish(
      site,
      "The new files trust only a new CA, so they shut out whoever still has the old ones.\n");
}

absl::Status RotateCa(Site* site, const OwnCa& own) {
  EnsembleFolder& folder = site->folder;
  std::string step;
  if (!folder.trust.next && folder.trust.old.empty()) {
    PANDO_RETURN_IF_ERROR(TrustNewCa(&folder, own));
    step = "Step 1 of 3: the new files trust the new CA as well as the old one.\n";
  } else if (!own.certificate.empty()) {
    return absl::InvalidArgumentError(
        "a rotation is under way, and has its new CA already: leave out --ca-cert and --ca-key");
  } else if (folder.trust.next) {
    PANDO_RETURN_IF_ERROR(SignWithNewCa(site, &*folder.trust.next));
    step = "Step 2 of 3: the new CA has signed the new files.\n";
  } else {
    PANDO_RETURN_IF_ERROR(DropOldCa(site));
    step = "Step 3 of 3: the new files do not trust the old CA.\n" + ClientsOfOtherCas(site);
  }
  folder.PutTrust();
  const char* const then =
      folder.trust.next || !folder.trust.old.empty() ? "Only then run this command again.\n"
      : IsBeingAdopted(site).value_or(false) ? "Then end the adoption with `pando init --adopt`.\n"
                                             : "";
  return IssueAndFinish(site, step, then);
}

}  // namespace pando::cli::setup
