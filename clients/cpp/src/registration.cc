#include "pando/client/registration.h"

#include <algorithm>
#include <cstdint>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "calls.h"
#include "core.h"
#include "errors.h"
#include "own_node.h"
#include "pando/client/transaction.h"
#include "succession.h"

namespace pando::client {

// Works in rounds, one at a time. A round reads the node, and makes the one write that it needs. An
// event of the node, new data or a new session causes another round.
class Registration::State final : public Survivor {
 public:
  // `waits`: the first create waits until the path is free, as the later ones do.
  State(std::shared_ptr<Core> core, std::string path, std::string data, bool waits = false)
      : Survivor(std::move(core), "the registration of " + path),
        path_(std::move(path)),
        waits_(waits),
        data_(data),
        accepted_data_(std::move(data)) {}

  // --- Thread-safe ---

  const std::string& path() const { return path_; }

  bool is_registered() const {
    const std::lock_guard lock(mutex_);
    return registered_in_ != nullptr && registered_in_->time_left().count() > 0;
  }

  absl::Status SetData(std::string data) {
    return original()->Await(original()->TimeoutOf(std::nullopt),
                             [self = Share(this), data = std::move(data)](Core::Done done) mutable {
                               if (self->has_ended()) return done(self->status());
                               if (self->is_shut_out()) return done(self->shut_out_);
                               self->data_ = std::move(data);
                               self->data_is_new_ = true;
                               if (self->is_idle()) return done(absl::OkStatus());
                               self->next_callers_.push_back(std::move(done));
                               self->Check();
                             });
  }

  absl::Status CloseAndWait() {
    const absl::Status status = original()->Await(original()->TimeoutOf(std::nullopt),
                                                  [self = Share(this)](Core::Done done) {
                                                    self->closer_ = std::move(done);
                                                    self->End(Closed());
                                                    self->closer_ = nullptr;
                                                  });
    // These errors count as success. The node ends with its session. And a session may always
    // delete its own node, so a denial means that it has none.
    const Reason reason = ReasonOf(status);
    const bool is_gone =
        reason == Reason::kClosed || reason == Reason::kSessionExpired || IsDenial(status);
    return is_gone ? absl::OkStatus() : status;
  }

 private:
  // A denial counts as final after this many renewals of the identities. One is not enough, because
  // it may have begun before the password was changed.
  static constexpr int64_t kRenewalsBeforeWithdrawal = 2;

  void OnBegin() override {
    // A restored ensemble may give the old session ids to other clients, so they are forgotten.
    const uint64_t cluster_id = session()->lease().cluster_id();
    if (std::exchange(cluster_id_, cluster_id) != cluster_id) owners_.clear();
    Watch();
  }

  void OnEnd(const absl::Status& why) override {
    SetRegistered(false);
    for (const Core::Done& done : std::exchange(next_callers_, {})) done(why);
    if (watch_) session()->Unwatch(std::exchange(watch_, nullptr));
    DeleteNode();
  }

  void DeleteNode() {
    // The Pipeline keeps its order, so these deletions follow a create that is not answered yet.
    for (const int64_t owner : owners_) {
      DeleteNodeOf(owner, owner == *owners_.rbegin() ? closer_ : nullptr);
    }
  }

  // Passes the first answer to `done`, and repeats the request until the node is gone, the session
  // has ended, or the node is wanted again.
  void DeleteNodeOf(int64_t owner, Core::Done done) {
    const auto deleted = [self = Share(this), core = session(), owner, done = std::move(done)](
                             const absl::StatusOr<v1::TransactResponse>& response) {
      if (done) done(response.status());
      // A session may always delete its own node, so a denial means that it has none.
      const Reason reason = ReasonOf(response.status());
      if (response.ok() || reason == Reason::kPermissionDenied || reason == Reason::kInvalidPath)
        return;
      core->After(kRetryPause, [self, core, owner] {
        if (core->has_ended() || !(self->has_ended() || self->is_shut_out())) return;
        self->DeleteNodeOf(owner, nullptr);
      });
    };
    SubmitTransact(session().get(), Transaction().If(OwnerIs(owner)).Delete(path_), deleted,
                   {.timeout = kTimeoutMax});
  }

