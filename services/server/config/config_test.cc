#include "config/config.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "config/flags.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "model/limits.h"

namespace pando::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

std::variant<Config, Exit> Parse(std::vector<const char*> words) {
  words.insert(words.begin(), "pandod");
  return ParseConfig(static_cast<int>(words.size()), words.data());
}

// Parses `words` together with the two required flags.
Config Serve(std::vector<const char*> words = {}) {
  words.insert(words.begin(), {"--id", "1", "--data-dir", "/d"});
  const auto parsed = Parse(std::move(words));
  if (const Exit* exit = std::get_if<Exit>(&parsed)) ADD_FAILURE() << exit->text;
  return std::holds_alternative<Config>(parsed) ? std::get<Config>(parsed) : Config{};
}

std::string Refusal(std::vector<const char*> words) {
  words.insert(words.begin(), {"--id", "1", "--data-dir", "/d"});
  const auto parsed = Parse(std::move(words));
  if (std::holds_alternative<Config>(parsed)) return "accepted";
  const Exit& exit = std::get<Exit>(parsed);
  EXPECT_EQ(exit.status, 2);
  EXPECT_EQ(exit.text.find('\n'), exit.text.size() - 1) << "one line: " << exit.text;
  EXPECT_THAT(exit.text, StartsWith("pandod: "));
  return exit.text;
}

// Sets a variable for one test.
class Variable {
 public:
  Variable(const char* name, const char* value) : name_(name) { setenv(name, value, 1); }
  ~Variable() { unsetenv(name_); }

 private:
  const char* const name_;
};

// A file with `text` for one test.
class TextFile {
 public:
  explicit TextFile(const std::string& text)
      : path_(testing::TempDir() + "config_test_" + std::to_string(getpid()) + ".toml") {
    std::ofstream(path_) << text;
  }
  ~TextFile() { std::remove(path_.c_str()); }
  const char* path() const { return path_.c_str(); }

 private:
  const std::string path_;
};

TEST(Config, RequiresOnlyIdAndDataDir) {
  const Config config = Serve();
  EXPECT_EQ(config.action, Config::Action::kServe);
  EXPECT_EQ(config.id, model::ServerId(1));
  EXPECT_EQ(config.data_dir, "/d");
  EXPECT_EQ(config.ports.client.listen.ToString(), "127.0.0.1:7400");
  EXPECT_EQ(config.ports.client.advertise, config.ports.client.listen);
  EXPECT_EQ(config.ports.peer.listen.ToString(), "127.0.0.1:7401");
  EXPECT_EQ(config.ports.http.listen.ToString(), "127.0.0.1:7402");
  EXPECT_EQ(config.ports.zookeeper.listen.ToString(), "127.0.0.1:7403");
  EXPECT_EQ(config.zookeeper.words,
            (std::vector<zookeeper::Word>{zookeeper::Word::kSrvr, zookeeper::Word::kIsro}));
  EXPECT_FALSE(config.zookeeper.reconfig);
  EXPECT_EQ(config.zookeeper.reply_bytes_max, 256 * model::kMiB);
  const std::vector<InitialMember> alone = {{model::ServerId(1), {"127.0.0.1", 7401}}};
  EXPECT_EQ(config.initial_cluster, alone);
  EXPECT_EQ(config.value_bytes_max, model::kValueBytesDefault);
  EXPECT_EQ(config.store.interval, std::chrono::milliseconds(500));
  EXPECT_EQ(config.replica.watch_no_leader, std::chrono::seconds(1));
  EXPECT_TRUE(config.tree_bytes_derived);
}

TEST(Config, FlagsOverrideVariablesAndVariablesOverrideFile) {
  const TextFile file("data-dir = \"/file\"\nmax-value-bytes = \"3KiB\"\nchanges-age = \"3m\"\n");
  const Variable config_variable("PANDO_CONFIG", file.path());
  const Variable dir("PANDO_DATA_DIR", "/variable");
  const Variable value("PANDO_MAX_VALUE_BYTES", "2KiB");
  const auto parsed = Parse({"--id", "1", "--data-dir", "/flag"});
  ASSERT_TRUE(std::holds_alternative<Config>(parsed)) << std::get<Exit>(parsed).text;
  const Config& config = std::get<Config>(parsed);
  EXPECT_EQ(config.data_dir, "/flag");
  EXPECT_EQ(config.value_bytes_max, 2048u);
  EXPECT_EQ(config.store.states.changes.age_max, std::chrono::minutes(3));
}

