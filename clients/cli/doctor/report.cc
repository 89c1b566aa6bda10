#include "cli/doctor/report.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "cli/process/exit_code.h"

namespace pando::cli::doctor {
namespace {

constexpr size_t kLabelColumns = 13;
constexpr size_t kLineColumns = 100;

const char* SeverityName(Severity severity) {
  if (severity == Severity::kCritical) return "critical";
  return severity == Severity::kWarning ? "warning" : "note";
}

size_t CountOf(const Report& report, Severity severity) {
  return static_cast<size_t>(
      std::count_if(report.findings.begin(), report.findings.end(),
                    [&](const Finding& finding) { return finding.severity == severity; }));
}

bool IsIncomplete(const Report& report) {
  return std::any_of(report.unchecked.begin(), report.unchecked.end(),
                     [](const Unchecked& gap) { return gap.affects_status; });
}

const char* StatusName(const Report& report) {
  if (CountOf(report, Severity::kCritical) > 0) return "critical";
  if (CountOf(report, Severity::kWarning) > 0) return "warning";
  return IsIncomplete(report) ? "incomplete" : "ok";
}

std::string Subject(const std::vector<int64_t>& servers) {
  if (servers.empty()) return "";
  return absl::StrCat(servers.size() == 1 ? "server " : "servers ", absl::StrJoin(servers, ", "),
                      ": ");
}

// Returns `text` in lines of kLineColumns, indented, with `label` before the first.
std::string Paragraph(const std::string& label, const std::string& text) {
  std::string lines;
  std::string line = label;
  line.resize(kLabelColumns - 1, ' ');
  const std::vector<std::string> words = absl::StrSplit(base::Printable(text), ' ');
  for (const std::string& word : words) {
    if (line.size() >= kLabelColumns && line.size() + 1 + word.size() > kLineColumns) {
      absl::StrAppend(&lines, line, "\n");
      line.assign(kLabelColumns - 1, ' ');
    }
    absl::StrAppend(&line, " ", word);
  }
  return absl::StrCat(lines, line, "\n");
}

std::string ForPeople(const Report& report) {
  std::string text =
      absl::StrCat("cluster ", ClusterIdText(report.cluster), ": ", StatusName(report), "\n");
  for (const Finding& finding : report.findings) {
    absl::StrAppend(&text, "\n",
                    Paragraph(absl::AsciiStrToUpper(SeverityName(finding.severity)),
                              Subject(finding.servers) + finding.problem),
                    Paragraph("  to do", finding.advice));
  }
  for (const Unchecked& gap : report.unchecked) {
    absl::StrAppend(
        &text, "\n",
        Paragraph("NOT CHECKED", Subject(gap.servers) + absl::StrJoin(gap.checks, ", ")),
        Paragraph("  because", gap.reason), Paragraph("  to do", gap.advice));
  }
  if (!report.passed.empty()) {
    absl::StrAppend(&text, "\n", Paragraph("PASSED", absl::StrJoin(report.passed, ", ")));
  }
  for (const Listing& listing : report.listings) {
    absl::StrAppend(
        &text, "\n", listing.title,
        listing.table.empty() ? ": none\n" : ":\n" + listing.table.Render(Format::kTable));
  }
  return text;
}

std::string ForShells(const Report& report) {
  std::string text;
  const auto add = [&](const char* severity, const std::string& code,
                       const std::vector<int64_t>& servers, const std::string& problem,
                       const std::string& advice) {
    absl::StrAppend(&text, severity, "\t", code, "\t", absl::StrJoin(servers, ","), "\t",
                    base::Printable(problem), "\t", base::Printable(advice), "\n");
  };
  for (const Finding& one : report.findings) {
    add(SeverityName(one.severity), one.code, one.servers, one.problem, one.advice);
  }
  for (const Unchecked& gap : report.unchecked) {
    add("unchecked", absl::StrJoin(gap.checks, ","), gap.servers, gap.reason, gap.advice);
  }
  return text;
}

std::string ForPrograms(const Report& report) {
  Json findings = Json::array();
  for (const Finding& finding : report.findings) {
    findings.push_back({{"severity", SeverityName(finding.severity)},
                        {"check", finding.check},
                        {"code", finding.code},
                        {"servers", finding.servers},
                        {"problem", finding.problem},
                        {"advice", finding.advice}});
  }
  Json unchecked = Json::array();
  for (const Unchecked& gap : report.unchecked) {
    unchecked.push_back({{"checks", gap.checks},
                         {"servers", gap.servers},
                         {"reason", gap.reason},
                         {"advice", gap.advice}});
  }
  Json all = {{"cluster_id", ClusterIdText(report.cluster)},
              {"status", StatusName(report)},
              {"findings", std::move(findings)},
              {"unchecked", std::move(unchecked)},
              {"passed", report.passed}};
  for (const Listing& listing : report.listings) all[listing.key] = listing.rows;
  return Line(all) + "\n";
}

}  // namespace

void Report::Add(Finding finding) {
  for (Finding& known : findings) {
    if (known.severity != finding.severity || known.code != finding.code ||
        known.problem != finding.problem || known.advice != finding.advice) {
      continue;
    }
    known.servers.insert(known.servers.end(), finding.servers.begin(), finding.servers.end());
    return;
  }
  const auto milder = std::find_if(findings.begin(), findings.end(), [&](const Finding& known) {
    return known.severity > finding.severity;
  });
  findings.insert(milder, std::move(finding));
}

std::string ReportText(const Report& report, Format format) {
  if (format == Format::kJson) return ForPrograms(report);
  return format == Format::kRaw ? ForShells(report) : ForPeople(report);
}

absl::Status Verdict(const Report& report) {
  const size_t critical = CountOf(report, Severity::kCritical);
  const size_t warnings = CountOf(report, Severity::kWarning);
  if (critical + warnings > 0) {
    return StatusWithExitCode(
        critical > 0 ? kExitCritical : kExitWarning,
        absl::StrCat("found ", critical, critical == 1 ? " critical problem" : " critical problems",
                     " and ", warnings, warnings == 1 ? " warning" : " warnings"));
  }
  if (!IsIncomplete(report)) return absl::OkStatus();
  return StatusWithExitCode(kExitIncomplete, "found no problem, but could not check everything");
}

}  // namespace pando::cli::doctor
