#include "migration/configuration.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "migration/properties.h"
#include "model/limits.h"

namespace pando::migration {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::IsSupersetOf;
using ::testing::Key;
using ::testing::Not;
using ::testing::Pair;
using Strings = std::map<std::string, std::string>;

TEST(Properties, AreReadAsJavaDoes) {
  const std::vector<std::pair<std::string, Strings>> cases = {
      {"a=1\n b : 2 \nc 3\nd\t=\t= 4\ne",
       {{"a", "1"}, {"b", "2"}, {"c", "3"}, {"d", "= 4"}, {"e", ""}}},
      {"# a=1 \\\nb=2\n  ! c\nd=4 # x", {{"b", "2"}, {"d", "4 # x"}}},
      {"a=1,\\\n   2,\\\n#3\nb=\\\\\nc=x\\", {{"a", "1,2,#3"}, {"b", "\\"}, {"c", "x"}}},
      {R"(a\=\ b=h\:1\tx\q)", {{"a= b", "h:1\txq"}}},
      {R"(a=\u00e9\ud83d\ude00)", {{"a", "é\U0001f600"}}},
      {"\u00a0# a\n\u00a0b\u00a0=\u00a02", {{"b", "2"}}},
  };
  for (const auto& [text, expected] : cases) {
    const absl::StatusOr<std::vector<Property>> properties = ParseProperties(text, "f");
    ASSERT_TRUE(properties.ok()) << text;
    Strings parsed;
    for (const Property& property : *properties) parsed[property.key] = property.value;
    EXPECT_EQ(parsed, expected) << text;
  }
  for (const char* bad : {"\na=C:\\users", "\na=\\ud83d", "\na=\\u12"}) {
    EXPECT_THAT(std::string(ParseProperties(bad, "f").status().message()), HasSubstr("f:2: \\u"));
  }
}

class ConfigurationTest : public ::testing::Test {
 protected:
  absl::Status Try(const std::string& lines) {
    files_["conf/zoo.cfg"] = "dataDir=/zk/\n" + lines;
    const Surroundings system{[&](const std::string& path) { return files_.contains(path); },
                              [&](const std::string& path) -> absl::StatusOr<std::string> {
                                if (files_.contains(path)) return files_[path];
                                return absl::NotFoundError("cannot read " + path);
                              },
                              [&](const std::string& name) {
                                return variables_.contains(name) ? std::optional(variables_[name])
                                                                 : std::nullopt;
                              },
                              [&](const std::string& path) -> std::optional<uint64_t> {
                                if (!files_.contains(path)) return std::nullopt;
                                return path.starts_with("/other-disk/");
                              }};
    absl::StatusOr<ZooConfig> config = ZooConfig::Read("conf/zoo.cfg", id_, system);
    if (!config.ok()) return config.status();
    const absl::StatusOr<Configuration> result = ConvertConfiguration(*std::move(config), options_);
    if (result.ok()) result_ = *result;
    return result.status();
  }

  Strings Settings(const std::string& lines) {
    EXPECT_EQ(Try(lines), absl::OkStatus());
    Strings settings;
    for (const auto& [name, value] : result_.settings) settings[name] = value;
    return settings;
  }

  Strings Omissions() const {
    Strings omissions;
    for (const auto& [key, why] : result_.omissions) omissions[key] = why;
    return omissions;
  }

  Strings Differences(const std::string& lines) {
    EXPECT_EQ(Try(lines), absl::OkStatus());
    Strings differences;
    for (const Difference& one : result_.replaced.differences) differences[one.name] = one.why;
    return differences;
  }

  std::string Refusal(const std::string& lines) {
    const absl::Status status = Try(lines);
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << lines;
    return static_cast<std::string>(status.message());
  }

