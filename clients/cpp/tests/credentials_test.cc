// Certificates and passwords that change while a program runs.
#include "pando/client/credentials.h"

#include <grpcpp/support/client_interceptor.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "log_lines.h"
#include "pando/client/discovery.h"
#include "pando/client/internal/credentials_loader.h"
#include "pando/client/lock.h"
#include "pando/client/registration.h"
#include "scratch_folder.h"
#include "world.h"

namespace pando::client {
namespace {

using testing::ContainsRegex;
using testing::ElementsAre;
using testing::HasSubstr;

using Identities = absl::StatusOr<std::vector<std::string>>;

constexpr char kExpired[] = "the client certificate has expired: it was valid until 2[0-9-]{9} ";

// Makes the server deny Unlock and Resign as it does after a change of the password, by adding an
// identity that it refuses.
struct ReleaseSpoiler : grpc::experimental::ClientInterceptorFactoryInterface {
  grpc::experimental::Interceptor* CreateClientInterceptor(
      grpc::experimental::ClientRpcInfo* rpc) override {
    const bool is_release =
        absl::EndsWith(rpc->method(), "/Unlock") || absl::EndsWith(rpc->method(), "/Resign");
    if (is_release && is_on) {
      rpc->client_context()->AddMetadata("pando-auth", "unknown:scheme");
      ++spoiled_count;
    }
    return nullptr;
  }

  std::atomic<bool> is_on = true;
  std::atomic<int> spoiled_count = 0;
};

class Renewal : public World {
 protected:
  static LoadTls FilesOf(const nlohmann::json& server) {
    return TlsFromFiles(server.at("ca_file"), server.at("certificate_file"), server.at("key_file"));
  }

  // Returns the message of the error of Connect, which must have this reason.
  static std::string Refusal(const Options& options, Reason reason) {
    const auto session = Session::Connect(options);
    EXPECT_THAT(session, FailedWith(reason));
    return session.status().ToString();
  }