TEST(Config, EveryFlagHasEnvironmentVariable) {
  Config unused;
  for (const Flag& flag : AllFlags(unused)) {
    const std::string name = flag.name;
    if (!flag.has_variable) continue;
    // No other flag accepts this value, so a refusal that names the flag shows that the variable
    // was read.
    if (name == "data-dir" || name == "id" || name == "audit-log") continue;
    const std::string variable_name = VariableName(name);
    const Variable variable(variable_name.c_str(), "\x01");
    EXPECT_THAT(Refusal({}), HasSubstr("--" + name)) << variable_name;
  }
}

TEST(Config, SessionTimeoutsOfZooKeeperClientsHaveBounds) {
  const Config config =
      Serve({"--zookeeper-min-session-timeout", "4s", "--zookeeper-max-session-timeout", "4s"});
  EXPECT_EQ(config.zookeeper.session_timeout_min, std::chrono::seconds(4));
  EXPECT_EQ(config.zookeeper.session_timeout_max, std::chrono::seconds(4));
  EXPECT_THAT(
      Refusal({"--zookeeper-min-session-timeout", "5s", "--zookeeper-max-session-timeout", "4s"}),
      HasSubstr("5s is longer than --zookeeper-max-session-timeout 4s"));
}

TEST(Config, ConfigurationOfZooKeeperIsRefusedWithTheCommandThatConvertsIt) {
  for (const char* text :
       {"# ticks\ntickTime=2000\n", "maxClientCnxns=60\n dataDir = /z\n", "server.1=a:2888:3888"}) {
    const TextFile file(text);
    EXPECT_THAT(Refusal({"--config", file.path()}), HasSubstr("pando config from-zookeeper"))
        << text;
  }
  EXPECT_THAT(Refusal({"conf/zoo.cfg"}), HasSubstr("'pando config from-zookeeper conf/zoo.cfg'"));
}

TEST(Config, ZooKeeperSessionsLastFourSecondsUnlessTheMaximumIsLess) {
  EXPECT_EQ(Serve().zookeeper.session_timeout_min, std::chrono::seconds(4));
  EXPECT_EQ(Serve({"--zookeeper-max-session-timeout", "2s"}).zookeeper.session_timeout_min,
            std::chrono::seconds(2));
}

TEST(Config, OnlyASingleServerDoesWithoutAPeerPort) {
  EXPECT_FALSE(PeerListenAddress(Serve({"--listen-peer", "none"}), /*has_peers=*/true));
  EXPECT_THAT(Refusal({"--listen-peer", "none", "--join", "a:1"}), HasSubstr("single server"));
}

TEST(Config, ThePlainZooKeeperPortIsClosedBesideTlsUnlessItIsAskedFor) {
  const auto listens = [](std::vector<const char*> words) {
    words.insert(words.end(), {"--tls-cert=a.crt", "--tls-key=a.key"});
    return Serve(std::move(words)).ports.listens_to_zookeeper;
  };
  EXPECT_FALSE(listens({}));
  EXPECT_TRUE(listens({"--listen-zookeeper=127.0.0.1:7403"}));
  EXPECT_TRUE(listens({"--tls-optional=zookeeper"}));
}

TEST(Config, FlagsOverrideTheSettingsOfZooKeeper) {
  const TextFile file(
      "dataDir=/zk\ndataLogDir=/log\nclientPort=2181\ntickTime=2000\n"
      "server.7=0.0.0.0:2888:3888\nstandaloneEnabled=false\n");
  const auto parsed = Parse({"--from-zookeeper", file.path(), "--advertise-peer", "a:2888",
                             "--zookeeper-max-session-timeout", "1m"});
  ASSERT_TRUE(std::holds_alternative<Config>(parsed)) << std::get<Exit>(parsed).text;
  const Config& config = std::get<Config>(parsed);
  EXPECT_EQ(config.data_dir, "/zk/pando");
  EXPECT_EQ(config.initial_cluster,
            (std::vector<InitialMember>{{model::ServerId(7), {"a", 2888}}}));
  EXPECT_EQ(config.ports.zookeeper.listen.ToString(), "0.0.0.0:2181");
  EXPECT_EQ(config.zookeeper.session_timeout_min, std::chrono::seconds(4));
  EXPECT_EQ(config.zookeeper.session_timeout_max, std::chrono::minutes(1));
  ASSERT_TRUE(config.replaced);
  EXPECT_EQ(config.replaced->log_dir, "/log");
  EXPECT_EQ(config.replaced->listen_election, (Address{"0.0.0.0", 3888}));
  EXPECT_THAT(Refusal({"--from-zookeeper", file.path()}), HasSubstr("the data of server 7"));
}

