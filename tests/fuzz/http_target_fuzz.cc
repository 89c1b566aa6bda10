// Fuzzes the URLs of the console's requests. What it accepts is UTF-8, and a path that it puts into
// a URL comes back as it was.
#include "base/utf8.h"
#include "cli/console/target.h"
#include "cli/http/reader.h"
#include "fuzz.h"

FUZZ(bytes) {
  // The same bytes are also read as whole requests.
  pando::cli::http::Reader reader(bytes);
  const auto ignore = [](const auto&) { return absl::OkStatus(); };
  while (reader.ReadRequest(ignore, ignore).ok()) {
  }

  namespace console = pando::cli::console;
  const auto target = console::ParseTarget(bytes);
  if (!target.ok()) return;
  CHECK(pando::base::IsUtf8(target->path));
  for (const auto& [name, value] : target->query) {
    CHECK(pando::base::IsUtf8(name));
    CHECK(pando::base::IsUtf8(value));
  }
  const auto again = console::ParseTarget(console::EncodePath(target->path));
  CHECK(again.ok());
  CHECK(again->path == target->path);
  CHECK(again->query.empty());
}
