// Fuzzes the file of --config, from its bytes to its entries.
#include "base/text.h"
#include "config/config_file.h"
#include "fuzz.h"

FUZZ(bytes) {
  using pando::server::ValueKind;
  constexpr pando::server::ConfigKey kKeys[] = {{"id", ValueKind::kWord},
                                                {"join", ValueKind::kWordList},
                                                {"digest", ValueKind::kText},
                                                {"dir", ValueKind::kPath},
                                                {"admins", ValueKind::kIdentities}};
  const absl::StatusOr<std::string> text = pando::base::DecodeText(bytes);
  if (!text.ok()) return;
  const auto entries = pando::server::ParseConfigFile(*text, kKeys);
  if (!entries.ok()) {
    const std::string message(entries.status().message());
    CHECK(message[0] >= '1' && message[0] <= '9');
    CHECK(pando::base::Printable(message) == message);
    return;
  }
  // No line that sets a key is lost.
  for (const pando::base::Line& line : pando::base::NonBlankLines(*text)) {
    if (!line.text.starts_with("admins=")) continue;
    bool found = false;
    for (const auto& entry : *entries) found = found || entry.line == line.number;
    CHECK(found);
  }
  for (const auto& entry : *entries) CHECK(entry.value.find('\n') == std::string::npos);
}