TEST(Config, TlsFlagsRequireEachOther) {
  const Config config =
      Serve({"--tls-cert", "c", "--tls-key", "k", "--tls-client-ca", "a", "--http-tls-client-ca",
             "h", "--peer-tls-cert", "pc", "--peer-tls-key", "pk", "--peer-tls-ca", "pa"});
  EXPECT_EQ(config.client_tls, (tls::Files{"c", "k", "a"}));
  EXPECT_EQ(config.http_tls(), (tls::Files{"c", "k", "h"}));
  EXPECT_EQ(config.peer_tls, (tls::Files{"pc", "pk", "pa"}));
  EXPECT_THAT(Refusal({"--tls-cert", "c"}), HasSubstr("--tls-cert and --tls-key"));
  EXPECT_THAT(Refusal({"--tls-key", "k"}), HasSubstr("--tls-cert and --tls-key"));
  EXPECT_THAT(Refusal({"--tls-client-ca", "a"}), HasSubstr("--tls-client-ca requires --tls-cert"));
  EXPECT_THAT(Refusal({"--http-tls-client-ca", "a"}), HasSubstr("--http-tls-client-ca requires"));
  EXPECT_THAT(Refusal({"--listen-zookeeper-tls", "a:1"}),
              HasSubstr("--listen-zookeeper-tls requires --tls-cert"));
  EXPECT_THAT(Refusal({"--peer-tls-cert", "c", "--peer-tls-key", "k"}), HasSubstr("together"));
  EXPECT_THAT(Refusal({"--peer-tls-ca", "a"}), HasSubstr("together"));
}

TEST(Config, PeerNamesAreHostsAndDomains) {
  const std::vector<const char*> tls = {"--peer-tls-cert", "c", "--peer-tls-key", "k",
                                        "--peer-tls-ca",   "a", "--peer-names"};
  const auto with = [&](const char* names) {
    std::vector<const char*> flags = tls;
    flags.push_back(names);
    return flags;
  };
  EXPECT_THAT(Serve(with("pando-1.example,*.pando.svc,::1")).peer.names,
              testing::ElementsAre("pando-1.example", "*.pando.svc", "::1"));
  EXPECT_THAT(Serve({}).peer.names, testing::IsEmpty());
  for (const char* names : {"*", "*.", "a,b c", "a b", "a.*.b", "https://a"}) {
    EXPECT_THAT(Refusal(with(names)), HasSubstr("expected host names")) << names;
  }
  EXPECT_THAT(Refusal({"--peer-names", "a"}), HasSubstr("--peer-names needs --peer-tls-cert"));
}

TEST(Config, RejectsUnknownKeysAndMissingFile) {
  const TextFile file("data-dirs = \"/d\"\n");
  EXPECT_THAT(Refusal({"--config", file.path()}), HasSubstr("data-dirs"));
  EXPECT_THAT(Refusal({"--config", "/nowhere/pando.toml"}), HasSubstr("/nowhere/pando.toml"));
}

TEST(Config, ErrorNamesMissingFlag) {
  const auto no_id = Parse({"--data-dir", "/d"});
  EXPECT_THAT(std::get<Exit>(no_id).text, HasSubstr("--id is missing"));
  const auto no_dir = Parse({"--id", "1"});
  EXPECT_THAT(std::get<Exit>(no_dir).text, HasSubstr("--data-dir is missing"));
}

