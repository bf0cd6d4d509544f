// Creates clients and classifies their errors.
#include "tools/common/kafka_client/client.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <mutex>
#include <span>
#include <thread>
#include <utility>

#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools::kafka_client {
namespace {

constexpr std::array kTransientErrors{RD_KAFKA_RESP_ERR__TIMED_OUT,
                                      RD_KAFKA_RESP_ERR__TIMED_OUT_QUEUE,
                                      RD_KAFKA_RESP_ERR__MSG_TIMED_OUT,
                                      RD_KAFKA_RESP_ERR__TRANSPORT,
                                      RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN,
                                      RD_KAFKA_RESP_ERR__WAIT_COORD,
                                      RD_KAFKA_RESP_ERR__STATE,
                                      RD_KAFKA_RESP_ERR__PURGE_QUEUE,
                                      RD_KAFKA_RESP_ERR__INCONSISTENT,
                                      RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION,
                                      RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC,
                                      RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART,
                                      RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE,
                                      RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION,
                                      RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT,
                                      RD_KAFKA_RESP_ERR_NETWORK_EXCEPTION,
                                      RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS,
                                      RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE,
                                      RD_KAFKA_RESP_ERR_NOT_COORDINATOR,
                                      RD_KAFKA_RESP_ERR_NOT_CONTROLLER,
                                      RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS,
                                      RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND,
                                      RD_KAFKA_RESP_ERR_CONCURRENT_TRANSACTIONS,
                                      RD_KAFKA_RESP_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER,
                                      RD_KAFKA_RESP_ERR_UNKNOWN_PRODUCER_ID,
                                      RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE,
                                      RD_KAFKA_RESP_ERR_KAFKA_STORAGE_ERROR,
                                      RD_KAFKA_RESP_ERR_THROTTLING_QUOTA_EXCEEDED,
                                      RD_KAFKA_RESP_ERR_UNSTABLE_OFFSET_COMMIT};

/// Causes of an abortable error that a new transaction would meet again.
constexpr std::array kRecurringErrors{RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE,
                                      RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE,
                                      RD_KAFKA_RESP_ERR_INVALID_RECORD,
                                      RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP,
                                      RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION,
                                      RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED,
                                      RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED,
                                      RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED,
                                      RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                                      RD_KAFKA_RESP_ERR_OFFSET_METADATA_TOO_LARGE,
                                      RD_KAFKA_RESP_ERR_INVALID_COMMIT_OFFSET_SIZE,
                                      RD_KAFKA_RESP_ERR_POLICY_VIOLATION,
                                      RD_KAFKA_RESP_ERR_UNSUPPORTED_COMPRESSION_TYPE,
                                      RD_KAFKA_RESP_ERR_UNSUPPORTED_FOR_MESSAGE_FORMAT};

void destroy_client(rd_kafka_t* handle) {
  rd().rd_kafka_destroy_flags(handle, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
}

}  // namespace

struct Client::Reports {
  /// librdkafka reports the cause of a failed connection, such as a wrong password, only here.
  static void on_log(const rd_kafka_t* handle, int level, const char* facility, const char* line) {
    constexpr int kErrorLevel = 3;
    constexpr int kDebugLevel = 7;
    if (level == kDebugLevel) print_error(line);  // enabled by the `debug` property
    if (level > kErrorLevel || handle == nullptr) return;
    auto* const self = static_cast<Reports*>(rd().rd_kafka_opaque(handle));
    const std::lock_guard lock(self->mutex);
    // The facility ERROR only repeats a cause, or adds that all brokers are down.
    if (self->error.empty() || std::string_view(facility) != "ERROR") self->error = line;
  }
  /// Runs in a poll, on the client's own thread.
  static void on_throttle(rd_kafka_t* /*handle*/, const char* /*broker*/, std::int32_t /*id*/,
                          int throttle_ms, void* opaque) {
    auto& until = static_cast<Reports*>(opaque)->throttled_until;
    until =
        std::max(until, std::chrono::steady_clock::now() + std::chrono::milliseconds(throttle_ms));
  }