  Strings files_ = {{"/zk/myid", "2\n"}};
  Strings variables_;
  std::optional<int64_t> id_;
  ConfigurationOptions options_ = {.host = "here"};
  Configuration result_;
};

TEST_F(ConfigurationTest, CarriesAnEnsemble) {
  EXPECT_EQ(Settings("tickTime=2000\ninitLimit=5\nclientPort=2181\nreconfigEnabled=true\n"
                     "4lw.commands.whitelist=ruok, mntr\njute.maxbuffer=0x200000\n"
                     "admin.enableServer=true\n"
                     "server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888"),
            (Strings{{"id", "2"},
                     {"data-dir", "/zk/pando"},
                     {"listen-peer", "b:2888"},
                     {"advertise-peer", "b:2888"},
                     {"initial-cluster", "1=a:2888,2=b:2888,3=c:2888"},
                     {"listen-zookeeper", "0.0.0.0:2181"},
                     {"advertise-zookeeper", "none"},
                     {"listen-zookeeper-admin", "0.0.0.0:8080"},
                     {"max-connections-per-address", "60"},
                     {"listen-client", "127.0.0.1:7400"},
                     {"listen-http", "127.0.0.1:7402"},
                     {"zookeeper-min-session-timeout", "4s"},
                     {"zookeeper-max-session-timeout", "40s"},
                     {"zookeeper-words", "isro,mntr,ruok,srvr"},
                     {"zookeeper-enable", "reconfig"},
                     {"zookeeper-read-only", "off"},
                     {"admin-credential", "on"},
                     {"public-status", "on"},
                     {"max-value-bytes", "2MiB"}}));
  EXPECT_THAT(Omissions(), ElementsAre(Key("dataDir"), Key("initLimit")));
  EXPECT_THAT(result_.WarningsAndDifferences(), IsEmpty());
}

TEST_F(ConfigurationTest, ReadsTheDynamicFileAlsoBesideACopy) {
  files_["conf/zoo.cfg.dynamic.1"] =
      "server.1=[::a]:2888:3888:participant;2181\nserver.2=[::b]:2888:3888|x:1:2;0.0.0.0:2182\n"
      "server.3=[::c]:2888:3888:OBSERVER;[::c]:2183";
  const std::string lines = "dynamicConfigFile=/etc/zookeeper/zoo.cfg.dynamic.1";
  EXPECT_THAT(Settings(lines),
              IsSupersetOf(Strings{{"initial-cluster", "1=[::a]:2888,2=[::b]:2888"},
                                   {"listen-zookeeper", "[::]:2182"},
                                   {"advertise-zookeeper", "[::b]:2182"}}));
  EXPECT_THAT(Omissions(), AllOf(Contains(Key("server.2")), Contains(Key("server.3"))));
  id_ = 3;
  EXPECT_THAT(Settings(lines), AllOf(Contains(Pair("join", "[::a]:2888,[::b]:2888")),
                                     Not(Contains(Key("initial-cluster")))));
}

TEST_F(ConfigurationTest, ServersOfOneMachineGetPortsOfTheirOwn) {
  EXPECT_THAT(Settings("server.1=localhost:2888:3888\nserver.2=127.0.0.1:2889:3889"),
              IsSupersetOf(
                  Strings{{"listen-client", "127.0.0.1:7410"}, {"listen-http", "127.0.0.1:7412"}}));
}

TEST_F(ConfigurationTest, ReplacesIdsAndHostsThatPandoCannotHave) {
  id_ = 0;
  EXPECT_THAT(
      Settings("clientPort=1\nadmin.enableServer=false\n"
               "server.0=0.0.0.0:2:3\nserver.1=b:2:3\nserver.70000=c:2:3"),
      IsSupersetOf(Strings{
          {"id", "2"}, {"listen-peer", "0.0.0.0:2"}, {"initial-cluster", "2=here:2,1=b:2,3=c:2"}}));
  EXPECT_THAT(result_.WarningsAndDifferences(),
              ElementsAre(HasSubstr("--host"), HasSubstr("server 0 becomes server 2"),
                          HasSubstr("server 70000")));
}

TEST_F(ConfigurationTest, CarriesTlsWithoutShowingPasswords) {
  const std::string port = "clientPort=1\nsecureClientPort=2281\nssl.trustStore.location=ca.pem\n";
  EXPECT_THAT(Settings(port + "ssl.keyStore.location=own.pem"),
              IsSupersetOf(Strings{{"listen-zookeeper-tls", "0.0.0.0:2281"},
                                   {"tls-key", "own.pem"},
                                   {"tls-client-rules", "java"},
                                   {"tls-client-ca", "ca.pem"}}));
  EXPECT_THAT(Settings(port + "ssl.keyStore.location=own.jks\nssl.keyStore.password=hush"),
              Contains(Pair("tls-key-password", HasSubstr("zookeeper:/"))));
  EXPECT_THAT(ConfigurationText(result_), Not(HasSubstr("hush")));
  EXPECT_THAT(Differences(port + "ssl.keyStore.location=own.bcfks"),
              ElementsAre(Pair("secureClientPort", HasSubstr("clients with TLS cannot connect"))));
}

TEST_F(ConfigurationTest, CarriesPortUnification) {
  const std::string ensemble = "clientPort=1\nserver.1=a:2:3\nserver.2=b:2:3\n";
  const std::string stores = ensemble +
                             "ssl.keyStore.location=own.pem\nssl.trustStore.location=ca.pem\n"
                             "ssl.quorum.keyStore.location=peer.pem\n"
                             "ssl.quorum.trustStore.location=ca.pem\n";
  EXPECT_THAT(Settings(stores + "portUnification=true\nclient.portUnification=true"),
              AllOf(IsSupersetOf(Strings{{"tls-optional", "zookeeper,client,http,peer"},
                                         {"tls-cert", "own.pem"},
                                         {"peer-tls-cert", "peer.pem"}}),
                    Not(Contains(Key("listen-zookeeper-tls")))));
  EXPECT_THAT(result_.replaced.differences, IsEmpty());
  EXPECT_THAT(Settings(stores + "portUnification=true\nsslQuorum=true"),
              AllOf(Contains(Key("peer-tls-cert")), Not(Contains(Key("tls-optional")))));
  EXPECT_TRUE(result_.replaced.has_open_quorum_port);
  // Plaintext must not become a way around SASL.
  EXPECT_THAT(
      Settings(stores + "portUnification=true\nsslQuorum=true\nquorum.auth.enableSasl=true"),
      AllOf(Contains(Key("peer-tls-cert")), Not(Contains(Key("tls-optional")))));
  // Without stores, ZooKeeper's servers have used no TLS either.
  EXPECT_THAT(Differences(ensemble + "portUnification=true"), IsEmpty());
  EXPECT_THAT(Differences(ensemble + "client.portUnification=true"),
              ElementsAre(Pair("client.portUnification", HasSubstr("a store is missing"))));
}

TEST_F(ConfigurationTest, TellsNoticeableSettingsFromHarmlessOnes) {
  for (const std::string line :
       {"skipACL=yes", "localSessionsEnabled=true", "authProvider.1=com.example.Ldap",
        "ssl.crl=true", "admin.forceHttps=true", "quorum.auth.enableSasl=true", "ssl.ofTomorrow=1",
        "newAuthMode=x", "ssl.enabledProtocols=TLSv1.3",
        "DigestAuthenticationProvider.digestAlg=MD5", "weight.1=2",
        "metricsProvider.className=com.example.Statsd"}) {
    EXPECT_THAT(Differences(line), ElementsAre(Key(line.substr(0, line.find('=')))));
  }
  EXPECT_THAT(
      Differences(
          "skipACL=no\nlocalSessionsEnabled=False\nssl.crl=false\nsnapCount=5\nofTomorrow=1\n"
          "ssl.protocol=TLSv1.2\ndigest.enabled=true\nrequireClientAuthScheme=sasl\n"
          "authProvider.1=org.apache.zookeeper.server.auth.X509AuthenticationProvider"),
      IsEmpty());
}

TEST_F(ConfigurationTest, CarriesTheDefaultsOfTheRelease) {
  EXPECT_THAT(Settings("metricsProvider.className=a.PrometheusMetricsProvider"),
              Contains(Pair("listen-http", "0.0.0.0:7000")));
  options_.release = "3.4.14";
  EXPECT_THAT(Settings(""), AllOf(Contains(Pair("zookeeper-words", HasSubstr("mntr,ruok"))),
                                  Not(Contains(Key("listen-zookeeper-admin")))));
  options_.release = "latest";
  EXPECT_THAT(Refusal(""), HasSubstr("is not a version"));
}

TEST_F(ConfigurationTest, OnlyTheJvmLowersTheLimitOfValues) {
  EXPECT_THAT(Settings("jute.maxbuffer=4096"), Not(Contains(Key("max-value-bytes"))));
  variables_["JVMFLAGS"] = "-Djute.maxbuffer=4096";
  EXPECT_THAT(Settings(""), Contains(Pair("max-value-bytes", "4KiB")));
}

TEST_F(ConfigurationTest, ReadsTheOptionsOfTheJvm) {
  variables_["JVMFLAGS"] = "-Xmx1g -Djute.maxbuffer=2097152 -Dzookeeper.maxCnxns=5";
  files_["conf/java.env"] = R"(#!/bin/sh
WORDS='ruok,mntr'; export WORDS  # for the probes
export SERVER_JVMFLAGS="-Dzookeeper.4lw.commands.whitelist=${WORDS} \
  -Djava.security.auth.login.config=$ZOOCFGDIR/jaas.conf"
JVMFLAGS="$JVMFLAGS -Dzookeeper.tickTime=1 -DmaxClientCnxns=1"
)";
  EXPECT_THAT(Settings("maxCnxns=7\njute.maxbuffer=9"),
              IsSupersetOf(Strings{{"max-value-bytes", "2MiB"},
                                   {"max-connections", "7"},
                                   {"zookeeper-words", "isro,mntr,ruok,srvr"},
                                   {"sasl-users", "conf/jaas.conf"},
                                   {"zookeeper-min-session-timeout", "6s"},
                                   {"max-connections-per-address", "60"}}));
  EXPECT_THAT(Differences(""), IsEmpty());
  for (const char* script :
       {"\n. ./more", "\nA=$(cat a)", "\nif true; then\nA=1\nfi", "\nA='open"}) {
    files_["conf/java.env"] = script;
    EXPECT_THAT(Differences(""), ElementsAre(Pair("java.env", HasSubstr("conf/java.env:2 "))));
  }
  files_["conf/java.env"] = "JVMFLAGS+=' -Dzookeeper.skipACL=yes -javaagent:jmx.jar'";
  EXPECT_THAT(Differences(""), ElementsAre(Key("javaagent"), Key("skipACL")));
}