TEST(Config, ErrorsNameFlagAndExpectedValue) {
  const struct {
    std::vector<const char*> words;
    const char* expected;
  } cases[] = {
      {{"--id", "0"}, "--id '0': must be 1 to 65535"},
      {{"--id", "65536"}, "--id '65536': must be 1 to 65535"},
      {{"--id", "one"}, "--id 'one': expected a whole number"},
      {{"--listen-client", "7400"}, "--listen-client '7400': expected HOST:PORT"},
      {{"--listen-http", "127.0.0.1:7400"}, "--listen-client and --listen-http are both"},
      {{"--listen-zookeeper=127.0.0.1:7403", "--listen-zookeeper-tls", "127.0.0.1:7403",
        "--tls-cert", "c", "--tls-key", "k"},
       "--listen-zookeeper and --listen-zookeeper-tls are both"},
      {{"--advertise-client", "0.0.0.0:7400"}, "must be a reachable address"},
      {{"--initial-cluster", "127.0.0.1:7401"}, "expected ID=HOST:PORT"},
      {{"--initial-cluster", "2=127.0.0.1:7401"}, "does not name --id 1: add 1=127.0.0.1:7401"},
      {{"--initial-cluster", "1=a:1,1=b:1"}, "contains an id twice"},
      {{"--initial-cluster", "1=a:1,2=a:1"}, "contains an address twice"},
      {{"--initial-cluster", "1=a:1", "--advertise-peer", "b:1"}, "make them the same"},
      {{"--initial-cluster", "1=0.0.0.0:1"}, "must be a reachable address"},
      {{"--initial-cluster", "1=a:1,2=a:2,3=a:3,4=a:4,5=a:5,6=a:6,7=a:7,8=a:8,9=a:9,10=a:10"},
       "at most 9 voters"},
      {{"--join", "a"}, "--join 'a': expected HOST:PORT"},
      {{"--join", "a:1,a:1"}, "contains an address twice"},
      {{"--join", "[::]:1"}, "must be a reachable address"},
      {{"--join", "a:1,127.0.0.1:7401"}, "this server itself"},
      {{"--join", "a:1", "--initial-cluster", "1=a:2"}, "exclude each other"},
      {{"--audit-include", "reads"}, "must be writes"},
      {{"--audit-include", "writes"}, "--audit-include requires --audit-log"},
      {{"--admin-connections", "1001"}, "must be 0 to 1000"},
      {{"--namespace-fairness", "no"}, "must be on or off"},
      {{"--max-value-bytes", "0"}, "must be 1B to 16MiB"},
      {{"--max-value-bytes", "16777217"}, "must be 1B to 16MiB"},
      {{"--wal-segment-bytes", "1KiB"}, "--wal-segment-bytes '1KiB': must be"},
      {{"--changes-age", "5"}, "expected a duration like 500ms"},
      {{"--changes-age", "999ms"}, "must be 1s to 365d"},
      {{"--store-interval", "0s"}, "must be 1ms to 1m"},
      {{"--log-format", "xml"}, "must be text or json"},
      {{"--log-level", "loud"}, "must be debug, info, warning or error"},
      {{"--check", "/a", "--recover", "/b"}, "exclude one another"},
      {{"--election-timeout", "149ms"}, "at least three times --heartbeat-interval 50ms"},
      {{"--election-timeout", "5001ms"}, "--stall-timeout 10s must be at least twice"},
      {{"--initial-cluster", "1=a:1,,3=c:1"}, "empty item"},
      {{"--initial-cluster", "1=a.example:1,2=A.Example.:1"}, "contains an address twice"},
      {{"--admin-identity", "x509:CN=a, x509:CN=b"}, "separate them with ';'"},
      {{"--super-digest", "root:secret"}, "'root:…' is not USER:HASH"},
      {{"--log-level", "a\nb\x1b"}, "'a\\nb\\x1b'"},
      {{"--audit-log", "--admin-identity=ip:::1"}, "--audit-log has no value"},
      {{"--datadir=/d"}, "did you mean --data-dir?"},
      {{"--no-such-flag"}, "--no-such-flag"},
      {{"word"}, "word"},
      {{"--data-dir"}, "--data-dir"},
  };
  for (const auto& c : cases) EXPECT_THAT(Refusal(c.words), HasSubstr(c.expected));
}

