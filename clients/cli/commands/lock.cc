// lock, elect: run a program while holding a lock, or while leading.
#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/held_place.h"
#include "cli/ensemble/lock_queue.h"
#include "model/limits.h"
#include "pando/v1/election.grpc.pb.h"

namespace pando::cli {
namespace {

using std::chrono::milliseconds;

// The servers raise shorter timeouts to this.
constexpr milliseconds kSessionTimeoutMin{model::kSessionTimeoutMsMin};

constexpr int kLockPermitsMax = 1'000;

struct QueueOptions {
  std::string name;
  std::string data;
  std::optional<milliseconds> wait;
  std::optional<milliseconds> session_timeout;
  bool shared = false;
  std::optional<int> permits;
  bool show = false;
  bool observe = false;
  std::vector<std::string> program;
};

// `mode`: nullopt for an election.
absl::Status Hold(const Globals& globals, const QueueOptions& options,
                  std::optional<client::LockMode> mode) {
  if (options.program.empty()) {
    return absl::InvalidArgumentError("name the program to run after --");
  }
  if (options.session_timeout && *options.session_timeout < kSessionTimeoutMin) {
    return absl::InvalidArgumentError("--session-timeout must be 1s or more");
  }
  HoldOptions hold{.name = options.name,
                   .mode = mode,
                   .wait = {.data = options.data, .timeout = options.wait},
                   .program = options.program};
  if (options.session_timeout) hold.session_timeout = *options.session_timeout;
  return RunHolding(globals, std::move(hold));
}

// --- Output -----------------------------------------------------------------------------------

Data NullIfEmpty(const std::string& data) { return data.empty() ? Data() : Data(data); }

template <class Place>
Json PlaceJson(const Place& place) {
  Json json = {{"session_id", place.session_id()},
               {"ownership_path", place.ownership_path()},
               {"fencing_token", place.fencing_token()}};
  PutData(&json, NullIfEmpty(place.data()));
  return json;
}

absl::Status CheckShowsAll(const v1::DescribeResponse& queue) {
  const int64_t shown = 1 + queue.other_holders_size() + queue.waiting_size();
  const int64_t total = std::max<int64_t>(queue.holders_count(), 1) + queue.waiting_count();
  if (shown >= total) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("these are the first ", shown, " of ", total,
                                                    " clients; `pando ls -l` lists all places"));
}

absl::Status ShowLock(const Globals& globals, const QueueOptions& options) {
  Connection connection = globals.Connect();
  const absl::StatusOr<LockQueue> queue = FetchLockQueue(&connection, options.name);
  if (!queue.ok()) return queue.status();
  if (queue->is_foreign) Note("this lock belongs to a recipe of Curator or kazoo");
  const v1::DescribeResponse& response = queue->places;
  if (globals.FormatOr(Format::kTable) == Format::kJson) {
    Json holders = Json::array();
    if (response.has_holder()) holders.push_back(PlaceJson(response.holder()));
    for (const v1::LockPlace& place : response.other_holders()) holders.push_back(PlaceJson(place));
    Json waiting = Json::array();
    for (const v1::LockPlace& place : response.waiting()) waiting.push_back(PlaceJson(place));
    Print(Line({{"holder", response.has_holder() ? PlaceJson(response.holder()) : Json()},
                {"waiting", waiting},
                {"waiting_count", response.waiting_count()},
                {"holders", holders},
                {"holders_count", response.holders_count()}}) +
          "\n");
    return CheckShowsAll(response);
  }
  Table table({{""}, {"SESSION", true}, {"TOKEN", true}, {"QUEUED AT"}, {"DATA"}});
  const auto add = [&table](std::string_view what, const v1::LockPlace& place) {
    table.Add({std::string(what), absl::StrCat(place.session_id()),
               absl::StrCat(place.fencing_token()), TimeText(place.since_ms()),
               Preview(NullIfEmpty(place.data()), /*columns_max=*/40)});
  };
  if (!response.has_holder()) {
    Note("the lock is free");
    return absl::OkStatus();
  }
  add("holds", response.holder());
  for (const v1::LockPlace& place : response.other_holders()) add("holds", place);
  for (const v1::LockPlace& place : response.waiting()) add("waits", place);
  Print(table.Render(globals.FormatOr(Format::kTable)));
  return CheckShowsAll(response);
}

template <class Response>
void PrintLeader(const Response& response, Format format) {
  if (format == Format::kJson) {
    Print(Line({{"leader", response.has_leader() ? PlaceJson(response.leader()) : Json()},
                {"revision", response.header().revision()}}) +
          "\n");
  } else if (response.has_leader()) {
    Print(absl::StrCat(response.leader().fencing_token(), "\t", response.leader().session_id(),
                       "\t", FieldText(response.leader().data(), format), "\n"));
  } else {
    Print("-\n");
  }
}

absl::Status ShowLeader(const Globals& globals, const QueueOptions& options) {
  Connection connection = globals.Connect();
  v1::LeaderRequest request;
  request.set_name(options.name);
  const auto response = connection.Read(&v1::ElectionService::Stub::Leader, request);
  if (response.ok()) PrintLeader(*response, globals.FormatOr(Format::kTable));
  return response.status();
}

absl::Status ObserveLeader(const Globals& globals, const QueueOptions& options) {
  Connection connection = globals.Connect();
  const Format format = globals.FormatOr(Format::kTable);
  v1::ObserveRequest request;
  request.set_name(options.name);
  connection.PrepareRead(request.mutable_header());
  return connection.Follow([&](auto* streams, auto on_end) {
    // Both callbacks run on one thread. The first to call `end` takes it.
    const auto end = std::make_shared<decltype(on_end)>(std::move(on_end));
    const auto finish = [end](absl::Status why) {
      if (*end) std::exchange(*end, nullptr)(std::move(why));
    };
    const auto print = [format, finish](const v1::ObserveResponse& response) {
      PrintLeader(response, format);
      if (!FlushOutput()) finish(absl::InternalError("cannot write to the standard output"));
    };
    streams->Advance(request.header().min_revision());
    streams->Observe(request, print, finish);
  });
}

// --- Command lines ----------------------------------------------------------------------------

CLI::App* AddQueue(CommandLine* line, const std::string& name, const std::string& description,
                   const std::shared_ptr<QueueOptions>& options,
                   std::function<absl::Status()> run) {
  CLI::App* command = AddCommand(line, &line->app, name, description, std::move(run));
  AddPath(command, &options->name, "The node whose children are the queue", "NAME")->required();
  AddWords(command, "PROGRAM", &options->program, "Program to run, with its arguments, after --");
  command->add_option("--data", options->data,
                      "Data shown to other clients, such as the address of this one");
  AddDuration(command, "--wait", &options->wait,
              "Give up after TIME; 0s: do not wait (default: wait for ever)");
  AddDuration(command, "--session-timeout", &options->session_timeout,
              "If this machine fails, release the lock after TIME (default 10s)");
  command->footer(
      "The program gets PANDO_OWNERSHIP_PATH and PANDO_FENCING_TOKEN in its environment. The\n"
      "token of a sole holder is higher than that of every earlier holder, so a protected\n"
      "resource can refuse lower tokens. This command exits with the program's exit status. If\n"
      "the connection is lost, the program is stopped before another client can take over. It\n"
      "is also stopped if its node is deleted. If this command is killed, the program and then\n"
      "its descendants get TERM, and the lock is held until all of them have ended.");
  return command;
}

}  // namespace

