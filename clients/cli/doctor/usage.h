// What uses the ensemble: namespaces near their limits, the largest subtrees and the busiest
// sessions. Each function adds its result to the report, or else why there is none.
#ifndef PANDO_CLIENTS_CLI_DOCTOR_USAGE_H_
#define PANDO_CLIENTS_CLI_DOCTOR_USAGE_H_

#include <cstddef>

#include "cli/connection/connection.h"
#include "cli/doctor/examination.h"
#include "cli/doctor/report.h"

namespace pando::cli::doctor {

inline constexpr char kNamespacesCheck[] = "namespaces";
inline constexpr char kSubtreesCheck[] = "subtrees";
inline constexpr char kSessionsCheck[] = "sessions";

void CheckNamespaces(Connection* connection, const Examination& examination, Report* report);

// Lists the `count` subtrees with most nodes, and those with most data. Walks the whole tree
// without its data, in bounded memory. Warns of nodes and lists that near what clients can read.
void ListSubtrees(Connection* connection, const Examination& examination, size_t count,
                  Report* report);

// Lists the `count` sessions with most requests on all members within a second, and the
// heaviest clients and paths of the last minutes.
void ListSessions(Connection* connection, const Examination& examination, size_t count,
                  Report* report);

}  // namespace pando::cli::doctor

#endif  // PANDO_CLIENTS_CLI_DOCTOR_USAGE_H_
