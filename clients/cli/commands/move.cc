
#include <algorithm>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/subtree_path.h"
#include "cli/commands/take_back.h"
#include "cli/copy/undo_limit.h"
#include "cli/mirror/copy_forecast.h"
#include "cli/mirror/mirror.h"
#include "cli/mirror/mirror_loop.h"
#include "cli/mirror/pando_source.h"
#include "cli/mirror/pando_target.h"
#include "cli/mirror/verify.h"
#include "cli/mirror/zookeeper_source.h"
#include "cli/mirror/zookeeper_target.h"
#include "cli/output/progress.h"
#include "cli/process/signals.h"
#include "cli/subtree/node.h"
#include "cli/transfer/skipped.h"
#include "cli/zookeeper/client.h"
#include "model/path.h"

namespace pando::cli {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kRecheck{60'000};
// Default of --max-repeats.
constexpr int64_t kRepeatsMax = 1'000'000;

constexpr std::string_view kImportLosses =
    "a live copy keeps data, ACLs, versions and sequence numbers, but not zxids, sessions, "
    "ephemeral nodes, quotas, or the kinds of containers and TTL nodes; `pando snapshot "
    "from-zookeeper` keeps them all";
constexpr std::string_view kExportLosses =
    "a live copy keeps data, ACLs, versions and sequence numbers, but not zxids, times, sessions, "
    "ephemeral nodes, quotas, or the kinds of containers and TTL nodes; a counter that is behind "
    "by "
    "more than --max-repeats stays behind";

struct MoveOptions {
  std::vector<std::string> servers;
  std::string path;
  std::vector<std::string> credentials;
  bool once = false;
  bool dry_run = false;
  bool merge = false;
  bool delete_extras = false;
  bool no_namespaces = false;
  bool verify = false;
  size_t outstanding = 256;
  uint64_t rate = 0;
  int64_t repeats_max = std::numeric_limits<int64_t>::max();
  std::optional<milliseconds> recheck;
  std::string report;
  subtree::OnLoss on_loss = subtree::OnLoss::kIgnore;
};

ZooKeeperClient::Options ClientOptions(const Globals& globals, const MoveOptions& options) {
  return {options.servers, options.credentials, globals.timeout.value_or(Globals::kTimeout)};
}

absl::Status Check(const MoveOptions& options) {
  PANDO_RETURN_IF_ERROR(model::ValidatePath(options.path));
  if (subtree::IsSystemPath(options.path)) {
    return absl::InvalidArgumentError("/zookeeper belongs to ZooKeeper, and cannot be copied");
  }
  return absl::OkStatus();
}

// Refuses a target that already has nodes, unless an option says what to do with them.
absl::Status CheckTarget(const MoveOptions& options, const Inventory& target,
                         std::string_view where) {
  const size_t below = target.size() - target.count(options.path);
  if (below == 0 || options.merge || options.delete_extras) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      base::View(where), " has ", below, " nodes below ", options.path,
      " already: use --merge to keep nodes that only the target has, or --delete to delete them"));
}

// Returns true if nothing is lost with these nodes, like a top that was created in advance.
bool IsBlank(const Inventory& target) {
  const Fingerprint null = FingerprintOf(std::nullopt, model::OpenAcl());
  const Fingerprint empty = FingerprintOf("", model::OpenAcl());
  return std::all_of(target.begin(), target.end(), [&](const auto& node) {
    const Fingerprint& print = node.second;
    return print.acl == null.acl && (print.data == null.data || print.data == empty.data);
  });
}

