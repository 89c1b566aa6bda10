#include "api/tree_response.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "api/errors.h"
#include "api/field_writer.h"
#include "api/from_proto.h"
#include "api/to_proto.h"
#include "codec/page_token.h"

namespace pando::api {
namespace {

// ResponseWriter appends the fields of one reply to a rope. Each private method encodes the
// message, or the part of one, that it is named after.
class ResponseWriter {
 public:
  ResponseWriter(const Root* root, base::Rope* out) : root_(root), out_(out) {}

  void Response(const model::Reply& reply, const Shape& shape) {
    const auto& node = ResultOf<model::OperationResult>(reply);
    switch (shape.operation) {
      case v1::PipelineOperation::kCreate:
        return Create(node);
      case v1::PipelineOperation::kGet:
        return Get(node);
      case v1::PipelineOperation::kSet:
        return Set(node);
      case v1::PipelineOperation::kDelete:
        return Delete(node);
      case v1::PipelineOperation::kSetAcl:
        return SetAcl(node);
      case v1::PipelineOperation::kList:
        if (const auto* names = std::get_if<model::NamesResult>(&reply.result)) {
          out_.NestedNames(v1::ListResponse::kEntriesFieldNumber, v1::ListEntry::kNameFieldNumber,
                           names->names);
          return EndOfPage(names->next_after, names->parent, reply.revision, shape);
        }
        return List(ResultOf<model::ListResult>(reply), reply.revision, shape);
      case v1::PipelineOperation::kGetAcl:
        return GetAcl(ResultOf<model::AclResult>(reply));
      case v1::PipelineOperation::kTransact:
        return Transact(ResultOf<model::TransactionResult>(reply), shape);
      case v1::PipelineOperation::kSync:
      case v1::PipelineOperation::OPERATION_NOT_SET:
        return;
    }
  }

  void Result(const model::Reply& reply, const Shape& shape) {
    // The oneofs of PipelineOperation and PipelineResult have their fields in the same order, so
    // the field number of a result is that of its operation plus this offset.
    constexpr int kOffset = int{v1::PipelineResult::kCreate} - v1::PipelineOperation::kCreate;
    out_.Number(v1::PipelineResult::kRequestIdFieldNumber, shape.request_id);
    out_.Number(v1::PipelineResult::kRevisionFieldNumber, Number(reply.revision));
    if (reply.ok()) return out_.Nested(shape.operation + kOffset, [&] { Response(reply, shape); });
    v1::OperationError error;
    ToProto(reply, &error);
    if (root_ != nullptr) root_->Strip(&error);
    out_.Message(v1::PipelineResult::kError, error);
  }

 private:
  [[gnu::flatten]] void Stat(int field, const model::Stat& stat) {
    char bytes[11 * (1 + base::kVarintBytesMax)];
    char* end = bytes;
    const auto put = [&end](int number, int64_t value) {
      end = FieldWriter::PutNumber(end, number, value);
    };
    put(v1::Stat::kCreateRevisionFieldNumber, Number(stat.create_revision));
    put(v1::Stat::kModifyRevisionFieldNumber, Number(stat.modify_revision));
    put(v1::Stat::kChildrenRevisionFieldNumber, Number(stat.children_revision));
    put(v1::Stat::kCtimeMsFieldNumber, stat.ctime.ms);
    put(v1::Stat::kMtimeMsFieldNumber, stat.mtime.ms);
    put(v1::Stat::kVersionFieldNumber, stat.version);
    put(v1::Stat::kChildrenVersionFieldNumber, stat.children_version);
    put(v1::Stat::kAclVersionFieldNumber, stat.acl_version);
    put(v1::Stat::kEphemeralOwnerFieldNumber, Number(stat.ephemeral_owner));
    put(v1::Stat::kDataLengthFieldNumber, stat.data_length);
    put(v1::Stat::kChildrenCountFieldNumber, stat.children_count);
    out_.Bytes(field, {bytes, end});
  }

  void Create(const model::OperationResult& node) {
    out_.Bytes(v1::CreateResponse::kPathFieldNumber,
               root_ == nullptr ? node.path : root_->Strip(node.path));
    Stat(v1::CreateResponse::kStatFieldNumber, node.stat);
    out_.Number(v1::CreateResponse::kExistedFieldNumber, node.existed);
  }
  void Get(const model::OperationResult& node) {
    out_.Data(v1::GetResponse::kDataFieldNumber, node.data);
    Stat(v1::GetResponse::kStatFieldNumber, node.stat);
  }
  void Set(const model::OperationResult& node) {
    Stat(v1::SetResponse::kStatFieldNumber, node.stat);
  }
  void Delete(const model::OperationResult& node) {
    out_.Number(v1::DeleteResponse::kRemovedCountFieldNumber, node.touched);
  }
  void SetAcl(const model::OperationResult& node) {
    Stat(v1::SetAclResponse::kStatFieldNumber, node.stat);
    out_.Number(v1::SetAclResponse::kChangedCountFieldNumber, node.touched);
  }

