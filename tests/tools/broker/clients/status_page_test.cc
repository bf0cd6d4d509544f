// The broker's status page, as a browser and as Prometheus see it.
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>

#include "tests/docs/pages.h"
#include "tests/support/waiting.h"
#include "tests/tools/broker/clients/rdkafka_client.h"
#include "tests/tools/broker/clients/running_broker.h"

namespace oncelog::tools {
namespace {

/// Sends `request` as it stands and gives what comes until the end.
std::string ask_http(const std::string& address, const std::string& request) {
  const std::size_t colon = address.rfind(':');
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<std::uint16_t>(std::stoi(address.substr(colon + 1))));
  ::inet_pton(AF_INET, address.substr(0, colon).c_str(), &to.sin_addr);
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string out;
  std::array<char, 4096> part{};
  if (::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof(to)) == 0 &&
      ::send(socket, request.data(), request.size(), MSG_NOSIGNAL) >= 0) {
    for (ssize_t got = 1; got > 0; out.append(part.data(), static_cast<std::size_t>(got)))
      got = std::max<ssize_t>(::recv(socket, part.data(), part.size(), 0), 0);
  }
  ::close(socket);
  return out;
}

std::string get(const RunningBroker& broker, const std::string& path) {
  return ask_http(broker.status_address(), "GET " + path + " HTTP/1.1\r\nHost: here\r\n\r\n");
}

/// A group that has read one of three records, and a transaction that is open.
class StatusPage : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const char* const value : {"1", "2", "3"})
      ASSERT_TRUE(writer_.send("orders", value).ok);
    ASSERT_TRUE(writer_.flush().ok);
    RdConsumer reader(broker_.address(), {{"group.id", "readers"}});
    reader.subscribe("orders");
    ASSERT_EQ(reader.read(1, test::kHangMs).size(), 1U);
    ASSERT_EQ(reader.handle().commitSync(), RdKafka::ERR_NO_ERROR);
    ASSERT_TRUE(billing_.init().ok && billing_.begin().ok && billing_.send("orders", "4").ok &&
                billing_.flush().ok);
  }

  RunningBroker broker_{"--status-port 0"};
  RdProducer writer_{broker_.address(), {}};
  RdProducer billing_{broker_.address(), {{"transactional.id", "billing"}}};
};

TEST_F(StatusPage, HasMetricsForPrometheus) {
  const std::string metrics = get(broker_, "/metrics");

  EXPECT_EQ(metrics.rfind("HTTP/1.1 200 OK\r\n", 0), 0U);
  EXPECT_NE(metrics.find(
                "oncelog_group_lag_records{group=\"readers\",topic=\"orders\",partition=\"0\"} 3"),
            std::string::npos)
      << metrics;
  EXPECT_NE(metrics.find("oncelog_transactional_ids{state=\"Ongoing\"} 1\n"), std::string::npos);
  EXPECT_NE(metrics.find("oncelog_appends_total"), std::string::npos);
}

TEST(StatusMetrics, EscapeLabelBytesThatAreNotUtf8) {
  const test::TempDirectory parent;
  RunningBroker broker("'" + parent.string() + "/caf\xE9 \"\xC3\xA9\"' --status-port 0");
  const std::string metrics = get(broker, "/metrics");

  EXPECT_NE(metrics.find("/caf\\\\xe9 \\\"\xC3\xA9\\\"\"}"), std::string::npos) << metrics;
  EXPECT_EQ(metrics.find('\xE9'), std::string::npos);
}

TEST_F(StatusPage, SaysWhatHoldsReadersBack) {
  if (!has_program("chromium")) GTEST_SKIP() << "no browser: install Debian's package chromium";
  const Output page = run_shell(
      "HOME=$(dirname $0) chromium --headless --no-sandbox --disable-gpu "
      "--virtual-time-budget=3000 --dump-dom http://" +
      broker_.status_address() + "/ 2>/dev/null");

  EXPECT_NE(page.text.find("<td>orders-0</td>"), std::string::npos) << page.text;
  EXPECT_NE(page.text.find("stop 1 records before the end: transaction billing"),
            std::string::npos);
  EXPECT_NE(page.text.find("<b>readers</b>"), std::string::npos);
  EXPECT_NE(page.text.find("3 records behind"), std::string::npos);
  EXPECT_NE(page.text.find("half within"), std::string::npos) << "steps of appends";
}

TEST_F(StatusPage, RefusesWhatItDoesNotHave) {
  EXPECT_EQ(get(broker_, "/etc/passwd").rfind("HTTP/1.1 404 ", 0), 0U);
  EXPECT_EQ(
      ask_http(broker_.status_address(), "DELETE / HTTP/1.1\r\n\r\n").rfind("HTTP/1.1 400 ", 0),
      0U);
  EXPECT_EQ(ask_http(broker_.status_address(), std::string(20'000, 'x')).rfind("HTTP/1.1 400 ", 0),
            0U);
}

TEST_F(StatusPage, CountsRequestsAndLogsActivity) {
  const std::string metrics = get(broker_, "/metrics");
  for (const char* const sample :
       {"request_seconds_count{api=\"SyncGroup\"} 1\n",
        "request_errors_total{api=\"JoinGroup\",error=\"MEMBER_ID_REQUIRED\"} 1\n",
        "response_bytes_total{api=\"Fetch\"}"})
    EXPECT_NE(metrics.find(sample), std::string::npos) << sample;
  EXPECT_EQ(metrics.find("\noncelog_connections 0"), std::string::npos);
  const std::string manual = test::docs::text_of("docs/reference/monitoring.md");
  for (const std::string& name : test::docs::all_between(metrics, "# TYPE oncelog_", " "))
    EXPECT_NE(manual.find('`' + name + '`'), std::string::npos) << name;
  ASSERT_EQ(broker_.stop(), 0);
  for (const char* const event :
       {"event=starting", "event=topic_created", "event=group_rebalanced"})
    EXPECT_NE(broker_.log().find(event), std::string::npos) << event;
}

TEST(StatusMetrics, AndProbesHaveAnAddressWithoutThePage) {
  RunningBroker broker("--monitoring 127.0.0.1:0");
  const std::string address = test::docs::between(broker.log(), "event=monitoring about=", " ");
  const auto code_of = [&](const std::string& path) {
    return test::docs::between(ask_http(address, "GET " + path + " HTTP/1.1\r\n\r\n"), " ", " ");
  };
  for (const char* const path : {"/livez", "/readyz", "/metrics"})
    EXPECT_EQ(code_of(path), "200") << path;
  EXPECT_EQ(code_of("/status.json"), "404");
  EXPECT_TRUE(ask_http(address, "HEAD /readyz HTTP/1.1\r\n\r\n").ends_with("close\r\n\r\n"));
}

}  // namespace
}  // namespace oncelog::tools