TEST(Config, ErrorsNameFileAndLineOrVariable) {
  const TextFile file("\ufeff# mine\r\n\r\nmax-value-bytes = 1,048,576\r\njoin = a:1\r\n");
  const std::string path = file.path();
  EXPECT_THAT(Refusal({"--config", file.path()}),
              HasSubstr(path + ":3: --max-value-bytes '1,048,576': expected a size"));
  EXPECT_THAT(Refusal({"--config", file.path(), "--max-value-bytes=1", "--initial-cluster=1=a:2"}),
              HasSubstr("(--join is from " + path + ":4)"));
  const Variable variable("PANDO_LOG_LEVEL", "loud");
  EXPECT_THAT(Refusal({}), HasSubstr("PANDO_LOG_LEVEL: --log-level 'loud'"));
}

TEST(Config, FileCannotStartMaintenance) {
  const TextFile file("recover = /d\n");
  EXPECT_THAT(Refusal({"--config", file.path()}), HasSubstr(":1: --recover can only be given on"));
}

TEST(Config, ListsAreReadWhole) {
  const TextFile file(
      "initial-cluster = 1=A.:1, 2 = b:1,3=[::1]:1,\n"
      "listen-client = [::1]:7400\n"
      "admin-identity = ['ip:10.0.0.1', 'x509:CN=a,O=b']\n");
  const Variable words("PANDO_ZOOKEEPER_WORDS", "stat, ruok,\r");
  const Config config = Serve(
      {"--config", file.path(), "--advertise-peer=a:1", "--zookeeper-enable= keeper, reconfig"});
  const std::vector<InitialMember> three = {{model::ServerId(1), {"a", 1}},
                                            {model::ServerId(2), {"b", 1}},
                                            {model::ServerId(3), {"::1", 1}}};
  EXPECT_EQ(config.initial_cluster, three);
  EXPECT_EQ(config.ports.client.listen.ToString(), "[::1]:7400");
  EXPECT_EQ(config.access.administrators, (model::Acl{{model::kAdmin, {"ip", "10.0.0.1"}},
                                                      {model::kAdmin, {"x509", "CN=a,O=b"}}}));
  EXPECT_EQ(config.zookeeper.words, zookeeper::ParseWords("stat,ruok"));
  EXPECT_TRUE(config.zookeeper.keeper && config.zookeeper.reconfig);
}

TEST(Config, EmptyFlagDoesNotTakeTheNextOne) {
  const Variable variable("PANDO_AUDIT_LOG", "/audit\r\n");
  EXPECT_EQ(Serve().audit_log, "/audit");
  const Config config = Serve({"--audit-log=", "--max-connections=7"});
  EXPECT_EQ(config.audit_log, "");
  EXPECT_EQ(config.connections_max, 7u);
}

TEST(Config, TimingFlagsAtTheirLimits) {
  EXPECT_EQ(Serve({"--election-timeout", "150ms"}).replica.raft.election_min,
            std::chrono::milliseconds(150));
  EXPECT_EQ(Serve({"--election-timeout", "5s"}).replica.watch_no_leader, std::chrono::seconds(10));
}

TEST(Config, ModulesGetSharedAndDerivedSettings) {
  const Config config = Serve({"--max-value-bytes=5", "--election-timeout=1s",
                               "--max-tree-bytes=1MiB", "--require-auth=digest"});
  EXPECT_THAT(
      (std::vector{config.api.server, config.peer.id, config.replica.id, config.zookeeper.server}),
      testing::Each(config.id));
  EXPECT_THAT((std::vector{config.api.value_bytes_max, config.replica.value_bytes_max,
                           config.zookeeper.value_bytes_max}),
              testing::Each(5u));
  EXPECT_TRUE(config.api.access.Requires("digest"));
  EXPECT_TRUE(config.zookeeper.access.Requires("digest"));
  EXPECT_EQ(config.replica.raft.election_max, std::chrono::seconds(2));
  EXPECT_EQ(config.peer.ping_timeout, std::chrono::seconds(2));
  EXPECT_LT(config.store.window_bytes, store::StoreOptions().window_bytes);
}

TEST(Config, WarnsOfUnknownVariablesOnly) {
  const size_t inherited = Serve().warnings.size();
  const Variable variables[] = {{"PANDO_SERVICE_HOST", "10.0.0.1"},
                                {"PANDO_HEADLESS_SERVICE_PORT_PEER", "7401"},
                                {"PANDO_PORT", "tcp://10.0.0.1:7400"},
                                {"PANDO_PORT_7400_TCP_ADDR", "10.0.0.1"},
                                {"PANDO_ENDPOINTS", "a:1"},
                                {"PANDO_TLS_CA", "ca"},
                                {"PANDO_ID", "2"},
                                {"PANDO_CLIENT_PORT", "7400"},
                                {"PANDO_SUPERDIGEST", "secret"}};
  const std::vector<std::string> warnings = Serve().warnings;
  ASSERT_EQ(warnings.size(), inherited + 2);
  EXPECT_THAT(warnings[inherited], HasSubstr("PANDO_CLIENT_PORT is unknown"));
  EXPECT_EQ(warnings.back(),
            "the environment variable PANDO_SUPERDIGEST is unknown and has no effect: did you mean "
            "PANDO_SUPER_DIGEST?");
}

