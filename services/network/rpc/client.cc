#include "rpc/client.h"

#include <array>
#include <cstring>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace pando::rpc {
namespace {

absl::Status Broken(std::string_view what, int error) {
  return absl::UnavailableError(absl::StrCat(base::View(what), ": ", nghttp2_strerror(error)));
}

}  // namespace

// nghttp2's callbacks. They find the call as the user data of its stream.
struct Client::Callbacks {
  static Call* CallOf(nghttp2_session* session, int32_t stream) {
    return static_cast<Call*>(nghttp2_session_get_stream_user_data(session, stream));
  }

  static ssize_t Read(nghttp2_session*, int32_t, uint8_t* buffer, size_t room, uint32_t* flags,
                      nghttp2_data_source* source, void*) {
    auto* const call = static_cast<Call*>(source->ptr);
    const size_t count = call->out.Read(buffer, room);
    if (call->last && call->out.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    call->paused = count == 0 && !call->last;
    return call->paused ? ssize_t{NGHTTP2_ERR_DEFERRED} : static_cast<ssize_t>(count);
  }

  static int OnBegin(nghttp2_session*, const nghttp2_frame*, void* client) {
    static_cast<Client*>(client)->headers_.Begin();
    return 0;
  }

  static int OnHeader(nghttp2_session* session, const nghttp2_frame* frame, const uint8_t* name,
                      size_t name_size, const uint8_t* value, size_t value_size, uint8_t,
                      void* client) {
    HeaderLimit& headers = static_cast<Client*>(client)->headers_;
    headers.Add(name_size, value_size);
    if (headers.exceeded()) return NGHTTP2_ERR_CALLBACK_FAILURE;
    Call* const call = CallOf(session, frame->hd.stream_id);
    if (call == nullptr) return 0;
    const std::string_view header = View(name, name_size);
    const std::string_view text = View(value, value_size);
    if (header == "grpc-status") {
      if (!absl::SimpleAtoi(base::View(text), &call->status)) {
        call->status = static_cast<int>(absl::StatusCode::kUnknown);
      }
    } else if (header == "grpc-message") {
      call->status_text = DecodeStatusText(text);
    } else if (frame->headers.cat == NGHTTP2_HCAT_RESPONSE && !header.starts_with(':')) {
      static_cast<Client*>(client)->receiver_->OnMetadata(call->cookie, header, text);
    }
    return 0;
  }

  static int OnData(nghttp2_session* session, uint8_t, int32_t stream, const uint8_t* bytes,
                    size_t size, void* client) {
    Call* const call = CallOf(session, stream);
    if (call != nullptr) static_cast<Client*>(client)->OnData(call, View(bytes, size));
    return 0;
  }

  static int OnFrame(nghttp2_session*, const nghttp2_frame* frame, void* client) {
    if (frame->hd.type != NGHTTP2_PING || (frame->hd.flags & NGHTTP2_FLAG_ACK) == 0) return 0;
    uint64_t id = 0;
    std::memcpy(&id, frame->ping.opaque_data, sizeof id);
    static_cast<Client*>(client)->receiver_->OnPingAck(id);
    return 0;
  }

  static int OnClosed(nghttp2_session* session, int32_t stream, uint32_t error, void* client) {
    Call* const call = CallOf(session, stream);
    if (call != nullptr) static_cast<Client*>(client)->OnClosed(call, error);
    return 0;
  }
};

Client::Client(Receiver* receiver, Options options) : receiver_(receiver), options_(options) {
  nghttp2_session_callbacks* callbacks = nullptr;
  CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, Callbacks::OnBegin);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::OnHeader);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::OnData);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::OnFrame);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::OnClosed);
  nghttp2_option* option = nullptr;
  CHECK(nghttp2_option_new(&option) == 0);
  nghttp2_option_set_no_closed_streams(option, 1);
  nghttp2_session* session = nullptr;
  CHECK(nghttp2_session_client_new2(&session, callbacks, this, option) == 0);
  session_.reset(session);
  nghttp2_option_del(option);
  nghttp2_session_callbacks_del(callbacks);

  const std::array<nghttp2_settings_entry, 2> settings = {{
      {NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kWindowBytesMax},
  }};
  CHECK(nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size()) == 0);
  CHECK(nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kWindowBytesMax) == 0);
}

