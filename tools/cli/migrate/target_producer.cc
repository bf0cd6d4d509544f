// Derives the producer's timeouts from the cluster's transaction.max.timeout.ms.
#include "tools/cli/migrate/target_producer.h"

#include <algorithm>
#include <utility>

namespace oncelog::tools::migrate {
namespace {

constexpr std::int64_t kTransactionTimeoutMsMin = 1000;  // librdkafka's limit
constexpr std::int64_t kDefaultClusterTimeoutMs = 900'000;
constexpr std::int64_t kPreferredTimeoutMs = 3'600'000;

void set_at_most(Properties& properties, const std::string& name, std::int64_t value) {
  const std::int64_t own = integer_of(properties, name, 0);
  properties[name] = std::to_string(own > 0 ? std::min(own, value) : value);
}

Result<Client> open_client(Connection connection, const ProducerOptions& options,
                           std::int64_t transaction_timeout_ms,
                           Client::DeliveryCallback on_delivery) {
  Properties& properties = connection.properties;
  if (const auto alias = properties.extract("delivery.timeout.ms"))
    properties["message.timeout.ms"] = alias.mapped();
  set_at_most(properties, "batch.size", options.batch_bytes);
  if (options.transactional_id.empty()) {
    // No record may follow one that failed, and librdkafka would continue after a timeout.
    properties["enable.idempotence"] = "true";
    properties["enable.gapless.guarantee"] = "true";
    properties["message.timeout.ms"] = "0";
  } else {
    properties["transactional.id"] = options.transactional_id;
    properties["transaction.timeout.ms"] = std::to_string(transaction_timeout_ms);
    // A transaction takes records for half of its timeout. A stalled delivery must then fail, and
    // be retried, before the coordinator would fence the producer.
    set_at_most(properties, "message.timeout.ms", transaction_timeout_ms * 2 / 5);
    set_at_most(
        properties, "socket.timeout.ms",
        std::min<std::int64_t>(std::max(connection.timeout_ms, 60'000), transaction_timeout_ms));
  }
  ONCELOG_TRY_ASSIGN(
      Client client,
      Client::open(RD_KAFKA_PRODUCER, connection,
                   {{"message.max.bytes", "1000000000"}, {"linger.ms", "20"}}, on_delivery));
  ONCELOG_TRY(client.layout());
  return client;
}

Status initialize(const Client& client) {
  return client.resume_until_done("initialize transactions", rd().rd_kafka_init_transactions);
}

bool is_timeout_rejected(const Client& client) {
  char reason = '\0';
  return rd().rd_kafka_fatal_error(client.get(), &reason, 1) ==
         RD_KAFKA_RESP_ERR_INVALID_TRANSACTION_TIMEOUT;
}

}  // namespace

Result<TargetProducer> open_producer(const Connection& connection, const ProducerOptions& options,
                                     Client::DeliveryCallback on_delivery) {
  if (options.transactional_id.empty()) {
    ONCELOG_TRY_ASSIGN(Client client, open_client(connection, options, 0, on_delivery));
    return TargetProducer{std::move(client)};
  }
  const std::optional<std::int64_t>& limit = options.transaction_timeout_ms_max;
  std::int64_t timeout_ms =
      std::min(limit.value_or(INT32_MAX),
               integer_of(connection.properties, "transaction.timeout.ms",
                          limit ? kPreferredTimeoutMs : kDefaultClusterTimeoutMs));
  for (;; timeout_ms /= 2) {
    timeout_ms = std::max(timeout_ms, kTransactionTimeoutMsMin);
    ONCELOG_TRY_ASSIGN(Client client, open_client(connection, options, timeout_ms, on_delivery));
    Status initialized = initialize(client);
    if (initialized.ok()) return TargetProducer{std::move(client), timeout_ms};
    if (timeout_ms == kTransactionTimeoutMsMin || !is_timeout_rejected(client))
      return std::move(initialized).error();
  }
}

Status probe_producer(const Connection& connection, const ProducerOptions& options) {
  // The coordinator rejects this timeout after it has checked the permission, and before it changes
  // any state.
  constexpr std::int64_t kExcessiveTimeoutMs = INT32_MAX - 1000;
  ONCELOG_TRY_ASSIGN(const Client client,
                     open_client(connection, options, kExcessiveTimeoutMs, nullptr));
  if (options.transactional_id.empty() ||
      options.transaction_timeout_ms_max.value_or(0) >= kExcessiveTimeoutMs)
    return {};
  Status initialized = initialize(client);
  const bool accepts_any =
      options.transaction_timeout_ms_max.value_or(INT32_MAX) >= kTransactionTimeoutMsMin;
  return is_timeout_rejected(client) && accepts_any ? Status{} : initialized;
}

std::vector<Codec> available_codecs() {
  const Owned<rd_kafka_conf_t> config(rd().rd_kafka_conf_new(), rd().rd_kafka_conf_destroy);
  std::vector<Codec> out;
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const std::string name(to_string(codec));
    if (rd().rd_kafka_conf_set(config.get(), "compression.codec", name.c_str(), nullptr, 0) ==
        RD_KAFKA_CONF_OK)
      out.push_back(codec);
  }
  return out;
}

}  // namespace oncelog::tools::migrate