TEST_F(ConfigurationTest, ReadsDebiansDefaultsAndOnlyAJaasFileForClients) {
  files_["conf/environment"] = "JAVA_OPTS=\"\"";
  files_["/etc/default/zookeeper"] =
      "JAVA_OPTS='-Xmx1g\u00a0-Djava.security.auth.login.config=/jaas'";
  files_["/jaas"] = "QuorumServer {};";
  EXPECT_THAT(Settings(""), Not(Contains(Key("sasl-users"))));
  files_["/jaas"] += "Server{};";
  EXPECT_THAT(Settings(""), Contains(Pair("sasl-users", "/jaas")));
}

TEST_F(ConfigurationTest, AStandaloneServerPublishesNoClientAddress) {
  EXPECT_THAT(
      Settings("server.1=a:1:2;2181"),
      IsSupersetOf(Strings{{"advertise-zookeeper", "none"}, {"listen-zookeeper", "0.0.0.0:2181"}}));
  EXPECT_FALSE(result_.replaced.own()->client);
  EXPECT_THAT(Settings("server.1=a:1:2;2181\nstandaloneEnabled=false"),
              Contains(Pair("advertise-zookeeper", "a:2181")));
}

TEST_F(ConfigurationTest, AStandaloneServerOpensNoPortForOtherServers) {
  for (const char* lines : {"", "server.1=a:1:2"}) {
    EXPECT_THAT(Settings(lines), Contains(Pair("listen-peer", "none")));
    EXPECT_FALSE(result_.replaced.listen_election);
    EXPECT_FALSE(result_.replaced.has_open_quorum_port);
  }
  EXPECT_THAT(Settings("server.1=a:1:2\nstandaloneEnabled=false"),
              Contains(Pair("listen-peer", "a:1")));
  EXPECT_TRUE(result_.replaced.listen_election);
  EXPECT_TRUE(result_.replaced.has_open_quorum_port);
}

