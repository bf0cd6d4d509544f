// A broker with a listener for each security protocol, and its clients, on one event loop.
#include <sys/socket.h>

#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <netinet/in.h>

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/broker/tls/certificates.h"
#include "tests/tools/broker/tls/messages.h"
#include "tools/broker/protocol/messages/group_membership.h"
#include "tools/broker/requests/peer.h"
#include "tools/broker/sasl/sasl_network.h"
#include "tools/broker/server/server.h"
#include "tools/broker/tls/tls_network.h"

namespace oncelog::tools::broker {
namespace {

class TlsServer : public ::testing::Test {
 protected:
  TlsServer() {
    options_.data_dirs = {directory_.path("data")};
    options_.internal_partitions = 1;
    options_.journal_bytes_max = 8 << 20;
    options_.reserve_bytes = 0;
    options_.security.authentication_timeout_ms = test::kHangMs;
    options_.security.authorizer = {.enabled = true, .super_users = {"User:admin"}};
    TlsOptions tls{.keystore = {write_store(key_store_, root_.issue({"broker"}).pem())},
                   .truststore = {.certificates = root_.certificate_pem()},
                   .client_auth = ClientAuth::kRequested,
                   .principal_mapping_rules = "RULE:^CN=user-(.*)$/$1/L"};
    const SaslOptions sasl{{SaslMechanism::kPlain}, {{"admin", Secret("a")}, {"bob", Secret("b")}}};
    options_.security.listeners = {{"PLAINTEXT", {}},
                                   {"SSL", {SecurityProtocol::kSsl, tls}},
                                   {"SASL_PLAINTEXT", {SecurityProtocol::kSaslPlaintext, {}, sasl}},
                                   {"SASL_SSL", {SecurityProtocol::kSaslSsl, tls, sasl}}};
  }
  void TearDown() override {
    bool is_closed = server_ == nullptr;
    if (server_) server_->close(0, [&] { is_closed = true; });
    run_until([&] { return is_closed; });
    EXPECT_OK(broker_->close());
  }

  void start() {
    std::vector<Server::Socket> sockets;
    for (const auto& [name, security] : options_.security.listeners) {
      sockets.push_back({bind_to("127.0.0.1", 0).value(), name});
      ports_[name] = port_of(sockets.back().descriptor);
      if (uses_tls(security.protocol))
        sockets.back().tls = TlsContext::load(security.tls, name).value();
    }
    broker_ = Broker::open(*loop_, options_).value();
    server_ = std::make_unique<Server>(*loop_, *broker_, std::move(sockets), limits_);
    ASSERT_OK(server_->start());
  }

  void run_until(const std::function<bool()>& condition) {
    EXPECT_TRUE(test::eventually([&] {
      loop_->after(2, [this] { loop_->stop(); });
      loop_->run();
      return condition();
    })) << log_;
  }

  /// An empty `common_name` means no client certificate.
  std::shared_ptr<Network> tls_network(const std::string& common_name) {
    const TlsOptions options =
        common_name.empty() ? TlsOptions{.truststore = {.certificates = root_.certificate_pem()}}
                            : root_.issue({common_name}).options(root_);
    return std::make_shared<TlsNetwork>(*loop_, TlsContext::load(options, "SSL").value());
  }
  std::shared_ptr<Network> logging_in(std::shared_ptr<Network> inner, const std::string& user) {
    return std::make_shared<SaslNetwork>(
        *loop_, std::move(inner),
        SaslLogin{SaslMechanism::kPlain, user, Secret(user.substr(0, 1))});
  }
  Peer& peer(std::shared_ptr<Network> network, const std::string& listener) {
    networks_.push_back(std::move(network));
    return peers_.emplace_back(*loop_, *networks_.back(),
                               Endpoint{"127.0.0.1", ports_.at(listener)});
  }

  template <class Response, class Request>
  Result<Received<Response>> call(Peer& client, std::int16_t key, std::int16_t version,
                                  Request request) {
    std::optional<Result<Received<Response>>> outcome;
    client.call<Response>(
        {key, version, version, INT16_MAX}, std::move(request), test::kHangMs,
        [&](Result<Received<Response>> response) { outcome = std::move(response); });
    run_until([&] { return outcome.has_value(); });
    return std::move(outcome).value_or(make_error(ErrorCode::kIo, "no response"));
  }
  /// "allowed", "denied", or the error of the connection.
  std::string create(Peer& client, const std::string& topic = "") {
    const CreateTopicsRequest request{
        {{topic.empty() ? "probe" : topic, 1, 1, {}, {}}}, 1000, topic.empty()};
    const auto response = call<CreateTopicsResponse>(client, kCreateTopics, 4, request);
    if (!response.ok()) return outcome_of(response);
    return response->body.topics.at(0).error == KafkaError::kNone ? "allowed" : "denied";
  }

