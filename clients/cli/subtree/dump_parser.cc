#include "cli/subtree/dump_parser.h"

#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "base/utf8.h"
#include "model/limits.h"
#include "model/path.h"

namespace pando::cli::subtree {
namespace {

constexpr int64_t kCountMax = int64_t{1} << 53;

template <class... Words>
absl::Status Malformed(const Words&... words) {
  return absl::InvalidArgumentError(absl::StrCat(words...));
}

absl::Status CheckDumpedPath(const std::optional<std::string>& path) {
  if (!path) return Malformed("'path' is missing");
  const absl::Status valid = model::ValidatePath(*path);
  if (valid.ok()) return absl::OkStatus();
  return Malformed(base::Quoted(*path), " is not a valid path: ",
                   base::Printable({valid.message().data(), valid.message().size()}));
}

// Unlike the parser of the command line, this accepts everything that a ZooKeeper client can have
// stored: an entry without permissions, unknown bits, and a digest that is not a hash.
std::optional<model::AclEntry> ParseDumpedEntry(const std::string& text) {
  const size_t first = text.find(':');
  const size_t last = text.rfind(':');
  if (first == last) return std::nullopt;
  model::AclEntry entry{0, {text.substr(0, first), text.substr(first + 1, last - first - 1)}};
  const std::string permissions = text.substr(last + 1);
  uint32_t number = 0;
  if (absl::SimpleAtoi(permissions, &number)) {
    entry.permissions = number;
    return entry;
  }
  constexpr std::string_view kLettersByBit = "rwcda";
  for (const char letter : permissions) {
    const size_t bit = kLettersByBit.find(letter);
    if (bit == kLettersByBit.npos) return std::nullopt;
    entry.permissions |= 1U << bit;
  }
  return entry;
}

absl::Status ParseDumpedAcl(const JsonFields::Strings& entries, model::Acl* acl) {
  if (entries.empty() || entries.size() > model::kAclEntriesMax) {
    return Malformed("'acl' must have 1 to ", model::kAclEntriesMax, " entries");
  }
  for (const std::string& text : entries) {
    std::optional<model::AclEntry> entry = ParseDumpedEntry(text);
    if (!entry) {
      return Malformed("entry ", acl->size() + 1,
                       " of 'acl' is not SCHEME:ID:PERMISSIONS, like world:anyone:cdrwa");
    }
    acl->push_back(*std::move(entry));
  }
  return absl::OkStatus();
}

absl::Status ParseDumpedKind(const std::optional<std::string>& name, Node* node) {
  if (name) node->kind = ParseKind(*name);
  if (name && !node->kind) {
    return Malformed("'kind' must be persistent, ephemeral, container or ttl, not ",
                     base::Quoted(*name));
  }
  if ((node->kind == model::NodeKind::kTtl) != (node->ttl_ms > 0)) {
    return Malformed("a node of the kind ttl needs 'ttl_ms' above 0, and no other node has it");
  }
  return absl::OkStatus();
}

std::optional<model::NamespaceMember> ParseDumpedMember(const std::string& text) {
  const size_t first = text.find(':');
  const size_t last = text.rfind(':');
  if (first == last) return std::nullopt;
  using Role = model::NamespaceRole;
  for (const Role role : {Role::kRead, Role::kWrite, Role::kAdmin}) {
    if (text.substr(last + 1) != model::RoleName(role)) continue;
    return model::NamespaceMember{{text.substr(0, first), text.substr(first + 1, last - first - 1)},
                                  role};
  }
  return std::nullopt;
}

bool IsUtf8Text(std::string_view line) { return base::IsUtf8(line) && !line.contains('\0'); }

}  // namespace

DumpParser::DumpParser(std::function<absl::Status(Node)> take)
    : take_(std::move(take)),
      lines_(kDumpLineMax, [this](std::string_view line) { return TakeLine(line); }) {}

absl::Status DumpParser::Feed(std::string_view bytes) { return AtLine(lines_.Feed(bytes)); }

absl::Status DumpParser::Finish() {
  input_ended_ = true;
  PANDO_RETURN_IF_ERROR(AtLine(lines_.Finish()));
  if (top_.empty()) return Malformed("it is empty, and so not a dump");
  if (ended_) return absl::OkStatus();
  return AtLine(Malformed("the dump is truncated: it stops after ", nodes_,
                          " nodes, without its last line {\"end\":true}"));
}

absl::Status DumpParser::AtLine(const absl::Status& status) const {
  if (!absl::IsInvalidArgument(status)) return status;
  return base::Annotate(status, absl::StrCat("line ", lines_.line()));
}

absl::Status DumpParser::TakeLine(std::string_view line) {
  if (top_.empty()) return TakeHeader(line);
  if (ended_) return Malformed("there is more after the dump's last line; a file has one dump");
  absl::StatusOr<JsonFields> fields = JsonFields::Parse(line);
  if (!fields.ok()) {
    if (!input_ended_ && !IsUtf8Text(line))
      return Malformed("it is not UTF-8 text: save the file as UTF-8");
    return input_ended_ ? base::Annotate(fields.status(), "the dump is truncated or damaged")
                        : fields.status();
  }
  if (fields->Has("namespace")) return TakeNamespace(*std::move(fields));
  return fields->Has("end") ? TakeEnd(*std::move(fields)) : TakeNode(*std::move(fields));
}

absl::Status DumpParser::TakeHeader(std::string_view line) {
  if (line.starts_with("\x1f\x8b") || line.starts_with("\x28\xb5\x2f\xfd")) {
    return Malformed("the file is compressed: pipe it through zcat or zstdcat");
  }
  absl::StatusOr<JsonFields> fields = JsonFields::Parse(line);
  if (!fields.ok() || fields->TakeString("format") != kDumpFormat) {
    return Malformed(
        IsUtf8Text(line) ? "" : "it is not UTF-8 text, and so ",
        "not a dump, which has one JSON object per line and begins with {\"format\":\"",
        kDumpFormat, "\",…}");
  }
  const int64_t version = fields->TakeNumber("version", kCountMax).value_or(0);
  if (version > kDumpVersion) {
    return Malformed("the dump has version ", version, ", and this program reads version ",
                     kDumpVersion, ": use a newer pando");
  }
  const std::optional<std::string> top = fields->TakeString("path");
  fields->Ignore("revision");
  origin_.is_root_known = version > 1;
  if (version > 1) {
    origin_.expects_namespaces =
        version == 2 || fields->TakeNumber("namespaces", kCountMax).value_or(0) > 0;
    origin_.cluster = fields->TakeString("cluster").value_or("");
    origin_.root = fields->TakeString("root").value_or("");
  }
  fields->Ignore("cluster");
  PANDO_RETURN_IF_ERROR(fields->Finish());
  if (version == 0) return Malformed("'version' must be 1 to ", kDumpVersion);
  PANDO_RETURN_IF_ERROR(CheckDumpedPath(top));
  if (origin_.root == "/") origin_.root.clear();
  if (!origin_.root.empty()) PANDO_RETURN_IF_ERROR(CheckDumpedPath(origin_.root));
  top_ = *top;
  return absl::OkStatus();
}

absl::Status DumpParser::TakeNode(JsonFields fields) {
  Node node;
  node.line = lines_.line();
  const bool has_data = fields.Has("data");
  const std::optional<std::string> path = fields.TakeString("path");
  node.data = fields.TakeString("data");
  const std::optional<std::string> base64 = fields.TakeString("data_base64");
  const std::optional<JsonFields::Strings> acl = fields.TakeStrings("acl");
  const std::optional<std::string> kind = fields.TakeString("kind");
  node.ttl_ms = fields.TakeNumber("ttl_ms", model::kTtlMsMax).value_or(0);
  node.version = fields.TakeNumber("version", model::kCreatesMinMax).value_or(0);
  node.acl_version = fields.TakeNumber("acl_version", model::kCreatesMinMax).value_or(0);
  node.next_sequence = fields.TakeNumber("next_sequence", model::kCreatesMinMax).value_or(0);
  node.ctime_ms = fields.TakeNumber("ctime_ms", model::kImportedTimeMsMax).value_or(0);
  node.mtime_ms = fields.TakeNumber("mtime_ms", model::kImportedTimeMsMax).value_or(0);
  PANDO_RETURN_IF_ERROR(fields.Finish());

  PANDO_RETURN_IF_ERROR(CheckDumpedPath(path));
  if (!model::IsWithin(*path, top_)) {
    return Malformed(base::Quoted(*path), " is not within ", base::Quoted(top_),
                     ", the path in the first line");
  }
  node.path = RelativePath(top_, *path);
  if (base64 ? node.data.has_value() : !has_data) {
    return Malformed("a node has either 'data', which may be null, or 'data_base64'");
  }
  if (base64 && !absl::Base64Unescape(*base64, &node.data.emplace())) {
    return Malformed("'data_base64' is not base64");
  }
  if (node.data && node.data->size() > model::kValueBytesHardMax) {
    return Malformed("the data has more than the ", model::kValueBytesHardMax,
                     " bytes that a node can hold");
  }
  if (acl) PANDO_RETURN_IF_ERROR(ParseDumpedAcl(*acl, &node.acl));
  PANDO_RETURN_IF_ERROR(ParseDumpedKind(kind, &node));
  ++nodes_;
  return take_(std::move(node));
}

absl::Status DumpParser::TakeNamespace(JsonFields fields) {
  model::Namespace space;
  space.path = fields.TakeString("namespace").value_or("");
  space.members_own_top_node = fields.TakeBool("members_own_top_node").value_or(false);
  const std::optional<JsonFields::Strings> members = fields.TakeStrings("members");
  for (size_t i = 0; i < std::size(kDumpedLimits); ++i) {
    space.limits.*model::kNamespaceLimits[i] =
        fields.TakeNumber(kDumpedLimits[i], kCountMax).value_or(0);
  }
  PANDO_RETURN_IF_ERROR(fields.Finish());
  PANDO_RETURN_IF_ERROR(CheckDumpedPath(space.path));
  if (!Overlap(space.path, origin_.WholePath(top_))) {
    return Malformed("the namespace ", base::Quoted(space.path),
                     " is neither above nor within the path in the first line");
  }
  // A dump may have one namespace more than an ensemble can, which stands for the removed ones.
  if (origin_.namespaces.size() > model::kNamespacesMax)
    return Malformed("the dump has more than ", model::kNamespacesMax, " namespaces");
  for (const std::string& text : members.value_or(JsonFields::Strings())) {
    std::optional<model::NamespaceMember> member = ParseDumpedMember(text);
    if (!member)
      return Malformed("entry ", space.members.size() + 1,
                       " of 'members' is not SCHEME:ID:ROLE, like sasl:ann:write");
    space.members.push_back(*std::move(member));
  }
  origin_.namespaces.push_back({std::move(space), members.has_value()});
  return absl::OkStatus();
}

absl::Status DumpParser::TakeEnd(JsonFields fields) {
  ended_ = fields.TakeBool("end").value_or(false);
  const int64_t counted = fields.TakeNumber("nodes", kCountMax).value_or(nodes_);
  unreadable_ = fields.TakeNumber("unreadable", kCountMax).value_or(0);
  PANDO_RETURN_IF_ERROR(fields.Finish());
  if (!ended_) return Malformed("'end' must be true");
  if (counted == nodes_) return absl::OkStatus();
  return Malformed("the dump was written with ", counted, " nodes, but has ", nodes_,
                   "; if you have added or removed lines, remove 'nodes' from this one");
}

}  // namespace pando::cli::subtree
