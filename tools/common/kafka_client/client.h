// One librdkafka client of the target cluster.
//
// Throughout this folder, kBusy marks a failure that may pass, such as a broker restart.
// THREADS  one thread; calls block for at most about the connection's timeout.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tools/common/kafka_client/rdkafka.h"
#include "tools/common/properties.h"

namespace oncelog::tools::kafka_client {

struct Connection {
  std::string brokers;
  Properties properties = {};  ///< the user's, for every client
  int timeout_ms = 60'000;
};

/// Rejects properties on which exactly-once delivery or the comparison depend.
Status check_client_properties(const Properties& properties);

struct ClusterLayout {
  std::vector<std::int32_t> brokers;
  std::map<std::string, std::vector<std::int32_t>> leaders;  ///< by topic and partition; -1: none
};

class Client {
 public:
  using DeliveryCallback = void (*)(rd_kafka_t*, const rd_kafka_message_t*, void*);
  /// The user's properties override `defaults`.
  static Result<Client> open(rd_kafka_type_t type, const Connection& connection,
                             Properties defaults, DeliveryCallback on_delivery = nullptr);

  rd_kafka_t* get() const { return handle_.get(); }
  int timeout_ms() const { return timeout_ms_; }
  /// How much longer a broker will ignore this client because of a quota, as of the last poll.
  int throttle_ms() const;
  /// All topics, or only `topic`. Also refreshes the client's own metadata.
  Result<ClusterLayout> layout(rd_kafka_topic_t* topic = nullptr) const;
  /// Takes ownership of `config`. Destroy the result before the client.
  Result<Owned<rd_kafka_topic_t>> topic(const std::string& name,
                                        rd_kafka_topic_conf_t* config = nullptr) const;

  /// Converts a result of librdkafka to "cannot <action>: <reason>".
  Status check(std::string_view action, rd_kafka_resp_err_t code,
               const char* detail = nullptr) const;
  /// The same for an error that only aborts the transaction. It is kBusy unless the producer is
  /// fenced or failed, or a new transaction would be rejected for the same reason.
  Status check_abortable(std::string_view action, rd_kafka_resp_err_t code,
                         const char* detail = nullptr) const;
  /// Takes ownership of `error`, which is null on success.
  Status check(std::string_view action, rd_kafka_error_t* error) const;

  using TransactionCall = std::function<rd_kafka_error_t*(rd_kafka_t*, int timeout_ms)>;
  /// Repeats a call of the transactional API while its error is retriable, for about two timeouts.
  /// A timed-out call continues in the background, and only the same call can resume it.
  Status resume_until_done(std::string_view action, const TransactionCall& call) const;

 private:
  struct Reports;
  Client() = default;
  Status classify(std::string_view action, rd_kafka_resp_err_t code, const char* detail,
                  bool is_abortable) const;

  std::shared_ptr<Reports> reports_;  // outlives the handle, whose threads write to it
  Owned<rd_kafka_t> handle_{nullptr, nullptr};
  int timeout_ms_ = 0;
};

/// Fails early if librdkafka, the address or the credentials are unusable.
Status check_connection(const Connection& connection);

/// Repeats `attempt` while it fails with kBusy, for up to `timeout_ms`.
Status retry_while_busy(int timeout_ms, const std::function<Status()>& attempt);

}  // namespace oncelog::tools::kafka_client
