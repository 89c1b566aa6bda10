#include "cli/setup/withdrawal_file.h"

#include <google/protobuf/text_format.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "acl/withdrawal.h"
#include "base/check.h"
#include "base/read_file.h"
#include "base/status.h"
#include "cli/files/text_file.h"
#include "tls/ca_name.h"

namespace pando::cli::setup {
namespace {

absl::StatusOr<model::Withdrawals> ParseWithdrawalFile(const std::string& text) {
  v1::WithdrawRequest request;
  if (!google::protobuf::TextFormat::ParseFromString(text, &request))
    return absl::InvalidArgumentError("it is not a list of withdrawals");
  model::Withdrawals withdrawals = WithdrawalsOf(request.withdrawals());
  for (const model::Withdrawal& one : withdrawals) PANDO_RETURN_IF_ERROR(acl::CheckWithdrawal(one));
  return withdrawals;
}

}  // namespace

absl::StatusOr<model::Withdrawals> ReadWithdrawalFile(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadUserText(path, acl::kWithdrawalListBytesMax);
  if (absl::IsNotFound(text.status())) return model::Withdrawals();
  if (!text.ok()) return text.status();
  absl::StatusOr<model::Withdrawals> withdrawals = ParseWithdrawalFile(*text);
  if (withdrawals.ok()) return withdrawals;
  return absl::FailedPreconditionError(absl::StrCat(
      "nothing was changed, because ", base::FileDisplayName(path),
      " is damaged: ", withdrawals.status().message(),
      ". Put back an intact copy. Or move it away, run `pando renew` while the servers have their "
      "data, and install the new files"));
}

std::string WithdrawalFileText(const model::Withdrawals& withdrawals) {
  std::string text;
  CHECK(google::protobuf::TextFormat::PrintToString(WithdrawRequestOf(withdrawals), &text));
  return text;
}

model::Withdrawals WithdrawalsOf(const google::protobuf::RepeatedPtrField<v1::Withdrawal>& rows) {
  model::Withdrawals withdrawals;
  for (const v1::Withdrawal& row : rows) {
    withdrawals.insert({{row.identity().scheme(), row.identity().id()},
                        row.issued_until_s(),
                        {row.unless_subjects().begin(), row.unless_subjects().end()}});
  }
  return withdrawals;
}

v1::WithdrawRequest WithdrawRequestOf(const model::Withdrawals& withdrawals) {
  v1::WithdrawRequest request;
  for (const model::Withdrawal& one : withdrawals) {
    v1::Withdrawal* const row = request.add_withdrawals();
    row->mutable_identity()->set_scheme(one.identity.scheme);
    row->mutable_identity()->set_id(one.identity.id);
    row->set_issued_until_s(one.issued_until_s);
    for (const std::string& subject : one.unless_subjects) row->add_unless_subjects(subject);
  }
  return request;
}

int64_t WithdrawnUntil(const model::Withdrawals& all, const std::string& id) {
  int64_t until_s = 0;
  for (const model::Withdrawal& one : all) {
    if (one.identity.id != id) continue;
    until_s = std::max(until_s, one.issued_until_s == 0 ? INT64_MAX : one.issued_until_s);
  }
  return until_s;
}

absl::Status CheckIsNotWithdrawn(const model::Withdrawals& all, const Issuer& issuer) {
  const std::string name = tls::CaNameOf(tls::ReadCertificates(issuer.chain)->front().get());
  if (WithdrawnUntil(all, name) == 0) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "--ca-cert names a CA that this ensemble has withdrawn, which cannot be undone: name "
      "another");
}

}  // namespace pando::cli::setup
