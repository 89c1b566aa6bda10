// Reads PEM texts as people save them. gRPC reports an unusable one only as a failed connection.
#ifndef PANDO_CLIENTS_CPP_SRC_PEM_H_
#define PANDO_CLIENTS_CPP_SRC_PEM_H_

#include <string>

#include "pando/client/options.h"

namespace pando::client {

// What the errors call the texts of a Tls.
struct PemNames {
  std::string ca = "tls ca";
  std::string certificate = "tls certificate";
  std::string key = "tls key";
  bool are_files = false;  // the names are the paths from which the texts were read
};

// Removes byte order marks, indentation and blank lines from the texts, and makes their lines end
// with LF. Returns "" if they can be used, else what is wrong.
std::string PrepareTls(Tls* tls, const PemNames& names = {});

// Returns a sentence with the date if this machine's clock says that the client's certificate has
// expired or is not valid yet, and otherwise "". Always "" if gRPC does not use OpenSSL.
std::string CheckValidity(const std::string& certificate);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_PEM_H_