  void Watch() {
    if (is_idle()) return;
    renewals_at_watch_ = session()->renewals_count();
    v1::WatchTarget target = WatchNode(path_);
    target.set_with_data(false);
    watch_ = Subscribe(std::move(target), /*send_initial=*/false);
    watch_->on_events = [self = Share(this)](const std::vector<v1::WatchEvent>& events) {
      const auto is_delete = [](const v1::WatchEvent& event) {
        return event.kind() == v1::EVENT_KIND_DELETED;
      };
      if (std::any_of(events.begin(), events.end(), is_delete)) self->SetRegistered(false);
      self->Check();
    };
    watch_->on_stalled = [self = Share(this)] {
      if (!self->is_registered()) return;
      CheckOwnNode(self->session().get(), self->path_, /*create_revision=*/0, [self](bool exists) {
        if (exists) return;
        self->SetRegistered(false);
        self->RestoreMissingNode();
      });
    };
    const auto again = [self = Share(this)](const absl::Status& why) {
      if (self->is_idle()) return;
      // Until a watch is possible, each attempt starts a round, which reads the node.
      const bool may_poll = IsHiddenByAcl(why) || ReasonOf(why) == Reason::kOverloaded;
      if (!may_poll && !self->ShouldWatchAgain(why)) return self->End(why);
      self->OnWatchAnswered(why);
      self->RetryLater(why, [self] { self->Watch(); });
    };
    watch_->on_end = again;
    StartObjectWatch(session().get(), watch_,
                     [self = Share(this), again](const absl::Status& status) {
                       if (!status.ok()) return again(status);
                       self->OnWatchAnswered(status);
                     });
  }

  static bool IsHiddenByAcl(const absl::Status& status) {
    return ReasonOf(status) == Reason::kPermissionDenied &&
           MetadataOf(status, "about_namespace") != "true";
  }

  // A session may always watch its own node, so a denial by an ACL means that the path is taken.
  // After any other denial, the session cannot keep the node up to date, so the node is deleted.
  void OnWatchAnswered(const absl::Status& status) {
    is_taken_and_hidden_ = IsHiddenByAcl(status);
    if (!IsDenial(status) || is_taken_and_hidden_) {
      shut_out_ = absl::OkStatus();
      return Check();
    }
    if (std::exchange(shut_out_, status).ok()) {
      has_withdrawn_ = false;
      renewals_at_denial_ = session()->renewals_count();
    }
    SetRegistered(false);
    Denied(status);
    // The node stays while a renewed password may still help, so that other clients do not see it
    // vanish at each change of the password.
    const bool is_final = renewals_at_watch_ >= renewals_at_denial_ + kRenewalsBeforeWithdrawal;
    if (!is_final && session()->options().load_identities) return;
    if (!std::exchange(has_withdrawn_, true)) DeleteNode();
  }

  bool is_shut_out() const { return !shut_out_.ok(); }

  // Starts a round, now or after the current one.
  void Check() {
    needs_round_ = true;
    if (is_idle() || std::exchange(in_round_, true)) return;
    needs_round_ = false;
    callers_ = std::exchange(next_callers_, {});
    SubmitStat(
        session().get(), path_,
        [self = Share(this)](const absl::StatusOr<v1::GetResponse>& node) { self->OnRead(node); },
        {.linearizable = true});
  }

  // Starts a round without its read, whose answer would wait for the stalled watch.
  void RestoreMissingNode() {
    if (is_idle() || is_shut_out() || std::exchange(in_round_, true)) return Check();
    Create();
  }

