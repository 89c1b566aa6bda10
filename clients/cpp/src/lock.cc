#include "pando/client/lock.h"

#include <utility>

#include "access.h"
#include "calls.h"
#include "claim.h"
#include "errors.h"
#include "pando/client/transaction.h"
#include "pando/v1/election.grpc.pb.h"

namespace pando::client {

absl::StatusOr<std::unique_ptr<Lock>> Session::Lock(std::string path, LockMode mode,
                                                    WaitOptions options) {
  auto claim = std::make_shared<Claim>(core_, std::move(path), mode, std::move(options));
  if (absl::Status status = claim->Acquire(core_->options().reopen); !status.ok()) {
    return status;
  }
  return std::unique_ptr<client::Lock>(new client::Lock(std::move(claim)));
}

absl::StatusOr<std::unique_ptr<Leadership>> Session::Campaign(std::string path,
                                                              WaitOptions options) {
  auto claim = std::make_shared<Claim>(core_, std::move(path), std::nullopt, std::move(options));
  if (absl::Status status = claim->Acquire(core_->options().reopen); !status.ok()) {
    return status;
  }
  return std::unique_ptr<Leadership>(new Leadership(std::move(claim)));
}

absl::StatusOr<std::optional<v1::ElectionLeader>> Session::Leader(std::string path,
                                                                  CallOptions options) {
  v1::LeaderRequest request;
  request.set_name(std::move(path));
  using LeaderCall =
      internal::UnaryCallOf<v1::ElectionService::Stub, v1::LeaderRequest, v1::LeaderResponse>;
  const auto call = std::make_shared<LeaderCall>(&v1::ElectionService::Stub::PrepareAsyncLeader,
                                                 std::move(request));
  const auto start = [call](Core* core, Callback<v1::LeaderResponse> deliver,
                            const CallOptions& left) {
    auto done = [call, deliver = std::move(deliver)](const absl::Status& status) mutable {
      if (!status.ok()) return deliver(status);
      deliver(std::move(call->response()));
    };
    RunUnary(core, call, std::move(done), left);
  };
  auto response = Await<v1::LeaderResponse>([&](Callback<v1::LeaderResponse> done) {
    StartForProgram(core_.get(), std::move(done), options, start);
  });
  if (!response.ok()) return response.status();
  std::optional<v1::ElectionLeader> leader;
  if (response->has_leader()) leader = std::move(*response->mutable_leader());
  return leader;
}

Held::~Held() { claim_->ReleaseAsync(); }

const std::string& Held::ownership_path() const { return claim_->ownership_path(); }

int64_t Held::fencing_token() const { return claim_->fencing_token(); }

v1::Compare Held::Guard() const {
  return CompareOf(ownership_path(), v1::COMPARE_SUBJECT_CREATE_REVISION,
                   v1::COMPARE_RELATION_EQUAL, fencing_token());
}

bool Held::is_held() const { return claim_->is_held(); }

std::stop_token Held::lost() const { return claim_->lost(); }

absl::Status Held::loss() const { return claim_->loss(); }

absl::Status Lock::Release() { return claim_->Release(); }

absl::Status Leadership::Proclaim(std::string data) {
  v1::TransactRequest request = Transaction().If(Guard()).Set(ownership_path(), std::move(data));
  Core* const core = claim_->core();
  // The call has its own timeout.
  return core->Await(kTimeoutMax, [core, request = std::move(request)](Core::Done done) mutable {
    const auto answered =
        [done = std::move(done)](const absl::StatusOr<v1::TransactResponse>& response) {
          if (!response.ok() || response->compared_true()) return done(response.status());
          done(MakeError(Reason::kNoNode, absl::StatusCode::kNotFound, "the leadership has ended"));
        };
    SubmitTransact(core, std::move(request), answered, {});
  });
}

absl::Status Leadership::Resign() { return claim_->Release(); }

Leaderships Session::Leaderships(std::string path, std::string data) {
  return {core_, std::move(path), std::move(data)};
}

Leaderships::Leaderships(std::shared_ptr<Core> core, std::string path, std::string data)
    : core_(std::move(core)),
      path_(std::move(path)),
      data_(std::move(data)),
      access_(std::make_shared<Access>("the candidate for " + path_)) {}

absl::Status Leaderships::status() const { return access_->denial(); }

absl::StatusOr<Leadership*> Leaderships::Next(const std::stop_token& stop) {
  term_ = nullptr;
  for (;;) {
    // A call that waits says nothing until it ends, so a later denial looks like one at the door.
    // A call that does not wait tells whether the candidate is let into the queue.
    WaitOptions options{.data = data_, .stop = stop};
    if (!has_been_queued_ || !access_->denial().ok()) options.timeout = std::chrono::seconds(0);
    auto claim = std::make_shared<Claim>(core_, path_, std::nullopt, std::move(options));
    absl::Status status = claim->Acquire(/*on_successor=*/true);
    if (status.ok() || IsLockBusy(status)) {
      has_been_queued_ = true;
      access_->Granted(core_.get());
    }
    if (status.ok()) {
      term_.reset(new Leadership(std::move(claim)));
      return term_.get();
    }
    if (IsLockBusy(status)) continue;
    const bool is_shut_out = has_been_queued_ && IsDenial(status);
    if (!is_shut_out && !MayPass(status)) return status;
    if (is_shut_out) access_->Denied(core_.get(), status);
    // Nothing sets this outcome: it is a pause that a stop cuts short.
    Outcome().Wait(is_shut_out ? Access::kRetryPause : Survivor::kRetryPause, stop).IgnoreError();
  }
}

}  // namespace pando::client
