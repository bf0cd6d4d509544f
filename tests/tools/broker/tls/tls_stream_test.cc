// Both ends of TLS connections, on a socket pair that the test drives.
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <array>
#include <filesystem>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/broker/tls/certificates.h"
#include "tests/tools/broker/tls/messages.h"
#include "tools/broker/net/output.h"
#include "tools/broker/net/stream.h"
#include "tools/broker/tls/client_hello_limit.h"
#include "tools/broker/tls/tls_context.h"

namespace oncelog::tools::broker {
namespace {

using SocketPair = std::array<Descriptor, 2>;

SocketPair make_socket_pair() {
  std::array<int, 2> ends{};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()), 0);
  return {Descriptor(ends[0]), Descriptor(ends[1])};
}

/// Everything that the stream has after one event, followed by any error.
std::string drain(Stream& stream, std::size_t room_bytes = 4096) {
  std::string bytes;
  std::string room(room_bytes, '\0');
  stream.notify(EPOLLIN);
  while (stream.is_readable()) {
    const Result<std::size_t> count = stream.read(std::as_writable_bytes(std::span(room)));
    if (!count.ok()) return bytes + outcome_of(count);
    bytes.append(room, 0, *count);
  }
  return bytes;
}

/// Returns the error, or an empty string.
std::string advance_handshake(Stream& stream) {
  stream.notify(EPOLLIN);
  const Result<bool> is_established = stream.establish();
  if (!is_established.ok()) return outcome_of(is_established);
  return *is_established ? drain(stream) : "";
}

class TlsStreams : public ::testing::Test {
 protected:
  static constexpr int kFlights = 4;

  void connect(const TlsContext& server, const std::string& host = "localhost") {
    SocketPair ends = make_socket_pair();
    server_ = server.accept(std::move(ends[0]));
    client_ = TlsContext::load(client_options_, "SSL").value()->connect(std::move(ends[1]), host);
    for (int i = 0; i < kFlights; ++i) {
      client_error_ = advance_handshake(*client_);
      server_error_ = advance_handshake(*server_);
    }
  }
  void connect(const std::string& host = "localhost") {
    connect(*TlsContext::load(server_options_, "SSL").value(), host);
  }
  std::string errors() const { return client_error_ + server_error_; }
  void present(TlsOptions& options, const TestIdentity& identity) const {
    options.keystore.certificates = identity.certificate_pem();
    options.key = Secret(identity.key_pem());
  }

  const TestIdentity root_ = TestIdentity::authority("root");
  TlsOptions server_options_ = root_.issue({"server"}).options(root_);
  TlsOptions client_options_ = root_.issue({"client"}).options(root_);
  std::unique_ptr<Stream> server_;
  std::unique_ptr<Stream> client_;
  std::string server_error_;
  std::string client_error_;
};

class TlsVersions : public TlsStreams, public ::testing::WithParamInterface<const char*> {
 protected:
  void SetUp() override {
    client_options_.protocols = {GetParam()};
    server_options_.client_auth = ClientAuth::kRequired;
  }
};
INSTANTIATE_TEST_SUITE_P(Each, TlsVersions, ::testing::Values("TLSv1.2", "TLSv1.3"),
                         [](const auto& each) { return each.index == 0 ? "Tls12" : "Tls13"; });

TEST_P(TlsVersions, BothEndsLearnTheSubject) {
  connect();
  EXPECT_EQ(errors(), "");
  EXPECT_EQ(server_->peer_subject(), "CN=client");
  EXPECT_EQ(client_->peer_subject(), "CN=server");
}

TEST_P(TlsVersions, AClientCertificateMayBeOptional) {
  server_options_.client_auth = ClientAuth::kNone;
  connect();
  EXPECT_EQ(server_->peer_subject(), std::nullopt);
  server_options_.client_auth = ClientAuth::kRequested;
  connect();
  EXPECT_EQ(server_->peer_subject(), "CN=client");
  present(client_options_, TestIdentity::authority("other").issue({"client"}));
  connect();
  EXPECT_TRUE(has_text(server_error_, "is not trusted"));
  client_options_.keystore = {};
  client_options_.key = {};
  connect();
  EXPECT_EQ(errors(), "");
  EXPECT_EQ(server_->peer_subject(), std::nullopt);
}

