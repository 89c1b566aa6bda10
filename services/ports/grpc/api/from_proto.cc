#include "api/from_proto.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "api/errors.h"
#include "codec/page_token.h"
#include "model/limits.h"
#include "model/lineage.h"
#include "model/path.h"

namespace pando::api {
namespace {

using model::Error;
using model::Reason;

Error CheckNotNegative(const char* field, int64_t value) {
  if (value >= 0) return {};
  return InvalidArgument(absl::StrCat(field, " is negative"));
}

Error CheckData(const std::string& path, const model::NodeBytes& data, size_t value_bytes_max) {
  if (!data || data->size() <= value_bytes_max) return {};
  return {.reason = Reason::kTooLarge,
          .path = path,
          .detail = absl::StrCat("data of ", data->size(), " bytes is over the limit of ",
                                 value_bytes_max, " (the server's --max-value-bytes)"),
          .limit = model::LimitKind::kRequestSize};
}

// These copy from a message that is const, and take from one that is not.
std::string PathOf(const auto& in) { return in.path(); }
std::string&& PathOf(auto& in) { return std::move(*in.mutable_path()); }
model::NodeBytes DataOf(const auto& in) {
  return in.has_data() ? model::NodeBytes(in.data()) : std::nullopt;
}
model::NodeBytes DataOf(auto& in) {
  return in.has_data() ? model::NodeBytes(std::move(*in.mutable_data())) : std::nullopt;
}

void Parse(const google::protobuf::RepeatedPtrField<v1::AclEntry>& in, model::Acl* out) {
  out->clear();
  for (const v1::AclEntry& entry : in) {
    out->push_back({entry.permissions(), {entry.identity().scheme(), entry.identity().id()}});
  }
}

Error Parse(v1::NodeKind in, model::NodeKind* out) {
  switch (in) {
    case v1::NODE_KIND_UNSPECIFIED:
    case v1::NODE_KIND_PERSISTENT:
      *out = model::NodeKind::kPersistent;
      return {};
    case v1::NODE_KIND_EPHEMERAL:
      *out = model::NodeKind::kEphemeral;
      return {};
    case v1::NODE_KIND_CONTAINER:
      *out = model::NodeKind::kContainer;
      return {};
    case v1::NODE_KIND_TTL:
      *out = model::NodeKind::kTtl;
      return {};
    default:
      return InvalidArgument(absl::StrCat("kind ", static_cast<int>(in), " is not known"));
  }
}

Error Parse(v1::CompareSubject in, model::Compare::Subject* out) {
  if (in == v1::COMPARE_SUBJECT_UNSPECIFIED || !v1::CompareSubject_IsValid(in)) {
    return InvalidArgument(absl::StrCat("subject ", static_cast<int>(in), " is not known"));
  }
  static_assert(static_cast<int>(model::Compare::Subject::kExists) == v1::COMPARE_SUBJECT_EXISTS);
  static_assert(static_cast<int>(model::Compare::Subject::kOwner) ==
                v1::COMPARE_SUBJECT_EPHEMERAL_OWNER);
  static_assert(v1::CompareSubject_MAX == v1::COMPARE_SUBJECT_EPHEMERAL_OWNER);
  *out = static_cast<model::Compare::Subject>(in);
  return {};
}

Error Parse(v1::CompareRelation in, model::Compare::Relation* out) {
  if (in == v1::COMPARE_RELATION_UNSPECIFIED || !v1::CompareRelation_IsValid(in)) {
    return InvalidArgument(absl::StrCat("relation ", static_cast<int>(in), " is not known"));
  }
  static_assert(static_cast<int>(model::Compare::Relation::kEqual) == v1::COMPARE_RELATION_EQUAL);
  static_assert(static_cast<int>(model::Compare::Relation::kGreater) ==
                v1::COMPARE_RELATION_GREATER);
  static_assert(v1::CompareRelation_MAX == v1::COMPARE_RELATION_GREATER);
  *out = static_cast<model::Compare::Relation>(in);
  return {};
}

Error Parse(const v1::Compare& in, model::Compare* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  PANDO_RETURN_IF_INVALID(Parse(in.subject(), &out->subject));
  PANDO_RETURN_IF_INVALID(Parse(in.relation(), &out->relation));
  PANDO_RETURN_IF_INVALID(CheckNotNegative("number", in.number()));
  out->path = in.path();
  out->number = in.number();
  if (out->subject == model::Compare::Subject::kData) out->bytes = DataOf(in);
  return {};
}

Error Parse(const v1::CheckOperation& in, model::Operation* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  model::Check check{.path = in.path()};
  if (in.has_expected_version()) {
    PANDO_RETURN_IF_INVALID(CheckNotNegative("expected_version", in.expected_version()));
    check.expected_version = in.expected_version();
  }
  if (in.has_expected_acl_version()) {
    PANDO_RETURN_IF_INVALID(CheckNotNegative("expected_acl_version", in.expected_acl_version()));
    // This is its place among the fields of ZooKeeper's Stat, in which it has 32 bits.
    constexpr size_t kAclVersionField = 6;
    check.expected_stat.assign(model::Check::kStatFields, -1);
    check.expected_stat[kAclVersionField] = static_cast<int32_t>(in.expected_acl_version());
  }
  *out = std::move(check);
  return {};
}

// The machine checks the numbers.
Error Parse(const v1::ImportStatOperation& in, model::Operation* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  model::ImportStat stat{.path = in.path(),
                         .version = in.version(),
                         .acl_version = in.acl_version(),
                         .next_sequence = in.next_sequence()};
  if (in.has_ctime_ms()) stat.ctime_ms = in.ctime_ms();
  if (in.has_mtime_ms()) stat.mtime_ms = in.mtime_ms();
  *out = std::move(stat);
  return {};
}

// A client that cannot receive the response would not learn that its transaction was applied.
Error CheckResponseBytes(const google::protobuf::RepeatedPtrField<v1::TransactOperation>& branch) {
  constexpr size_t kResultWithStatBytes = 128;
  constexpr size_t kResultBytes = 16;
  constexpr size_t kEnvelopeBytes = 256;  // the header, and a Pipeline's result around the rest
  size_t bytes = kEnvelopeBytes;
  bool reads = false;
  for (const v1::TransactOperation& operation : branch) {
    bytes += operation.has_delete_() || operation.has_check() ? kResultBytes : kResultWithStatBytes;
    if (operation.has_create()) bytes += operation.create().path().size();
    reads = reads || (operation.has_get() && !operation.get().without_data());
  }
  if (reads) bytes += model::kTransactReadBytesMax;
  if (bytes <= kResponseBytesMax) return {};
  return {.reason = Reason::kTooLarge,
          .detail = absl::StrCat("the response to the transaction could have ", bytes,
                                 " bytes, and the limit is ", kResponseBytesMax, ": split it")};
}

[[gnu::flatten]] Error ParseFrequent(auto& in, size_t value_bytes_max, model::Set* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  out->path = PathOf(in);
  out->data = DataOf(in);
  if (in.has_expected_version()) {
    PANDO_RETURN_IF_INVALID(CheckNotNegative("expected_version", in.expected_version()));
    out->expected_version = in.expected_version();
  }
  return CheckData(out->path, out->data, value_bytes_max);
}

[[gnu::flatten]] Error ParseFrequent(auto& in, size_t, model::Get* out) {
  out->path = PathOf(in);
  out->without_data = in.without_data();
  return CheckPath(out->path);
}

Error ParseFrequent(auto& in, size_t value_bytes_max, model::Transaction* out);

// Converts a request inside another one.
Error ParseInner(auto& in, size_t value_bytes_max, auto* out) {
  if (in.has_header())
    return InvalidArgument(
        "an operation must not have a header: set the header of the enclosing request");
  if constexpr (requires { ParseFrequent(in, value_bytes_max, out); }) {
    return ParseFrequent(in, value_bytes_max, out);
  } else {
    return FromProtoWithin(value_bytes_max, in, out);
  }
}

// Returns true for a set, or else a create that leaves its path and its data to that set.
bool SharesData(const v1::TransactRequest& in) {
  if (in.then_operations_size() != 1 || in.else_operations_size() != 1) return false;
  const v1::TransactOperation& otherwise = in.else_operations(0);
  return in.then_operations(0).has_set() && otherwise.has_create() &&
         otherwise.create().path().empty() && otherwise.create().data().empty();
}

// These keep a part of a message mutable if the message is, so that its data can be moved.
const auto& SetOf(const v1::TransactOperation& in) { return in.set(); }
auto& SetOf(v1::TransactOperation& in) { return *in.mutable_set(); }
const auto& ThenOf(const v1::TransactRequest& in) { return in.then_operations(); }
auto& ThenOf(v1::TransactRequest& in) { return *in.mutable_then_operations(); }

Error ParseOperation(auto& in, size_t value_bytes_max, model::Operation* out) {
  switch (in.operation_case()) {
    case v1::TransactOperation::kCreate:
      return ParseInner(in.create(), value_bytes_max, &out->emplace<model::Create>());
    case v1::TransactOperation::kSet:
      return ParseInner(SetOf(in), value_bytes_max, &out->emplace<model::Set>());
    case v1::TransactOperation::kDelete:
      return ParseInner(in.delete_(), value_bytes_max, &out->emplace<model::Delete>());
    case v1::TransactOperation::kSetAcl:
      return ParseInner(in.set_acl(), value_bytes_max, &out->emplace<model::SetAcl>());
    case v1::TransactOperation::kCheck:
      return Parse(in.check(), out);
    case v1::TransactOperation::kGet:
      return ParseInner(in.get(), value_bytes_max, &out->emplace<model::Get>());
    case v1::TransactOperation::kImportStat:
      return Parse(in.import_stat(), out);
    case v1::TransactOperation::OPERATION_NOT_SET:
      break;
  }
  return InvalidArgument(
      "an operation is empty, or of a kind that this server's version does not know");
}

Error ParseBranch(auto& in, size_t value_bytes_max, std::vector<model::Operation>* out) {
  PANDO_RETURN_IF_INVALID(CheckResponseBytes(in));
  out->reserve(static_cast<size_t>(in.size()));
  for (auto& operation : in) {
    PANDO_RETURN_IF_INVALID(ParseOperation(operation, value_bytes_max, &out->emplace_back()));
  }
  return {};
}

Error ParseFrequent(auto& in, size_t value_bytes_max, model::Transaction* out) {
  const auto operations = static_cast<size_t>(in.then_operations_size()) +
                          static_cast<size_t>(in.else_operations_size());
  if (static_cast<size_t>(in.compares_size()) > model::kTransactComparesMax ||
      operations > model::kTransactOperationsMax) {
    return {.reason = Reason::kTooLarge,
            .detail = absl::StrCat("a transaction may have at most ", model::kTransactComparesMax,
                                   " compares and ", model::kTransactOperationsMax, " operations")};
  }
  out->compares.reserve(static_cast<size_t>(in.compares_size()));
  for (const v1::Compare& compare : in.compares()) {
    PANDO_RETURN_IF_INVALID(Parse(compare, &out->compares.emplace_back()));
  }
  PANDO_RETURN_IF_INVALID(ParseBranch(ThenOf(in), value_bytes_max, &out->then_operations));
  if (!SharesData(in))
    return ParseBranch(in.else_operations(), value_bytes_max, &out->else_operations);
  const auto& set = std::get<model::Set>(out->then_operations.front());
  v1::TransactOperation create = in.else_operations(0);
  create.mutable_create()->set_path(set.path);
  PANDO_RETURN_IF_INVALID(
      ParseOperation(std::as_const(create), value_bytes_max, &out->else_operations.emplace_back()));
  std::get<model::Create>(out->else_operations.front()).data = set.data;
  return {};
}

}  // namespace

Error CheckPath(const std::string& path) {
  const absl::Status status = model::ValidatePath(path);
  if (status.ok()) return {};
  return {.reason = Reason::kInvalidPath,
          .path = path.substr(0, model::kErrorPathBytesMax),
          .detail = std::string(status.message())};
}

Error FromProto(const v1::RequestHeader& in, model::ClusterId cluster, Header* out) {
  if (in.cluster_id() != 0) {
    PANDO_RETURN_IF_INVALID(
        model::CheckCluster(cluster, model::ClusterId(in.cluster_id()),
                            model::SessionId(static_cast<uint64_t>(in.session_id()))));
  }
  PANDO_RETURN_IF_INVALID(CheckNotNegative("session_id", in.session_id()));
  PANDO_RETURN_IF_INVALID(CheckNotNegative("request_id", in.request_id()));
  PANDO_RETURN_IF_INVALID(
      CheckNotNegative("first_outstanding_request_id", in.first_outstanding_request_id()));
  PANDO_RETURN_IF_INVALID(CheckNotNegative("min_revision", in.min_revision()));
  switch (in.consistency()) {
    case v1::CONSISTENCY_UNSPECIFIED:
      out->consistency = io::Consistency::kWhileServing;
      break;
    case v1::CONSISTENCY_LOCAL:
      out->consistency = io::Consistency::kLocal;
      break;
    case v1::CONSISTENCY_LINEARIZABLE:
      out->consistency = io::Consistency::kLinearizable;
      break;
    default:
      return InvalidArgument(
          absl::StrCat("consistency ", static_cast<int>(in.consistency()), " is not known"));
  }
  out->session = model::SessionId(static_cast<uint64_t>(in.session_id()));
  out->request = model::RequestId(static_cast<uint64_t>(in.request_id()));
  out->first_outstanding =
      model::RequestId(static_cast<uint64_t>(in.first_outstanding_request_id()));
  out->min_revision = model::Revision(static_cast<uint64_t>(in.min_revision()));
  return {};
}

Error FromProto(const v1::CreateRequest& in, size_t value_bytes_max, model::Create* out) {
  // The number of a sequential node is not known yet, so the path is checked with one of minimal
  // length.
  PANDO_RETURN_IF_INVALID(CheckPath(in.sequential() ? in.path() + "0000000000" : in.path()));
  PANDO_RETURN_IF_INVALID(Parse(in.kind(), &out->kind));
  PANDO_RETURN_IF_INVALID(CheckNotNegative("ttl_ms", in.ttl_ms()));
  if (in.sequential() && out->kind == model::NodeKind::kContainer) {
    return InvalidArgument("a container node cannot be sequential");
  }
  out->path = in.path();
  out->data = DataOf(in);
  out->sequential = in.sequential();
  out->ttl_ms = in.ttl_ms();
  Parse(in.acl(), &out->acl);
  out->create_parents = in.create_parents();
  out->if_not_exists = in.if_not_exists();
  out->creates_min = in.creates_min();
  return CheckData(out->path, out->data, value_bytes_max);
}

Error FromProto(const v1::SetRequest& in, size_t value_bytes_max, model::Set* out) {
  return ParseFrequent(in, value_bytes_max, out);
}

Error FromProto(const v1::DeleteRequest& in, model::Delete* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  out->path = in.path();
  if (in.has_expected_version()) {
    PANDO_RETURN_IF_INVALID(CheckNotNegative("expected_version", in.expected_version()));
    out->expected_version = in.expected_version();
  }
  out->recursive = in.recursive();
  return {};
}

Error FromProto(const v1::SetAclRequest& in, model::SetAcl* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  out->path = in.path();
  Parse(in.acl(), &out->acl);
  if (in.has_expected_acl_version()) {
    PANDO_RETURN_IF_INVALID(CheckNotNegative("expected_acl_version", in.expected_acl_version()));
    out->expected_acl_version = in.expected_acl_version();
  }
  out->recursive = in.recursive();
  return {};
}

Error FromProto(const v1::TransactRequest& in, size_t value_bytes_max, model::Transaction* out) {
  return ParseFrequent(in, value_bytes_max, out);
}

Error FromProto(const v1::GetRequest& in, model::Get* out) { return ParseFrequent(in, 0, out); }

Error ReadPageToken(const v1::ListRequest& in, model::List* out) {
  if (in.page_token().empty()) return {};
  std::string place;
  if (codec::ParsePageToken(in.page_token(), codec::ListOf(in.path(), in.prefix()), &place) &&
      codec::ParsePlaceInChildren(place, out)) {
    return {};
  }
  return InvalidArgument("page_token is not from a list with this path and prefix");
}

Error FromProto(const v1::ListRequest& in, model::List* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  PANDO_RETURN_IF_INVALID(CheckNotNegative("page_size", in.page_size()));
  PANDO_RETURN_IF_INVALID(ReadPageToken(in, out));
  out->path = in.path();
  out->page_size = static_cast<uint32_t>(in.page_size());
  out->prefix = in.prefix();
  out->with_stat = in.with_stat();
  out->with_data = out->needs_every_child = in.with_data();
  return {};
}

Error FromProto(const v1::GetAclRequest& in, model::GetAcl* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  out->path = in.path();
  return {};
}

Error FromProto(const v1::SyncRequest&, model::GetRevision*) { return {}; }

Error FromProto(const v1::WalkRequest& in, model::Walk* out) {
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  PANDO_RETURN_IF_INVALID(CheckNotNegative("max_depth", in.max_depth()));
  out->path = in.path();
  out->max_depth = static_cast<uint32_t>(in.max_depth());
  out->without_data = in.without_data();
  out->with_acl = in.with_acl();
  return {};
}

namespace {

template <class Request>
Error WatchFromProto(const Request& in, io::WatchUpdate::Add* out) {
  if (in.targets().empty()) return InvalidArgument("a watch needs at least one target");
  if (static_cast<size_t>(in.targets_size()) > model::kTargetsPerStreamMax) {
    return InvalidArgument(
        absl::StrCat("a watch may have at most ", model::kTargetsPerStreamMax, " targets"));
  }
  PANDO_RETURN_IF_INVALID(CheckNotNegative("start_revision", in.start_revision()));
  if (in.send_initial() && in.start_revision() != 0) {
    return InvalidArgument("start_revision and send_initial exclude each other");
  }
  for (const v1::WatchTarget& target : in.targets()) {
    PANDO_RETURN_IF_INVALID(CheckPath(target.path()));
    if (target.kind() == v1::WATCH_KIND_UNSPECIFIED || !v1::WatchKind_IsValid(target.kind())) {
      return InvalidArgument(
          absl::StrCat("kind ", static_cast<int>(target.kind()), " is not known"));
    }
    static_assert(static_cast<int>(model::WatchTarget::Kind::kNode) == v1::WATCH_KIND_NODE);
    static_assert(static_cast<int>(model::WatchTarget::Kind::kSubtree) == v1::WATCH_KIND_SUBTREE);
    static_assert(v1::WatchKind_MAX == v1::WATCH_KIND_SUBTREE);
    out->targets.push_back({.path = target.path(),
                            .kind = static_cast<model::WatchTarget::Kind>(target.kind()),
                            .with_data = target.with_data(),
                            .once = target.once()});
  }
  out->start_revision = model::Revision(static_cast<uint64_t>(in.start_revision()));
  out->send_initial = in.send_initial();
  return {};
}

}  // namespace

Error FromProto(const v1::WatchRequest& in, io::WatchUpdate::Add* out) {
  return WatchFromProto(in, out);
}
Error FromProto(const v1::AddWatch& in, io::WatchUpdate::Add* out) {
  return WatchFromProto(in, out);
}

Error FromProto(v1::PipelineOperation&& in, size_t value_bytes_max, io::Request* out) {
  if (in.request_id() < 0) return InvalidArgument("request_id is negative");
  switch (in.operation_case()) {
    case v1::PipelineOperation::kCreate:
      return ParseInner(*in.mutable_create(), value_bytes_max, EmplaceBody<model::Create>(out));
    case v1::PipelineOperation::kGet:
      return ParseInner(*in.mutable_get(), value_bytes_max, EmplaceBody<model::Get>(out));
    case v1::PipelineOperation::kSet:
      return ParseInner(*in.mutable_set(), value_bytes_max, EmplaceBody<model::Set>(out));
    case v1::PipelineOperation::kDelete:
      return ParseInner(*in.mutable_delete_(), value_bytes_max, EmplaceBody<model::Delete>(out));
    case v1::PipelineOperation::kList:
      return ParseInner(*in.mutable_list(), value_bytes_max, EmplaceBody<model::List>(out));
    case v1::PipelineOperation::kGetAcl:
      return ParseInner(*in.mutable_get_acl(), value_bytes_max, EmplaceBody<model::GetAcl>(out));
    case v1::PipelineOperation::kSetAcl:
      return ParseInner(*in.mutable_set_acl(), value_bytes_max, EmplaceBody<model::SetAcl>(out));
    case v1::PipelineOperation::kTransact:
      return ParseInner(*in.mutable_transact(), value_bytes_max,
                        EmplaceBody<model::Transaction>(out));
    case v1::PipelineOperation::kSync:
      return ParseInner(*in.mutable_sync(), value_bytes_max, EmplaceBody<model::GetRevision>(out));
    case v1::PipelineOperation::OPERATION_NOT_SET:
      break;
  }
  return InvalidArgument(
      "an operation is empty, or of a kind that this server's version does not know");
}

}  // namespace pando::api
