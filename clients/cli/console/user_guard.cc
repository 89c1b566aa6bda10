#include "cli/console/user_guard.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "cli/console/responses.h"

namespace pando::cli::console {
namespace {

constexpr uid_t kOverflowUidDefault = 65534;

void CopyEnd(const sockaddr_storage& end, void* address, __be16* port) {
  if (end.ss_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(end);
    std::memcpy(address, &v4.sin_addr, sizeof(v4.sin_addr));
    *port = v4.sin_port;
  } else {
    const auto& v6 = reinterpret_cast<const sockaddr_in6&>(end);
    std::memcpy(address, &v6.sin6_addr, sizeof(v6.sin6_addr));
    *port = v6.sin6_port;
  }
}

// Asks the kernel for the socket at the other end of `connection`, as sock_diag(7) describes. This
// is one lookup, whereas /proc/net/tcp may leave out a socket while others come and go.
std::optional<inet_diag_msg> FindOtherEnd(int connection) {
  sockaddr_storage own{};
  sockaddr_storage other{};
  socklen_t size = sizeof(own);
  if (::getsockname(connection, reinterpret_cast<sockaddr*>(&own), &size) != 0 ||
      ::getpeername(connection, reinterpret_cast<sockaddr*>(&other), &size) != 0) {
    return std::nullopt;
  }
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } question{};
  question.header.nlmsg_len = sizeof(question);
  question.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  question.body.sdiag_family = static_cast<__u8>(own.ss_family);
  question.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = question.body.id;
  CopyEnd(other, id.idiag_src, &id.idiag_sport);
  CopyEnd(own, id.idiag_dst, &id.idiag_dport);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;

  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } answer{};
  const int kernel = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (kernel < 0) return std::nullopt;
  const bool answered = ::send(kernel, &question, sizeof(question), 0) == sizeof(question) &&
                        ::recv(kernel, &answer, sizeof(answer), 0) == sizeof(answer) &&
                        answer.header.nlmsg_type == SOCK_DIAG_BY_FAMILY;
  ::close(kernel);
  // Without such a connection, the kernel answers with a listener on that port, if there is one.
  if (!answered || answer.body.id.idiag_dport != id.idiag_dport) return std::nullopt;
  // If the caller has reset the connection meanwhile, the answer may be about a newer connection
  // that another user has made from the same port.
  if (::getpeername(connection, reinterpret_cast<sockaddr*>(&other), &size) != 0) {
    return std::nullopt;
  }
  return answer.body;
}

}  // namespace

absl::Status CheckOwnUser() {
  uid_t overflow = 0;
  if (!(std::ifstream("/proc/sys/kernel/overflowuid") >> overflow)) overflow = kOverflowUidDefault;
  if (::geteuid() != overflow) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the console cannot keep a profile's rights to uid ", overflow,
      ", which the system also reports for unknown users; start it as another user, or for others "
      "with --https-client-ca or --admit-anyone"));
}

std::optional<Response> RefuseOtherUser(const Request& request) {
  const std::optional<inet_diag_msg> other = FindOtherEnd(request.socket);
  // A socket that its process has closed has no inode, and may seem to belong to root.
  const bool is_known = other && other->idiag_state == TCP_ESTABLISHED && other->idiag_inode != 0;
  if (is_known && other->idiag_uid == ::geteuid()) return std::nullopt;
  return ErrorResponse(
      "OTHER_USER",
      absl::StrCat("this console serves only the user who has started it, and ",
                   is_known ? "you are another" : "the system does not tell who you are",
                   "; for others, start it with --https-client-ca or --admit-anyone"));
}

}  // namespace pando::cli::console
