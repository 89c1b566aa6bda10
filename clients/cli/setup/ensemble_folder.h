// An EnsembleFolder is what `pando init` writes, and what the administrator keeps:
//
//   ensemble.conf        the Layout
//   ca.pem               the CA that signs, with its key
//   next-ca.pem          during a rotation: the CA that is trusted, but does not sign yet
//   old-ca.crt           during a rotation: the CA that signs no more, but is still trusted
//   rotations            a random line for each step of a rotation so far, so that a host can tell
//                        this folder from a copy that has missed a step
//   admin.profile        the administrator's profile, which has the only copy of the password here
//   rclone.conf          optional: the remotes for backups, of which each host gets a copy
//   monitoring.profile   a certificate with only everyone's rights, for the HTTP port
//   apps/NAME.profile    the profile of each application
//   hosts/HOST/          a host folder for each server
//
// Each file is replaced in one step. Every certificate and profile follows from the first seven
// files, so Renew completes any command that was interrupted.
//
// Invariant: the fields are what the files held at Open, or have been written since.
#ifndef PANDO_CLIENTS_CLI_SETUP_ENSEMBLE_FOLDER_H_
#define PANDO_CLIENTS_CLI_SETUP_ENSEMBLE_FOLDER_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/setup/issuer.h"
#include "cli/setup/layout.h"

namespace pando::cli::setup {

class EnsembleFolder {
 public:
  // A rotation has three steps, because everybody must trust a CA before anybody presents one of
  // its certificates, and must have given up those of the old CA before that is dropped.
  enum class RotationStep : uint8_t { kTrustNewCa = 1, kSignWithNewCa, kDropOldCa };

  // Chooses the id of `layout`, and writes a new folder. After an error, there is no folder.
  // `rclone_config` is the text of rclone.conf, or empty.
  static absl::StatusOr<EnsembleFolder> Create(const std::string& dir, Layout layout,
                                               const OwnCa& own, const std::string& rclone_config);
  static absl::StatusOr<EnsembleFolder> Open(const std::string& dir);

  const Layout& layout() const { return layout_; }
  std::string HostFolder(int64_t id) const;
  std::string AdminProfile() const;

  // Writes the folder of a server that joins the others, and adds it to the clients' profiles.
  // Returns its id.
  absl::StatusOr<int64_t> AddServer(const std::string& host);
  // Creates the namespace /`name` unless it exists, and writes a profile that may write there.
  // Returns the profile's path.
  absl::StatusOr<std::string> AddApp(const std::string& name, std::chrono::milliseconds timeout);
  // Gives every host folder and profile a new key and certificate.
  absl::Status Renew();
  // Takes the next step and renews, but only if every server shows that it has installed the step
  // before. `own` is for the first step.
  absl::StatusOr<RotationStep> RotateCa(const OwnCa& own, std::chrono::milliseconds timeout);

 private:
  EnsembleFolder(std::string dir, Layout layout, Issuer issuer, std::string credential)
      : dir_(std::move(dir)),
        layout_(std::move(layout)),
        issuer_(std::move(issuer)),
        credential_(std::move(credential)) {}

  absl::Status WriteFiles(const std::string& rclone_config);
  absl::Status ReadHosts();
  absl::Status ReadRotation();
  absl::Status RecordRotationStep();
  // Returns the certificates of all CAs that are trusted, with those of `issuer_` first.
  std::string Trusted() const;
  std::vector<std::string> Endpoints() const;
  absl::Status WriteHost(int64_t id, FirstStart start);
  absl::Status RenewHost(int64_t id, const std::string& folder);
  absl::Status RenewProfiles();
  absl::Status WriteProfile(const std::string& file, const std::string& name,
                            const std::string& root, const std::vector<std::string>& credentials);
  // Fails unless each server admits a client that `signer` has signed, and presents a certificate
  // of `signer` or of the CAs in `also_trusted`.
  absl::Status ProbeServers(Issuer* signer, const std::string& also_trusted,
                            std::chrono::milliseconds timeout) const;

  std::string dir_;
  Layout layout_;
  Issuer issuer_;
  std::string credential_;  // the administrator's, digest:USER:PASSWORD
  std::optional<Issuer> next_issuer_;
  std::string old_chain_;  // empty if there is no old-ca.crt
};

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_ENSEMBLE_FOLDER_H_