  std::mutex mutex;
  std::string error;  // guarded by `mutex`
  std::chrono::steady_clock::time_point throttled_until;
};

Status check_client_properties(const Properties& properties) {
  for (const char* const name :
       {"bootstrap.servers", "metadata.broker.list", "transactional.id", "group.id",
        "isolation.level", "enable.auto.commit", "auto.commit.enable", "enable.auto.offset.store",
        "auto.offset.reset", "enable.partition.eof", "allow.auto.create.topics",
        "delivery.report.only.error"}) {
    if (!properties.contains(name)) continue;
    return make_error(ErrorCode::kInvalidArgument,
                      text("the property {} is set by migrate and cannot be overridden", name));
  }
  return {};
}

Result<Client> Client::open(rd_kafka_type_t type, const Connection& connection, Properties defaults,
                            DeliveryCallback on_delivery) {
  ONCELOG_TRY(load_rdkafka());
  defaults.insert({{"bootstrap.servers", connection.brokers},
                   {"client.id", "oncelog-migrate"},
                   {"allow.auto.create.topics", "false"},
                   {"socket.nagle.disable", "true"},
                   {"log.thread.name", "false"}});
  Owned<rd_kafka_conf_t> config(rd().rd_kafka_conf_new(), rd().rd_kafka_conf_destroy);
  std::array<char, 512> reason{};
  const auto invalid = [&] {
    return make_error(ErrorCode::kInvalidArgument, text("librdkafka: {}", reason.data()));
  };
  for (const Properties* const properties : {&std::as_const(defaults), &connection.properties}) {
    for (const auto& [name, value] : *properties) {
      const auto set = rd().rd_kafka_conf_set(config.get(), name.c_str(), value.c_str(),
                                              reason.data(), reason.size());
      if (set != RD_KAFKA_CONF_OK) return invalid();
    }
  }
  Client client;
  client.timeout_ms_ = connection.timeout_ms;
  client.reports_ = std::make_shared<Reports>();
  rd().rd_kafka_conf_set_opaque(config.get(), client.reports_.get());
  rd().rd_kafka_conf_set_log_cb(config.get(), Reports::on_log);
  if (on_delivery != nullptr) {
    rd().rd_kafka_conf_set_dr_msg_cb(config.get(), on_delivery);
    rd().rd_kafka_conf_set_throttle_cb(config.get(), Reports::on_throttle);
  }
  client.handle_ = {rd().rd_kafka_new(type, config.get(), reason.data(), reason.size()),
                    destroy_client};
  if (!client.handle_) return invalid();
  static_cast<void>(config.release());  // the client owns it now
  return client;
}

int Client::throttle_ms() const {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
      reports_->throttled_until - std::chrono::steady_clock::now());
  return static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, INT32_MAX / 2));
}

Result<ClusterLayout> Client::layout(rd_kafka_topic_t* topic) const {
  const rd_kafka_metadata_t* response = nullptr;
  ONCELOG_TRY(check("reach the cluster", rd().rd_kafka_metadata(get(), topic == nullptr ? 1 : 0,
                                                                topic, &response, timeout_ms_)));
  const Owned<const rd_kafka_metadata_t> metadata(response, rd().rd_kafka_metadata_destroy);
  ClusterLayout out;
  for (int i = 0; i < metadata->broker_cnt; ++i)
    out.brokers.push_back(metadata->brokers[i].id);
  for (const auto& entry : std::span(metadata->topics, metadata->topics + metadata->topic_cnt)) {
    if (entry.partition_cnt == 0) continue;
    std::vector<std::int32_t>& leaders = out.leaders[entry.topic];
    leaders.assign(static_cast<std::size_t>(entry.partition_cnt), -1);
    for (const auto& partition : std::span(entry.partitions, leaders.size())) {
      const auto index = static_cast<std::size_t>(partition.id);
      if (index < leaders.size()) leaders[index] = partition.leader;
    }
  }
  return out;
}

