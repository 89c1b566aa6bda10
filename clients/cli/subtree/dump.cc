#include "cli/subtree/dump.h"

#include <unistd.h>

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/status.h"
#include "cli/files/files.h"
#include "cli/files/new_file.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/dump_parser.h"
#include "cli/subtree/sorted_tree.h"

namespace pando::cli::subtree {
namespace {

class DumpOutput {
 public:
  absl::Status Open(const std::string& name) {
    if (name == base::kStandardInput) return absl::OkStatus();
    absl::StatusOr<std::unique_ptr<NewFile>> file = NewFile::Create(name);
    if (!file.ok()) return file.status();
    file_ = *std::move(file);
    return absl::OkStatus();
  }
  bool is_terminal() const { return file_ == nullptr && ::isatty(STDOUT_FILENO) != 0; }

  absl::Status Add(const std::string& line) {
    absl::StrAppend(&buffer_, line, "\n");
    return buffer_.size() < kBufferBytes ? absl::OkStatus() : Flush();
  }
  absl::Status Finish() {
    PANDO_RETURN_IF_ERROR(Flush());
    return file_ != nullptr ? file_->Finish() : absl::OkStatus();
  }

 private:
  static constexpr size_t kBufferBytes = 64 << 10;

  absl::Status Flush() {
    absl::Status written = file_ != nullptr
                               ? file_->Write(buffer_)
                               : WriteAll(STDOUT_FILENO, "the standard output", buffer_);
    buffer_.clear();
    return written;
  }

  std::unique_ptr<NewFile> file_;  // null: the standard output
  std::string buffer_;
};

// A dump that silently lacks something is found out only when it is needed.
absl::Status CheckComplete(const SortedTree& tree, bool partial) {
  if (tree.unreadable > 0) {
    if (!partial) {
      return absl::FailedPreconditionError(absl::StrCat(
          "no dump was made: ", UnreadableText(tree),
          "; give credentials with --auth-file, or --partial for a dump without them"));
    }
    Note("warning: " + UnreadableText(tree));
  }
  if (tree.hidden_hashes > 0) {
    const std::string hidden =
        absl::StrCat("the ACLs of ", NodesText(tree.hidden_hashes),
                     " hide their password hashes, because you lack ADMIN permission");
    if (!partial) {
      return absl::FailedPreconditionError(absl::StrCat(
          "no dump was made: ", hidden, "; give credentials with --auth-file, or --no-acls"));
    }
    Note("warning: " + hidden);
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<std::string> AclStrings(const model::Acl& acl) {
  std::vector<std::string> entries;
  entries.reserve(acl.size());
  for (const model::AclEntry& entry : acl) {
    const bool has_letters = entry.permissions <= model::kAllPermissions;
    entries.push_back(has_letters
                          ? AclEntryText(entry)
                          : absl::StrCat(AclEntryText({0, entry.identity}), entry.permissions));
  }
  return entries;
}

std::string DumpLine(const std::string& top, const Node& node) {
  Json object;
  object["path"] = AbsolutePath(top, node.path);
  PutData(&object, node.data);
  if (!node.acl.empty()) object["acl"] = AclStrings(node.acl);
  if (node.kind) object["kind"] = KindName(*node.kind);
  std::string line = Line(object);
  // Appended as text, which takes a fraction of the time.
  line.pop_back();
  const auto put = [&line](const char* name, int64_t number) {
    if (number > 0) absl::StrAppend(&line, ",\"", name, "\":", number);
  };
  put("ttl_ms", node.ttl_ms);
  put("version", node.version);
  put("acl_version", node.acl_version);
  put("next_sequence", node.next_sequence);
  put("ctime_ms", node.ctime_ms);
  put("mtime_ms", node.mtime_ms);
  line.push_back('}');
  return line;
}

absl::StatusOr<DumpSummary> Dump(Connection* connection, const DumpOptions& options) {
  DumpOutput output;
  PANDO_RETURN_IF_ERROR(output.Open(options.file));
  SortedTree tree;
  DumpSummary summary;
  const auto write_header = [&] {
    return output.Add(Line({{"format", kDumpFormat},
                            {"version", kDumpVersion},
                            {"path", options.path},
                            {"revision", tree.revision},
                            {"cluster", ClusterIdText(connection->cluster())}}));
  };
  ReadOptions read;
  read.with_data = true;
  read.with_acl = !options.no_acls;
  read.show_progress = !output.is_terminal();
  read.consume = [&](const v1::WalkEntry&, const Node& node) -> absl::Status {
    if (summary.nodes++ == 0) PANDO_RETURN_IF_ERROR(write_header());
    summary.bytes += static_cast<uint64_t>(node.data_length);
    return output.Add(DumpLine(options.path, node));
  };
  PANDO_RETURN_IF_ERROR(ReadTree(connection, options.path, read, &tree));
  PANDO_RETURN_IF_ERROR(CheckComplete(tree, options.partial));
  WarnOfUnknownKinds(tree);

  if (summary.nodes == 0) PANDO_RETURN_IF_ERROR(write_header());
  Json end = {{"end", true}, {"nodes", summary.nodes}};
  if (tree.unreadable > 0) end["unreadable"] = tree.unreadable;
  PANDO_RETURN_IF_ERROR(output.Add(Line(end)));
  PANDO_RETURN_IF_ERROR(output.Finish());
  summary.revision = tree.revision;
  summary.unreadable = tree.unreadable;
  return summary;
}

}  // namespace pando::cli::subtree