// Reads a tree in ZooKeeper.
absl::StatusOr<Inventory> ZooKeeperInventory(const Globals& globals, const MoveOptions& options) {
  Doorbell bell;
  ZooKeeperClient client(ClientOptions(globals, options), &bell);
  ZooKeeperSource source(&client, {options.path, options.rate, [](const std::string&) {}});
  Mirror mirror({options.path, false, options.outstanding}, {});
  MirrorLoop loop;
  loop.source = [&](Mirror* of) { return source.Exchange(of); };
  loop.target = DiscardWrites;
  loop.bell = &bell;
  loop.once = true;
  loop.stopped = [] { return false; };
  loop.on_finishing = [] {};
  const absl::Status status = RunMirrorLoop(&mirror, loop);
  if (absl::IsNotFound(status)) return Inventory();
  if (!status.ok()) return status;
  return mirror.Copied();
}

struct LeftOutCounts {
  size_t ephemerals = 0;
  size_t others = 0;
  size_t ahead = 0;
};

// Adds ephemeral nodes last, because they are the least important. Warns of those that are ahead.
LeftOutCounts CollectLeftOut(const Mirror& mirror, SkippedPaths* skipped) {
  using Kind = Mirror::LeftOut::Kind;
  LeftOutCounts counts;
  mirror.ForEachLeftOut([&](const Mirror::LeftOut& left_out) {
    if (left_out.kind == Kind::kAhead && ++counts.ahead <= kToldAtMost) {
      Note(absl::StrCat("warning: ", left_out.path, ": ", left_out.reason));
    }
    if (left_out.kind != Kind::kFailed) return;
    ++counts.others;
    skipped->Add(left_out.path, left_out.reason);
  });
  if (counts.ahead > 0) {
    Note(absl::StrCat("warning: ", counts.ahead,
                      " nodes count on from higher numbers than in the source, because a counter "
                      "cannot be lowered; --delete replaces such nodes, except /"));
  }
  mirror.ForEachLeftOut([&](const Mirror::LeftOut& left_out) {
    if (left_out.kind != Kind::kEphemeral) return;
    ++counts.ephemerals;
    skipped->Add(left_out.path, left_out.reason);
  });
  return counts;
}

void PrintSummary(const MoveOptions& options, const Mirror& mirror, const LeftOutCounts& left_out,
                  milliseconds elapsed, Format format) {
  const MirrorCounts& counts = mirror.counts();
  const double seconds = static_cast<double>(elapsed.count()) / 1000;
  const size_t nodes = mirror.Copied().size();
  PrintResult(
      format,
      {{"nodes", nodes},
       {"created", counts.created},
       {"updated", counts.updated},
       {"removed", counts.removed},
       {"bytes", counts.bytes},
       {"ephemerals", left_out.ephemerals},
       {"left_out", left_out.others},
       {"ahead", left_out.ahead},
       {"seconds", seconds}},
      absl::StrFormat(
          "%s %d nodes in %.1f s: %d created, %d updated, %d removed, %s; left out %d ephemeral "
          "nodes and %d others\n",
          options.dry_run ? "would hold" : "holds", nodes, seconds, counts.created, counts.updated,
          counts.removed, BytesText(counts.bytes), left_out.ephemerals, left_out.others));
}

// Reports the progress of a copy.
class ProgressReporter {
 public:
  explicit ProgressReporter(const Mirror* mirror) : mirror_(*mirror), progress_(std::in_place, 0) {}

  void Advance() {
    if (!progress_) return;
    const MirrorCounts& counts = mirror_.counts();
    const uint64_t done = counts.created + counts.updated + counts.removed;
    uint64_t bytes = counts.bytes - shown_bytes_;
    for (; shown_ < done; ++shown_) progress_->Step(std::exchange(bytes, 0));
    shown_bytes_ = counts.bytes;
  }
  void Connection(const std::string& trouble) {
    Say(trouble.empty() ? "connected again; looking for changes"
                        : "lost the connection to " + trouble);
  }
  void Following() {
    End();
    Note(absl::StrFormat("copied %d nodes in %.1f s; following, until Ctrl-C ends it",
                         mirror_.Copied().size(), static_cast<double>(elapsed_.count()) / 1000));
  }
  void Finishing() {
    Say("checking all nodes again; Ctrl-C stops at once");
    Signals::Reset();
  }
  // Duration of the first round, or the time so far.
  milliseconds elapsed() const { return progress_ ? progress_->elapsed() : elapsed_; }
  void End() {
    elapsed_ = elapsed();
    progress_.reset();
  }

