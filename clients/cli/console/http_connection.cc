#include "cli/console/http_connection.h"

#include <poll.h>
#include <sys/socket.h>

#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status.h"

namespace pando::cli::console {
namespace {

// After the last response, a client has this long to close its end of the connection.
constexpr std::chrono::seconds kLingerMax{1};

bool MayHaveBody(int status) { return status != 204 && status != 304; }

absl::StatusOr<std::string> FormatHead(const Response& response, const http::Head& request) {
  std::string head = absl::StrCat(
      "HTTP/1.1 ", response.status, " ", http::ReasonPhrase(response.status),
      "\r\nDate: ", absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", absl::Now(), absl::UTCTimeZone()),
      "\r\n");
  for (const auto& [name, value] : response.headers) {
    if (value.find_first_of("\r\n") != std::string::npos) {
      return absl::InternalError(absl::StrCat("the header ", name, " has a line break"));
    }
    absl::StrAppend(&head, name, ": ", value, "\r\n");
  }
  if (!request.keep_alive) head += "Connection: close\r\n";
  if (response.stream != nullptr) {
    if (!request.is_http_1_0) head += "Transfer-Encoding: chunked\r\n";
  } else if (MayHaveBody(response.status)) {
    absl::StrAppend(&head, "Content-Length: ", response.body.size(), "\r\n");
  }
  return head + "\r\n";
}

// Decides whether the body is read. Returns CANCELLED if the request is to be answered without it.
absl::Status AdmitBody(const http::Head& head, Request* request, BlockingSocket* socket) {
  if (head.content_length > kBodyBytesMax) request->body_dropped = Request::Dropped::kTooLarge;
  if (head.is_http_1_0) return absl::OkStatus();
  if (!ValueOf(head.headers, "host"))
    return absl::InvalidArgumentError("the Host header is missing");
  // A client that does not wait for permission reads no response until it has sent the whole body.
  if (!absl::EqualsIgnoreCase(ValueOf(head.headers, "expect").value_or(""), "100-continue")) {
    return absl::OkStatus();
  }
  if (request->body_dropped != Request::Dropped::kNo) return absl::CancelledError();
  return socket->Write("HTTP/1.1 100 Continue\r\n\r\n");
}

}  // namespace

void HttpConnection::Serve(tls::Connection tls) {
  http::Reader reader([this](std::span<char> buffer) { return socket_.ReadSome(buffer); });
  RestartTimeout();
  if (socket_.Handshake(std::move(tls)).ok()) {
    while (ServeRequest(&reader)) RestartTimeout();
  }
  socket_.set_deadline(BlockingSocket::Clock::now() + kLingerMax);
  socket_.Shutdown();
}

void HttpConnection::Abort() {
  ::shutdown(socket_.descriptor(), SHUT_RDWR);
  CancelStreamIfClientIsGone();
}

void HttpConnection::CancelStreamIfClientIsGone() {
  const base::MutexLock lock(&mutex_);
  pollfd state{socket_.descriptor(), POLLRDHUP, 0};
  if (stream_ != nullptr && ::poll(&state, 1, 0) > 0) stream_->Cancel();
}

bool HttpConnection::ServeRequest(http::Reader* reader) {
  http::Head head;
  Request request;
  const auto on_head = [&](http::Head parsed) {
    head = std::move(parsed);
    request = {.method = head.method,
               .target = head.target,
               .headers = head.headers,
               .socket = socket_.descriptor()};
    return AdmitBody(head, &request, &socket_);
  };
  const absl::Status read = reader->ReadRequest(on_head, [&](std::string_view part) {
    AddToBody(part, &request);
    return absl::OkStatus();
  });
  std::optional<Response> response;
  if (read.ok() || absl::IsCancelled(read)) {
    response = context_.handle(request);
  } else if (absl::IsInvalidArgument(read) || absl::IsOutOfRange(read)) {
    response = Response{absl::IsOutOfRange(read) ? 431 : 400,
                        {{"Content-Type", "text/plain"}},
                        absl::StrCat("the request cannot be read: ", read.message(), "\n")};
  }
  DropBody(&request);
  if (!read.ok() || head.is_http_1_0) head.keep_alive = false;
  return response && Send(*response, head).ok() && head.keep_alive;
}

void HttpConnection::AddToBody(std::string_view part, Request* request) {
  if (request->body_dropped != Request::Dropped::kNo) return;
  request->body += part;
  const bool has_room = (context_.bodies_bytes += part.size()) <= kAllBodiesBytesMax;
  if (has_room && request->body.size() <= kBodyBytesMax) return;
  request->body_dropped = has_room ? Request::Dropped::kTooLarge : Request::Dropped::kNoRoom;
  DropBody(request);
}

void HttpConnection::DropBody(Request* request) {
  context_.bodies_bytes -= request->body.size();
  std::string().swap(request->body);
}

absl::Status HttpConnection::Send(const Response& response, const http::Head& request) {
  const absl::StatusOr<std::string> head = FormatHead(response, request);
  if (!head.ok()) return head.status();
  RestartTimeout();
  if (request.method == "HEAD" || !MayHaveBody(response.status)) return socket_.Write(*head);
  if (response.stream == nullptr) return socket_.Write(*head + response.body);
  // The stream is set before the write, so that Abort either cancels it or makes the write fail.
  SetStream(response.stream.get());
  absl::Status sent = socket_.Write(*head);
  if (sent.ok()) sent = SendStream(response.stream.get(), !request.is_http_1_0);
  SetStream(nullptr);
  return sent;
}

absl::Status HttpConnection::SendStream(Stream* stream, bool chunked) {
  for (;;) {
    const std::string part = stream->Next();
    RestartTimeout();
    PANDO_RETURN_IF_ERROR(
        socket_.Write(chunked ? absl::StrCat(absl::Hex(part.size()), "\r\n", part, "\r\n") : part));
    if (part.empty()) return absl::OkStatus();
  }
}

void HttpConnection::SetStream(Stream* stream) {
  const base::MutexLock lock(&mutex_);
  stream_ = stream;
}

void HttpConnection::RestartTimeout() {
  socket_.set_deadline(BlockingSocket::Clock::now() + context_.timeout);
}

}  // namespace pando::cli::console
