#include "migration/omissions.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/status.h"
#include "base/text.h"

namespace pando::migration {
namespace {

struct Reason {
  const char* keys;  // with blanks between them; "*" at the end of one matches any rest
  const char* why;
};

struct NoticeableSetting {
  const char* keys;      // as in Reason
  const char* harmless;  // the values, in lower case, with which ZooKeeper behaves like Pando
  const char* why;
  const char* remedy = "";
};

constexpr NoticeableSetting kNoticeableSettings[] = {
    {"group.* weight.* oraclePath", "", "a quorum of Pando is a majority of its voters"},
    {"localSessionsEnabled", "false",
     "all sessions of Pando are global; local ones end with the move"},
    {"leaderServes", "yes true", "Pando's leader always serves clients"},
    {"skipACL", "no false true", "Pando always checks ACLs"},
    {"DigestAuthenticationProvider.enabled", "true", "Pando always has the scheme digest"},
    {"authProvider.*",
     "org.apache.zookeeper.server.auth.sasl* org.apache.zookeeper.server.auth.x509* "
     "org.apache.zookeeper.server.auth.digest* org.apache.zookeeper.server.auth.ip*",
     "the schemes world, digest, ip, x509 and sasl are built in, and there are no others"},
    {"ssl.authProvider", "x509", "a certificate always gives an identity of the scheme x509"},
    {"ensembleAuthName", "", "Pando has no scheme ensemble"},
    {"letAnySaslUserDoX", "", "a user of SASL gets only what the ACLs give it"},
    {"allowSaslFailedClients maintain_connection_despite_sasl_failure", "false no",
     "Pando closes the connection of a client whose authentication has failed"},
    {"security.auth_to_local", "default", "Pando has only sasl-strip to shorten principals",
     "sasl-strip"},
    {"java.security.krb5.conf", "", "Pando reads the file that the variable KRB5_CONFIG names"},
    {"SASLAuthenticationProvider.superPassword", "", "it needs ZooKeeper's JAAS file"},
    {"X509AuthenticationProvider.superUser", "",
     "name it in admin-identity; only super-digest and sasl-super-users bypass ACLs"},
    {"ssl.crl", "false",
     "Pando does not download revocation lists: name their file in tls-client-crl",
     "tls-client-crl"},
    {"ssl.quorum.crl", "false",
     "Pando does not download revocation lists: name their file in peer-tls-crl", "peer-tls-crl"},
    {"ssl.ocsp ssl.quorum.ocsp", "false",
     "Pando asks no OCSP responder, but takes revocation lists"},
    {"ssl.clientHostnameVerification", "false",
     "Pando does not check the host of a client's certificate"},
    {"ssl.protocol ssl.quorum.protocol", "tls tlsv1.2 tlsv1.3", "Pando speaks TLS 1.2 and 1.3"},
    {"ssl.enabledProtocols ssl.quorum.enabledProtocols", "tlsv1.2 tlsv1.2,tlsv1.3 tlsv1.3,tlsv1.2",
     "Pando speaks TLS 1.2 and 1.3"},
    {"ssl.ciphersuites ssl.quorum.ciphersuites", "", "Pando has the cipher suites of openssl.cnf"},
    {"admin.forceHttps admin.portUnification admin.needClientAuth", "false",
     "listen-zookeeper-admin has no TLS"},
    {"admin.commandURL", "/commands", "the commands are always below /commands"},
    {"admin.snapshot.enabled admin.restore.enabled", "false",
     "backups are made and restored with `pando snapshot`"},
    {"metricsProvider.className", "org.apache.zookeeper.metrics.impl.*",
     "Pando has metrics only for Prometheus"},
    {"audit.impl.class", "org.apache.zookeeper.audit.*", "Pando writes only its own audit-log"},
    {"JMXPORT JMX_PORT system.com.sun.management.jmxremote.port javaagent", "",
     "Pando has neither JMX nor Java agents; its metrics are on listen-http"},
    {"znode.container.maxNeverUsedIntervalMs", "0",
     "Pando keeps a container that has never had a child"},
    {"connection_throttle_tokens throttled_op_wait_time", "0",
     "Pando refuses no client because of its rate"},
};

// The first that matches counts.
constexpr Reason kOmissionReasons[] = {
    {"dataDir",
     "Pando needs a directory of its own; `pando snapshot from-zookeeper` converts this"},
    {"dataLogDir",
     "Pando's log is in its data-dir; give this to `pando snapshot from-zookeeper` as --log-dir"},
    {"initLimit syncLimit connectToLearnerMasterLimit cnxTimeout electionAlg fastleader.*",
     "Pando's elections have other timing; see election-timeout"},
    {"autopurge.*", "Pando always deletes old snapshots and logs"},
    {"snapCount snapSizeLimitInKb snapshotSizeFactor commitLogCount snapshot.*",
     "Pando takes snapshots by snapshot-interval and snapshot-wal-bytes"},
    {"preAllocSize txnLogSizeLimitInKb", "the files of Pando's log have wal-segment-bytes"},
    {"forceSync syncEnabled fsync.warningthresholdms flushDelay maxBatchSize maxWriteQueuePollTime",
     "Pando always syncs its log, in batches of its own"},
    {"standaloneEnabled", "a server of Pando with a listen-peer can always grow into an ensemble"},
    {"peerType", "the line server.N decides the role"},
    {"observerMasterPort observer.*", "learners follow the leader"},
    {"multiAddress.*", "a server of Pando has one address for its peers"},
    {"extendedTypesEnabled emulate353TTLNodes", "Pando always has TTL nodes"},
    {"enforceQuota",
     "it is stored with the data: give `pando snapshot from-zookeeper` --enforce-quotas"},
    {"digest.enabled", "Pando always compares the digests of its servers"},
    {"globalOutstandingLimit request_* connection_throttle_* largeRequest*",
     "Pando limits its queues by itself"},
    {"serverCnxnFactory nio.* netty.* commitProcessor.* tcpKeepAlive clientTcpKeepAlive "
     "clientPortListenBacklog quorum.cnxn.threads.size electionPortBindRetry jvm.pause.* "
     "watchManagerName maxResponseCacheSize maxGetChildrenResponseCacheSize learner.* "
     "closeSessionTxn.enabled serializeLastProcessedZxid.enabled bitHashCacheSize watcherClean* "
     "maxInProcessingDeadWatchers intBufferStartingSizeBytes messageTracker.* pathStats.* leader.* "
     "follower.* observerMaster.* leaderConnectDelayDuringRetryMs quorumCnxnTimeoutMs "
     "forceSnapshotSync "
     "forward_learner_requests_to_commit_processor_disabled enableEagerACLCheck fips-mode "
     "localSessionsUpgradingEnabled znode.container.maxPerMinute "
     "jmx.* log.* root.logger version java.security.egd system.com.sun.management.* "
     "system.sun.security.krb5.debug IPAuthenticationProvider.usexforwardedfor",
     "it tunes a part of ZooKeeper that Pando does not have"},
    {"admin.serverPort admin.serverAddress admin.idleTimeout admin.httpVersion admin.rateLimiter* "
     "metricsProvider.httpHost metricsProvider.httpPort metricsProvider.exportJvmInfo "
     "metricsProvider.numWorkerThreads metricsProvider.maxQueueSize metricsProvider.worker*",
     "/commands and /metrics are both on listen-http"},
    {"clientCnxnSocket client.secure sasl.client* disableAutoWatchReset request.timeout "
     "kerberos.canonicalizeHostNames",
     "it is a setting of ZooKeeper's clients"},
    {"quorum.auth.*", "servers of Pando authenticate each other with certificates: peer-tls-cert"},
    {"portUnification",
     "it is not carried for a standalone server, nor with SASL between servers, where a caller "
     "without TLS would not be authenticated"},
    {"ssl.quorum.keyStore.* ssl.quorum.trustStore.* ssl.quorum.hostnameVerification "
     "ssl.quorum.clientHostnameVerification ssl.quorum.clientAuth ssl.quorum.allowReverseDnsLookup "
     "ssl.quorum.handshakeDetectionTimeoutMillis sslQuorumReloadCertFiles",
     "TLS between servers needs only peer-tls-cert, peer-tls-key and peer-tls-ca"},
    {"ssl.keyStore.* ssl.trustStore.* ssl.hostnameVerification ssl.clientAuth ssl.sslProvider "
     "ssl.allowReverseDnsLookup ssl.handshakeDetectionTimeoutMillis client.certReload",
     "TLS for clients needs only tls-cert, tls-key and tls-client-ca"},
    {"requireClientAuthScheme", "ZooKeeper ignores it; require-auth does what it says"},
    {"jaasLoginRenew kinit kerberos.minReLoginTimeMs requireKerberosConfig",
     "a server of Pando needs only its keytab, and no ticket"},
    {"clientPort secureClientPort clientPortAddress secureClientPortAddress",
     "Pando needs a fixed port"},
    {"enforce.auth.*", "it has no effect without enforce.auth.enabled and enforce.auth.schemes"},
    {"zookeeper.*",
     "ZooKeeper ignores it, too: no key of zoo.cfg begins with \"zookeeper.\", and some are not "
     "read from the JVM"},
};

// Keys that are carried, for users who have misspelt one.
constexpr std::string_view kCarriedKeys[] = {
    "clientPort",        "clientPortAddress",      "secureClientPort", "tickTime",
    "minSessionTimeout", "maxSessionTimeout",      "reconfigEnabled",  "dynamicConfigFile",
    "jute.maxbuffer",    "4lw.commands.whitelist", "sslQuorum",        "superUser",
    "portUnification",   "client.portUnification"};

constexpr const char* kSecurityWords[] = {
    "acl",      "auth", "cert",  "cipher", "digest",    "jaas", "kerberos", "keystore", "krb5",
    "password", "sasl", "secur", "ssl",    "superuser", "tls",  "trust",    "x509"};

bool MatchesAny(const char* patterns, absl::string_view text) {
  for (absl::string_view pattern : absl::StrSplit(patterns, ' ', absl::SkipEmpty())) {
    const bool is_prefix = absl::ConsumeSuffix(&pattern, "*");
    if (is_prefix ? absl::StartsWith(text, pattern) : text == pattern) return true;
  }
  return false;
}

}  // namespace

Omitted WhyOmitted(std::string_view key, std::string_view value) {
  if (value.empty()) return {"it has no value"};
  for (const NoticeableSetting& setting : kNoticeableSettings) {
    if (!MatchesAny(setting.keys, base::View(key))) continue;
    return {setting.why, !MatchesAny(setting.harmless, absl::AsciiStrToLower(base::View(value))),
            setting.remedy};
  }
  for (const Reason& reason : kOmissionReasons) {
    if (MatchesAny(reason.keys, base::View(key))) return {reason.why};
  }
  const std::string lower = absl::AsciiStrToLower(base::View(key));
  Omitted unknown{"Pando has no such setting",
                  std::ranges::any_of(kSecurityWords, [&](const char* word) {
                    return absl::StrContains(lower, word);
                  })};
  if (unknown.noticeable) unknown.why += ", and it seems to be about authentication or TLS";
  const std::optional<std::string_view> nearest = base::NearestWord(key, kCarriedKeys);
  if (nearest && *nearest != key)
    absl::StrAppend(&unknown.why, "; did you mean ", base::View(*nearest), "?");
  return unknown;
}

}  // namespace pando::migration
