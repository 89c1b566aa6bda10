#include "pando/client/transaction.h"

#include <utility>

namespace pando::client {

v1::Compare CompareOf(std::string path, v1::CompareSubject subject, v1::CompareRelation relation,
                      int64_t number) {
  v1::Compare compare;
  compare.set_path(std::move(path));
  compare.set_subject(subject);
  compare.set_relation(relation);
  compare.set_number(number);
  return compare;
}

v1::Compare NodeExists(std::string path) {
  return CompareOf(std::move(path), v1::COMPARE_SUBJECT_EXISTS, v1::COMPARE_RELATION_EQUAL, 1);
}

v1::Compare NodeIsMissing(std::string path) {
  return CompareOf(std::move(path), v1::COMPARE_SUBJECT_EXISTS, v1::COMPARE_RELATION_EQUAL, 0);
}

v1::Compare VersionIs(std::string path, int64_t version) {
  return CompareOf(std::move(path), v1::COMPARE_SUBJECT_VERSION, v1::COMPARE_RELATION_EQUAL,
                   version);
}

v1::Compare DataIs(std::string path, std::string data) {
  v1::Compare compare =
      CompareOf(std::move(path), v1::COMPARE_SUBJECT_DATA, v1::COMPARE_RELATION_EQUAL, 0);
  compare.set_data(std::move(data));
  return compare;
}

Transaction& Transaction::If(v1::Compare compare) {
  *request_.add_compares() = std::move(compare);
  return *this;
}

Transaction& Transaction::Then() {
  in_else_ = false;
  return *this;
}

Transaction& Transaction::Else() {
  in_else_ = true;
  return *this;
}

Transaction& Transaction::Create(std::string path, std::optional<std::string> data,
                                 v1::NodeKind kind) {
  auto* const operation = Add()->mutable_create();
  operation->set_path(std::move(path));
  if (data) operation->set_data(*std::move(data));
  operation->set_kind(kind);
  return *this;
}

Transaction& Transaction::Create(v1::CreateRequest request) {
  request.clear_header();
  *Add()->mutable_create() = std::move(request);
  return *this;
}

Transaction& Transaction::Set(std::string path, std::string data, std::optional<int64_t> version) {
  auto* const operation = Add()->mutable_set();
  operation->set_path(std::move(path));
  operation->set_data(std::move(data));
  if (version) operation->set_expected_version(*version);
  return *this;
}

Transaction& Transaction::Delete(std::string path, std::optional<int64_t> version) {
  auto* const operation = Add()->mutable_delete_();
  operation->set_path(std::move(path));
  if (version) operation->set_expected_version(*version);
  return *this;
}

Transaction& Transaction::Check(std::string path, std::optional<int64_t> version) {
  auto* const operation = Add()->mutable_check();
  operation->set_path(std::move(path));
  if (version) operation->set_expected_version(*version);
  return *this;
}

Transaction& Transaction::Get(std::string path) {
  auto* const operation = Add()->mutable_get();
  operation->set_path(std::move(path));
  return *this;
}

v1::TransactOperation* Transaction::Add() {
  return in_else_ ? request_.add_else_operations() : request_.add_then_operations();
}

}  // namespace pando::client
