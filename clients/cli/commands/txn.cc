#include "cli/txn/txn.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/read_file.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/take_back.h"
#include "cli/copy/undo_limit.h"
#include "cli/files/text_file.h"
#include "model/limits.h"

namespace pando::cli {
namespace {

// The result of an operation.
struct OperationOutcome {
  Json json;
  std::string cell;  // for a table
};

OperationOutcome DescribeResult(const v1::TransactOperation& operation,
                                const v1::TransactResult& result) {
  switch (result.result_case()) {
    case v1::TransactResult::kCreate:
      return {{{"operation", "create"},
               {"path", result.create().path()},
               {"stat", StatJson(result.create().stat())}},
              "created"};
    case v1::TransactResult::kSet:
      return {{{"operation", "set"},
               {"path", operation.set().path()},
               {"stat", StatJson(result.set().stat())}},
              absl::StrCat("version ", result.set().stat().version())};
    case v1::TransactResult::kDelete:
      return {{{"operation", "rm"},
               {"path", operation.delete_().path()},
               {"removed_count", result.delete_().removed_count()}},
              absl::StrCat("removed ", result.delete_().removed_count())};
    case v1::TransactResult::kGet: {
      Json json = {{"operation", "get"}, {"path", operation.get().path()}};
      PutData(&json, DataOf(result.get()));
      json["stat"] = StatJson(result.get().stat());
      return {std::move(json), Preview(DataOf(result.get()))};
    }
    default:
      return {{{"operation", "check"}, {"path", operation.check().path()}}, "holds"};
  }
}

absl::StatusOr<TransactionFile> ReadTransaction(const std::string& file) {
  const absl::StatusOr<std::string> text = ReadUserText(file, model::kCommandBytesHardMax);
  if (!text.ok()) return text.status();
  absl::StatusOr<TransactionFile> parsed = ParseTransaction(*text);
  if (!parsed.ok()) return base::Annotate(parsed.status(), base::FileDisplayName(file));
  return parsed;
}

// Adds the file and the line of the operation that the server has refused, if there is one.
absl::Status WithLine(const absl::Status& failure, const ServerError& refusal,
                      const std::string& file, const TransactionFile& parsed) {
  const std::vector<size_t>& lines =
      refusal.Metadata("branch") == "else" ? parsed.else_lines : parsed.then_lines;
  size_t index = 0;
  if (!absl::SimpleAtoi(refusal.Metadata("failed_operation"), &index) || index >= lines.size()) {
    return failure;
  }
  return base::Annotate(failure,
                        absl::StrCat(base::FileDisplayName(file), ": line ", lines[index]));
}

struct TxnArguments {
  std::string file;
  subtree::OnLoss on_loss = subtree::OnLoss::kRefuse;
};

absl::Status Txn(const Globals& globals, const TxnArguments& arguments) {
  const std::string& file = arguments.file;
  const absl::StatusOr<TransactionFile> parsed = ReadTransaction(file);
  if (!parsed.ok()) return parsed.status();
  const v1::TransactRequest request = ToRequest(*parsed);
  Connection connection = globals.Connect();
  if (arguments.on_loss != subtree::OnLoss::kIgnore)
    PANDO_RETURN_IF_ERROR(CheckCanBeUndone(&connection, request));
  v1::TransactResponse response;
  const absl::Status status =
      connection.Call(CallKind::kWrite, &v1::TreeService::Stub::Transact, request, &response);
  if (!status.ok()) return WithLine(status, connection.refusal(), file, *parsed);

  const auto& operations =
      response.compared_true() ? request.then_operations() : request.else_operations();
  if (operations.size() != response.results_size()) {
    return absl::InternalError("the server did not answer each operation");
  }
  const absl::Status outcome =
      response.compared_true() || !operations.empty()
          ? absl::OkStatus()
          : absl::FailedPreconditionError(
                "a compare is false, and there is no else branch, so nothing was done");
  const Format format = globals.FormatOr(Format::kTable);
  Json results = Json::array();
  Table table({{"OPERATION"}, {"PATH"}, {"RESULT"}});
  for (int i = 0; i < operations.size(); ++i) {
    auto [json, cell] = DescribeResult(operations[i], response.results(i));
    table.Add({json["operation"], json["path"], cell});
    results.push_back(std::move(json));
  }
  if (format == Format::kJson) {
    Print(Line({{"compared_true", response.compared_true()},
                {"revision", response.header().revision()},
                {"results", std::move(results)}}) +
          "\n");
    return outcome;
  }
  if (format == Format::kTable && outcome.ok()) {
    Print(absl::StrCat("ran ", response.compared_true() ? "then" : "else", "\n"));
  }
  if (!table.empty()) Print(table.Render(format));
  return outcome;
}

}  // namespace

void AddTxn(CommandLine* line) {
  const auto [command, arguments] = AddCommand(
      line, &line->app, "txn", "Run a transaction, which is applied completely or not at all", Txn);
  line->inputs.AddFile(command
                           ->add_option("FILE", arguments->file,
                                        "File with the transaction; - reads the standard input")
                           ->required());
  AddNoUndo(command, &arguments->on_loss);
  command->footer(kTransactionFormat);
}

}  // namespace pando::cli