TEST_P(TlsVersions, AMissingClientCertificateIsExplainedAtBothEnds) {
  client_options_.keystore = {};
  client_options_.key = {};
  connect();
  EXPECT_TRUE(
      has_text(server_error_, "the client sent no certificate, but ssl.client.auth is required"));
  EXPECT_TRUE(has_text(client_error_, " a client certificate"));
}

TEST_P(TlsVersions, AnUntrustedCertificateIsExplainedAtBothEnds) {
  present(client_options_, TestIdentity::authority("other").issue({"mallory"}));
  connect();
  EXPECT_EQ(server_error_,
            "the peer's certificate 'CN=mallory' is not trusted: its issuer 'CN=other' is not in "
            "the trust store");
  EXPECT_EQ(client_error_,
            "the peer rejected this broker's certificate 'CN=mallory', issued by 'CN=other' (TLS "
            "alert: unknown CA)");
  EXPECT_EQ(server_->peer_subject(), std::nullopt);
}

TEST_P(TlsVersions, TheHostNameIsVerifiedUnlessThatIsDisabled) {
  for (const char* const host : {"127.0.0.1", "LOCALHOST."}) {
    connect(host);
    EXPECT_EQ(errors(), "") << host;
  }
  for (const std::string host : {"other.test", "127.0.0.2", "::1", "server"}) {
    connect(host);
    EXPECT_EQ(client_error_,
              "the peer's certificate 'CN=server' is not valid for the host name or address '" +
                  host + "': its subject alternative names are 'DNS:localhost, IP:127.0.0.1'");
    EXPECT_TRUE(has_text(server_error_, "the peer rejected this broker's certificate 'CN=server'"));
  }
  client_options_.verify_host_names = false;
  connect("other.test");
  EXPECT_EQ(errors(), "");
  present(server_options_, TestIdentity::authority("root").issue({"server"}));
  connect("other.test");
  EXPECT_TRUE(has_text(client_error_, "it was not signed with the key of the trusted issuer"));
}

TEST_F(TlsStreams, ChainsAreSentAndAnyTrustedCertificateIsAnAnchor) {
  const TestIdentity middle = root_.issue({.common_name = "middle", .is_authority = true});
  const TestIdentity leaf = middle.issue({"leaf"});
  present(server_options_, leaf);
  server_options_.keystore.certificates += middle.certificate_pem();
  for (const TestIdentity* const anchor : {&root_, &middle, &leaf}) {
    client_options_.truststore.certificates = anchor->certificate_pem();
    connect();
    EXPECT_EQ(errors(), "");
  }
}

TEST_F(TlsStreams, AnExpiredIssuerAndAWrongUsageAreNamed) {
  const TestIdentity old =
      root_.issue({.common_name = "old", .is_authority = true, .from_day = -9, .until_day = -1});
  present(server_options_, old.issue({"leaf"}));
  server_options_.keystore.certificates += old.certificate_pem();
  connect();
  EXPECT_TRUE(
      has_text(client_error_, "'CN=leaf' depends on the certificate 'CN=old', which expired on 2"));
  present(server_options_,
          root_.issue({.common_name = "leaf", .extended_key_usage = "clientAuth"}));
  connect();
  EXPECT_TRUE(has_text(client_error_, "does not allow serverAuth"));
}

