// PLAIN and SCRAM without a connection: both sides, and the syntax of their tokens.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/sasl/sasl_users.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/sasl/authentication_log.h"
#include "tools/broker/sasl/mechanism_client.h"
#include "tools/broker/sasl/mechanism_server.h"
#include "tools/broker/sasl/scram_messages.h"

namespace oncelog::tools::broker {
namespace {

using namespace std::string_literals;
using Outcome = SaslStep::Outcome;

constexpr SaslMechanism kSha256 = SaslMechanism::kScramSha256;

TEST(Scram, FollowsTheExampleOfRfc7677) {
  const std::string server_first =
      "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
  const std::string client_final =
      "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
      "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
  const std::string server_final = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

  ScramClient client(kSha256, "user", "rOprNGfwEbeRWgbNEkqO");
  EXPECT_EQ(client.first_message(), "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  const Result<ScramSalt> salt = client.read_server_first(server_first);
  ASSERT_OK(salt);
  const std::string salted = salt_password(kSha256, "pencil", salt->salt, salt->iterations);
  EXPECT_EQ(client.final_message(salted), client_final);
  EXPECT_OK(client.read_server_final(server_final));

  const ScramKeys keys = derive_scram_keys(kSha256, salted);
  const ScramCredential credential{salt->salt, keys.stored_key, keys.server_key, 4096};
  ScramServer server(
      kSha256, [&](const std::string&) { return &credential; }, "key",
      "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0");
  EXPECT_EQ(server.step(client.first_message()).token, server_first);
  const SaslStep last = server.step(client_final);
  EXPECT_EQ(last.outcome, Outcome::kSuccess);
  EXPECT_EQ(last.user, "user");
  EXPECT_EQ(last.token, server_final);
}

TEST(Scram, MakesACredentialWithItsOwnSaltThatVerifiesThePassword) {
  constexpr SaslMechanism kSha512 = SaslMechanism::kScramSha512;
  const ScramCredential made = make_scram_credential(kSha512, "pencil");
  const std::string salted = salt_password(kSha512, "pencil", made.salt, made.iterations);
  EXPECT_TRUE(verify_scram_proof(kSha512, made.stored_key, "text",
                                 scram_client_proof(kSha512, salted, "text")));
  EXPECT_NE(made.salt, make_scram_credential(kSha512, "pencil").salt);
}

TEST(Scram, VerifiesNothingWithAnEmptyKeyOrProof) {
  const std::string key = credential_of(login_of(kSha256, "alice")).stored_key;
  EXPECT_FALSE(verify_scram_proof(kSha256, "", "text", ""));
  EXPECT_FALSE(verify_scram_proof(kSha256, key, "text", ""));
  EXPECT_FALSE(verify_scram_proof(kSha256, "", "text", key));
}

TEST(EqualSecrets, DistinguishesPrefixesAndPadding) {
  const std::vector<std::string> secrets{
      "", "\0"s, "\1", "a", "a\0"s, "a\1", "ab", std::string(1023, 'a'), std::string(1024, 'a')};
  for (const std::string& first : secrets) {
    for (const std::string& second : secrets)
      EXPECT_EQ(equal_secrets(first, second), first == second);
  }
}

TEST(ScramMessages, UnescapeNamesAndSkipExtensions) {
  EXPECT_EQ(escape_scram_name("a,b=2C"), "a=2Cb=3D2C");
  const ScramClientFirst first =
      parse_client_first("n,a=x=3D,n=a=2Cb=3D2C,r=1,tokenauth=false,other=a=b")
          .value_or(ScramClientFirst());
  EXPECT_EQ(first.user, "a,b=2C");
  EXPECT_EQ(first.authorization_id, "x=");
  EXPECT_EQ(first.bare, "n=a=2Cb=3D2C,r=1,tokenauth=false,other=a=b");
  EXPECT_FALSE(first.uses_token);
}

TEST(ScramMessages, AreRefusedIfMalformed) {
  for (const std::string& message : std::vector<std::string>{"",
                                                             "n",
                                                             "n,",
                                                             "n,,",
                                                             "n,,n=a,r=1,m=must",
                                                             "p=tls-unique,,n=a,r=1",
                                                             "n,x,n=a,r=1",
                                                             "n,a=,n=a,r=1",
                                                             "n,,m=must,n=a,r=1",
                                                             "n,,n=,r=1",
                                                             "n,,n=a=,r=1",
                                                             "n,,n=a=2c,r=1",
                                                             "n,,n=\xc3\xa4,r=1",
                                                             "n,,n=a\0,r=1"s,
                                                             "n,,n=a",
                                                             "n,,n=a,r=",
                                                             "n,,n=a,r=1 2",
                                                             "n,,r=1,n=a",
                                                             "n,,n=a,r=1,",
                                                             "n,,n=a,r=1,x",
                                                             "n,,n=a,r=1,x=",
                                                             "n,,n=a,r=1,1=x"})
    EXPECT_FALSE(parse_client_first(message)) << message;
  for (const char* const message :
       {"", "p=AAAA", "c=biws,r=1", "r=1,p=AAAA", "c=biw,r=1,p=AAAA", "c=biws,r=,p=AAAA",
        "c=biws,r=1,p=A===", "c=biws,r=1,p=AA A", "c=biws,r=1,p=====", "c=biws,r=1,p=AAAA,x=1",
        "c=biws,r=1,m=x,p=AAAA"})
    EXPECT_FALSE(parse_client_final(message)) << message;
  for (const char* const message :
       {"", "e=other-error", "m=x,r=1,s=AAAA,i=1", "r=1,s=AAAA", "r=1,s=!!!!,i=1", "r=1,s=AAAA,i=0",
        "r=1,s=AAAA,i=-1", "r=1,s=AAAA,i=1x", "r=1,s=AAAA,i=4294971392"})
    EXPECT_FALSE(parse_server_first(message)) << message;
}

TEST(ScramClient, RefusesAForeignNonceAndIterationsOutOfRange) {
  ScramClient client(kSha256, "alice", "abc");
  for (const char* const message : {"r=abc,s=AAAA,i=4096", "r=xabcd,s=AAAA,i=4096",
                                    "r=abcd,s=AAAA,i=4095", "r=abcd,s=AAAA,i=16385"})
    EXPECT_ERROR(ErrorCode::kInvalidArgument, client.read_server_first(message)) << message;
  EXPECT_OK(client.read_server_first("r=abcd,s=AAAA,i=16384,x=y"));
}

TEST(ScramClient, RefusesAServerWithoutTheCredential) {
  ScramClient client(kSha256, "alice", "abc");
  EXPECT_FALSE(client.read_server_final("v=").ok());
  ASSERT_OK(client.read_server_first("r=abcd,s=AAAA,i=4096"));
  client.final_message("salted");
  for (const char* const message :
       {"", "v=", "e=invalid-proof", "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="})
    EXPECT_FALSE(client.read_server_final(message).ok()) << message;
}

class ScramExchange : public ::testing::Test {
 protected:
  ScramServer new_server(const std::string& decoy_key = "key") {
    const auto find = [this](const std::string& name) {
      return name == "alice" && exists_ ? &credential_ : nullptr;
    };
    return {kSha256, find, decoy_key, "S"};
  }
  /// The client's nonce is "C", the server's "S".
  SaslStep finish(const std::string& without_proof, const std::string& owner = "alice") {
    const std::string proof = scram_client_proof(
        kSha256, salted_password_of(login_of(kSha256, owner)), transcript_ + ',' + without_proof);
    return server_.step(without_proof + ",p=" + encode_scram_base64(proof));
  }
  SaslStep start(const std::string& bare, const std::string& header = "n,,") {
    server_ = new_server();
    SaslStep step = server_.step(header + bare);
    transcript_ = bare + ',' + step.token;
    return step;
  }

  bool exists_ = true;
  ScramCredential credential_ = credential_of(login_of(kSha256, "alice"));
  ScramServer server_ = new_server();
  std::string transcript_;
};

TEST_F(ScramExchange, AcceptsOnlyItsNonceOrOldLibrdkafkasFormOfIt) {
  for (const std::string nonce : {"CS", "CCS", "C", "S", "XCS", "CSX", "CCCS", "CT"}) {
    start("n=alice,r=C");
    EXPECT_EQ(finish("c=biws,r=" + nonce).outcome == Outcome::kSuccess,
              nonce == "CS" || nonce == "CCS")
        << nonce;
  }
}

TEST_F(ScramExchange, GivesAnUnknownUserTheResponsesOfAWrongPassword) {
  EXPECT_EQ(start("n=alice,r=C").outcome, Outcome::kContinue);
  const SaslStep wrong = finish("c=biws,r=CS", "admin");
  EXPECT_EQ(start("n=bob,r=C").outcome, Outcome::kContinue);
  const SaslStep unknown = finish("c=biws,r=CS", "admin");
  EXPECT_EQ(wrong.outcome, Outcome::kFailure);
  EXPECT_EQ(unknown.outcome, Outcome::kFailure);
  EXPECT_EQ(unknown.message, wrong.message);
}

TEST_F(ScramExchange, MakesUpAStableSaltForEachUnknownUser) {
  const std::string challenge = start("n=bob,r=C").token;
  EXPECT_EQ(start("n=bob,r=C").token, challenge);
  EXPECT_NE(start("n=carol,r=C").token, challenge);
  EXPECT_NE(new_server("other key").step("n,,n=bob,r=C").token, challenge);
}

TEST_F(ScramExchange, GivesRealAndMadeUpSaltsTheSameForm) {
  credential_ = make_scram_credential(kSha256, "pencil");
  for (const std::string user : {"alice", "bob"}) {
    const std::string challenge = start("n=" + user + ",r=C").token;
    const std::string salt = parse_server_first(challenge).value_or(ScramServerFirst()).salt;
    EXPECT_GE(salt.size(), 18U);
    EXPECT_LE(salt.size(), 26U);
    EXPECT_EQ(salt.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz"), std::string::npos);
  }
}

TEST_F(ScramExchange, NeedsTheChannelBindingToRepeatTheHeader) {
  const std::vector<std::string> headers{"n,,", "y,,", "n,a=alice,"};
  for (const std::string& header : headers) {
    for (const std::string& binding : headers) {
      start("n=alice,r=C", header);
      EXPECT_EQ(finish("c=" + encode_scram_base64(binding) + ",r=CS").outcome == Outcome::kSuccess,
                binding == header)
          << header << " and " << binding;
    }
  }
}

TEST_F(ScramExchange, AcceptsOnlyTheUserAsAuthorizationId) {
  EXPECT_EQ(start("n=alice,r=C", "n,a=admin,").outcome, Outcome::kFailure);
  start("n=alice,r=C", "n,a=alice,");
  EXPECT_EQ(finish("c=" + encode_scram_base64("n,a=alice,") + ",r=CS").user, "alice");
}

TEST_F(ScramExchange, RefusesADelegationTokenAndIgnoresOtherExtensions) {
  EXPECT_EQ(start("n=alice,r=C,tokenauth=True").outcome, Outcome::kFailure);
  start("n=alice,r=C,trace=1");
  EXPECT_EQ(finish("c=biws,r=CS,trace=2").outcome, Outcome::kSuccess);
}

TEST_F(ScramExchange, FailsIfTheUserIsDeletedMeanwhile) {
  start("n=alice,r=C");
  exists_ = false;
  EXPECT_EQ(finish("c=biws,r=CS").outcome, Outcome::kFailure);
}

TEST_F(ScramExchange, RefusesACredentialWithTooFewIterations) {
  credential_.iterations = 4095;
  start("n=alice,r=C");
  EXPECT_EQ(finish("c=biws,r=CS").outcome, Outcome::kFailure);
}

TEST_F(ScramExchange, AllowsOneAttempt) {
  start("n=alice,r=C");
  finish("c=biws,r=CS", "admin");
  EXPECT_EQ(finish("c=biws,r=CS").outcome, Outcome::kFailure);
}

TEST(Plain, FailsWithKafkasMessages) {
  BrokerOptions options;
  const SaslOptions& sasl = add_sasl_listener(options);
  const std::string invalid = "Authentication failed: Invalid username or password";
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "Invalid SASL/PLAIN response: expected 3 tokens, got 1"},
      {"\0alice\0alice-secret\0\0"s, "Invalid SASL/PLAIN response: expected 3 tokens, got 4"},
      {"\0\0alice-secret"s, "Authentication failed: username not specified"},
      {"\0bob\0"s, "Authentication failed: password not specified"},
      {"\0alice\0alice-secre"s, invalid},
      {"\0alice\0admin-secret"s, invalid},
      {"\0bob\0alice-secret"s, invalid},
      {"admin\0alice\0alice-secret"s,
       "Authentication failed: Client requested an authorization id that is different from "
       "username"},
  };
  for (const auto& [token, message] : cases) {
    const SaslStep step = check_plain_token(sasl, token);
    EXPECT_EQ(step.outcome, Outcome::kFailure) << message;
    EXPECT_EQ(step.message, message);
    EXPECT_EQ(step.reason.find("secre"), std::string::npos);
  }
  EXPECT_EQ(check_plain_token(sasl, "alice\0alice\0alice-secret"s).user, "alice");
}

TEST(AuthenticationLog, LimitsLinesByHostAndInTotalAndCountsTheRest) {
  std::vector<std::string> lines;
  const CapturedEventLog captured([&](const std::string& line) { lines.push_back(line); });
  AuthenticationLog log;
  for (int i = 0; i < 100; ++i)
    log.failed(0, "10.0.0.1", "wrong");
  EXPECT_EQ(lines.size(), AuthenticationLog::kLinesPerHost);
  for (int i = 0; i < 100; ++i)
    log.failed(0, "10.0.1." + std::to_string(i), "wrong");
  ASSERT_EQ(lines.size(), AuthenticationLog::kLinesPerWindow);
  EXPECT_NE(lines[AuthenticationLog::kLinesPerHost].find("95 earlier"), std::string::npos);
  log.failed(AuthenticationLog::kWindowMs, "10.0.0.1", "wrong");
  EXPECT_NE(lines.back().find("85 earlier failures were not logged"), std::string::npos);
  EXPECT_EQ(log.counts().failures, 201);
}

}  // namespace
}  // namespace oncelog::tools::broker