  Descriptor connect_and_send(const std::string& listener, std::string_view bytes) {
    Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<std::uint16_t>(ports_.at(listener)));
    EXPECT_EQ(::connect(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    EXPECT_EQ(::send(socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL), std::ssize(bytes));
    return socket;
  }
  template <class Request>
  static std::string frame_of(std::int16_t key, std::int16_t version, Request request) {
    const std::vector<std::byte> bytes =
        encode_request({key, version, 1, "test"}, std::move(request));
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }
  /// Closes the sending side, and counts the whole responses until the broker closes too.
  int responses_after_half_close(const Descriptor& socket) {
    EXPECT_EQ(::shutdown(socket.get(), SHUT_WR), 0);
    std::vector<std::byte> bytes;
    std::vector<std::byte> room(1 << 20);
    run_until([&] {
      ssize_t count = 0;
      while ((count = ::recv(socket.get(), room.data(), room.size(), MSG_DONTWAIT)) > 0)
        bytes.insert(bytes.end(), room.begin(), room.begin() + count);
      return count == 0;
    });
    int responses = 0;
    for (std::span<std::byte> rest = bytes; rest.size() >= kLengthBytes; ++responses) {
      std::int32_t length = 0;
      Wire(rest, {}).int32(length);
      if (rest.size() < kLengthBytes + static_cast<std::size_t>(length)) break;
      rest = rest.subspan(kLengthBytes + static_cast<std::size_t>(length));
    }
    return responses;
  }
  void start_open_with_topic() {
    options_.security.authorizer = {};
    start();
    ASSERT_EQ(create(peer(std::make_shared<SocketNetwork>(*loop_), "PLAINTEXT"), "orders"),
              "allowed");
  }
  void await_log(std::string_view part) {
    run_until([&] { return static_cast<bool>(has_text(log_, part)); });
  }

  const test::TempDirectory directory_;
  const std::string key_store_ = directory_.path("broker.pem");
  const TestIdentity root_ = TestIdentity::authority("root");
  std::string log_;
  const CapturedEventLog capture_{[this](const std::string& line) { log_ += line + '\n'; }};
  BrokerOptions options_;
  Server::Limits limits_;
  const std::unique_ptr<EventLoop> loop_ = EventLoop::make().value();
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<Server> server_;
  std::map<std::string, std::int32_t> ports_;
  std::vector<std::shared_ptr<Network>> networks_;
  std::list<Peer> peers_;
};

TEST_F(TlsServer, ThePrincipalComesFromTheCertificateUnlessThereIsSasl) {
  start();
  EXPECT_EQ(create(peer(tls_network("user-ADMIN"), "SSL")), "allowed");
  EXPECT_EQ(create(peer(tls_network("user-bob"), "SSL")), "denied");
  EXPECT_EQ(create(peer(tls_network(""), "SSL")), "denied");
  EXPECT_TRUE(has_text(log_, "User:ANONYMOUS is denied"));
  EXPECT_EQ(create(peer(logging_in(tls_network("user-admin"), "bob"), "SASL_SSL")), "denied");
  EXPECT_EQ(create(peer(logging_in(tls_network("unmapped"), "admin"), "SASL_SSL")), "allowed");
  EXPECT_TRUE(has_text(create(peer(tls_network("user-admin"), "SASL_SSL")), "127.0.0.1:"));
  EXPECT_TRUE(has_text(create(peer(tls_network("admin"), "SSL")), "127.0.0.1:"));
  EXPECT_TRUE(
      has_text(log_, "no rule of ssl.principal.mapping.rules matches the subject 'CN=admin'"));
}

TEST_F(TlsServer, LargeRecordsPassInBothDirections) {
  start();
  Peer& client = peer(logging_in(tls_network(""), "admin"), "SASL_SSL");
  ASSERT_EQ(create(client, "orders"), "allowed");
  std::vector<std::string> values;
  for (int i = 0; i < 8; ++i) {
    std::string& value = values.emplace_back();
    while (value.size() < 900'000)
      value += std::to_string(value.size() + values.size());
    Buffer batch = batch_of({value});
    ASSERT_OK(call<ProduceResponse>(client, kProduce, 7, produce_to("orders", 0, batch)));
  }
  FetchPartitionsRequest request = fetch_from("orders", 0);
  request.topics.at(0).partitions.at(0).bytes_max = 16 << 20;
  const auto fetched = call<FetchPartitionsResponse>(client, kFetch, 11, request);
  ASSERT_OK(fetched);
  EXPECT_TRUE(values_of(fetched->body.topics.at(0).partitions.at(0)) == values);
}

TEST_F(TlsServer, AClientThatLeavesDuringALongPollIsNoticed) {
  start();
  Peer& client = peer(tls_network("user-admin"), "SSL");
  ASSERT_EQ(create(client, "orders"), "allowed");
  client.call<FetchPartitionsResponse>({kFetch, 11, 11, INT16_MAX},
                                       fetch_from("orders", 0, INT32_MAX), test::kHangMs,
                                       [](const auto&) { FAIL(); });
  peers_.clear();
  run_until([this] { return server_->connection_count() == 0; });
  EXPECT_FALSE(has_text(log_, "hung_up"));
}

TEST_F(TlsServer, AHalfClosedClientGetsItsResponsesAndIsThenClosed) {
  limits_.connection.silence_ms = limits_.connection.idle_ms = INT32_MAX;
  options_.group.initial_delay_ms = INT32_MAX;
  start_open_with_topic();
  Buffer batch = batch_of({"v"});
  ProduceRequest request = produce_to("orders", 0, batch);
  const std::string produce = frame_of(kProduce, 7, request);
  request.acks = 0;
  FetchPartitionsRequest waiting = fetch_from("orders", 0, INT32_MAX);
  waiting.bytes_min = 1 << 20;
  const std::string fetch = frame_of(kFetch, 11, waiting);
  const std::string join = frame_of(
      11, 5, JoinGroupRequest{"g", 60'000, INT32_MAX, "", "pod", "consumer", {{"range", ""}}});
  const std::vector<std::pair<std::string, int>> cases{{produce + produce, 2},
                                                       {frame_of(kProduce, 7, request), 0},
                                                       {produce + produce.substr(0, 9), 1},
                                                       {fetch, 1},
                                                       {produce + fetch, 2},
                                                       {join, 1}};
  for (const auto& [bytes, responses] : cases)
    EXPECT_EQ(responses_after_half_close(connect_and_send("PLAINTEXT", bytes)), responses);
}

TEST_F(TlsServer, ASlowReaderIsNotTakenForASlowSender) {
  limits_.connection.silence_ms = 0;
  start_open_with_topic();
  for (int i = 0; i < 12; ++i)
    ASSERT_OK(
        broker_->topics().find("orders", 0)->log->append(batch_of({std::string(900'000, 'x')})));
  ASSERT_OK(broker_->topics().find("orders", 0)->log->flush());
  FetchPartitionsRequest fetch = fetch_from("orders", 0);
  fetch.topics.at(0).partitions.at(0).bytes_max = 16 << 20;
  const Descriptor reader = connect_and_send(
      "PLAINTEXT", frame_of(kFetch, 11, fetch) + frame_of(kMetadata, 8, MetadataRequest{}));
  char first = 0;
  run_until([&] { return ::recv(reader.get(), &first, 1, MSG_PEEK | MSG_DONTWAIT) == 1; });
  const Descriptor sender = connect_and_send("PLAINTEXT", std::string(1, '\0'));
  await_log("timed out waiting for the rest of a request");
  EXPECT_EQ(responses_after_half_close(reader), 2);
}

TEST_F(TlsServer, AWrongSecurityProtocolIsLoggedAtBothEnds) {
  start();
  EXPECT_TRUE(has_text(create(peer(std::make_shared<SocketNetwork>(*loop_), "SSL")),
                       "the peer's listener uses TLS"));
  EXPECT_TRUE(has_text(log_, "about=127.0.0.1 message=\"listener SSL: the client sent plaintext"));
  EXPECT_TRUE(has_text(log_, "cannot connect: the peer's listener uses TLS"));
  for (const std::string listener : {"PLAINTEXT", "SASL_PLAINTEXT"}) {
    EXPECT_TRUE(
        has_text(create(peer(tls_network(""), listener)), "check that its listener uses SSL"));
    EXPECT_TRUE(has_text(log_, "listener " + listener + ": the client began a TLS handshake"));
  }
}

TEST_F(TlsServer, ARepeatedOutgoingFailureIsLoggedOnce) {
  start();
  const TlsOptions stranger = TestIdentity::authority("other").issue({"stranger"}).options(root_);
  Peer& client =
      peer(std::make_shared<TlsNetwork>(*loop_, TlsContext::load(stranger, "SSL").value()), "SSL");
  for (int i = 0; i < 3; ++i)
    EXPECT_TRUE(
        has_text(create(client), "the peer rejected this broker's certificate 'CN=stranger'"));
  EXPECT_TRUE(
      has_text(log_, "event=tls_failed about=127.0.0.1:" + std::to_string(ports_.at("SSL"))));
  EXPECT_EQ(log_.find("tls_failed"), log_.rfind("tls_failed"));
  EXPECT_EQ(broker_->authentication_log().counts().failures, 3);
}

TEST_F(TlsServer, AHealthCheckIsNotAFailure) {
  start();
  Descriptor socket = connect_and_send("SSL", "");
  run_until([this] { return server_->connection_count() == 1; });
  socket = Descriptor();
  run_until([this] { return server_->connection_count() == 0; });
  EXPECT_EQ(broker_->authentication_log().counts().failures, 0);
}

TEST_F(TlsServer, TricklingDoesNotExtendTheTimeToAuthenticate) {
  options_.security.authentication_timeout_ms = 30;
  start();
  const Descriptor plain = connect_and_send("PLAINTEXT", "");
  const Descriptor tls =
      connect_and_send("SSL", std::string("\x16\x03\x01\x3f\x00\x01\x00\x3e\xfc", 9));
  const Descriptor sasl = connect_and_send("SASL_PLAINTEXT", std::string("\x00\x00\x3f\x00", 4));
  run_until([&] {
    ::send(tls.get(), "x", 1, MSG_NOSIGNAL);
    ::send(sasl.get(), "x", 1, MSG_NOSIGNAL);
    return broker_->authentication_log().counts().failures == 2 && server_->connection_count() == 1;
  });
  EXPECT_TRUE(has_text(log_, "did not complete the TLS handshake within 30 ms"));
  EXPECT_TRUE(has_text(log_, "did not complete SASL authentication within 30 ms"));
}

TEST_F(TlsServer, OnlySmallMessagesAreAcceptedBeforeAuthentication) {
  start();
  const Descriptor sasl = connect_and_send("SASL_PLAINTEXT", std::string("\x00\x10\x00\x00", 4));
  await_log("invalid request length 1048576 before SASL authentication");
  const Descriptor tls =
      connect_and_send("SSL", std::string("\x16\x03\x01\x3f\x00\x01\x01\x00\x00", 9));
  await_log("the TLS ClientHello is larger than 32768 bytes");
}

TEST_F(TlsServer, UnauthenticatedConnectionsTakeNeitherSlotsNorRequestMemory) {
  limits_.connections_max = 8;
  limits_.memory_bytes_max = 16 << 10;
  limits_.connection.hurry_ms = limits_.connection.silence_ms = test::kHangMs;
  start();
  Peer& early = peer(tls_network("user-admin"), "SSL");
  ASSERT_EQ(create(early, "orders"), "allowed");
  std::vector<Descriptor> stalled(20);
  for (Descriptor& socket : stalled)
    socket = connect_and_send("SASL_PLAINTEXT", std::string("\x00\x00\x3f\x00", 4));
  run_until([this] { return broker_->authentication_log().counts().failures == 13; });

  Peer& late = peer(logging_in(tls_network(""), "admin"), "SASL_SSL");
  Buffer batch = batch_of({std::string(100'000, 'x')});
  for (Peer* const client : {&early, &late})
    EXPECT_OK(call<ProduceResponse>(*client, kProduce, 7, produce_to("orders", 0, batch)));
  EXPECT_EQ(server_->connection_count(), 8U);
  EXPECT_EQ(broker_->authentication_log().counts().successes, 2);
  EXPECT_TRUE(has_text(log_, "closed before authentication, because the connection limit"));
}

TEST_F(TlsServer, ACertificateIsReloadedWithoutARestart) {
  start();
  Peer& early = peer(tls_network("user-admin"), "SSL");
  ASSERT_EQ(create(early), "allowed");
  write_store(key_store_, root_.issue({"renamed", "DNS:other.test"}).pem());
  await_log("event=tls_reloaded about=SSL");
  EXPECT_EQ(create(early), "allowed");
  EXPECT_TRUE(has_text(create(peer(tls_network(""), "SSL")), "'CN=renamed' is not valid for"));
}

TEST_F(TlsServer, ATlsListenerDoesNotStartWithoutACertificate) {
  broker_ = Broker::open(*loop_, options_).value();
  const TlsOptions outgoing{.truststore = {.certificates = root_.certificate_pem()}};
  for (const auto& context :
       {std::shared_ptr<TlsContext>(), TlsContext::load(outgoing, "SSL").value()}) {
    std::vector<Server::Socket> sockets;
    sockets.push_back({bind_to("127.0.0.1", 0).value(), "SSL", context});
    EXPECT_TRUE(has_text(outcome_of(Server(*loop_, *broker_, std::move(sockets), limits_).start()),
                         "listener SSL uses TLS but has no certificate"));
  }
}

TEST(UnauthenticatedConnections, TheHostWithTheMostLosesItsOldest) {
  UnauthenticatedConnections connections;
  connections.add("a", 1);
  connections.add("b", 2);
  connections.add("b", 3);
  connections.remove("b", 9);
  EXPECT_EQ(connections.next_to_close(), 2U);
  connections.remove("b", 2);
  EXPECT_EQ(connections.next_to_close(), 1U);
  connections.remove("a", 1);
  connections.remove("b", 3);
  EXPECT_EQ(connections.next_to_close(), std::nullopt);
}

}  // namespace
}  // namespace oncelog::tools::broker