TEST_F(TlsStreams, VersionsAndCipherSuitesMustOverlap) {
  server_options_.cipher_suites = {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"};
  connect();
  EXPECT_EQ(errors(), "");
  client_options_.protocols = {"TLSv1.3"};
  connect();
  EXPECT_TRUE(has_text(client_error_, "none of ssl.enabled.protocols"));
  EXPECT_TRUE(has_text(server_error_, "none of ssl.enabled.protocols"));
  server_options_.cipher_suites = {"TLS_AES_128_GCM_SHA256"};
  client_options_.cipher_suites = {"TLS_AES_256_GCM_SHA384"};
  connect();
  EXPECT_TRUE(has_text(server_error_, "no cipher suite that fits ssl.cipher.suites"));
}

TEST_F(TlsStreams, TheClientSendsAHostNameButNoAddressAsSni) {
  for (const std::string host : {"broker.test", "127.0.0.1"}) {
    SocketPair ends = make_socket_pair();
    Stream server(std::move(ends[0]));
    client_ = TlsContext::load(client_options_, "SSL").value()->connect(std::move(ends[1]), host);
    EXPECT_EQ(advance_handshake(*client_), "");
    EXPECT_EQ(static_cast<bool>(has_text(drain(server), host)), host == "broker.test");
  }
}

/// OpenSSL's own client, which does things that oncelog's does not.
class ForeignClient : public TlsStreams {
 protected:
  void handshake(const TestIdentity& identity, int version) {
    SocketPair ends = make_socket_pair();
    server_options_.client_auth = ClientAuth::kRequired;
    server_ = TlsContext::load(server_options_, "SSL").value()->accept(std::move(ends[0]));
    socket_ = std::move(ends[1]);
    ssl_.reset(SSL_new(context_.get()));
    SSL_set_max_proto_version(ssl_.get(), version);
    SSL_use_cert_and_key(ssl_.get(), identity.certificate(), identity.key(), nullptr, 1);
    SSL_set_fd(ssl_.get(), socket_.get());
    SSL_set_connect_state(ssl_.get());
    exchange();
  }
  void exchange() {
    for (int i = 0; i < kFlights; ++i) {
      char byte = 0;
      SSL_do_handshake(ssl_.get());
      SSL_read(ssl_.get(), &byte, 1);
      reason_ = std::max(reason_, ERR_GET_REASON(ERR_peek_error()));
      server_error_ = advance_handshake(*server_);
    }
  }

  const OpensslPtr<SSL_CTX, SSL_CTX_free> context_{SSL_CTX_new(TLS_client_method())};
  Descriptor socket_;
  OpensslPtr<SSL, SSL_free> ssl_;
  int reason_ = 0;
};

TEST_F(ForeignClient, WithAnExpiredCertificateIsRefused) {
  handshake(root_.issue({.common_name = "old", .from_day = -9, .until_day = -1}), TLS1_3_VERSION);
  EXPECT_TRUE(has_text(server_error_, "the peer's certificate 'CN=old' expired on 2"));
}

TEST_F(ForeignClient, GetsNoSessionToResume) {
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    handshake(root_.issue({"client"}), version);
    EXPECT_EQ(server_->peer_subject(), "CN=client");
    EXPECT_EQ(SSL_SESSION_is_resumable(SSL_get_session(ssl_.get())), 0);
  }
}

TEST_F(ForeignClient, CannotRenegotiate) {
  handshake(root_.issue({"client"}), TLS1_2_VERSION);
  ASSERT_EQ(SSL_renegotiate(ssl_.get()), 1);
  exchange();
  EXPECT_EQ(reason_, SSL_R_NO_RENEGOTIATION);
}

TEST_F(ForeignClient, GetsALastResponseAndACloseNotifyForItsOwn) {
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    handshake(root_.issue({"client"}), version);
    ASSERT_EQ(SSL_shutdown(ssl_.get()), 0);
    EXPECT_EQ(drain(*server_), "the peer closed the connection");
    ASSERT_OK(server_->write(std::as_bytes(std::span("last", 4)), false));
    server_ = nullptr;
    std::array<char, 8> answer{};
    EXPECT_EQ(SSL_read(ssl_.get(), answer.data(), 7), 4);
    EXPECT_EQ(SSL_shutdown(ssl_.get()), 1);
  }
}

TEST_F(ForeignClient, CanUpdateItsKeys) {
  handshake(root_.issue({"client"}), TLS1_3_VERSION);
  ASSERT_EQ(SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_REQUESTED), 1);
  ASSERT_EQ(SSL_write(ssl_.get(), "ping", 4), 4);
  EXPECT_EQ(drain(*server_), "ping");
  ASSERT_OK(server_->write(std::as_bytes(std::span("pong", 4)), false));
  std::array<char, 8> answer{};
  EXPECT_EQ(SSL_read(ssl_.get(), answer.data(), 7), 4);
  EXPECT_STREQ(answer.data(), "pong");
}

