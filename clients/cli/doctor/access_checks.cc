// The check of whether a stranger could connect, and what it could then change.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "cli/doctor/checks.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli::doctor {
namespace {

const char* NetworkText(bool is_public) {
  return is_public ? "a public address" : "a private network";
}

bool HasFileIn(const ServerDiagnostics& says, const char* flag) {
  const auto setting = says.settings.find(flag);
  return setting != says.settings.end() && setting->second == "set";
}

bool ServesOnlyLoopback(const ServerDiagnostics& says) {
  return std::ranges::all_of(says.ports, [](const ServerDiagnostics::Port& port) {
    return port.name == "peer" || port.reach == "loopback";
  });
}

// Returns true if `port` is open on purpose: it is the plaintext ZooKeeper port, applications log
// in there with passwords, and an anonymous client can change nothing.
bool IsForPasswords(const ServerDiagnostics& says, const ServerDiagnostics::Port& port,
                    const TreeAccess& tree) {
  return port.name == "zookeeper" && !says.everyone_administers && tree.has_password_members &&
         tree.is_closed();
}

void JudgeClientPorts(const ServerDiagnostics& says, const TreeAccess& tree, Findings* findings) {
  std::vector<std::string> open;
  bool is_public = false;
  for (const ServerDiagnostics::Port& port : says.ports) {
    if (port.name == "peer" || port.authenticates || port.reach == "loopback") continue;
    if (IsForPasswords(says, port, tree)) continue;
    open.push_back(absl::StrCat("--listen-", port.name, " ", port.listen));
    is_public = is_public || port.reach == "public";
  }
  if (open.empty()) return;
  const std::string where =
      absl::StrCat("open on ", NetworkText(is_public), " (", absl::StrJoin(open, ", "), "): ");
  const std::string close =
      "Require authentication with --tls-client-ca or --require-auth, which alone covers "
      "--listen-zookeeper and the ports of --tls-optional, or listen where only your applications "
      "can connect.";
  if (says.everyone_administers) {
    findings->push_back(
        {is_public ? Severity::kCritical : Severity::kWarning,
         "open-ensemble",
         {says.id},
         where + "anyone who connects is an administrator, and can take a backup "
                 "of all data or remove members",
         "Name the administrators with --super-digest or --admin-identity, and not world:anyone. " +
             close});
  } else if (is_public) {
    // This is not reported in a private network, where ZooKeeper's applications normally connect
    // anonymously and rely on ACLs.
    findings->push_back({Severity::kWarning,
                         "anonymous-clients",
                         {says.id},
                         where + "anyone can open sessions and use the nodes that ACLs leave open",
                         close});
  }
}

void JudgePeerPort(const ServerDiagnostics& says, Findings* findings) {
  for (const ServerDiagnostics::Port& port : says.ports) {
    if (port.name != "peer" || port.authenticates || port.reach == "loopback") continue;
    const bool is_public = port.reach == "public";
    findings->push_back(
        {is_public ? Severity::kCritical : Severity::kWarning,
         "open-peer-port",
         {says.id},
         absl::StrCat("open on ", NetworkText(is_public), " (--listen-peer ", port.listen,
                      "): anyone who connects can act as a server, and read and change everything"),
         says.replaces_zookeeper ? kAdoptMovedEnsemble
                                 : "Set --peer-tls-cert, --peer-tls-key and --peer-tls-ca on all "
                                   "servers, in the end without "
                                   "--tls-optional peer (docs/by-hand.md), "
                                   "or let a firewall admit only the servers."});
  }
}

// Reports the ports without TLS of a server that demands certificates elsewhere. A port on loopback
// is ignored if other client ports face a network, because remote clients cannot use it.
void JudgePlaintextPorts(const ServerDiagnostics& says, const TreeAccess& tree,
                         Findings* findings) {
  std::vector<std::string> open;
  for (const ServerDiagnostics::Port& port : says.ports) {
    if (port.authenticates || IsForPasswords(says, port, tree)) continue;
    if (port.reach == "loopback" && !ServesOnlyLoopback(says)) continue;
    const bool has_tls =
        port.name == "peer" ? HasFileIn(says, "peer-tls-cert") : HasFileIn(says, "tls-client-ca");
    if (has_tls) open.push_back("--listen-" + port.name);
  }
  if (open.empty()) return;
  findings->push_back(
      {Severity::kWarning,
       "plaintext-port",
       {says.id},
       absl::StrCat("certificates are demanded, but anyone can connect without TLS to ",
                    absl::StrJoin(open, ", ")),
       "Switch the clients to TLS. Then finish the adoption with `pando init --adopt`, or remove "
       "--tls-optional and set --listen-zookeeper none. That port may stay for applications of "
       "`pando add-app --password` if the whole tree is closed."});
}

// Reports an open root, more mildly for a try-out. If the servers listen only on loopback and have
// no administrator, as with `pando dev`, nothing is reported. If they listen only on loopback and
// have replaced a ZooKeeper that demanded no certificates, it is only a note.
void JudgeRoot(const Examination& examination, Findings* findings) {
  bool is_local = true;
  bool has_administrator = false;
  bool demands_certificates = false;
  bool is_moved = examination.move_is_reversible;
  for (const ServerState& server : examination.servers) {
    is_local &= ServesOnlyLoopback(server.says);
    has_administrator |= !server.says.everyone_administers;
    demands_certificates |= HasFileIn(server.says, "tls-client-ca");
    is_moved |= server.says.replaces_zookeeper;
  }
  if (is_local && !has_administrator) return;
  findings->push_back(
      {is_local && is_moved && !demands_certificates ? Severity::kNote : Severity::kWarning,
       "open-root",
       {},
       "the ACL of / lets every client that can connect change the top of the tree",
       is_moved ? kAdoptMovedEnsemble
                : "Give each application a namespace (docs/sharing.md). Then, with a "
                  "--super-digest on the servers, run `pando acl set / world:anyone:r`."});
}

void JudgeBelowRoot(const TreeAccess& tree, Findings* findings) {
  const auto quote = [](std::string* out, const std::string& path) { *out += base::Quoted(path); };
  if (tree.open_nodes > 0) {
    findings->push_back(
        {Severity::kWarning,
         "open-nodes",
         {},
         absl::StrCat(
             "open ACLs in ", absl::StrJoin(tree.open_subtrees, ", ", quote),
             " let every client that can connect write; outside of namespaces, that is true of ",
             subtree::NodesText(tree.open_nodes)),
         "Give each subtree to its application with `pando add-app NAME --path PATH`, or close it "
         "with `pando acl set -R PATH world:anyone:r` if all may read it."});
  }
  for (const std::string& path : tree.open_namespaces) {
    findings->push_back({Severity::kWarning,
                         "open-namespace",
                         {},
                         absl::StrCat("the namespace ", base::Quoted(path),
                                      " lets every client that can connect write"),
                         "Grant roles to its applications, and take the one of world:anyone or of "
                         "all addresses away with `pando namespace revoke`."});
  }
}

}  // namespace

Findings CheckAccess(const Examination& examination) {
  const TreeAccess tree = examination.tree.value_or(TreeAccess());
  Findings findings;
  for (const ServerState& server : examination.servers) {
    JudgeClientPorts(server.says, tree, &findings);
    JudgePeerPort(server.says, &findings);
    JudgePlaintextPorts(server.says, tree, &findings);
  }
  if (tree.has_open_root) JudgeRoot(examination, &findings);
  JudgeBelowRoot(tree, &findings);
  return findings;
}

}  // namespace pando::cli::doctor