  void OnRead(const absl::StatusOr<v1::GetResponse>& node) {
    if (is_idle()) return EndRound(absl::OkStatus());
    if (is_shut_out()) return EndRound(shut_out_);
    const int64_t id = session()->id();
    const Reason reason = ReasonOf(node.status());
    if (reason == Reason::kNoNode) return Create();
    if (!node.ok() && reason != Reason::kPermissionDenied) return EndRound(node.status());
    // An unreadable node is assumed to be this registration's if it has created one in this
    // session, unless the watch has shown otherwise.
    const int64_t owner = node.ok() ? node->stat().ephemeral_owner() : id;
    if (!owners_.contains(owner) || (!node.ok() && is_taken_and_hidden_)) {
      SetRegistered(false);
      if (is_open() || (waits_ && node.ok())) return EndRound(node.status());
      return EndRound(MakeError(Reason::kNodeExists, absl::StatusCode::kAlreadyExists,
                                path_ + " exists already (NODE_EXISTS)", {{"path", path_}}));
    }
    // The node is replaced if it belongs to an earlier session, or if it is unreadable and the
    // identities have changed, because its ACL may name the old password.
    if (owner != id || (!node.ok() && created_with_ != session()->lease().identities())) {
      return Write(Transaction().If(OwnerIs(owner)).Delete(path_).Create(NewNode()));
    }
    if (data_is_new_) return Write(Transaction().If(OwnerIs(id)).Set(path_, data_));
    SetRegistered(true);
    EndRound(absl::OkStatus());
  }

  void Create() {
    SetRegistered(false);
    // The nodes of earlier sessions are gone.
    owners_.clear();
    Write(Transaction().If(NodeIsMissing(path_)).Create(NewNode()));
  }

  void Write(v1::TransactRequest request) {
    const int64_t id = session()->id();
    const bool is_first = owners_.insert(id).second;
    data_is_new_ = false;
    // This write also carries the data of the SetData calls that were made since the round began.
    for (Core::Done& done : std::exchange(next_callers_, {})) callers_.push_back(std::move(done));
    const bool creates = request.then_operations().rbegin()->has_create();
    const auto written = [self = Share(this), id, is_first,
                          created_with = creates ? session()->lease().identities() : created_with_,
                          data = data_](const absl::StatusOr<v1::TransactResponse>& response) {
      if (response.ok() && response->compared_true()) {
        self->accepted_data_ = data;
        self->owners_ = {id};
        self->is_taken_and_hidden_ = false;
        self->created_with_ = created_with;
        if (!self->has_ended() && !self->is_shut_out()) self->SetRegistered(true);
        return self->EndRound(absl::OkStatus());
      }
      if (is_first && !MaybeApplied(response.status())) self->owners_.erase(id);
      if (response.ok()) {
        // The node has changed since it was read. The callers wait for the next round.
        self->next_callers_.insert(self->next_callers_.end(), self->callers_.begin(),
                                   self->callers_.end());
        self->callers_.clear();
        self->data_is_new_ = self->needs_round_ = true;
        self->in_round_ = false;
        return self->Check();
      }
      const bool refused = ReasonOf(response.status()) != Reason::kTimeout && !self->is_idle();
      if (refused && !self->data_is_new_) self->data_ = self->accepted_data_;
      if (!refused) self->data_is_new_ = true;
      self->EndRound(response.status());
    };
    SubmitTransact(session().get(), std::move(request), written, {});
  }

