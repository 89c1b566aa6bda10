// Checks and splits the text that programs pass, and that people write into files of credentials.
#ifndef PANDO_CLIENTS_CPP_SRC_TEXT_H_
#define PANDO_CLIENTS_CPP_SRC_TEXT_H_

#include <string>
#include <string_view>
#include <vector>

namespace pando::client {

bool IsUtf8(const std::string& text);
// Returns "" if the contents of a file are UTF-8 text, or else what is wrong.
std::string CheckFileText(const std::string& bytes);
bool HasControlCharacter(const std::string& text);

// Also removes byte order marks, and the invisible blanks that come with text from a web page.
std::string WithoutBlanks(std::string_view text);

// Returns all lines, without the blanks around each. A line ends with LF, CRLF or CR.
std::vector<std::string> TrimmedLines(const std::string& text);

// Returns "" if `text` is SCHEME:CREDENTIAL, or else what is wrong. It never quotes the text, which
// may hold a password.
std::string CheckIdentityText(const std::string& text);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_TEXT_H_
