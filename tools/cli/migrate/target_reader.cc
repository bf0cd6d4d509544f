// Uses librdkafka's simple consumer, which needs no group.
#include "tools/cli/migrate/target_reader.h"

#include <chrono>
#include <string>

#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

// Applies to values and to overhead separately. One queue fills while another is being visited.
constexpr std::int64_t kPrefetchBytes = 16 << 20;

bool has_queue_backoff_property() {
  constexpr int kVersion22 = 0x02020000;
  return rd().rd_kafka_version() >= kVersion22;
}

struct RangeRead {
  const Client& client;
  const TargetReader::Visitor& visit;
  std::string action;
  TargetReader::Range remaining;
  Status status;

  bool is_finished() const { return !status.ok() || remaining.begin >= remaining.end; }

  static void receive(rd_kafka_message_t* message, void* opaque) {
    RangeRead& self = *static_cast<RangeRead*>(opaque);
    if (self.is_finished()) return;
    if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      self.remaining.begin = message->offset;
    } else if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      self.status = self.client.check(self.action, message->err);
    } else {
      self.remaining.begin = message->offset + 1;
      if (message->offset < self.remaining.end) self.status = self.visit(*message);
    }
  }
};

}  // namespace

Result<TargetReader> TargetReader::open(const Connection& connection,
                                        std::int64_t record_overhead_bytes, bool read_committed) {
  // librdkafka decompresses a whole response at once. A broker always returns the first batch, so
  // a tiny fetch size limits a response to about one batch, however well the records compress.
  Properties defaults{
      {"isolation.level", read_committed ? "read_committed" : "read_uncommitted"},
      {"enable.partition.eof", "true"},
      {"enable.auto.offset.store", "false"},
      {"auto.commit.enable", "false"},
      {"auto.offset.reset", "error"},
      {"message.max.bytes", "2048"},
      {"fetch.max.bytes", "2048"},
      {"receive.message.max.bytes", "2147483647"},
      {"fetch.wait.max.ms", "10"},
      {"fetch.error.backoff.ms", "50"},
      {"queued.max.messages.kbytes", std::to_string(kPrefetchBytes >> 10)},
      {"queued.min.messages", std::to_string(kPrefetchBytes / record_overhead_bytes + 1)}};
  // By default, a full queue pauses the partition for a second.
  if (has_queue_backoff_property()) defaults["fetch.queue.backoff.ms"] = "5";
  Connection reading = connection;
  reading.properties.erase("message.max.bytes");  // meant for the producer
  ONCELOG_TRY_ASSIGN(Client client, Client::open(RD_KAFKA_CONSUMER, reading, defaults));
  return TargetReader(std::move(client));
}

Result<TargetReader::Range> TargetReader::range_of(const TopicPartition& name) const {
  Range range;
  const auto query = [&]() -> Status {
    ONCELOG_TRY(client_.topic(name.topic));
    return client_.check(
        text("list the offsets of {}", to_string(name)),
        rd().rd_kafka_query_watermark_offsets(client_.get(), name.topic.c_str(), name.partition,
                                              &range.begin, &range.end, client_.timeout_ms()));
  };
  ONCELOG_TRY(retry_while_busy(client_.timeout_ms(), query));
  return range;
}

Status TargetReader::read(const TopicPartition& name, Range range, const Visitor& visit) const {
  constexpr int kPollMs = 20;
  RangeRead state{client_, visit, text("read {} from the target", to_string(name)), range, {}};
  if (state.is_finished()) return {};
  ONCELOG_TRY_ASSIGN(const auto topic, client_.topic(name.topic));
  if (rd().rd_kafka_consume_start(topic.get(), name.partition, range.begin) != 0)
    return client_.check(state.action, rd().rd_kafka_last_error());
  auto last_advance = std::chrono::steady_clock::now();
  while (!state.is_finished()) {
    const int events = rd().rd_kafka_consume_callback(topic.get(), name.partition, kPollMs,
                                                      RangeRead::receive, &state);
    const auto now = std::chrono::steady_clock::now();
    if (events > 0) {
      last_advance = now;
    } else if (events < 0) {
      state.status = client_.check(state.action, rd().rd_kafka_last_error());
    } else if (now - last_advance > std::chrono::milliseconds(client_.timeout_ms())) {
      const std::string reason =
          text("timed out at offset {}; the leader is unavailable or a transaction is open",
               state.remaining.begin);
      state.status = client_.check(state.action, RD_KAFKA_RESP_ERR__TIMED_OUT, reason.c_str());
    } else if (!has_queue_backoff_property()) {
      // Another request ends the pause that follows a full queue.
      state.status = range_of(name).status();
    }
  }
  rd().rd_kafka_consume_stop(topic.get(), name.partition);
  return state.status;
}

}  // namespace oncelog::tools::migrate