  void EndRound(const absl::Status& status) {
    in_round_ = false;
    if (is_idle()) {
      // The data is kept for the next session.
      for (auto* callers : {&callers_, &next_callers_}) {
        for (const Core::Done& done : std::exchange(*callers, {})) done(this->status());
      }
      return;
    }
    for (const Core::Done& done : std::exchange(callers_, {})) done(status);
    const Reason reason = ReasonOf(status);
    const bool goes_on = reason == Reason::kTimeout || reason == Reason::kSessionExpired ||
                         (waits_ && reason == Reason::kNodeExists);
    if (!is_open() && !status.ok() && !goes_on) return End(status);
    // An open registration whose path is taken has access, although it has no node.
    if (is_registered() || (is_open() && status.ok() && !is_shut_out())) {
      Opened();
    } else if (IsDenial(status)) {
      Denied(status);
    }
    if (needs_round_) return Check();
    // No retry is scheduled here, because the watch's retries find out when access is back.
    if (is_shut_out()) return;
    // At most one retry is scheduled, because a watch that keeps failing starts rounds too.
    if (status.ok() || std::exchange(retry_is_due_, true)) return;
    RetryLater(status, [self = Share(this)] {
      self->retry_is_due_ = false;
      self->Check();
    });
  }

  v1::CreateRequest NewNode() const {
    v1::CreateRequest request;
    request.set_path(path_);
    request.set_data(data_);
    request.set_kind(v1::NODE_KIND_EPHEMERAL);
    request.set_create_parents(true);
    return request;
  }

  v1::Compare OwnerIs(int64_t owner) const {
    return CompareOf(path_, v1::COMPARE_SUBJECT_EPHEMERAL_OWNER, v1::COMPARE_RELATION_EQUAL, owner);
  }

  void SetRegistered(bool registered) {
    const std::lock_guard lock(mutex_);
    registered_in_ = registered ? session() : nullptr;
  }

  const std::string path_;
  const bool waits_;
  uint64_t cluster_id_ = 0;  // of owners_
  std::string data_;
  std::string accepted_data_;  // the last data that a server has accepted
  bool data_is_new_ = false;   // the node may lack data_
  std::set<int64_t> owners_;   // the sessions in which this object may have created the node
  // The identities with which it has created the node.
  std::vector<std::string> created_with_;
  // The session's count of renewals when the last watch began, and when access was first denied.
  int64_t renewals_at_watch_ = 0;
  int64_t renewals_at_denial_ = 0;
  std::shared_ptr<Subscription> watch_;
  absl::Status shut_out_;       // the denial of the last watch; OK if that was not denied
  bool has_withdrawn_ = false;  // while it is shut out: the node's deletion has been requested
  bool is_taken_and_hidden_ = false;  // an ACL has denied the last watch
  bool in_round_ = false;
  bool needs_round_ = false;
  bool retry_is_due_ = false;
  std::vector<Core::Done> callers_;       // of SetData, answered by the current round
  std::vector<Core::Done> next_callers_;  // answered by the next
  Core::Done closer_;                     // the caller of Close, during End

  mutable std::mutex mutex_;
  std::shared_ptr<Core> registered_in_;  // guarded by mutex_; null: not registered
};

absl::StatusOr<std::unique_ptr<Registration>> Session::Register(std::string path, std::string data,
                                                                CallOptions options) {
  std::unique_ptr<Registration> registration(new Registration(
      std::make_shared<Registration::State>(core_, std::move(path), std::move(data))));
  if (absl::Status status = registration->state_->Open(options.timeout); !status.ok())
    return status;
  return registration;
}

absl::StatusOr<std::unique_ptr<Registration>> Session::RegisterWhenFree(
    std::string path, std::string data, const RegisterOptions& options) {
  std::unique_ptr<Registration> registration(new Registration(std::make_shared<Registration::State>(
      core_, std::move(path), std::move(data), /*waits=*/true)));
  absl::Status status = registration->state_->Open(options.timeout, options.stop);
  if (!status.ok()) return status;
  return registration;
}

Registration::~Registration() { state_->Close(); }

const std::string& Registration::path() const { return state_->path(); }

bool Registration::is_registered() const { return state_->is_registered(); }

absl::Status Registration::status() const { return state_->status(); }

absl::Status Registration::SetData(std::string data) { return state_->SetData(std::move(data)); }

absl::Status Registration::Close() { return state_->CloseAndWait(); }

}  // namespace pando::client
