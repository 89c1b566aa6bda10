// Watches as server-sent events.
//
//   event: ready      the watch is active          id: R     all up to revision R has been sent
//   event: change     one WatchEvent               id: R.K   the first K events of revision R have
//   event: progress   nothing has changed
//   event: end        an error; the last event
//
// A client that sends its last id as Last-Event-ID gets every event once, even if it has lost the
// connection within a transaction. If the console loses its server, it continues in the same way.
//
// An EventSource connects again after a stream has ended, but never after a status other than 200.
// So it gets an error that may pass as a stream with only `end`, and a final one as a status.
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/mutex.h"
#include "base/text.h"
#include "cli/connection/silence_limit.h"
#include "cli/console/exchange.h"

namespace pando::cli::console {
namespace {

// Leaves some of kConnectionsMax to other requests.
constexpr int kEventStreamsMax = 400;
// A server sends a message at least every 10 s.
constexpr std::chrono::seconds kEventStreamSilenceMax{20};
constexpr char kRetryField[] = "retry: 1000\n";

// The first event that the client does not have.
struct Position {
  int64_t revision = 0;  // 0: the next change
  int64_t index = 0;
};

std::optional<Position> PositionAfter(const std::string& id) {
  const size_t dot = id.find('.');
  Position position;
  if (!absl::SimpleAtoi(id.substr(0, dot), &position.revision) || position.revision < 0 ||
      position.revision == INT64_MAX) {
    return std::nullopt;
  }
  if (dot == std::string::npos) return Position{position.revision + 1, 0};
  const bool valid = absl::SimpleAtoi(id.substr(dot + 1), &position.index) && position.index > 0 &&
                     position.revision > 0;
  return valid ? std::optional(position) : std::nullopt;
}

class EventStream final : public Stream {
 public:
  EventStream(const Exchange& exchange, v1::WatchRequest request, Position position)
      : shared_(exchange.shared),
        caller_(exchange.caller),
        request_(std::move(request)),
        next_(position),
        is_one_too_many_(++shared_.streams > kEventStreamsMax) {}

  ~EventStream() override {
    Cancel();
    if (reader_ != nullptr) reader_->Finish();
    --shared_.streams;
  }

  Failure Start() {
    if (is_one_too_many_) {
      return ServerError{.reason = "OVERLOADED",
                         .message = absl::StrCat("the console has ", kEventStreamsMax,
                                                 " event streams; close some, or start another")};
    }
    Failure failure = Open();
    if (failure) return failure;
    if (next_.revision == 0) next_ = {message_.progress_revision() + 1, 0};
    unsent_ = absl::StrCat(kRetryField, Mark("ready"));
    unsent_ += TakeMessage();
    return std::nullopt;
  }

  std::string Next() override {
    while (unsent_.empty() && reader_ != nullptr) {
      if (ReadMessage()) {
        unsent_ = TakeMessage();
        if (unsent_.empty()) unsent_ = Mark("progress");
        break;
      }
      const grpc::Status status = std::exchange(reader_, nullptr)->Finish();
      if (IsCancelled()) break;
      // A new watch would silently leave out the node that has been hidden. After any other end,
      // opening the watch again either works or gives the reason.
      const bool is_denied = status.error_code() == grpc::StatusCode::PERMISSION_DENIED;
      const Failure failure = is_denied ? ErrorOf(status) : Open();
      unsent_ = failure ? End(*failure) : TakeMessage();
    }
    return std::exchange(unsent_, {});
  }

  void Cancel() override {
    const base::MutexLock lock(&mutex_);
    cancelled_ = true;
    if (context_ != nullptr) context_->TryCancel();
  }

  // By the HTML standard, a stream whose events have no id makes its client forget the last one.
  std::string End(const ServerError& error) const {
    return absl::StrCat("event: end\n", next_.revision == 0 ? "" : "id: " + Id() + "\n",
                        "data: ", Line(ErrorJson(error)), "\n\n");
  }

 private:
  bool IsCancelled() {
    const base::MutexLock lock(&mutex_);
    return cancelled_;
  }

  bool ReadMessage() {
    return silence_->Within([this] { return reader_->Read(&message_); });
  }

  // Starts the watch at next_, and reads its first message.
  Failure Open() {
    request_.set_start_revision(next_.revision);
    read_ = {};
    return shared_.backend.Use(CallKind::kStream, caller_, [this](Connection* connection) {
      connection->PrepareRead(request_.mutable_header());
      return connection->Call(
          CallKind::kStream, [&](const Server& server, grpc::ClientContext* /*unused*/) {
            // The call outlives this function, and so does its own context.
            const auto context = std::make_shared<grpc::ClientContext>();
            Sign(connection->options(), context.get());
            silence_.reset();
            {
              const base::MutexLock lock(&mutex_);
              if (cancelled_)
                return grpc::Status(grpc::StatusCode::ABORTED, "the stream is closed");
              context_ = context;
            }
            silence_.emplace(context.get(), kEventStreamSilenceMax);
            reader_ = silence_->Within([&] { return server.tree->Watch(context.get(), request_); });
            if (ReadMessage()) {
              connection->OnResponseHeader(message_.header());
              return grpc::Status();
            }
            const grpc::Status status = std::exchange(reader_, nullptr)->Finish();
            return status.ok() || silence_->has_cancelled()
                       ? grpc::Status(grpc::StatusCode::UNAVAILABLE, "the watch has ended")
                       : status;
          });
    });
  }

