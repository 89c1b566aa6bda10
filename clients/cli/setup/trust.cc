#include "cli/setup/trust.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "tls/ca_name.h"
#include "tls/pem.h"

namespace pando::cli::setup {
namespace {

constexpr size_t kFingerprintDigits = 64;

}  // namespace

std::string WithoutCertificates(const std::string& pem, std::set<std::string> fingerprints) {
  auto certificates = tls::ReadCertificates(pem);
  if (!certificates.ok()) return "";
  std::vector<tls::X509Certificate> kept;
  for (tls::X509Certificate& one : *certificates) {
    if (fingerprints.insert(tls::FingerprintOf(one.get())).second) kept.push_back(std::move(one));
  }
  return tls::WritePem(kept);
}

std::string Trust::ForClients() const {
  return WithoutCertificates((signing ? signing->chain : "") + (next ? next->chain : "") + old, {});
}

std::string Trust::ForServers() const {
  return WithoutCertificates(ForClients(), FingerprintsInSteps(steps, "drops"));
}

std::set<std::string> Trust::Dropped() const {
  std::set<std::string> dropped = FingerprintsInSteps(steps, "drops");
  for (const std::string& in_use : Fingerprints(ForClients())) dropped.erase(in_use);
  // A step that has dropped no CA has a shorter, random word instead.
  std::erase_if(dropped, [](const std::string& word) { return word.size() != kFingerprintDigits; });
  return dropped;
}

void Trust::AddStep(const std::string& verb, const std::string& certificates) {
  std::set<std::string> named = Fingerprints(certificates);
  // An adopted ensemble may have had the signing CA before.
  if (verb == "drops") named.erase(*Fingerprints(Signer().authority.Pem().certificate).begin());
  absl::StrAppend(&steps, verb, " ",
                  named.empty() ? RandomHex(sizeof(uint64_t)) : absl::StrJoin(named, " "), "\n");
}

bool Trust::Knows(const std::string& certificates) const {
  std::set<std::string> known = Fingerprints(ForClients());
  known.merge(FingerprintsInSteps(steps, "drops"));
  return std::ranges::includes(known, Fingerprints(certificates));
}

std::set<std::string> Fingerprints(const std::string& certificates) {
  std::set<std::string> fingerprints;
  const auto all = tls::ReadCertificates(certificates);
  if (!all.ok()) return fingerprints;
  for (const tls::X509Certificate& one : *all) fingerprints.insert(tls::FingerprintOf(one.get()));
  return fingerprints;
}

bool HasCa(const std::string& certificates, const Issuer& issuer) {
  return std::ranges::includes(Fingerprints(certificates),
                               Fingerprints(issuer.authority.Pem().certificate));
}

std::set<std::string> FingerprintsInSteps(const std::string& steps, const std::string& verb) {
  std::set<std::string> fingerprints;
  for (const base::Line& line : base::NonBlankLines(steps)) {
    const std::vector<std::string> words = absl::StrSplit(base::View(line.text), ' ');
    if (words.front() == verb) fingerprints.insert(words.begin() + 1, words.end());
  }
  return fingerprints;
}

}  // namespace pando::cli::setup