TEST_F(ConfigurationTest, ThereIsNoPlainPortIfZooKeeperHasNone) {
  EXPECT_THAT(
      Settings(
          "secureClientPort=2281\nssl.trustStore.location=ca.pem\nssl.keyStore.location=own.pem\n"),
      Contains(Pair("listen-zookeeper", "none")));
}

TEST_F(ConfigurationTest, TheAdminServerNeedsASettingOrAReleaseThatHasIt) {
  const auto opens = Contains(Key("listen-zookeeper-admin"));
  EXPECT_THAT(Settings(""), Not(opens));
  EXPECT_THAT(result_.warnings, Contains(HasSubstr("admin.enableServer=true")));
  EXPECT_THAT(Settings("admin.serverPort=8081"), opens);
  options_.release = "3.9.5";
  EXPECT_THAT(Settings(""), opens);
  EXPECT_THAT(Settings("admin.enableServer=false"), Not(opens));
  options_.release = "3.10";
  EXPECT_THAT(Settings("admin.serverPort=8081"), Not(opens));
  EXPECT_THAT(Settings("admin.enableServer=true"), opens);
}

TEST_F(ConfigurationTest, CarriesTheReadOnlyMode) {
  variables_["JVMFLAGS"] = "-Dreadonlymode.enabled=TRUE";
  EXPECT_THAT(Settings(""), Not(Contains(Key("zookeeper-read-only"))));
}

