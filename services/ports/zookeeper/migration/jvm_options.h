// The system properties with which ZooKeeper's scripts would start its JVM. They come from the
// environment, and from the files environment, zookeeper-env.sh and java.env beside zoo.cfg.
//
// Those files are shell scripts, which are never run. Their assignments are read, with quotes and
// variables; any other command is reported.
#ifndef PANDO_MIGRATION_JVM_OPTIONS_H_
#define PANDO_MIGRATION_JVM_OPTIONS_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "migration/properties.h"
#include "migration/surroundings.h"

namespace pando::migration {

struct JvmOptions {
  // With the keys that they would have in zoo.cfg; of a repeated key, the last one counts. An
  // option -javaagent has the key "javaagent".
  std::vector<Property> properties;
  // For each file that was not fully understood: its name as the key, and the first such line as
  // the origin.
  std::vector<Property> unread;
};

// Whether ZooKeeper ignores the key in zoo.cfg, as it does jute.maxbuffer.
bool IsOnlyReadFromJvm(std::string_view key);

// `folder` is that of zoo.cfg. INVALID_ARGUMENT: one of the files exists, but cannot be read.
absl::StatusOr<JvmOptions> ReadJvmOptions(const std::string& folder, const Surroundings& here);

}  // namespace pando::migration

#endif  // PANDO_MIGRATION_JVM_OPTIONS_H_
