#include "cli/txn/txn.h"

#include <variant>

#include "base/check.h"
#include "base/overloaded.h"

namespace pando::cli {
namespace {

v1::NodeKind KindOf(model::NodeKind kind) {
  if (kind == model::NodeKind::kContainer) return v1::NODE_KIND_CONTAINER;
  return kind == model::NodeKind::kTtl ? v1::NODE_KIND_TTL : v1::NODE_KIND_PERSISTENT;
}

template <class Operation, class Request>
void SetPathAndVersion(const Operation& operation, Request* request) {
  request->set_path(operation.path);
  if (operation.expected_version) request->set_expected_version(*operation.expected_version);
}

void PutOperation(const model::Operation& operation, v1::TransactOperation* out) {
  std::visit(
      base::Overloaded{
          [out](const model::Create& create) {
            v1::CreateRequest* request = out->mutable_create();
            request->set_path(create.path);
            if (create.data) request->set_data(*create.data);
            request->set_kind(KindOf(create.kind));
            request->set_sequential(create.sequential);
            request->set_create_parents(create.create_parents);
            request->set_ttl_ms(create.ttl_ms);
          },
          [out](const model::Set& set) {
            SetPathAndVersion(set, out->mutable_set());
            if (set.data) out->mutable_set()->set_data(*set.data);
          },
          [out](const model::Delete& remove) {
            SetPathAndVersion(remove, out->mutable_delete_());
            out->mutable_delete_()->set_recursive(remove.recursive);
          },
          [out](const model::Check& check) { SetPathAndVersion(check, out->mutable_check()); },
          [out](const model::Get& get) { out->mutable_get()->set_path(get.path); },
          [](const auto&) { CHECK(false); },
      },
      operation);
}

}  // namespace

const char kTransactionFormat[] =
    R"(Lines of FILE; words in double quotes may hold blanks and \" \\ \n \r \t \xNN:
  compare SUBJECT PATH RELATION VALUE
      SUBJECT   exists | version | create-revision | modify-revision | data | children | owner
      RELATION  = | != | < | >
      VALUE     true or false (exists), a word or null (data), a whole number (others)
  then OPERATION        if all compares are true; the word "then" may be left out
  else OPERATION        if not
      create PATH [DATA] [-s] [-p] [-c] [--ttl TIME]
      set PATH DATA [--if-version N]
      rm PATH [-r] [--if-version N]
      check PATH [--if-version N]
      get PATH
  # a comment, on a line of its own
The compares come first. Every line of the else branch begins with "else".
Exits with status 1 if a compare is false and there is no else branch.
)";

v1::TransactRequest ToRequest(const TransactionFile& file) {
  v1::TransactRequest request;
  for (const model::Compare& compare : file.transaction.compares) {
    v1::Compare* out = request.add_compares();
    out->set_path(compare.path);
    // The model and the API use the same numbers.
    out->set_subject(static_cast<v1::CompareSubject>(compare.subject));
    out->set_relation(static_cast<v1::CompareRelation>(compare.relation));
    out->set_number(compare.number);
    if (compare.bytes) out->set_data(*compare.bytes);
  }
  for (const model::Operation& operation : file.transaction.then_operations) {
    PutOperation(operation, request.add_then_operations());
  }
  for (const model::Operation& operation : file.transaction.else_operations) {
    PutOperation(operation, request.add_else_operations());
  }
  return request;
}

}  // namespace pando::cli