  void GetAcl(const model::AclResult& result) {
    google::protobuf::RepeatedPtrField<v1::AclEntry> acl;
    ToProto(result.acl, &acl);
    for (const v1::AclEntry& entry : acl) out_.Message(v1::GetAclResponse::kAclFieldNumber, entry);
    Stat(v1::GetAclResponse::kStatFieldNumber, result.stat);
  }

  void List(const model::ListResult& page, model::Revision revision, const Shape& shape) {
    for (const model::ListResult::Child& child : page.children) {
      out_.Nested(v1::ListResponse::kEntriesFieldNumber, [&] {
        out_.Bytes(v1::ListEntry::kNameFieldNumber, child.name);
        if (child.stat) Stat(v1::ListEntry::kStatFieldNumber, *child.stat);
        out_.Data(v1::ListEntry::kDataFieldNumber, child.data);
      });
    }
    EndOfPage(page.next_after, page.parent, revision, shape);
  }
  void EndOfPage(const std::string& next_after, const model::Stat& parent, model::Revision revision,
                 const Shape& shape) {
    if (!next_after.empty()) {
      const model::List::FirstPage first{shape.first_page ? shape.first_page : revision, parent};
      out_.Bytes(v1::ListResponse::kNextPageTokenFieldNumber,
                 codec::PageToken(shape.list, codec::PlaceInChildren(first, next_after)));
    }
    Stat(v1::ListResponse::kStatFieldNumber, parent);
  }

  void Transact(const model::TransactionResult& result, const Shape& shape) {
    const auto& operations = result.compared_true ? shape.then_operations : shape.else_operations;
    out_.Number(v1::TransactResponse::kComparedTrueFieldNumber, result.compared_true);
    for (size_t i = 0; i < operations.size() && i < result.results.size(); ++i) {
      // An operation and its result have the same field number.
      out_.Nested(v1::TransactResponse::kResultsFieldNumber, [&] {
        out_.Nested(operations[i], [&] { TransactResult(result.results[i], operations[i]); });
      });
    }
  }

  void TransactResult(const model::OperationResult& node,
                      v1::TransactOperation::OperationCase operation) {
    switch (operation) {
      case v1::TransactOperation::kCreate:
        return Create(node);
      case v1::TransactOperation::kSet:
        return Set(node);
      case v1::TransactOperation::kDelete:
        return Delete(node);
      case v1::TransactOperation::kSetAcl:
        return SetAcl(node);
      case v1::TransactOperation::kGet:
        return Get(node);
      case v1::TransactOperation::kImportStat:
        return Stat(v1::ImportStatResult::kStatFieldNumber, node.stat);
      case v1::TransactOperation::kCheck:
      case v1::TransactOperation::OPERATION_NOT_SET:
        return;
    }
  }

  const Root* const root_;
  FieldWriter out_;
};

}  // namespace

Shape ShapeOf(const v1::ListRequest& request) {
  Shape shape{.operation = v1::PipelineOperation::kList,
              .list = codec::ListOf(request.path(), request.prefix())};
  if (model::List list; ReadPageToken(request, &list).ok() && list.first_page) {
    shape.first_page = list.first_page->revision;
  }
  return shape;
}

Shape ShapeOf(const v1::TransactRequest& request) {
  Shape shape{.operation = v1::PipelineOperation::kTransact};
  for (const auto& one : request.then_operations())
    shape.then_operations.push_back(one.operation_case());
  for (const auto& one : request.else_operations())
    shape.else_operations.push_back(one.operation_case());
  return shape;
}

Shape ShapeOf(const v1::PipelineOperation& operation) {
  Shape shape{.operation = operation.operation_case()};
  if (operation.has_list()) shape = ShapeOf(operation.list());
  if (operation.has_transact()) shape = ShapeOf(operation.transact());
  shape.request_id = operation.request_id();
  return shape;
}

void AppendHeader(const v1::ResponseHeader& header, base::Rope* out) {
  FieldWriter(out).Message(v1::PipelineResponse::kHeaderFieldNumber, header);
}

void AppendResponse(const model::Reply& reply, const Shape& shape, const Root* root,
                    base::Rope* out) {
  ResponseWriter(root, out).Response(reply, shape);
}

void AppendResult(const model::Reply& reply, const Shape& shape, const Root* root,
                  base::Rope* out) {
  FieldWriter(out).Nested(v1::PipelineResponse::kResultsFieldNumber,
                          [&] { ResponseWriter(root, out).Result(reply, shape); });
}

}  // namespace pando::api
