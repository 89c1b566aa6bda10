// These checks find servers that admit certificates or passwords which they should refuse.
#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "acl/withdrawal.h"
#include "base/text.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/folder_withdrawals.h"
#include "cli/setup/withdrawal_file.h"
#include "tls/certificate.h"
#include "tls/pem.h"
#include "tls/renewal.h"

namespace pando::cli::doctor {
namespace {

// The key is the certificate as PEM, because two CAs can have the same subject.
using TrustedCas = std::map<std::string, tls::Certificate>;

TrustedCas ParseTrustedCas(const std::string& pem) {
  TrustedCas cas;
  auto certificates = tls::ReadCertificates(pem);
  if (!certificates.ok()) return cas;
  for (tls::X509Certificate& certificate : *certificates) {
    std::vector<tls::X509Certificate> alone;
    alone.push_back(std::move(certificate));
    cas[tls::WritePem(alone)] = tls::Describe(alone.front().get());
  }
  return cas;
}

// Returns the quoted subjects of the CAs in `cas`, except those that have issued another CA in
// `cas`. So a root and its intermediate CA count as one.
std::vector<std::string> SigningCas(const TrustedCas& cas) {
  std::set<std::string> issuers;
  for (const auto& [pem, ca] : cas) {
    if (ca.issuer != ca.subject) issuers.insert(ca.issuer);
  }
  std::vector<std::string> subjects;
  for (const auto& [pem, ca] : cas) {
    if (!issuers.contains(ca.subject)) subjects.push_back(base::Quoted(ca.subject));
  }
  return subjects;
}

// A server without TLS is left out, because the check of the settings reports it.
void JudgeDifferentCas(const Examination& examination, bool of_peers, Findings* findings) {
  std::map<int64_t, TrustedCas> by_server;
  for (const auto& [id, server] : examination.descriptions) {
    const std::string& pem = of_peers ? server.peer_cas() : server.client_cas();
    if (!pem.empty()) by_server[id] = ParseTrustedCas(pem);
  }
  for (const auto& [id, cas] : by_server) {
    std::vector<std::string> subjects;
    for (const auto& ca : cas) {
      const auto trusts = [&](const auto& other) { return other.second.contains(ca.first); };
      if (!std::ranges::all_of(by_server, trusts)) {
        subjects.push_back(base::Quoted(ca.second.subject));
      }
    }
    if (subjects.empty()) continue;
    findings->push_back(
        {Severity::kWarning,
         "trusted-cas-differ",
         {id},
         absl::StrCat(of_peers ? "--peer-tls-ca" : "--tls-client-ca", " has ",
                      absl::StrJoin(subjects, " and "), ", which not all servers trust"),
         IsSetUpByInit(examination) ? "A server has missed a step of `pando rotate-ca`. Install "
                                      "the present files on all of them."
                                    : "Give all servers the same file."});
  }
}

}  // namespace

bool IsSetUpByInit(const Examination& examination) {
  return std::ranges::any_of(examination.descriptions, [](const auto& server) {
    const auto chain = tls::ReadCertificates(server.second.certificate());
    return chain.ok() && !tls::NameGivenByInit(tls::Describe(chain->front().get()).subject).empty();
  });
}

Findings FindUnfinishedRotation(const Examination& examination) {
  Findings findings;
  JudgeDifferentCas(examination, /*of_peers=*/false, &findings);
  JudgeDifferentCas(examination, /*of_peers=*/true, &findings);
  // Several CAs mean an unfinished rotation only for the peers in a set-up of `pando init`. Other
  // set-ups may trust several CAs permanently, and so may the client ports of any set-up.
  if (!findings.empty() || !IsSetUpByInit(examination)) return findings;
  for (const auto& [id, server] : examination.descriptions) {
    const std::vector<std::string> subjects = SigningCas(ParseTrustedCas(server.peer_cas()));
    if (subjects.size() < 2) continue;
    findings.push_back(
        {Severity::kWarning,
         "rotation-unfinished",
         {id},
         absl::StrCat("the CAs ", absl::StrJoin(subjects, " and "),
                      " are trusted side by side, so the old certificates still work"),
         "Take the remaining steps of `pando rotate-ca`, and install the files of each."});
  }
  return findings;
}

Findings FindMissingWithdrawals(const Examination& examination) {
  Findings findings;
  model::Withdrawals of_servers;
  for (const auto& [id, server] : examination.descriptions)
    of_servers.merge(setup::WithdrawalsOf(server.withdrawals()));
  model::Withdrawals only_in_folder = examination.folder_withdrawals.value_or(model::Withdrawals());
  std::erase_if(only_in_folder, [&](const auto& one) { return acl::Covers(of_servers, one); });
  const auto report = [&](const model::Withdrawals& withdrawals, const std::string& advice) {
    for (const auto& [id, server] : examination.descriptions) {
      const std::string missing = NameMissingWithdrawals(withdrawals, server);
      if (missing.empty()) continue;
      findings.push_back(
          {Severity::kCritical,
           "withdrawal-missing",
           {id},
           absl::StrCat("the withdrawn credentials of ", missing, " are still accepted"),
           advice});
    }
  };
  report(of_servers, "The server learns of them once it reaches a leader; stop it until then.");
  report(only_in_folder, absl::StrCat("Only the file `withdrawn` beside the profile lists them. ",
                                      kHowToInstallWithdrawals));
  if (!examination.folder_withdrawals.ok() && !examination.descriptions.empty()) {
    findings.push_back({Severity::kWarning,
                        "withdrawal-file-unreadable",
                        {},
                        "the file `withdrawn` beside the profile is damaged or cannot be read",
                        "Put back an intact copy, or move it away and run `pando renew`."});
  }
  return findings;
}

// This checks only set-ups of `pando init`, because elsewhere no command writes that file.
Findings FindUninstalledWithdrawals(const Examination& examination) {
  Findings findings;
  if (!IsSetUpByInit(examination)) return findings;
  for (const ServerState& server : examination.servers) {
    if (server.says.uninstalled_withdrawals == 0) continue;
    findings.push_back(
        {Severity::kWarning,
         "withdrawal-not-installed",
         {server.says.id},
         "the file `withdrawn` beside the CAs lacks withdrawals, so those credentials "
         "could get in again after a loss of the data",
         "Install the hosts' folders. If that is not enough, or on Kubernetes, run "
         "`pando renew`, and install the new files."});
  }
  return findings;
}

}  // namespace pando::cli::doctor
