#include "api/withdrawal_list.h"

#include <google/protobuf/text_format.h>

#include <optional>
#include <utility>

#include "acl/withdrawal.h"
#include "codec/withdrawals.h"
#include "pando/v1/cluster.pb.h"

namespace pando::api {

absl::StatusOr<model::Withdrawals> WithdrawalsOf(const v1::WithdrawRequest& request) {
  model::Withdrawals withdrawals;
  for (const v1::Withdrawal& row : request.withdrawals()) {
    model::Withdrawal withdrawal{{row.identity().scheme(), row.identity().id()},
                                 row.issued_until_s(),
                                 {row.unless_subjects().begin(), row.unless_subjects().end()}};
    PANDO_RETURN_IF_ERROR(acl::CheckWithdrawal(withdrawal));
    withdrawals.insert(std::move(withdrawal));
  }
  return withdrawals;
}

absl::StatusOr<model::Withdrawals> ParseWithdrawalList(const std::string& text) {
  if (std::optional<model::Withdrawals> copied = codec::DecodeWithdrawals(text))
    return *std::move(copied);
  v1::WithdrawRequest request;
  if (google::protobuf::TextFormat::ParseFromString(text, &request)) return WithdrawalsOf(request);
  return absl::InvalidArgumentError("it is not a list of withdrawals");
}

}  // namespace pando::api