TEST_F(ConfigurationTest, KeepsWildcardsClosedToIpv6IfJavaDoes) {
  variables_["JVMFLAGS"] = "-Djava.net.preferIPv4Stack=true";
  EXPECT_THAT(Settings("clientPort=2181\nquorumListenOnAllIPs=true\nadmin.enableServer=true\n"
                       "server.1=a:2888:3888\nserver.2=b:2888:3888"),
              IsSupersetOf(Strings{{"listen-zookeeper", "[::ffff:0.0.0.0]:2181"},
                                   {"listen-zookeeper-admin", "[::ffff:0.0.0.0]:8080"},
                                   {"listen-peer", "[::ffff:0.0.0.0]:2888"},
                                   {"listen-client", "127.0.0.1:7400"}}));
  EXPECT_EQ(result_.replaced.listen_election->ToString(), "[::ffff:0.0.0.0]:3888");
}

TEST_F(ConfigurationTest, RequiresTheFoldersThatZooKeeperWouldNotCreate) {
  variables_["ZOO_DATADIR_AUTOCREATE_DISABLE"] = "1";
  files_["/zk/version-2"];
  EXPECT_THAT(Differences("dataLogDir=/log"),
              ElementsAre(Pair("datadir.autocreate", HasSubstr("/log/version-2 is missing"))));
  EXPECT_THAT(Differences(""), IsEmpty());
  files_["/zk/pando/identity"];
  EXPECT_THAT(Differences("dataLogDir=/log"), IsEmpty());
}

TEST_F(ConfigurationTest, FoundsNoEnsembleThatZooKeeperWouldNotCreate) {
  EXPECT_THAT(Settings("db.autocreate=false"), Contains(Pair("cluster-id", "unknown")));
  files_["/zk/initialize"];
  EXPECT_THAT(Settings("db.autocreate=false"), Not(Contains(Key("cluster-id"))));
}

TEST_F(ConfigurationTest, PutsTheDataOnTheDiskOfTheLogUnlessItIsElsewhere) {
  const auto data_dir = [this] { return Settings("dataLogDir=/other-disk/").at("data-dir"); };
  files_["/zk/version-2"] = files_["/log/version-2"];
  EXPECT_EQ(Settings("dataLogDir=/log").at("data-dir"), "/zk/pando");
  EXPECT_EQ(data_dir(), "/zk/pando");
  files_["/other-disk/version-2"];
  EXPECT_EQ(data_dir(), "/other-disk/pando");
  files_["/zk/replaced-1"] = files_["/zk/replaced-2"] = files_["/zk/replaced-2/pando"];
  EXPECT_EQ(data_dir(), "/zk/pando");
  files_.erase("/zk/replaced-2/pando");
  files_["/zk/pando"];
  EXPECT_EQ(data_dir(), "/zk/pando");
  files_["/other-disk/pando"];
  EXPECT_EQ(data_dir(), "/other-disk/pando");
}