  // Returns the events of message_ that the client does not have.
  std::string TakeMessage() {
    std::string text;
    for (int i = 0; i < message_.events_size(); ++i) {
      const v1::WatchEvent& event = message_.events(i);
      read_ = {event.revision(), read_.revision == event.revision() ? read_.index + 1 : 1};
      if (read_.revision == next_.revision && read_.index <= next_.index) continue;
      const bool is_last = i + 1 == message_.events_size()
                               ? !message_.partial()
                               : message_.events(i + 1).revision() != event.revision();
      next_ = is_last ? Position{event.revision() + 1, 0} : read_;
      absl::StrAppend(&text, "event: change\nid: ", Id(), "\ndata: ", Line(ToJson(event)), "\n\n");
    }
    if (message_.progress_revision() >= next_.revision) {
      next_ = {message_.progress_revision() + 1, 0};
    }
    return text;
  }

  std::string Id() const {
    return next_.index == 0 ? absl::StrCat(next_.revision - 1)
                            : absl::StrCat(next_.revision, ".", next_.index);
  }

  std::string Mark(const char* name) const {
    return absl::StrCat("event: ", name, "\nid: ", Id(),
                        "\ndata: {\"revision\":", next_.revision - 1, "}\n\n");
  }

  Shared& shared_;
  const Caller caller_;
  v1::WatchRequest request_;
  Position next_;
  Position read_;  // the revision of this call's last event, and how many events it has had
  const bool is_one_too_many_;
  v1::WatchResponse message_;
  std::string unsent_;
  base::Mutex mutex_;
  bool cancelled_ PANDO_GUARDED_BY(mutex_) = false;
  std::shared_ptr<grpc::ClientContext> context_ PANDO_GUARDED_BY(mutex_);
  std::unique_ptr<grpc::ClientReader<v1::WatchResponse>> reader_;  // null: ended
  std::optional<SilenceLimit> silence_;  // Declared after `context_`, which must outlive it.
};

v1::WatchRequest WatchRequestOf(const Exchange& exchange) {
  v1::WatchRequest request;
  request.set_batch_revisions(true);
  const auto add = [&](const std::string& path, v1::WatchKind kind) {
    v1::WatchTarget& target = *request.add_targets();
    target.set_path(path);
    target.set_kind(kind);
    target.set_with_data(!exchange.Flag("without_data"));
  };
  for (const auto& [name, path] : exchange.query) {
    if (name == "node") add(path, v1::WATCH_KIND_NODE);
    if (name == "children") add(path, v1::WATCH_KIND_CHILDREN);
    if (name == "subtree") add(path, v1::WATCH_KIND_SUBTREE);
  }
  if (exchange.Flag("recursive")) {
    add(exchange.path, v1::WATCH_KIND_SUBTREE);
  } else if (exchange.Flag("watch")) {
    add(exchange.path, v1::WATCH_KIND_NODE);
    add(exchange.path, v1::WATCH_KIND_CHILDREN);
  }
  return request;
}

}  // namespace

Response GetWatch(const Exchange& exchange) {
  // A browser that connects again sends the same URL, so the header counts for more.
  const std::string id = ValueOf(exchange.request.headers, "last-event-id").value_or("");
  const std::optional<Position> position =
      id.empty() ? Position{exchange.Number("start_revision"), 0} : PositionAfter(id);
  if (!position) {
    return ErrorResponse("INVALID_ARGUMENT", absl::StrCat("Last-Event-ID ", base::Quoted(id),
                                                          " is not the id of an event"));
  }
  const auto stream = std::make_shared<EventStream>(exchange, WatchRequestOf(exchange), *position);
  // nginx would collect the events otherwise.
  const Fields headers = {{"Content-Type", "text/event-stream"}, {"X-Accel-Buffering", "no"}};
  const Failure failure = stream->Start();
  if (!failure) return {200, headers, "", stream};
  Response refusal = ErrorResponse(*failure);
  const bool may_pass = refusal.status >= 502;
  const std::string accepted = ValueOf(exchange.request.headers, "accept").value_or("");
  if (!may_pass || !absl::StrContains(accepted, "text/event-stream")) return refusal;
  return {200, headers, kRetryField + stream->End(*failure)};
}

}  // namespace pando::cli::console