void AddLock(CommandLine* line) {
  const auto options = std::make_shared<QueueOptions>();
  CLI::App* command =
      AddQueue(line, "lock", "Run a program while holding a lock", options, [line, options] {
        if (options->show) return ShowLock(line->globals, *options);
        return Hold(line->globals, *options,
                    client::LockMode{.shared = options->shared, .permits = options->permits});
      });
  CLI::Option* shared = command->add_flag("--shared", options->shared,
                                          "Hold the lock together with others that use --shared");
  command
      ->add_option_function<int>(
          "--permits", [options](int count) { options->permits = count; },
          "Let up to N programs hold the lock; all must give the same N")
      ->check(CLI::Range(1, kLockPermitsMax))
      ->type_name("N")
      ->excludes(shared);
  command->add_flag("--show", options->show, "Only show the holders and the waiting clients");
}

void AddElect(CommandLine* line) {
  const auto options = std::make_shared<QueueOptions>();
  CLI::App* command =
      AddQueue(line, "elect", "Run a program while leading an election", options, [line, options] {
        if (options->show) return ShowLeader(line->globals, *options);
        if (options->observe) return ObserveLeader(line->globals, *options);
        return Hold(line->globals, *options, std::nullopt);
      });
  command->add_flag("--show", options->show, "Only show the leader: token, session, data");
  command->add_flag("--observe", options->observe, "Print the leader, and every change of leader");
}

}  // namespace pando::cli
