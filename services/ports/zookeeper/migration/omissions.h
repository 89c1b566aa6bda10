// Why a key of zoo.cfg has no counterpart in the configuration of pandod.
#ifndef PANDO_MIGRATION_OMISSIONS_H_
#define PANDO_MIGRATION_OMISSIONS_H_

#include <string>
#include <string_view>

namespace pando::migration {

struct Omitted {
  std::string why;
  bool noticeable = false;  // by a client, a probe or a monitor
  std::string remedy = {};  // as in Difference
};

// For any key that the conversion has not used, known or not. An unknown key counts as noticeable
// if it seems to be about authentication or TLS.
Omitted WhyOmitted(std::string_view key, std::string_view value);

}  // namespace pando::migration

#endif  // PANDO_MIGRATION_OMISSIONS_H_
