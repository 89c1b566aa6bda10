#include "transport/grpc_trial.h"

#include <csignal>
#include <filesystem>
#include <string>

#include "base/read_file.h"
#include "gtest/gtest.h"

namespace pando::transport {
namespace {

absl::Status TryFiles(const std::string& certificate, const std::string& key) {
  EXPECT_NE(std::signal(SIGPIPE, SIG_IGN), SIG_ERR);
  const std::filesystem::path folder =
      std::filesystem::path(PANDO_TESTDATA "/../../../../network/tls/testdata").lexically_normal();
  tls::Material material;
  material.certificate_pem = base::ReadFileBytes(folder / certificate, 1 << 20).value();
  material.key_pem = base::ReadFileBytes(folder / key, 1 << 20).value();
  return TryGrpcHandshake(material);
}

TEST(GrpcTrial, AcceptsACertificateWithItsKey) {
  EXPECT_EQ(TryFiles("service.crt", "service.key"), absl::OkStatus());
}

TEST(GrpcTrial, RefusesACertificateWithAnotherKey) {
  EXPECT_EQ(TryFiles("service.crt", "alice.key").code(), absl::StatusCode::kInvalidArgument);
}

}  // namespace
}  // namespace pando::transport