 private:
  // Not while the progress is shown on the same line.
  void Say(const std::string& text) {
    if (!progress_) Note(text);
  }

  const Mirror& mirror_;
  std::optional<Progress> progress_;  // during the first round
  uint64_t shown_ = 0;
  uint64_t shown_bytes_ = 0;
  milliseconds elapsed_{0};
};

absl::Status End(const MoveOptions& options, Format format, const std::string& source_name,
                 const Mirror& mirror, milliseconds elapsed, const absl::Status& outcome) {
  SkippedPaths skipped;
  const LeftOutCounts left_out = CollectLeftOut(mirror, &skipped);
  PANDO_RETURN_IF_ERROR(skipped.WriteReport(options.report));
  if (absl::IsNotFound(outcome)) {
    return absl::FailedPreconditionError(
        absl::StrCat("there is no node ", options.path, " at ", source_name));
  }
  PANDO_RETURN_IF_ERROR(outcome);
  PrintSummary(options, mirror, left_out, elapsed, format);
  if (left_out.others == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(left_out.others, " nodes could not be copied as they are"));
}

// Returns the settings that both directions have in common.
MirrorLoop MirrorLoopOf(const MoveOptions& options, Signals* signals, ProgressReporter* reporter) {
  MirrorLoop loop;
  loop.once = options.once || options.dry_run;
  loop.recheck = options.recheck.value_or(kRecheck);
  loop.stopped = [signals] { return signals->Stopped(); };
  loop.on_following = [reporter] { reporter->Following(); };
  loop.on_finishing = [reporter] { reporter->Finishing(); };
  return loop;
}

// The functions of one direction.
struct Direction {
  std::string source_name;  // for messages
  std::string target_name;
  std::string_view losses;
  std::function<absl::StatusOr<Inventory>()> read_source;
  std::function<absl::StatusOr<Inventory>()> read_target;
  // Fails if the target could not bring back what writes of this total size destroy. It is called
  // only with OnLoss::kRefuse.
  std::function<absl::Status(uint64_t logged_bytes)> check_undo = nullptr;
  // Copies the tree, with its own connections.
  std::function<absl::Status(Mirror* mirror, ProgressReporter* reporter, MirrorLoop loop)> copy;
};

// Reads the source in advance if the target has something to lose.
absl::Status CheckCopyCanBeUndone(const MoveOptions& options, const Direction& direction,
                                  const MirrorOptions& mirror, const Inventory& target) {
  if (options.on_loss == subtree::OnLoss::kIgnore || (target.size() <= 1 && IsBlank(target)))
    return absl::OkStatus();
  const absl::StatusOr<Inventory> source = direction.read_source();
  // If the source lacks the topmost node, the copy reports that and writes nothing.
  if (!source.ok() || source->empty()) return source.status();
  return direction.check_undo(LoggedBytesOfCopy(*source, target, mirror));
}

