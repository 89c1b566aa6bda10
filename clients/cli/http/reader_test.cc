#include "cli/http/reader.h"

#include <string>

#include "gtest/gtest.h"

namespace pando::cli::http {
namespace {

constexpr char kChunked[] = "PUT /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";

// Returns the target or status and the body of each message, and then the code of the error.
std::string Transcript(Reader reader, bool requests = true) {
  std::string text;
  const auto on_head = [&](const Head& head) {
    text += (requests ? head.target : std::to_string(head.status)) + " ";
    return absl::OkStatus();
  };
  const auto on_body = [&](std::string_view part) {
    text += part;
    return absl::OkStatus();
  };
  for (;;) {
    const absl::Status read =
        requests ? reader.ReadRequest(on_head, on_body) : reader.ReadResponse(on_head, on_body);
    if (!read.ok()) return text + absl::StatusCodeToString(read.code());
    text += ";";
  }
}

TEST(HttpReader, ReadsPipelinedRequestsInAnyPieces) {
  const std::string input =
      std::string(kChunked) +
      "2\r\nab\r\n1;x=y\r\nc\r\n0\r\nA: b\r\n\r\n"
      "PUT /%00é HTTP/1.1\r\nContent-Length: 1\r\n\r\nd\r\nGET /c HTTP/1.0\r\n\r\n";
  const std::string expected = "/a abc;/%00é d;/c ;UNAVAILABLE";
  EXPECT_EQ(Transcript(Reader(input)), expected);
  size_t at = 0;
  const auto bytewise = [&](std::span<char> to) { return input.copy(to.data(), 1, at++); };
  EXPECT_EQ(Transcript(Reader(bytewise)), expected);
}

TEST(HttpReader, RefusesABodyOfUncertainLength) {
  for (const std::string headers : {"Content-Length: 1\r\nContent-Length: 2", "Content-Length: -1",
                                    "Content-Length: 1\r\nTransfer-Encoding: chunked",
                                    "Transfer-Encoding: chunked\r\nContent-Length: 1",
                                    "Transfer-Encoding: gzip", "Content-Length : 1"}) {
    EXPECT_EQ(Transcript(Reader("PUT /a HTTP/1.1\r\n" + headers + "\r\n\r\nx")), "INVALID_ARGUMENT")
        << headers;
  }
  EXPECT_EQ(Transcript(Reader("PUT /a HTTP/1.1\r\nContent-Length: 2\r\n\r\nx")),
            "/a xINVALID_ARGUMENT");
}

TEST(HttpReader, LimitsHeadsAndTrailers) {
  std::string head = "GET /a HTTP/1.1";
  for (int i = 0; i < kHeadersMax; ++i) head += "\r\nA: b";
  EXPECT_EQ(Transcript(Reader(head + "\r\nA: b\r\n\r\n")), "OUT_OF_RANGE");
  head.resize(kHeadBytesMax - 4, 'b');
  EXPECT_EQ(Transcript(Reader(head + "\r\n\r\n")), "/a ;UNAVAILABLE");
  EXPECT_EQ(Transcript(Reader(head + "b\r\n\r\n")), "OUT_OF_RANGE");
  for (const std::string start : {"1;", "0\r\nA: "}) {
    EXPECT_EQ(Transcript(Reader(kChunked + start + std::string(kHeadBytesMax, 'b'))),
              "/a OUT_OF_RANGE");
  }
}

TEST(HttpReader, AResponseMayEndWithItsConnection) {
  EXPECT_EQ(Transcript(Reader("HTTP/1.1 503 Busy\r\n\r\n{}"), false), "503 {};UNAVAILABLE");
  EXPECT_EQ(Transcript(Reader("HTTP/1.\r\n\r\n"), false), "INVALID_ARGUMENT");
  EXPECT_EQ(Transcript(Reader(""), false), "UNAVAILABLE");
}

}  // namespace
}  // namespace pando::cli::http