Result<Owned<rd_kafka_topic_t>> Client::topic(const std::string& name,
                                              rd_kafka_topic_conf_t* config) const {
  Owned<rd_kafka_topic_t> out(rd().rd_kafka_topic_new(get(), name.c_str(), config),
                              rd().rd_kafka_topic_destroy);
  if (!out) ONCELOG_TRY(check(text("use topic {}", name), rd().rd_kafka_last_error()));
  // Without this request librdkafka looks the topic up only at its next periodic scan.
  ONCELOG_TRY(layout(out.get()));
  return out;
}

Status Client::check(std::string_view action, rd_kafka_resp_err_t code, const char* detail) const {
  return classify(action, code, detail, false);
}

Status Client::check_abortable(std::string_view action, rd_kafka_resp_err_t code,
                               const char* detail) const {
  return classify(action, code, detail, true);
}

Status Client::classify(std::string_view action, rd_kafka_resp_err_t code, const char* detail,
                        bool is_abortable) const {
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  std::array<char, 512> fatal_reason{};
  const auto fatal = rd().rd_kafka_fatal_error(get(), fatal_reason.data(), fatal_reason.size());
  if (fatal != RD_KAFKA_RESP_ERR_NO_ERROR) {
    code = fatal;
    detail = fatal_reason.data();
    is_abortable = false;
  }
  if (code == RD_KAFKA_RESP_ERR__FENCED || code == RD_KAFKA_RESP_ERR_PRODUCER_FENCED ||
      code == RD_KAFKA_RESP_ERR_INVALID_PRODUCER_EPOCH) {
    return make_error(ErrorCode::kProducerFenced,
                      "fenced by another migration with the same --id, or by a transaction "
                      "timeout; run the command again to resume");
  }
  std::string message =
      text("cannot {}: {}", action,
           detail != nullptr && *detail != '\0' ? detail : rd().rd_kafka_err2str(code));
  const bool may_pass = is_abortable ? std::ranges::count(kRecurringErrors, code) == 0
                                     : std::ranges::count(kTransientErrors, code) > 0;
  if (!may_pass) return make_error(ErrorCode::kIo, std::move(message));
  const std::lock_guard lock(reports_->mutex);
  if (!reports_->error.empty()) message += text(" (last client error: {})", reports_->error);
  return make_error(ErrorCode::kBusy, std::move(message));
}

Status Client::check(std::string_view action, rd_kafka_error_t* error) const {
  if (error == nullptr) return {};
  const Owned<rd_kafka_error_t> owned(error, rd().rd_kafka_error_destroy);
  return classify(action, rd().rd_kafka_error_code(error), rd().rd_kafka_error_string(error),
                  rd().rd_kafka_error_txn_requires_abort(error) != 0 ||
                      rd().rd_kafka_error_is_retriable(error) != 0);
}

Status Client::resume_until_done(std::string_view action, const TransactionCall& call) const {
  using std::chrono::milliseconds;
  const auto deadline = std::chrono::steady_clock::now() + 2 * milliseconds(timeout_ms_) +
                        milliseconds(throttle_ms());
  while (true) {
    rd_kafka_error_t* const error = call(get(), timeout_ms_ + throttle_ms());
    if (error == nullptr || rd().rd_kafka_error_txn_requires_abort(error) != 0 ||
        rd().rd_kafka_error_is_retriable(error) == 0 ||
        std::chrono::steady_clock::now() >= deadline)
      return check(action, error);
    rd().rd_kafka_error_destroy(error);
    std::this_thread::sleep_for(milliseconds(100));
  }
}

Status check_connection(const Connection& connection) {
  const Progress progress(text("connecting to {}", connection.brokers));
  ONCELOG_TRY_ASSIGN(const Client client, Client::open(RD_KAFKA_PRODUCER, connection, {}));
  return client.layout().status();
}

Status retry_while_busy(int timeout_ms, const std::function<Status()>& attempt) {
  using std::chrono::milliseconds;
  const auto deadline = std::chrono::steady_clock::now() + milliseconds(timeout_ms);
  for (milliseconds pause(10);; pause = std::min(2 * pause, milliseconds(1000))) {
    Status status = attempt();
    if (status.ok() || status.error().code != ErrorCode::kBusy ||
        std::chrono::steady_clock::now() >= deadline)
      return status;
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace oncelog::tools::kafka_client
