#include "server/flag.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/quantity.h"
#include "base/text.h"
#include "migration/zoo_config.h"

namespace pando::server {

absl::Status InvalidValue(std::string_view text, std::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat(base::Quoted(text), ": ", base::View(why)));
}

absl::Status SetBytes(std::string_view text, uint64_t low, uint64_t high, uint64_t* to) {
  const absl::StatusOr<uint64_t> bytes = base::ParseBytes(text);
  if (!bytes.ok()) return bytes.status();
  if (*bytes < low || *bytes > high) {
    return InvalidValue(
        text, absl::StrCat("must be ", base::FormatBytes(low), " to ", base::FormatBytes(high)));
  }
  *to = *bytes;
  return absl::OkStatus();
}

absl::Status SetDuration(std::string_view text, base::Duration low, base::Duration high,
                         base::Duration* to) {
  const absl::StatusOr<base::Duration> duration = base::ParseDuration(text);
  if (!duration.ok()) return duration.status();
  if (*duration < low || *duration > high) {
    return InvalidValue(text, absl::StrCat("must be ", base::FormatDuration(low), " to ",
                                           base::FormatDuration(high)));
  }
  *to = *duration;
  return absl::OkStatus();
}

absl::Status SetCount(std::string_view text, uint64_t low, uint64_t high, uint64_t* to) {
  const absl::StatusOr<uint64_t> count = base::ParseCount(text);
  if (!count.ok()) return count.status();
  if (*count < low || *count > high) {
    return InvalidValue(text, absl::StrCat("must be ", low, " to ", high));
  }
  *to = *count;
  return absl::OkStatus();
}

absl::Status SetFile(std::string_view text, std::string* to) {
  if (std::any_of(text.begin(), text.end(), absl::ascii_iscntrl)) {
    return InvalidValue(text, "a path must not contain control characters");
  }
  *to = text;
  return absl::OkStatus();
}

absl::Status SetSwitch(std::string_view text, bool* to) {
  *to = text == "on";
  return *to || text == "off" ? absl::OkStatus() : InvalidValue(text, "must be on or off");
}

absl::Status SetPassword(std::string_view source, const char* zoo_key, std::string* to) {
  const migration::Surroundings here = migration::ThisProcess();
  const std::string place(source.substr(source.find(':') + 1));
  if (source.starts_with("file:")) {
    const absl::StatusOr<std::string> text = here.read_text(place);
    if (!text.ok()) return text.status();
    const std::vector<base::Line> lines = base::NonBlankLines(*text);
    if (!lines.empty()) *to = lines.front().text;
  } else if (source.starts_with("env:")) {
    *to = here.variable(place).value_or("");
  } else if (source.starts_with("zookeeper:")) {
    const auto config = migration::ZooConfig::ReadProperties(place, here);
    if (!config.ok()) return config.status();
    if (const migration::Property* const password = config->Find(zoo_key)) *to = password->value;
  } else {
    return absl::InvalidArgumentError(
        "must say where the password is: file:PATH, env:NAME or zookeeper:PATH");
  }
  return to->empty() ? InvalidValue(source, "there is no password in it") : absl::OkStatus();
}

absl::Status CheckList(std::string_view text) {
  const std::vector<std::string_view> items = base::SplitList(text);
  if (!items.empty() && std::find(items.begin(), items.end(), "") == items.end()) {
    return absl::OkStatus();
  }
  return InvalidValue(text, "the list has an empty item");
}

}  // namespace pando::server