absl::Status Move(const MoveOptions& options, Format format, const Direction& direction) {
  PANDO_RETURN_IF_ERROR(Check(options));
  Signals signals;
  const absl::StatusOr<Inventory> before = direction.read_target();
  if (!before.ok()) return before.status();
  PANDO_RETURN_IF_ERROR(CheckTarget(options, *before, direction.target_name));
  const MirrorOptions mirror_options = {
      .top = options.path,
      .delete_extras = options.delete_extras,
      .questions_max = options.outstanding,
      .replace_ahead = options.delete_extras || (!options.merge && IsBlank(*before)),
      .raise_max = options.repeats_max};
  PANDO_RETURN_IF_ERROR(CheckCopyCanBeUndone(options, direction, mirror_options, *before));
  Note(direction.losses);

  Mirror mirror(mirror_options, *before);
  ProgressReporter reporter(&mirror);
  const absl::Status outcome =
      direction.copy(&mirror, &reporter, MirrorLoopOf(options, &signals, &reporter));
  reporter.End();
  const absl::Status ended =
      End(options, format, direction.source_name, mirror, reporter.elapsed(), outcome);
  if (!outcome.ok() || !options.verify || options.dry_run) return ended;
  const absl::StatusOr<Inventory> source = direction.read_source();
  if (!source.ok()) return source.status();
  const absl::StatusOr<Inventory> target = direction.read_target();
  if (!target.ok()) return target.status();
  PANDO_RETURN_IF_ERROR(Verify(*source, *target, {options.merge, /*complete=*/ended.ok()}));
  return ended;
}

absl::Status ImportZooKeeper(const Globals& globals, const MoveOptions& options) {
  Connection connection = globals.Connect();
  const auto copy = [&](Mirror* mirror, ProgressReporter* reporter, MirrorLoop loop) {
    Doorbell bell;
    ZooKeeperClient client(ClientOptions(globals, options), &bell);
    ZooKeeperSource source(&client, {options.path, options.rate, [&](const std::string& trouble) {
                                       reporter->Connection(trouble);
                                     }});
    loop.bell = &bell;
    loop.source = [&](Mirror* of) {
      reporter->Advance();
      return source.Exchange(of);
    };
    PandoTarget target(&connection, {options.path, options.dry_run});
    loop.target = [&](Mirror* of) {
      return target.Exchange(of, [&] { return loop.source(of).status(); });
    };
    return RunMirrorLoop(mirror, loop);
  };
  return Move(
      options, globals.FormatOr(Format::kTable),
      {.source_name = options.servers.front(),
       .target_name = "Pando",
       .losses = kImportLosses,
       .read_source = [&] { return ZooKeeperInventory(globals, options); },
       .read_target = [&] { return PandoInventory(&connection, options.path); },
       .check_undo =
           [&](uint64_t bytes) { return CheckCanBeUndone(&connection, options.path, bytes); },
       .copy = copy});
}

absl::Status ExportZooKeeper(const Globals& globals, const MoveOptions& options) {
  const auto copy = [&](Mirror* mirror, ProgressReporter* reporter, MirrorLoop loop) {
    Doorbell bell;
    ZooKeeperClient client(ClientOptions(globals, options), &bell);
    ZooKeeperTarget target(
        &client,
        {options.path, options.outstanding,
         [&](const std::string& trouble) { reporter->Connection(trouble); }, options.dry_run});
    PandoSource source(globals.Connect().options(), options.path, options.no_namespaces, &bell);
    loop.bell = &bell;
    loop.source = [&](Mirror* of) {
      reporter->Advance();
      return source.Exchange(of);
    };
    loop.target = [&](Mirror* of) { return target.Exchange(of); };
    return RunMirrorLoop(mirror, loop);
  };
  const auto read_pando = [&] {
    Connection connection = globals.Connect();
    return PandoInventory(&connection, options.path);
  };
  return Move(options, globals.FormatOr(Format::kTable),
              {.source_name = globals.endpoints.front(),
               .target_name = "ZooKeeper",
               .losses = kExportLosses,
               .read_source = read_pando,
               .read_target = [&] { return ZooKeeperInventory(globals, options); },
               .copy = copy});
}