TEST_F(ConfigurationTest, NoticesAReconfigThatHasNotEnded) {
  files_["now"] = files_["conf/zoo.cfg.dynamic.next"] = "server.1=a:1:2\nserver.2=b:1:2\n";
  EXPECT_THAT(Differences("dynamicConfigFile=now"), IsEmpty());
  files_["conf/zoo.cfg.dynamic.next"] += "server.3=c:1:2\n";
  EXPECT_THAT(Differences("dynamicConfigFile=now"), ElementsAre(Key("dynamicConfigFile")));
}

TEST_F(ConfigurationTest, NamesTheFilesOfOtherPrograms) {
  EXPECT_THAT(Refusal("dataDir=\n<clickhouse>\n  <keeper_server>"), HasSubstr("ClickHouse Keeper"));
  EXPECT_THAT(Refusal("dataDir=\nservices:\n  zoo1:\n    image: zookeeper"),
              HasSubstr("a compose file"));
}

TEST_F(ConfigurationTest, CarriesSaslOnlyWithItsUsers) {
  const std::string lines =
      "clientPort=1\nsuperUser=a\nsuperUser.1=b\nkerberos.removeHostFromPrincipal=true\n"
      "sessionRequireClientSASLAuth=true";
  EXPECT_THAT(Settings(lines), Not(Contains(Key("require-auth"))));
  EXPECT_THAT(Omissions(), Contains(Pair("superUser.1", HasSubstr("--jaas"))));
  EXPECT_THAT(result_.WarningsAndDifferences(),
              Contains(HasSubstr("clients need no authentication")));
  options_.jaas_file = "/jaas";
  EXPECT_THAT(Settings(lines), IsSupersetOf(Strings{{"sasl-users", "/jaas"},
                                                    {"sasl-super-users", "a,b"},
                                                    {"sasl-strip", "host"},
                                                    {"require-auth", "sasl"}}));
}

TEST_F(ConfigurationTest, ListsWhatItDoesNotCarry) {
  Settings("clientport=1\ntickTime=1000\ntickTime=2000\n4lw.commands.whitelist=gtmk\nx\\nid=5\n");
  EXPECT_THAT(Omissions(),
              ElementsAre(Pair("4lw.commands.whitelist", HasSubstr("'gtmk'")),
                          Pair("clientport", HasSubstr("did you mean clientPort?")), Key("dataDir"),
                          Pair("tickTime", HasSubstr("zoo.cfg:3")), Key("x\nid")));
  EXPECT_THAT(ConfigurationText(result_), HasSubstr("#   x\\nid: "));
}

TEST_F(ConfigurationTest, RefusesWhatZooKeeperRefuses) {
  EXPECT_THAT(Refusal("clientPort=2181 # clients"),
              AllOf(HasSubstr("conf/zoo.cfg:2: clientPort"), HasSubstr("a line of its own")));
  EXPECT_THAT(Refusal("clientPort=\"2181\""), HasSubstr("quotes count as part of a value"));
  EXPECT_THAT(Refusal("server.1=::1:2888:3888"), HasSubstr("in brackets"));
  EXPECT_THAT(Refusal("server.x=a:1:2"), HasSubstr("number of the server"));
  EXPECT_THAT(Refusal("server.1=a:1:2\nserver.2=A:1:3"), HasSubstr("same id or address"));
  EXPECT_THAT(Refusal("server.1=a:1:2\nserver.3=b:1:2"), HasSubstr("no line server.2"));
  EXPECT_THAT(Refusal("maxSessionTimeout=100"), HasSubstr("is more than maxSessionTimeout"));
  EXPECT_THAT(Refusal("dynamicConfigFile=gone"), HasSubstr("cannot read gone"));
  EXPECT_THAT(Refusal("dataDir="), HasSubstr("has no dataDir"));
  files_.erase("/zk/myid");
  EXPECT_THAT(Refusal("server.1=a:1:2\nserver.2=b:1:2"), HasSubstr("--id"));
}

TEST_F(ConfigurationTest, TakesAsManyVotersAsPando) {
  std::string lines;
  for (size_t id = 1; id <= model::kVotersMax; ++id) {
    lines += "server." + std::to_string(id) + "=h" + std::to_string(id) + ":1:2\n";
  }
  EXPECT_EQ(Try(lines), absl::OkStatus());
  EXPECT_THAT(Refusal(lines + "server.99=x:1:2"), HasSubstr("1 to 9 voters"));
}

}  // namespace
}  // namespace pando::migration
