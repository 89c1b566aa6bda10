#include "steered_proxy.h"

#include <arpa/inet.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/support/client_interceptor.h>
#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <map>
#include <mutex>

#include "absl/strings/str_cat.h"

namespace pando::client {
namespace {

// HAProxy gets its listening socket as its standard input, so no other process can take the port.
constexpr char kProxyConfig[] = R"(global
  nbthread 1
  maxconn 100
defaults
  mode http
  timeout connect 5s
  timeout client 10m
  timeout server 10m
frontend clients
  bind fd@0 proto h2
  http-request return status 404 if { req.hdr(way) 404 }
  http-request return status 403 if { req.hdr(way) 403 }
  use_backend %[req.hdr(way)]
)";

}  // namespace

struct SteeredProxy::Steering : grpc::experimental::ClientInterceptorFactoryInterface {
  grpc::experimental::Interceptor* CreateClientInterceptor(
      grpc::experimental::ClientRpcInfo* rpc) override {
    const std::string path = rpc->method();
    const std::string method = path.substr(path.rfind('/') + 1);
    const std::lock_guard lock(mutex);
    ++counts[method];
    rpc->client_context()->AddMetadata("way", ways.contains(method) ? ways[method] : usual_way);
    return nullptr;
  }

  std::string usual_way;
  std::mutex mutex;
  std::map<std::string, std::string> ways;
  std::map<std::string, int> counts;
};

SteeredProxy::SteeredProxy(const std::vector<std::string>& endpoints)
    : steering_(std::make_shared<Steering>()) {
  steering_->usual_way = endpoints.front();
  std::string config = kProxyConfig;
  for (const std::string& endpoint : endpoints) {
    absl::StrAppend(&config, "backend ", endpoint, "\n  server one ", endpoint, " proto h2\n");
  }
  const std::string file = folder_.Write("haproxy.cfg", config);

  const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  EXPECT_TRUE(bind(listener, name, size) == 0 && listen(listener, SOMAXCONN) == 0 &&
              getsockname(listener, name, &size) == 0);
  endpoint_ = absl::StrCat("127.0.0.1:", ntohs(address.sin_port));
  process_ = fork();
  if (process_ == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(listener, STDIN_FILENO);
    execl("/usr/sbin/haproxy", "haproxy", "-db", "-f", file.c_str(), nullptr);
    _exit(127);
  }
  close(listener);
}

SteeredProxy::~SteeredProxy() {
  if (process_ <= 0) return;
  kill(process_, SIGKILL);
  waitpid(process_, nullptr, 0);
}

Options SteeredProxy::Through(Options options) const {
  options.endpoints = {endpoint_};
  options.interceptors.push_back(steering_);
  return options;
}

void SteeredProxy::Steer(const std::string& method, const std::string& way) {
  const std::lock_guard lock(steering_->mutex);
  steering_->ways[method] = way;
}

int SteeredProxy::CountCalls(const std::string& method) const {
  const std::lock_guard lock(steering_->mutex);
  return steering_->counts[method];
}

}  // namespace pando::client
