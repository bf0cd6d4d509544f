// The public consumer.
#include "oncelog/consumer.h"

#include <utility>

#include "txn/client/consumer_core.h"

namespace oncelog {

Result<std::unique_ptr<Consumer>> Consumer::open(const Backend& backend,
                                                 const std::vector<TopicPartition>& partitions,
                                                 const ConsumerOptions& options) {
  if (backend.store == nullptr || (backend.offsets == nullptr && !options.group.empty())) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a consumer requires Backend::store, and Backend::offsets if it has a group");
  }
  if (options.records_max < 1 || options.memory_bytes_max < 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "records_max and memory_bytes_max must be at least 1, got " +
                          std::to_string(options.records_max) + " and " +
                          std::to_string(options.memory_bytes_max));
  }
  auto core = std::make_unique<ConsumerCore>(backend, options);
  ONCELOG_TRY(core->add(partitions));
  return std::make_unique<Consumer>(std::move(core));
}

Result<std::unique_ptr<Consumer>> Consumer::subscribe(const Backend& backend,
                                                      const std::vector<std::string>& topics,
                                                      const SubscribeOptions& options) {
  if (topics.empty()) return make_error(ErrorCode::kInvalidArgument, "no topic to subscribe to");
  const ConsumerOptions reading{
      options.isolation,         options.group,       options.reset,           options.bytes_max,
      options.fail_on_data_loss, options.records_max, options.memory_bytes_max};
  ONCELOG_TRY_ASSIGN(std::unique_ptr<Consumer> consumer, open(backend, {}, reading));
  ONCELOG_TRY(consumer->core_->subscribe(topics));
  return consumer;
}

Consumer::Consumer(std::unique_ptr<ConsumerCore> core) : core_(std::move(core)) {}
Consumer::~Consumer() = default;

Result<std::span<const ConsumedRecord>> Consumer::poll(std::int64_t timeout_ms) {
  return core_->poll(timeout_ms);
}
void Consumer::wake_up() {
  core_->wake_up();
}
Result<bool> Consumer::prefetch() {
  return core_->prefetch();
}
void Consumer::when(std::function<void(Status)> ready) {
  core_->when(std::move(ready));
}
std::vector<GroupOffset> Consumer::positions() const {
  return core_->positions();
}
Status Consumer::seek(const TopicPartition& partition, Offset offset) {
  return core_->seek(partition, offset);
}
Status Consumer::seek(const TopicPartition& partition, OffsetReset where) {
  return core_->seek(partition, where);
}
Result<GroupOffset> Consumer::position_at(const TopicPartition& partition, Offset offset) const {
  return core_->position_at(partition, offset);
}
Status Consumer::rewind() {
  return core_->rewind();
}
Status Consumer::commit() {
  return core_->commit(core_->to_commit());
}
Status Consumer::commit(const TopicPartition& partition, Offset offset) {
  return core_->commit(core_->to_commit(partition, offset));
}
void Consumer::commit(std::function<void(Status)> done) {
  core_->commit(core_->to_commit(), std::move(done));
}
void Consumer::commit(const TopicPartition& partition, Offset offset,
                      std::function<void(Status)> done) {
  core_->commit(core_->to_commit(partition, offset), std::move(done));
}
Result<std::shared_ptr<TransactionInput>> Consumer::join(const StoreCore& store) const {
  return core_->join(store);
}

}  // namespace oncelog