// Adds the subcommand `zookeeper` with the options that both directions have.
Command<MoveOptions> AddMove(CommandLine* line, CLI::App* parent, const std::string& description,
                             absl::Status (*run)(const Globals&, const MoveOptions&)) {
  const auto options = std::make_shared<MoveOptions>();
  CLI::App* command = AddCommand(line, parent, "zookeeper", description, [line, options, run] {
    PANDO_RETURN_IF_ERROR(RemoveTrailingSlash(options->delete_extras, &options->path));
    return run(line->globals, *options);
  });
  AddEndpoints(command, "SERVERS", &options->servers, "ZooKeeper's servers")->required();
  AddPathPrefix(command, &options->path, "Topmost node, with the same path on both sides")
      ->required();
  command->add_flag("--once", options->once,
                    "Exit once everything is copied, instead of following changes");
  command->add_flag(
      "--dry-run", options->dry_run,
      "Show what would be written and what refused, without changing anything. Implies --once");
  CLI::Option* merge = command->add_flag(
      "--merge", options->merge,
      "If the target has nodes already: keep those that the source does not have");
  command
      ->add_flag("--delete", options->delete_extras,
                 "If the target has nodes already: delete those that the source does not have, and "
                 "replace those that count ahead of it")
      ->excludes(merge);
  command->add_flag("--verify", options->verify,
                    "Finally, read both trees and compare data, ACLs, versions and sequence "
                    "numbers. Nobody should write meanwhile");
  FromVariable(
      AddCredential(command, "--zookeeper-auth", &options->credentials,
                    "Credential for ZooKeeper: digest:USER:PASSWORD. Visible in the process list: "
                    "prefer --zookeeper-auth-file. Can be repeated"),
      "PANDO_ZOOKEEPER_AUTH", Blanks::kKeep);
  line->inputs.AddCredentialsFile(command, "--zookeeper-auth-file", &options->credentials,
                                  "File with credentials for ZooKeeper, one per line");
  constexpr uint64_t kOutstandingMax = 10'000;
  AddNumber(command, "--outstanding", &options->outstanding, 1, kOutstandingMax,
            "Maximum number of pending requests to the source (default 256)")
      ->type_name("N");
  AddDuration(
      command, "--recheck", &options->recheck,
      "Check every node for ACL changes, which have no events, within TIME (default 1m; 0s: "
      "never)");
  AddReport(command, &options->report);
  return {command, options.get()};
}

}  // namespace

void AddImportZooKeeper(CommandLine* line, CLI::App* parent) {
  const auto [command, options] =
      AddMove(line, parent, "Copy a tree from ZooKeeper, and follow its changes", ImportZooKeeper);
  command
      ->add_option("--rate", options->rate,
                   "Read at most N nodes per second from the source (default: no limit)")
      ->transform(AtLeast(1))
      ->type_name("N");
  AddNoUndo(command, &options->on_loss);
  command->footer(
      "Copies all nodes except ephemeral ones, with their data, ACLs, versions and sequence "
      "numbers,\n"
      "while ZooKeeper is in use, and then follows changes until Ctrl-C. At the end, the copy "
      "includes\n"
      "everything written before. Zxids start anew, and containers and TTL nodes become "
      "persistent\n"
      "nodes; `pando snapshot from-zookeeper` keeps those, too. --endpoints and --auth are for "
      "Pando.\n"
      "See docs/live-copy.md.");
}

void AddExportZooKeeper(CommandLine* line, CLI::App* parent) {
  const auto [command, options] =
      AddMove(line, parent, "Copy a tree to ZooKeeper or another Pando, and follow its changes",
              ExportZooKeeper);
  command->add_flag("--no-namespaces", options->no_namespaces,
                    "Copy the nodes of namespaces, although only their ACLs protect the copies");
  options->repeats_max = kRepeatsMax;
  command
      ->add_option("--max-repeats", options->repeats_max,
                   "Raise a version or sequence number with at most N writes (default 1000000)")
      ->transform(AtLeast(0))
      ->type_name("N");
  command->footer(
      "Copies all nodes except ephemeral ones, with their data and ACLs, while Pando is in use, "
      "and\n"
      "then follows changes until Ctrl-C. Versions and sequence numbers are raised by repeating\n"
      "writes. --endpoints and --auth are for the source. The target can also be the ZooKeeper "
      "port\n"
      "of another Pando.");
}

}  // namespace pando::cli