TEST(Config, WarnsOfSlips) {
  const struct {
    std::vector<const char*> words;
    const char* expected;
  } cases[] = {
      {{"--initial-cluster=1=a:7401,2=b:7401"},
       "listens only on 127.0.0.1:7401: set --listen-peer"},
      {{"--initial-cluster="}, "--initial-cluster is empty"},
      {{"--join=a:1", "--join=b:1"}, "only the last counts"},
      {{"--data-dir=~/pando"}, "does not expand ~"},
      {{"--restore-above=5"}, "no effect without --restore"},
      {{"--join-as=learner"}, "no effect without --join"},
      {{"--max-tree-bytes=1000Ti"}, "can run out of memory"},
      {{"--admin-identity=x509:CN=a"}, "no effect without --tls-client-ca"},
      {{"--tls-cert=c", "--tls-key=k", "--tls-client-ca=a", "--admin-identity=x509:CN=a, O=b"},
       "matches no certificate"},
      {{"--tls-cert=c", "--tls-key=k", "--tls-client-ca=a", "--listen-zookeeper=[::]:1",
        "--admin-credential=on"},
       "does not protect --listen-zookeeper"},
  };
  const size_t inherited = Serve().warnings.size();
  for (const auto& c : cases) {
    const std::vector<std::string> warnings = Serve(c.words).warnings;
    EXPECT_EQ(warnings.size(), inherited + 1) << c.expected;
    EXPECT_THAT(warnings, testing::Contains(HasSubstr(c.expected)));
  }
  const TextFile file("log-level = debug\n");
  const Variable variable("PANDO_LOG_LEVEL", "error");
  EXPECT_THAT(Serve({"--config", file.path()}).warnings,
              testing::Contains(HasSubstr(":1: log-level has no effect, because PANDO_LOG_LEVEL")));
}

TEST(Config, EveryoneAdministersOnlyIfAllClientsAreOnThisMachine) {
  EXPECT_TRUE(Serve().access.IsAdministrator({}));
  for (const char* flag : {"--listen-client=0.0.0.0:7400", "--listen-zookeeper=10.0.0.1:2181"}) {
    const Config config = Serve({flag});
    EXPECT_FALSE(config.access.IsAdministrator({{"ip", "127.0.0.1"}})) << flag;
    EXPECT_TRUE(config.has_admin_credential) << flag;
    EXPECT_FALSE(Serve({flag, "--admin-identity=sasl:ops"}).has_admin_credential) << flag;
  }
}

TEST(Config, ReserveNeedsAdministrators) {
  EXPECT_EQ(Serve().client_limits.reserve, 0u);
  EXPECT_THAT(Serve({"--admin-connections", "4"}).warnings,
              testing::Contains(HasSubstr("everyone is an administrator")));
  EXPECT_EQ(Serve({"--admin-identity", "sasl:ops"}).client_limits.reserve, 16u);
}

TEST(Config, AcceptsValuesAtLimits) {
  EXPECT_EQ(Serve({"--max-value-bytes", "16MiB"}).value_bytes_max, model::kValueBytesHardMax);
  EXPECT_EQ(Serve({"--max-value-bytes", "1"}).value_bytes_max, 1u);
  EXPECT_EQ(Serve({"--changes-age", "1s"}).store.states.changes.age_max, std::chrono::seconds(1));
  EXPECT_EQ(Serve({"--disk-reserve", "0"}).disk_reserve_bytes, 0u);
  EXPECT_EQ(Serve({"--id", "65535"}).id, model::ServerId(65535));
}

