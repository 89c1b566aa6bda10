
#include "bench/bench.h"

#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/status.h"
#include "bench/workload.h"
#include "cli/commands/command.h"
#include "cli/output/path_text.h"

namespace pando::cli {
namespace {

using std::chrono::milliseconds;

const std::map<std::string, load::Load> kLoads = {{"create", load::Load::kCreate},
                                                  {"set", load::Load::kSet},
                                                  {"get", load::Load::kGet},
                                                  {"mixed", load::Load::kMixed},
                                                  {"list", load::Load::kList},
                                                  {"multi", load::Load::kMulti},
                                                  {"session", load::Load::kSession},
                                                  {"lock", load::Load::kLock},
                                                  {"watch", load::Load::kWatch},
                                                  {"clickhouse", load::Load::kClickHouse},
                                                  {"reconnect", load::Load::kReconnect}};
const std::map<std::string, load::Protocol> kProtocols = {{"pipeline", load::Protocol::kPipeline},
                                                          {"unary", load::Protocol::kUnary},
                                                          {"zookeeper", load::Protocol::kZooKeeper},
                                                          {"etcd", load::Protocol::kEtcd}};

constexpr char kFooter[] = R"(
Workloads:
  create   creates new nodes
  set      sets random nodes
  get      reads random nodes
  mixed    80 % get, 20 % set
  list     lists the children of random nodes with 100 children each
  multi    sets --multi-writes nodes in one transaction
  session  opens a session, creates an ephemeral node, and closes the session
  lock     all connections compete for one lock; the latency is the time from sending the release
           until the next client has the lock
  watch    all connections watch one node, and another one sets it; the latency of an event is the
           time since the write was sent
  clickhouse
           each connection inserts into a table of its own as ClickHouse does, with six operations:
           four transactions of creates, checks and deletes, a list of 1,000 names, and a get
  reconnect
           all connections are closed at once, and resume their sessions on new ones. This happens
           once, whatever --warmup and --duration say; "seconds" is the time until all are back
To measure the latency of a single client, use --connections 1 --outstanding 1.

With --rate, operations are due at a constant rate, and their latency counts from that time, even if
they are sent later. So the result includes operations that would have arrived while a server
stalled. Without --rate, each connection always has --outstanding operations pending.

Nodes are created below --root, and are not deleted. The TLS options apply to all protocols.
Credentials apply to all but etcd; with --protocol zookeeper they cannot be sasl.)";

// The arguments of the command line.
struct BenchArguments {
  load::BenchOptions options;
  std::string workload;
  std::string protocol = "pipeline";
  std::optional<milliseconds> warmup;
  std::optional<milliseconds> duration;
  std::optional<size_t> outstanding;
  std::optional<uint64_t> nodes;
};

// Defaults that depend on the workload.
constexpr size_t kOutstanding = 16;
constexpr uint64_t kNodesOfCreate = 1'000'000;

size_t OutstandingOf(load::Load load) {
  switch (load) {
    case load::Load::kSession:
    case load::Load::kLock:
    case load::Load::kWatch:
    case load::Load::kClickHouse:
    case load::Load::kReconnect:
      return 1;
    default:
      return kOutstanding;
  }
}

// Replaces the default of --endpoints, which is for Pando's own API.
std::vector<std::string> EndpointsOf(const Globals& globals, load::Protocol protocol) {
  if (globals.endpoints != Globals().endpoints) return globals.endpoints;
  switch (protocol) {
    case load::Protocol::kZooKeeper:
      return {"127.0.0.1:7403", "127.0.0.1:7413", "127.0.0.1:7423"};
    case load::Protocol::kEtcd:
      return {"127.0.0.1:2379"};
    default:
      return globals.endpoints;
  }
}

absl::StatusOr<load::BenchOptions> OptionsOf(const Globals& globals, BenchArguments arguments) {
  if (globals.endpoints.back().find('/') != std::string::npos) {
    return absl::InvalidArgumentError("bench does not support a root in --endpoints");
  }
  load::BenchOptions options = std::move(arguments.options);
  options.load = kLoads.at(arguments.workload);
  options.protocol = kProtocols.at(arguments.protocol);
  options.endpoints = EndpointsOf(globals, options.protocol);
  if (globals.tls.on()) {
    absl::StatusOr<tls::Material> material = LoadTlsFiles(globals.tls);
    if (!material.ok()) return material.status();
    options.security.tls = *std::move(material);
  }
  options.security.server_name = globals.tls.server_name;
  options.security.credentials = globals.credentials;
  options.linearizable = globals.linearizable;
  options.timeout = globals.timeout.value_or(Globals::kTimeout);
  options.outstanding = arguments.outstanding.value_or(OutstandingOf(options.load));
  if (arguments.nodes) {
    options.nodes = *arguments.nodes;
  } else if (options.load == load::Load::kCreate) {
    options.nodes = kNodesOfCreate;
  }
  if (options.watches == 0) options.watches = options.connections;
  if (arguments.warmup) options.warmup = *arguments.warmup;
  if (arguments.duration) options.duration = *arguments.duration;
  if (options.duration == base::Duration(0)) {
    return absl::InvalidArgumentError("--duration must be more than 0");
  }
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  options.run = absl::StrCat(absl::Hex(since_1970.count()));
  if (options.root.empty()) {
    options.root = options.load == load::Load::kCreate ? "/bench/create-" + options.run : "/bench";
  }
  return options;
}

double Milliseconds(base::Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

// Adds the results of operations. The names start with `prefix`.
void PutTally(const std::string& prefix, const load::Tally& tally, Json* json) {
  (*json)[prefix + "s"] = tally.answered();
  (*json)[prefix + "s_per_second"] = tally.per_second();
  const load::Latencies& latencies = tally.latencies();
  const auto put = [&](const char* name, base::Duration duration) {
    (*json)[prefix + name] = Milliseconds(duration);
  };
  put("_p50_ms", latencies.Quantile(0.5));
  put("_p90_ms", latencies.Quantile(0.9));
  put("_p99_ms", latencies.Quantile(0.99));
  put("_p999_ms", latencies.Quantile(0.999));
  put("_max_ms", latencies.max());
}

Json ReportJson(const BenchArguments& arguments, const load::BenchOptions& options,
                const load::BenchReport& report) {
  const load::Tally& tally = report.operations;
  Json json = {{"workload", arguments.workload},
               {"protocol", arguments.protocol},
               {"connections", options.connections},
               {"outstanding", options.outstanding},
               {"seconds", Milliseconds(tally.elapsed()) / 1e3}};
  if (options.listen_only) {
    json["events"] = tally.answered();
    json["events_per_second"] = tally.per_second();
  } else {
    PutTally("operation", tally, &json);
  }
  json["lowest_second"] = tally.lowest_second();
  json["failed"] = tally.failed();
  if (options.rate > 0) json["unsent"] = tally.unsent();
  if (options.load == load::Load::kReconnect) json["failed_attempts"] = report.failed_attempts;
  if (report.events) PutTally("event", *report.events, &json);
  const double operations = std::max<double>(1, static_cast<double>(tally.answered()));
  json["client_cpu_us_per_operation"] = report.client_cpu_seconds * 1e6 / operations;
  if (!options.servers.empty()) {
    json["servers_cpu_us_per_operation"] = report.servers_cpu_seconds * 1e6 / operations;
    json["servers_cpu_seconds_per_100000_operations"] =
        report.servers_cpu_seconds * 1e5 / operations;
    json["servers_resident_bytes"] = report.servers_resident_bytes;
    json["servers_resident_bytes_max"] = report.servers_resident_bytes_max;
  }
  return json;
}

std::string Cell(const Json& value) {
  return value.is_number_float() ? absl::StrFormat("%.3f", value.get<double>())
         : value.is_string()     ? value.get<std::string>()
                                 : value.dump();
}

// Each connection takes a file descriptor, and the soft limit is often 1,024.
void RaiseLimitOnOpenFiles() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

absl::Status Bench(const Globals& globals, const BenchArguments& arguments) {
  const auto options = OptionsOf(globals, arguments);
  if (!options.ok()) return options.status();
  RaiseLimitOnOpenFiles();
  // OpenSSL may write to a connection that the server has closed.
  const auto on_broken_pipe = std::signal(SIGPIPE, SIG_IGN);
  const auto report = load::RunBench(*options);
  std::signal(SIGPIPE, on_broken_pipe);
  if (!report.ok()) return report.status();
  const Json json = ReportJson(arguments, *options, *report);
  const Format format = globals.FormatOr(Format::kTable);
  if (format == Format::kJson) {
    Print(Line(json) + "\n");
  } else {
    Table table({{"MEASURED"}, {"VALUE", /*right=*/true}});
    for (const auto& [name, value] : json.items()) table.Add({name, Cell(value)});
    Print(table.Render(format));
  }
  if (report->operations.failed() == 0) return absl::OkStatus();
  return absl::UnknownError(
      absl::StrCat(report->operations.failed(), " of ", report->operations.answered(),
                   " operations failed, the first with: ", report->operations.first_failure()));
}

std::string CheckRoot(const std::string& text) {
  const bool good = text.size() > 1 && text.front() == '/' && text.back() != '/';
  return good ? "" : "'" + text + "' is not the path of a node below the root";
}

template <class Value>
std::vector<std::string> NamesOf(const std::map<std::string, Value>& values) {
  std::vector<std::string> names;
  for (const auto& [name, value] : values) names.push_back(name);
  return names;
}

}  // namespace

void AddBench(CommandLine* line) {
  constexpr size_t kConnectionsMax = 100'000;
  constexpr size_t kOutstandingMax = 1'000'000;
  constexpr size_t kIdleWatchesMax = 10'000'000;
  constexpr size_t kDataBytesMax = 16 << 20;
  constexpr size_t kMultiWritesMax = 128;  // etcd's limit, without a flag of its own
  constexpr double kRateMax = 1e8;
  const auto [command, arguments] = AddCommand(
      line, &line->app, "bench", "Measure the performance of Pando, ZooKeeper or etcd", Bench);
  load::BenchOptions& options = arguments->options;
  options.root.clear();
  command->footer(kFooter);
  command->add_option("WORKLOAD", arguments->workload, "The workload, see below")
      ->required()
      ->check(CLI::IsMember(NamesOf(kLoads)));
  command
      ->add_option(
          "--protocol", arguments->protocol,
          "pipeline or unary (Pando's API, with one Pipeline or separate calls), zookeeper "
          "or etcd (default pipeline)")
      ->check(CLI::IsMember(NamesOf(kProtocols)));
  AddNumber(command, "--connections", &options.connections, 1, kConnectionsMax,
            "Number of connections, spread over --endpoints (default 30)");
  AddNumber(command, "--outstanding", &arguments->outstanding, 1, kOutstandingMax,
            "Maximum number of pending operations per connection (default 16; for session, "
            "lock, watch, clickhouse and reconnect 1)");
  command->add_option("--rate", options.rate, "Operations per second (default: no limit)")
      ->check(CLI::Range(1e-3, kRateMax));
  AddDuration(command, "--warmup", &arguments->warmup,
              "Time before the measurement starts (default 1s)");
  AddDuration(command, "--duration", &arguments->duration,
              "Duration of the measurement (default 10s)");
  command->add_option("--operations", options.operations, "Maximum number of operations")
      ->transform(AtLeast(1));
  AddNumber(command, "--nodes", &arguments->nodes, 1, load::Workload::kNodesMax,
            "Number of nodes to create, read and write (default 10000; for create 1000000)");
  command
      ->add_option("--data-bytes", options.data_bytes,
                   "Size of each node, such as 512 or 4KiB (default 100)")
      ->transform(SizeAtMost(kDataBytesMax))
      ->type_name("SIZE");
  AddNumber(command, "--multi-writes", &options.multi_writes, 1, kMultiWritesMax,
            "Nodes per transaction of multi (default 10)");
  AddNumber(command, "--watches", &options.watches, 1, kOutstandingMax,
            "For watch: number of watches on all connections (default: one on each)");
  command->add_flag(
      "--one-shot", options.one_shot,
      "For watch with --protocol zookeeper: use one-shot watches, and renew each after its event");
  AddNumber(command, "--idle-watches", &options.idle_watches, 0, kIdleWatchesMax,
            "For watch: number of further watches, each of a node that never changes");
  command->add_flag("--stream-per-watch", options.stream_per_watch,
                    "For watch with Pando's API: open a Watch for each watch, instead of one "
                    "WatchMany for each connection");
  command->add_flag("--listen-only", options.listen_only,
                    "For watch: write nothing, and count the events of the node that `set --nodes "
                    "1` writes in another process");
  command
      ->add_option("--root", options.root,
                   "Parent of all nodes (default /bench; for create a new node below it)")
      ->transform(WithoutTrailingSlash)
      ->check(CheckRoot, "PATH");
  command->add_flag("--creator-acl", options.creator_acl,
                    "Give new nodes below --root an ACL that admits only the identities of --auth "
                    "and --tls-cert");
  command->add_flag("--prepared", options.prepared,
                    "The nodes exist already, from a run with the same --root and --nodes");
  command
      ->add_option(
          "--server-pid", options.servers,
          "Process id of a server on this machine, to measure its CPU time and memory. Can be "
          "repeated")
      ->allow_extra_args(false)
      ->transform(AtLeast(1))
      ->type_name("PID");
}

}  // namespace pando::cli