  LogLines log_;
  ScratchFolder folder_;
};

TEST_F(Renewal, CertificateRenewed) {
  const nlohmann::json server = Ask("renewable");
  const std::string endpoint = server.at("endpoint");
  Ask("renew " + endpoint + " 4");
  const Clock::time_point expiry = Clock::now() + seconds(5);
  const auto session = Connect({.endpoints = {endpoint},
                                .session_timeout = seconds(30),
                                .log = log_.Sink(),
                                .load_tls = FilesOf(server)});
  ASSERT_NE(session, nullptr);
  const auto lock = Must(session->Lock("/lock"));
  const std::string old_key = FilesOf(server)()->key;
  Ask("renew " + endpoint + " 9999");
  std::this_thread::sleep_until(expiry);

  // The renewal is half written at first: the new certificate lies beside the old key.
  const std::string key_file = server.at("key_file");
  std::filesystem::rename(key_file, key_file + ".new");
  std::filesystem::create_symlink(folder_.Write("old.key", old_key), key_file);
  Ask("restart " + endpoint);
  EXPECT_TRUE(Eventually([&] { return log_.Count("client.key: it is not the key of") == 1; }));
  std::filesystem::rename(key_file + ".new", key_file);
  Must(session->Put("/color", "green"));
  EXPECT_TRUE(lock->is_held());
}

TEST_F(Renewal, SuccessorOpensOnceAnExpiredCertificateIsRenewed) {
  const nlohmann::json server = Ask("renewable");
  const std::string endpoint = server.at("endpoint");
  Options options = Hasty(endpoint);
  options.log = log_.Sink();
  options.load_tls = [files = FilesOf(server)] { return files(); };
  const auto session = Connect(options);
  const auto registration = Must(session->Register("/web/ann"));
  Ask("renew " + endpoint + " -1");
  Ask("restart " + endpoint);
  for (const std::string event : {"LOST: .*", "cannot open a new session: .*"}) {
    EXPECT_TRUE(Eventually([&] { return log_.Count(event + kExpired) > 0; })) << event;
  }
  EXPECT_FALSE(registration->is_registered());
  Ask("renew " + endpoint + " 9999");
  EXPECT_TRUE(Eventually([&] { return registration->is_registered(); }));
}

TEST_F(Renewal, PasswordRenewed) {
  const std::string shop = Create(Connect().get(), "shop");
  Ask("enclose " + shop);
  Ask("grant " + shop + " ann:one");
  const auto loads_count = std::make_shared<std::atomic<int>>();
  const LoadIdentities file = IdentitiesFromFile(folder_.Write("auth", "digest:ann:one\n"));
  const auto session = Connect({.endpoints = First(Leader()), .load_identities = [=] {
                                  ++*loads_count;
                                  return file();
                                }});
  const auto events = session->Events();
  const auto registration = Must(session->Register(shop + "/ann"));
  const auto members = Must(session->Discover(shop));
  const int64_t created = Must(session->Get(shop + "/ann")).stat().create_revision();
  const auto holder = Connect();
  auto held = Must(holder->Lock(root_ + "/lock"));
  auto waiting = std::async(std::launch::async, [&] { return session->Lock(root_ + "/lock"); });
  EXPECT_TRUE(Eventually([&] { return Must(holder->Children(root_ + "/lock")).size() == 2; }));
  EXPECT_EQ(*loads_count, 1);

  Ask("grant " + shop + " ann:two");
  folder_.Write("auth", "digest:ann:two\n");
  Ask("revoke " + shop + " ann:one");
  EXPECT_TRUE(Eventually([&] { return session->Put(shop + "/color", "green").ok(); }));
  EXPECT_TRUE(Eventually([&] {
    return registration->is_registered() && members->Members().size() == 2 && !members->is_stale();
  }));
  EXPECT_EQ(Must(session->Get(shop + "/ann")).stat().create_revision(), created);
  held = nullptr;
  Must(waiting.get());
  EXPECT_EQ(events->size(), 1U) << "CONNECTED is not the only event";

  // However many calls are denied, the identities are loaded once a second.
  Ask("revoke " + shop + " ann:two");
  const int before = *loads_count;
  const Clock::time_point began = Clock::now();
  EXPECT_TRUE(Eventually([&] { return !session->Get(shop).ok() && *loads_count >= before + 3; }));
  EXPECT_GE(Clock::now() - began, milliseconds(1900));
}

TEST_F(Renewal, RegistrationKeepsItsNodeWhileASlowCallbackRenewsThePassword) {
  const std::string shop = root_ + "/shop";
  Ask("enclose " + shop);
  Ask("grant " + shop + " ann:old");
  Ask("grant " + shop + " ann:new");
  const auto is_renewed = std::make_shared<std::atomic<bool>>(false);
  Options options{.endpoints = First(Leader()), .session_timeout = kPatience};
  options.connect_timeout = kPatience;
  options.load_identities = [is_renewed] {
    if (!*is_renewed) return std::vector<std::string>{"digest:ann:old"};
    std::this_thread::sleep_for(milliseconds(2500));  // The registration is denied again meanwhile.
    return std::vector<std::string>{"digest:ann:new"};
  };
  const auto session = Connect(options);
  const auto registration = Must(session->Register(shop + "/ann"));
  const int64_t created = Must(session->Get(shop + "/ann")).stat().create_revision();
  *is_renewed = true;
  Ask("revoke " + shop + " ann:old");
  ASSERT_TRUE(Eventually([&] { return session->Get(shop).ok() && registration->is_registered(); }));
  EXPECT_TRUE(Eventually([&] { return registration->SetData("new").ok(); }));
  EXPECT_EQ(Must(session->Get(shop + "/ann")).stat().create_revision(), created);
}

TEST_F(Renewal, RegistrationWhosePasswordIsNotRenewedRemovesItsNode) {
  const std::string shop = root_ + "/shop";
  Ask("enclose " + shop);
  Ask("grant " + shop + " ann:one");
  Ask("grant " + shop + " bob:two");
  const auto other = Connect({.endpoints = First(Leader()), .identities = {"digest:bob:two"}});
  const auto session =
      Connect({.endpoints = First(Leader()),
               .load_identities = IdentitiesFromFile(folder_.Write("auth", "digest:ann:one"))});
  const auto registration = Must(session->Register(shop + "/ann"));
  for (int i = 0; i < 2; ++i) {
    Ask("revoke " + shop + " ann:one");
    ASSERT_TRUE(Eventually([&] { return !Exists(other.get(), shop + "/ann"); }));
    Ask("grant " + shop + " ann:one");
    ASSERT_TRUE(Eventually([&] { return registration->is_registered(); }));
  }
}

TEST_F(Renewal, RegistrationReplacesANodeWhoseAclNamesTheOldPassword) {
  const std::string shop = root_ + "/shop";
  Ask("enclose " + shop);
  Ask("grant " + shop + " ann:old");
  Ask("grant " + shop + " ann:new");
  Options options{.endpoints = First(Leader())};
  options.default_acl = {"auth::cdrwa"};
  options.load_identities = IdentitiesFromFile(folder_.Write("auth", "digest:ann:old"));
  const auto session = Connect(options);
  const auto registration = Must(session->Register(shop + "/ann"));
  folder_.Write("auth", "digest:ann:new");
  Ask("revoke " + shop + " ann:old");
  const auto other = Connect({.endpoints = First(Leader()), .identities = {"digest:ann:new"}});
  EXPECT_TRUE(Eventually([&] { return other->Get(shop + "/ann").ok(); }));
  EXPECT_TRUE(Eventually([&] { return registration->is_registered(); }));
  EXPECT_TRUE(registration->SetData("new").ok());
}

TEST_F(Renewal, EachKindOfDenialLoadsTheIdentities) {
  const std::string shop = root_ + "/shop";
  Ask("enclose " + shop);
  Ask("grant " + shop + " ann:new");
  const std::vector<std::function<bool(Session*)>> calls = {
      [](Session* session) { return session->Get("/").ok(); },
      [](Session* session) { return session->Watch({WatchNode("/")}).ok(); },
      [](Session* session) { return session->Leader("/boss").ok(); }};
  for (const auto& call : calls) {
    Ask("grant " + shop + " ann:old");
    const auto session =
        Connect({.endpoints = {endpoints()[Leader() - 1] + shop},
                 .load_identities = IdentitiesFromFile(folder_.Write("auth", "digest:ann:old"))});
    const auto events = session->Events();
    folder_.Write("auth", "digest:ann:new");
    Ask("revoke " + shop + " ann:old");
    EXPECT_TRUE(Eventually([&] { return call(session.get()); }));
    EXPECT_EQ(events->size(), 1U) << "CONNECTED is not the only event";
  }
}

TEST_F(Renewal, SessionOutlivesIdentitiesThatAreRefusedAtAReconnect) {
  const std::string front = Front(1);
  const std::string file = folder_.Write("auth", "digest:ann:one");
  const auto session = Connect({.endpoints = {front}, .load_identities = IdentitiesFromFile(file)});
  const auto events = session->Events();
  folder_.Write("auth", "unknown:scheme");
  Ask("cut " + front);
  EXPECT_FALSE(Until(events.get(), SessionEvent::kReconnected, seconds(1)));
  folder_.Write("auth", "digest:ann:two");
  EXPECT_TRUE(Until(events.get(), SessionEvent::kReconnected, kPatience));
}

TEST_F(Renewal, SessionKeepsItsLinkWhileNewIdentitiesAreRefused) {
  const std::string shop = root_ + "/shop";
  Ask("enclose " + shop);
  Ask("grant " + shop + " ann:two");
  const auto session =
      Connect({.endpoints = First(Leader()),
               .session_timeout = kPatience,
               .log = log_.Sink(),
               .load_identities = IdentitiesFromFile(folder_.Write("auth", "digest:ann:one"))});
  const auto events = session->Events();
  folder_.Write("auth", "unknown:scheme");
  EXPECT_THAT(session->Get(shop), FailedWith(Reason::kPermissionDenied));
  EXPECT_TRUE(Eventually([&] { return log_.Count("refuses the new identities|SUSPENDED") > 0; }));
  ASSERT_EQ(events->size(), 1U) << "CONNECTED is not the only event";
  Must(session->Get(root_));

  folder_.Write("auth", "digest:ann:two");
  EXPECT_TRUE(Eventually([&] { return session->Get(shop).ok(); }));
  EXPECT_EQ(events->size(), 1U) << "CONNECTED is not the only event";
}

TEST_F(Renewal, DeniedReleaseIsRepeated) {
  const auto spoiler = std::make_shared<ReleaseSpoiler>();
  const auto session = Connect({.session_timeout = kPatience, .interceptors = {spoiler}});
  const auto released = Must(session->Lock(root_ + "/released"));
  const auto resigned = Must(session->Campaign(root_ + "/resigned"));
  Must(session->Lock(root_ + "/dropped"));
  EXPECT_EQ(ReasonOf(released->Release()), Reason::kUnauthenticated);
  EXPECT_EQ(ReasonOf(resigned->Resign()), Reason::kUnauthenticated);
  EXPECT_TRUE(Eventually([&] { return spoiler->spoiled_count >= 3; }));
  spoiler->is_on = false;
  for (const std::string name : {"/released", "/resigned", "/dropped"}) {
    ASSERT_TRUE(Eventually([&] { return Must(session->Children(root_ + name)).empty(); })) << name;
  }
}

TEST_F(Renewal, ClaimThatWasDeniedEntryLeavesOnlyOnce) {
  Ask("enclose " + root_ + "/shop");
  const auto spoiler = std::make_shared<ReleaseSpoiler>();
  const auto session = Connect(
      {.endpoints = First(Leader()), .session_timeout = kPatience, .interceptors = {spoiler}});
  EXPECT_THAT(session->Lock(root_ + "/shop/lock"), FailedWith(Reason::kPermissionDenied));
  EXPECT_TRUE(Eventually([&] { return spoiler->spoiled_count > 0; }));
  std::this_thread::sleep_for(seconds(2));
  EXPECT_EQ(spoiler->spoiled_count, 1);
}

TEST_F(Renewal, FilesAreUtf8) {
  const std::string marked = folder_.Write("marked", "\ufeffdigest:ann:gr\u00fcn\r\n");
  EXPECT_THAT(Must(IdentitiesFromFile(marked)()), ElementsAre("digest:ann:gr\u00fcn"));

  const std::string ca = Must(FilesOf(Ask("renewable"))()).ca;
  const std::string windows = "\ufeff" + absl::StrReplaceAll(ca, {{"\n", "\r\n"}});
  EXPECT_EQ(Must(TlsFromFiles(folder_.Write("windows", windows))()).ca, ca);

  std::string wide;
  for (const char c : ca) wide += {c, '\0'};
  for (const std::string& bytes : {wide, "\xff\xfe" + wide, "# gr\xfcn\n" + ca}) {
    const std::string file = folder_.Write("other", bytes);
    for (const absl::Status& refusal :
         {TlsFromFiles(file)().status(), IdentitiesFromFile(file)().status(),
          OptionsFromProfile(file).status()}) {
      EXPECT_THAT(refusal.ToString(), HasSubstr(file + ": the file must be UTF-8"));
    }
  }
}

TEST_F(Renewal, CredentialsRefused) {
  const nlohmann::json server = Ask("renewable");
  const std::string endpoint = server.at("endpoint");
  Ask("renew " + endpoint + " -1");
  const Options brief{.endpoints = {endpoint}, .connect_timeout = seconds(1)};
  Options from_files = brief, from_texts = brief;
  from_files.load_tls = FilesOf(server);
  from_texts.tls = Must(FilesOf(server)());
  EXPECT_THAT(Refusal(from_files, Reason::kNoServer), ContainsRegex(kExpired));
  EXPECT_THAT(Refusal(from_texts, Reason::kNoServer), ContainsRegex(kExpired));

  const std::string ca = server.at("ca_file"), certificate = server.at("certificate_file");
  const std::string key = server.at("key_file");
  for (const std::string& file :
       {folder_.PathOf("missing"), folder_.PathOf(""), folder_.Write("empty", ""),
        folder_.Write("words", "secret words\n"),
        folder_.Write("half", from_texts.tls->ca.substr(0, 100))}) {
    const std::vector<Options> all = {
        {.endpoints = {endpoint}, .load_tls = TlsFromFiles(file, certificate, key)},
        {.endpoints = {endpoint}, .load_tls = TlsFromFiles(ca, file, key)},
        {.endpoints = {endpoint}, .load_tls = TlsFromFiles(ca, certificate, file)},
        {.endpoints = {endpoint}, .load_identities = IdentitiesFromFile(file)}};
    for (const Options& options : all) {
      const std::string message = Refusal(options, Reason::kInvalidArgument);
      EXPECT_THAT(message, HasSubstr(file + ": "));
      EXPECT_THAT(message, testing::Not(HasSubstr("secret")));
    }
  }
}

TEST_F(Renewal, CallbackThatFailsOrBlocksIsNamed) {
  Options options{.endpoints = endpoints(), .connect_timeout = seconds(1)};
  options.load_identities = []() -> Identities { return absl::UnavailableError("it is sealed"); };
  EXPECT_THAT(Refusal(options, Reason::kNoServer),
              HasSubstr("cannot load the identities: it is sealed"));
  std::promise<void> end;
  options.load_tls = [ended = end.get_future().share()] {
    ended.wait();
    return Tls();
  };
  Takes(seconds(1), seconds(2), [&] {
    EXPECT_THAT(Refusal(options, Reason::kNoServer),
                HasSubstr("cannot load the certificates: the callback has not returned in time"));
  });
  end.set_value();
}

TEST_F(Renewal, CallbackThatBlocksDelaysNoHeartbeatAndIsCalledAgain) {
  const std::string front = Front(1);
  std::promise<void> end;
  const auto calls_count = std::make_shared<std::atomic<int>>();
  Options options = Hasty(front);
  options.load_identities = [calls_count, ended = end.get_future().share()] {
    if (++*calls_count == 2) ended.wait();
    return std::vector<std::string>{"digest:ann:secret"};
  };
  const auto session = Connect(options);
  const auto events = session->Events();
  const auto lock = Must(session->Lock(root_ + "/lock"));
  Must(session->Create(root_ + "/hidden", "", {.acl = {"world:anyone:w"}}));
  EXPECT_THAT(session->Get(root_ + "/hidden"), FailedWith(Reason::kPermissionDenied));
  EXPECT_FALSE(Until(events.get(), SessionEvent::kSuspended, session->timeout()));
  EXPECT_EQ(*calls_count, 2);
  Ask("cut " + front);
  EXPECT_TRUE(Until(events.get(), SessionEvent::kReconnected, kPatience));
  EXPECT_TRUE(lock->is_held());
  end.set_value();
}

TEST_F(Renewal, SessionOutlivesACallbackThatHangsOnceAtAReconnect) {
  const std::string front = Front(1);
  std::promise<void> end;
  const auto hangs = std::make_shared<std::atomic<bool>>(false);
  Options options{.endpoints = {front}, .session_timeout = kPatience};
  options.connect_timeout = 10 * kPatience;
  options.load_identities = [hangs, ended = end.get_future().share()] {
    if (hangs->exchange(false)) ended.wait();
    return std::vector<std::string>{"digest:ann:secret"};
  };
  const auto session = Connect(options);
  const auto events = session->Events();
  *hangs = true;
  Ask("cut " + front);
  EXPECT_TRUE(Until(events.get(), SessionEvent::kReconnected, kPatience));
  end.set_value();
}

TEST(CredentialsLoader, TakesTheResultOfAnEarlierCallWhileLaterOnesHang) {
  std::promise<void> answer, end;
  const auto calls_count = std::make_shared<std::atomic<size_t>>();
  Options options{.connect_timeout = 10 * kPatience};
  options.load_identities = [calls_count, answered = answer.get_future().share(),
                             ended = end.get_future().share()] {
    (++*calls_count == 1 ? answered : ended).wait();
    return std::vector<std::string>{"digest:ann:secret"};
  };
  internal::CredentialsLoader loader(options);
  constexpr size_t kMax = internal::CredentialsLoader::kRunningCallsMax;
  for (size_t i = 0; i <= kMax; ++i) {
    EXPECT_THAT(loader.Load(milliseconds(1), {}), FailedWith(Reason::kNoServer));
  }
  EXPECT_TRUE(Eventually([&] { return *calls_count == kMax; })) << *calls_count;
  answer.set_value();
  EXPECT_THAT(Must(loader.Load(kPatience, {})).identities, ElementsAre("digest:ann:secret"));
  end.set_value();
}

TEST(IdentitiesFromFile, ReadsFilesAsEditorsSaveThem) {
  ScratchFolder folder;
  for (const char* text : {"digest:a:b c\nsasl:d:#e\n", "digest:a:b c\rsasl:d:#e",
                           "\ufeffdigest:a:b c\r\nsasl:d:#e\r\n",
                           "\ufeff# The shop.\n\n \tdigest:a:b c\u00a0\n  # x\n sasl:d:#e \n\n"}) {
    EXPECT_THAT(Must(IdentitiesFromFile(folder.Write("auth", text))()),
                ElementsAre("digest:a:b c", "sasl:d:#e"));
  }
}

TEST(IdentitiesFromFile, NamesTheLineButNotThePassword) {
  ScratchFolder folder;
  for (const std::string line : {"secret", ":secret", "\"digest:a:secret\"", "digest:a:\tsecret"}) {
    const std::string file = folder.Write("auth", "# The shop.\r\n\r\n" + line);
    const std::string message(IdentitiesFromFile(file)().status().message());
    EXPECT_THAT(message, testing::StartsWith(file + ": line 3: "));
    EXPECT_THAT(message, testing::Not(HasSubstr("secret")));
  }
  const auto latin1 = IdentitiesFromFile(folder.Write("auth", "digest:a:secret\xe9"))();
  EXPECT_THAT(std::string(latin1.status().message()),
              testing::EndsWith("/auth: the file must be UTF-8; save it as UTF-8"));
  EXPECT_THAT(IdentitiesFromFile(folder.Write("auth", "# Nothing.\n"))(),
              FailedWith(Reason::kInvalidArgument));
  EXPECT_THAT(IdentitiesFromFile(folder.Write("auth", "a:" + std::string(4 << 20, 'b')))(),
              FailedWith(Reason::kInvalidArgument));
}

}  // namespace
}  // namespace pando::client
