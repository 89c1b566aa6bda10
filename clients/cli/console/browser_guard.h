// Keeps other sites from using the console through the browser of somebody who can reach it.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_BROWSER_GUARD_H_
#define PANDO_CLIENTS_CLI_CONSOLE_BROWSER_GUARD_H_

#include <optional>
#include <string>
#include <vector>

#include "cli/console/http.h"

namespace pando::cli::console {

// Refuses a request unless its Host is an IP address, localhost or one of `names`. Any other name
// may belong to a site that has pointed it at the console (DNS rebinding).
std::optional<Response> RefuseUnknownHost(const Request& request,
                                          const std::vector<std::string>& names);

// Refuses a request unless its Host is literally `host`, with its port. Another user can serve a
// page as localhost from another address. To other spellings of the address, such as 0.0.0.0,
// browsers send no Sec-Fetch-Site. The refusal points to `url`.
std::optional<Response> RefuseOtherHost(const Request& request, const std::string& host,
                                        const std::string& url);

// Refuses a request that a browser makes for a page that is not the console's. Without `https`, the
// page's scheme is not checked, because a proxy may have removed TLS.
std::optional<Response> RefuseOtherSite(const Request& request, bool https);

// Adds the headers that restrict what a browser does with a response. Only the files of the page
// may load anything, and only from the console.
void Confine(bool is_page, Response* response);

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_BROWSER_GUARD_H_
