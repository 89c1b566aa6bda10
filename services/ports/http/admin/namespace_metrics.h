// The metrics of namespaces. Their label is `path`, because Kubernetes has taken `namespace`.
#ifndef PANDO_ADMIN_NAMESPACE_METRICS_H_
#define PANDO_ADMIN_NAMESPACE_METRICS_H_

#include <cstddef>
#include <span>

#include "admin/exposition.h"
#include "model/inspection.h"

namespace pando::admin {

inline constexpr size_t kLabelledNamespacesMax = 100;

// The first kLabelledNamespacesMax of `namespaces`, which are in the order of their paths, have
// series of their own, and the rest is summed up as "other". A choice by usage would change from
// scrape to scrape, and break every rate. Only the shares of limits are chosen by size, among all
// namespaces, so that none reaches a limit without an alert.
void CollectNamespaces(std::span<const model::NamespaceGauges> namespaces, Exposition* out);

}  // namespace pando::admin

#endif  // PANDO_ADMIN_NAMESPACE_METRICS_H_