Client::Call* Client::NewCall(uint64_t cookie) {
  if (free_.empty()) free_.push_back(&calls_.emplace_back());
  Call* const call = free_.back();
  free_.pop_back();
  call->cookie = cookie;
  call->status = Call::kNoStatus;
  return call;
}

void Client::Submit(std::string_view method, Call* call, const Metadata& metadata) {
  // The authority is a placeholder: the port has only one service.
  std::vector<nghttp2_nv> headers = {Constant(":method", "POST"),
                                     Constant(":scheme", options_.scheme),
                                     Constant(":path", method),
                                     Constant(":authority", "pando"),
                                     Constant("content-type", "application/grpc"),
                                     Constant("te", "trailers")};
  for (const auto& [name, value] : metadata) headers.push_back(Header(name, value));
  const nghttp2_data_provider body = {.source = {.ptr = call}, .read_callback = Callbacks::Read};
  call->stream =
      nghttp2_submit_request(session_.get(), nullptr, headers.data(), headers.size(), &body, call);
  CHECK(call->stream > 0);  // fails only when out of memory, or after 2^30 streams
}

void Client::Start(std::string_view method, std::string_view message, uint64_t cookie,
                   const Metadata& metadata) {
  Call* const call = NewCall(cookie);
  call->last = true;
  call->out.Append(message);
  Submit(method, call, metadata);
}

Client::Call* Client::StartStream(std::string_view method, uint64_t cookie,
                                  const Metadata& metadata) {
  Call* const call = NewCall(cookie);
  call->last = false;
  Submit(method, call, metadata);
  return call;
}

void Client::Send(Call* call, std::string_view message) {
  CHECK(!call->last);
  call->out.Append(message);
  Resume(call);
}

void Client::SendBytes(Call* call, std::string_view bytes) {
  CHECK(!call->last);
  call->out.AppendBytes(bytes);
  Resume(call);
}

void Client::Finish(Call* call) {
  call->last = true;
  Resume(call);
}

void Client::Resume(Call* call) {
  if (!std::exchange(call->paused, false)) return;
  CHECK(nghttp2_session_resume_data(session_.get(), call->stream) == 0);
}

void Client::Ping(uint64_t id) {
  const auto* const opaque = reinterpret_cast<const uint8_t*>(&id);
  CHECK(nghttp2_submit_ping(session_.get(), NGHTTP2_FLAG_NONE, opaque) == 0);
}

size_t Client::UnsentBytes(const Call* call) { return call->out.size(); }

absl::Status Client::Read(std::string_view bytes) {
  const ssize_t read = nghttp2_session_mem_recv(
      session_.get(), reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  if (headers_.exceeded()) return absl::UnavailableError("the server's headers are too large");
  if (read < 0) return Broken("the server does not speak HTTP/2", static_cast<int>(read));
  if (over()) return absl::UnavailableError("the server ended the HTTP/2 connection");
  return absl::OkStatus();
}

void Client::OnData(Call* call, std::string_view bytes) {
  if (!call->broken.ok()) return;
  call->broken = call->in.Take(bytes, options_.message_bytes_max, [&](std::string_view message) {
    receiver_->OnMessage(call->cookie, message);
  });
  if (call->broken.ok()) return;
  CHECK(nghttp2_submit_rst_stream(session_.get(), NGHTTP2_FLAG_NONE, call->stream,
                                  NGHTTP2_CANCEL) == 0);
}

void Client::OnClosed(Call* call, uint32_t http2_error) {
  absl::Status status = std::exchange(call->broken, absl::OkStatus());
  if (!status.ok()) {
    // Keep it.
  } else if (call->status > 0) {
    status = {static_cast<absl::StatusCode>(call->status), base::View(call->status_text)};
  } else if (http2_error != NGHTTP2_NO_ERROR || call->status == Call::kNoStatus) {
    status = absl::UnavailableError(
        absl::StrCat("the server reset the call: ", nghttp2_http2_strerror(http2_error)));
  }
  const uint64_t cookie = call->cookie;
  call->out.Clear();
  call->in.Clear();
  call->status_text.clear();
  call->paused = false;
  free_.push_back(call);
  receiver_->OnEnd(cookie, status);
}

}  // namespace pando::rpc
