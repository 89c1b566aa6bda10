// These functions set and restore the watches of one connection.
//
// A watch is set when the read that asked for it is answered, which happens between the changes
// that the reply shows and those that it does not (feed.h). The first event is therefore that of
// the first change after the reply.
#ifndef PANDO_ZOOKEEPER_CONNECTION_WATCHES_H_
#define PANDO_ZOOKEEPER_CONNECTION_WATCHES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "zookeeper/connection_context.h"
#include "zookeeper/translate.h"

namespace pando::zookeeper {

// Adds the query that checks an addWatch against its namespace's limit of sessions.
void EnterNamespaceOfWatch(ConnectionContext& ctx, PendingRequest* pending,
                           std::vector<CoreRequest>* core_requests);
// These two return why no watch is set, as NamespaceWatches::Add does.
model::Reason AddWatch(ConnectionContext& ctx, const PendingRequest& pending,
                       jute::ErrorCode* error);
model::Reason SetReadWatch(ConnectionContext& ctx, jute::Opcode type, const std::string& path,
                           const model::Reply& reply);
// Returns false if there are too many watches to restore.
bool RestoreWatches(ConnectionContext& ctx, const PendingRequest& pending,
                    const model::Reply& reply);

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_CONNECTION_WATCHES_H_