TEST_F(TlsStreams, BufferedBytesNeedNoFurtherEventAndComeBeforeTheEnd) {
  connect();
  server_->read_ahead();
  const std::string sent(40'000, 'x');
  ASSERT_EQ(client_->write(std::as_bytes(std::span(sent)), false).value(), sent.size());
  client_ = nullptr;
  EXPECT_FALSE(server_->is_exhausted());
  EXPECT_EQ(drain(*server_, 7), sent + "the peer closed the connection");
  EXPECT_TRUE(server_->is_exhausted());
}

TEST_F(TlsStreams, ACorruptRecordEndsTheConnection) {
  connect();
  const std::string record = std::string("\x17\x03\x03\x00\x20", 5) + std::string(32, 'x');
  ASSERT_GT(::send(client_->descriptor(), record.data(), record.size(), 0), 0);
  EXPECT_TRUE(has_text(drain(*server_), "TLS error: decryption failed"));
}

TEST_F(TlsStreams, ASlowReaderLeavesTheRecordsInTheFile) {
  connect();
  const test::TempDirectory directory;
  const std::shared_ptr<Io> io = make_system_io({.backend = IoBackend::kPosix}).value();
  const std::shared_ptr<File> file =
      io->files().open(directory.path("log"), OpenMode::kCreate).value();
  std::string records(3'000'000, 'a');
  ASSERT_OK(file->write_at(0, std::as_bytes(std::span(records))));
  Output output;
  output.add({{std::byte{'<'}, std::byte{'>'}}, {{1, {file, 0, std::ssize(records)}}}});
  ASSERT_OK(output.send_to(*server_));
  int in_socket = 0;
  ASSERT_EQ(::ioctl(client_->descriptor(), FIONREAD, &in_socket), 0);

  // Bytes that have not been read into memory yet arrive as the new contents.
  records.assign(records.size(), 'b');
  ASSERT_OK(file->write_at(0, std::as_bytes(std::span(records))));
  std::string received;
  while (!output.is_empty()) {
    ASSERT_OK(output.send_to(*server_));
    received += drain(*client_);
  }

  const std::size_t early = received.find('b') - 1;
  ASSERT_LE(early, static_cast<std::size_t>(in_socket) + Stream::kPieceBytes);
  EXPECT_TRUE(received == '<' + records.replace(0, early, early, 'a') + '>');
}

TEST_F(TlsStreams, AReloadFollowsSymbolicLinksAndSurvivesBadFiles) {
  const test::TempDirectory directory;
  const auto publish = [&](const std::string& name, const std::string& bytes) {
    std::filesystem::create_directory(directory.path(name));
    write_store(directory.path(name + "/key.pem"), bytes);
    std::filesystem::create_symlink(name, directory.path("next"));
    std::filesystem::rename(directory.path("next"), directory.path("data"));
  };
  publish("1", root_.issue({"first"}).pem());
  const auto context =
      TlsContext::load({.keystore = {directory.path("data/key.pem")}}, "SSL").value();
  EXPECT_TRUE(context->reload().empty());

  const TestIdentity second = root_.issue({.common_name = "second", .until_day = 90});
  publish("2", second.key_pem() + root_.issue({"first"}).certificate_pem());
  EXPECT_TRUE(has_text(context->reload().at(0).message, "key.pem: the private key does not match"));
  EXPECT_TRUE(context->reload().empty());
  connect(*context);
  EXPECT_EQ(client_->peer_subject(), "CN=first");

  const std::optional<std::int64_t> first_expiry_s = context->expiry_s();
  publish("3", second.pem());
  EXPECT_TRUE(has_text(context->reload().at(0).message, "certificate 'CN=second', valid until"));
  EXPECT_GT(context->expiry_s(), first_expiry_s);
  ASSERT_OK(server_->write(std::as_bytes(std::span("open", 4)), false));
  EXPECT_EQ(drain(*client_), "open");
  connect(*context);
  EXPECT_EQ(client_->peer_subject(), "CN=second");
}

TEST_F(TlsStreams, ATrustStoreIsReloadedEvenIfTheKeyStoreIsGone) {
  const test::TempDirectory directory;
  const std::string keys = write_store(directory.path("key.pem"), root_.issue({"server"}).pem());
  const std::string trust = write_store(directory.path("trust.pem"), root_.certificate_pem());
  const auto context =
      TlsContext::load(
          {.keystore = {keys}, .truststore = {trust}, .client_auth = ClientAuth::kRequired}, "SSL")
          .value();
  connect(*context);
  EXPECT_EQ(errors(), "");
  std::filesystem::remove(keys);
  write_store(trust, TestIdentity::authority("other").certificate_pem());
  EXPECT_EQ(context->reload().size(), 2U);
  connect(*context);
  EXPECT_TRUE(has_text(server_error_, "'CN=client' is not trusted"));
}

TEST_F(TlsStreams, ACertificateThatLacksTheAdvertisedHostGivesAWarning) {
  const test::TempDirectory directory;
  const std::string path = write_store(directory.path("key.pem"), root_.issue({"first"}).pem());
  std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  const auto context = TlsContext::load({.keystore = {path}}, "SSL").value();
  EXPECT_TRUE(has_text(context->check_key_store("other").at(0).message,
                       "'other': its subject alternative names are 'DNS:localhost, IP:127.0.0.1'"));
  EXPECT_EQ(context->check_key_store("::1").size(), 1U);
  EXPECT_TRUE(context->check_key_store("127.0.0.1").empty());
  EXPECT_TRUE(context->check_key_store("localhost").empty());

  write_store(path, root_.issue({"second", "DNS:other"}).pem());
  EXPECT_STREQ(context->reload().at(1).event, "certificate_mismatch");
  EXPECT_TRUE(context->reload().empty());
}

TEST_F(TlsStreams, AKeyThatEveryUserCanReadGivesAWarningUnlessItIsEncrypted) {
  using std::filesystem::perms;
  const test::TempDirectory directory;
  const TestIdentity own = root_.issue({"server"});
  const std::string path =
      write_store(directory.path("key.pem"), own.key_pem("word") + own.certificate_pem());
  std::filesystem::permissions(path, perms::owner_all | perms::others_read);
  const auto context =
      TlsContext::load({.keystore = {path}, .key_password = Secret("word")}, "SSL").value();
  EXPECT_TRUE(context->check_key_store("localhost").empty());
  write_store(path, own.pem());
  EXPECT_STREQ(context->reload().at(1).event, "unsafe_setting");
}

TEST(ClientHelloLimit, FindsTheLengthHoweverTheRecordsAreCut) {
  const auto allows = [](const std::vector<int>& messages, std::size_t record_bytes) {
    ClientHelloLimit limit;
    bool is_allowed = true;
    const auto feed = [&](int value) {
      const auto byte = static_cast<std::byte>(value);
      is_allowed = is_allowed && limit.allows(std::span(&byte, 1));
    };
    for (std::size_t i = 0; i < messages.size(); ++i) {
      if (i % record_bytes == 0) {
        for (const int value : {20, 3, 3, 0, 1, 1, 22, 3, 3, 0, static_cast<int>(record_bytes)})
          feed(value);
      }
      feed(messages[i]);
    }
    return is_allowed;
  };
  for (const std::size_t record_bytes : {1U, 3U, 100U}) {
    EXPECT_TRUE(allows({1, 0, 0x80, 0, 1, 0xff, 0xff, 0xff}, record_bytes));
    EXPECT_FALSE(allows({1, 0, 0x80, 1}, record_bytes));
    EXPECT_FALSE(allows({1, 0, 0, 1, 9, 1, 1, 0, 0}, record_bytes));
    EXPECT_TRUE(allows({1, 0, 0, 1, 9, 16, 0, 0, 0, 1, 1, 0, 0}, record_bytes));
  }
}

TEST_P(TlsVersions, AuthoritiesMayShareASubject) {
  const TestIdentity renewed = TestIdentity::authority("root");
  server_options_.truststore.certificates += renewed.certificate_pem();
  for (const TestIdentity* const authority : {&root_, &renewed}) {
    present(client_options_, authority->issue({"client"}));
    connect();
    EXPECT_EQ(errors(), "");
    present(client_options_,
            authority->issue({.common_name = "client", .extended_key_usage = "serverAuth"}));
    connect();
    EXPECT_TRUE(has_text(server_error_, "does not allow clientAuth"));
  }
  present(client_options_, TestIdentity::authority("root").issue({"client"}));
  connect();
  EXPECT_TRUE(has_text(server_error_, "is not trusted"));
}

TEST_P(TlsVersions, ACertificateWithItsIssuersSubjectIsExplained) {
  present(client_options_, root_.issue({"root"}));
  connect();
  EXPECT_TRUE(has_text(server_error_, "reissue it with another subject"));
}

}  // namespace
}  // namespace oncelog::tools::broker
