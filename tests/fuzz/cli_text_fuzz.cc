// Fuzzes the parsers of the CLI's files: transactions, credentials and passwords. A refusal is one
// printable line, and what is accepted can be sent.
#include <string>
#include <variant>
#include <vector>

#include "base/text.h"
#include "base/utf8.h"
#include "cli/connection/credentials.h"
#include "cli/txn/txn_parser.h"
#include "fuzz.h"

namespace pando::cli {
namespace {

void CheckRefusal(const absl::Status& status) {
  const std::string message(status.message());
  CHECK(absl::IsInvalidArgument(status));
  CHECK(!message.empty());
  CHECK(base::Printable(message) == message);
}

void CheckBranch(const std::vector<model::Operation>& operations,
                 const std::vector<size_t>& lines) {
  CHECK(operations.size() == lines.size());
  for (const model::Operation& operation : operations) {
    std::visit([](const auto& any) { CHECK(base::IsUtf8(any.path)); }, operation);
  }
}

void FuzzTransaction(const std::string& text) {
  const absl::StatusOr<TransactionFile> file = ParseTransaction(text);
  if (!file.ok()) return CheckRefusal(file.status());
  const model::Transaction& transaction = file->transaction;
  CheckBranch(transaction.then_operations, file->then_lines);
  CheckBranch(transaction.else_operations, file->else_lines);
  // No line is dropped.
  size_t statements = 0;
  for (const base::Line& line : base::NonBlankLines(text)) {
    if (!base::TrimBlanks(line.text).starts_with('#')) ++statements;
  }
  CHECK(statements > 0);
  CHECK(statements ==
        transaction.compares.size() + file->then_lines.size() + file->else_lines.size());
}

void FuzzCredentials(const std::string& text) {
  const absl::StatusOr<std::vector<std::string>> credentials = ParseCredentials(text);
  if (!credentials.ok()) return CheckRefusal(credentials.status());
  CHECK(!credentials->empty());
  for (const std::string& credential : *credentials) CHECK(IsCredentialText(credential));
}

void FuzzPassword(const std::string& text) {
  const absl::StatusOr<std::string> password = ParsePassword(text);
  if (!password.ok()) return CheckRefusal(password.status());
  CHECK(!password->empty());
  CHECK(IsCredentialText(*password));
}

}  // namespace
}  // namespace pando::cli

FUZZ(bytes) {
  const absl::StatusOr<std::string> text = pando::base::DecodeText(bytes);
  if (!text.ok()) return;
  pando::cli::FuzzTransaction(*text);
  pando::cli::FuzzCredentials(*text);
  pando::cli::FuzzPassword(*text);
}
