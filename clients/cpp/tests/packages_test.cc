// Runs programs that were built with the installed package: the quickstart of README.md, and
// examples/cpp. PANDO_QUICKSTART and PANDO_EXAMPLES name them. The programs of README.md are also
// built beside this test.
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "scratch_folder.h"
#include "world.h"

namespace pando::client {
namespace {

using testing::HasSubstr;

class Packages : public World {
 protected:
  void SetUp() override {
    World::SetUp();
    setenv("PANDO_ENDPOINTS", absl::StrJoin(endpoints(), ",").c_str(), /*overwrite=*/1);
  }
};

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  EXPECT_NE(value, nullptr) << name;
  return value == nullptr ? "" : value;
}

std::string Text(const std::string& file) {
  std::stringstream text;
  text << std::ifstream(file).rdbuf();
  return text.str();
}

// Runs the command, which must succeed, and returns its output.
std::string Output(const std::string& command) {
  FILE* const pipe = popen(command.c_str(), "r");
  std::string output;
  for (int c = std::fgetc(pipe); c != EOF; c = std::fgetc(pipe)) output += static_cast<char>(c);
  EXPECT_EQ(pclose(pipe), 0) << output;
  return output;
}

TEST_F(Packages, Quickstart) {
  const std::string cpp = clients_dir + "/cpp";
  const std::string readme = Text(cpp + "/README.md");
  for (const char* file : {"quickstart.cc", "CMakeLists.txt"}) {
    EXPECT_THAT(readme, HasSubstr("\n" + Text(cpp + "/quickstart/" + file) + "```"));
  }
  EXPECT_EQ(Output(Variable("PANDO_QUICKSTART") + " " + absl::StrJoin(endpoints(), " ")),
            "/color green\n");
}

TEST_F(Packages, EachProgramOfTheReadmeRuns) {
  const std::vector<std::string> parts =
      absl::StrSplit(Text(clients_dir + "/cpp/README.md"), "```cpp");
  ASSERT_EQ(parts.size() - 1, 3U) << "this test must run each program of the README";
  const std::string program =
      std::filesystem::canonical("/proc/self/exe").parent_path() / "readme_";
  const std::string empty_server = AskEndpoint("stranger");
  EXPECT_EQ(Output(program + "1 " + empty_server), "/color green\n");
  EXPECT_EQ(Output(program + "2 " + empty_server),
            "the backup is running\n10.0.0.1:80 leads\nann: 10.0.0.1:80\n");

  const nlohmann::json server = Ask("tls");
  ScratchFolder folder;
  folder.Write("ca.crt", server.at("ca"));
  folder.Write("client.crt", server.at("certificate"));
  folder.Write("client.key", server.at("key"));
  folder.Write("pando.auth", "digest:ann:secret\n");
  const std::string command = absl::StrCat("cd ", folder.PathOf(""), " && ", program, "3 ",
                                           server.at("endpoint").get<std::string>(), " >output");
  FILE* const input = popen(command.c_str(), "w");
  EXPECT_TRUE(Eventually([&] { return Text(folder.PathOf("output")).starts_with("working\n"); }));
  EXPECT_EQ(pclose(input), 0);
}

TEST_F(Packages, Examples) {
  Output(clients_dir + "/../examples/check cpp " + Variable("PANDO_EXAMPLES") + "/{}");
}

}  // namespace
}  // namespace pando::client