TEST(Config, AdvertisesHostNameForWildcardAddress) {
  const Config config = Serve({"--listen-client", "0.0.0.0:9000", "--listen-peer", "[::]:9001"});
  EXPECT_FALSE(config.ports.client.advertise.is_wildcard());
  EXPECT_EQ(config.ports.client.advertise.port, 9000);
  EXPECT_FALSE(config.initial_cluster.front().peer.is_wildcard());
  const Config told = Serve({"--listen-client", "0.0.0.0:9000", "--advertise-client", "a.b:1"});
  EXPECT_EQ(told.ports.client.advertise.ToString(), "a.b:1");
}

TEST(Config, InitialClusterSetsAdvertisedPeerAddress) {
  const Config config = Serve({"--initial-cluster", "1=pando-0.pando:7401"});
  EXPECT_EQ(config.ports.peer.advertise.ToString(), "pando-0.pando:7401");
  EXPECT_EQ(config.ports.peer.listen.ToString(), "127.0.0.1:7401");
}

TEST(Config, SortsInitialClusterById) {
  const Config config = Serve({"--initial-cluster", "3=c:1,1=a:1,2=b:1"});
  const std::vector<InitialMember> three = {{model::ServerId(1), {"a", 1}},
                                            {model::ServerId(2), {"b", 1}},
                                            {model::ServerId(3), {"c", 1}}};
  EXPECT_EQ(config.initial_cluster, three);
  EXPECT_EQ(config.ports.peer.advertise.ToString(), "a:1");
  EXPECT_EQ(Serve({"--initial-cluster", "1=a:1,2=a:2,3=a:3,4=a:4,5=a:5,6=a:6,7=a:7,8=a:8,9=a:9"})
                .initial_cluster.size(),
            model::kVotersMax);
}

TEST(Config, JoinLeavesInitialClusterEmpty) {
  const Config config = Serve({"--join", "b:1,a:1"});
  const std::vector<Address> asked = {{"b", 1}, {"a", 1}};
  EXPECT_EQ(config.join, asked);
  EXPECT_TRUE(config.initial_cluster.empty());
  EXPECT_EQ(config.ports.peer.advertise.ToString(), "127.0.0.1:7401");
}

TEST(Config, OfflineActionsNeedOnlyDataDir) {
  const auto check = Parse({"--check", "/data"});
  ASSERT_TRUE(std::holds_alternative<Config>(check));
  EXPECT_EQ(std::get<Config>(check).action, Config::Action::kCheck);
  EXPECT_EQ(std::get<Config>(check).data_dir, "/data");
  const auto recover = Parse({"--recover", "/data"});
  EXPECT_EQ(std::get<Config>(recover).action, Config::Action::kRecover);
}

TEST(Config, RestoreRequiresIdAndDataDir) {
  const Config config = Serve({"--restore", "/backup", "--restore-above", "70"});
  EXPECT_EQ(config.action, Config::Action::kRestore);
  EXPECT_EQ(config.restore_file, "/backup");
  EXPECT_EQ(config.restore_above, model::Revision(70));
  EXPECT_EQ(config.data_dir, "/d");
  EXPECT_EQ(config.id, model::ServerId(1));
  EXPECT_THAT(Refusal({"--restore", "/backup", "--recover", "/d"}),
              HasSubstr("cannot be combined"));
  EXPECT_THAT(Refusal({"--restore", "/backup", "--restore-above", "x"}), HasSubstr("revision"));
  EXPECT_TRUE(std::holds_alternative<Exit>(Parse({"--restore", "/backup", "--id", "1"})));
  EXPECT_TRUE(std::holds_alternative<Exit>(Parse({"--restore", "/backup", "--data-dir", "/d"})));
}

TEST(Config, HelpAndVersionExitSuccessfully) {
  const auto help = Parse({"--help"});
  EXPECT_EQ(std::get<Exit>(help).status, 0);
  Config unused;
  for (const Flag& flag : AllFlags(unused)) {
    const std::string name = flag.name;
    if (flag.help == nullptr) continue;
    EXPECT_THAT(std::get<Exit>(help).text, HasSubstr("--" + name));
    EXPECT_THAT(std::get<Exit>(help).text, HasSubstr(flag.binding.default_value));
  }
  const auto version = Parse({"--version"});
  EXPECT_EQ(std::get<Exit>(version).status, 0);
  EXPECT_THAT(std::get<Exit>(version).text, StartsWith("pandod "));
}

}  // namespace
}  // namespace pando::server
