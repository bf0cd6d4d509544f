// The public producer.
#include "oncelog/producer.h"

#include <utility>

#include "txn/client/producer_core.h"
#include "txn/client/try_send.h"

namespace oncelog {

Result<std::unique_ptr<Producer>> Producer::open(Backend backend, ProducerOptions options) {
  if (backend.store == nullptr || backend.coordinator == nullptr) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a producer requires Backend::store and Backend::coordinator");
  }
  if (CoordinatorCore::of(*backend.coordinator).is_replicated()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a producer cannot use a coordinator with CoordinatorOptions::cluster");
  }
  if (backend.offsets != nullptr && is_replicated(*backend.offsets)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a producer cannot use an offset store with OffsetStoreOptions::replication");
  }
  if (options.retry_ms < 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "retry_ms must be at least 1, got " + std::to_string(options.retry_ms));
  }
  if (options.two_phase && options.transactional_id.empty())
    return make_error(ErrorCode::kInvalidArgument, "two-phase commit requires a transactional id");
  // A transaction ends with a call that sends or discards its batches, so they need no timer.
  if (!options.transactional_id.empty() && options.linger_ms == 0) options.linger_ms = kUnlimited;
  auto core = std::make_unique<ProducerCore>(std::move(backend), std::move(options));
  ONCELOG_TRY(core->init());
  return std::make_unique<Producer>(std::move(core));
}

Producer::Producer(std::unique_ptr<ProducerCore> core) : core_(std::move(core)) {}
Producer::~Producer() {
  core_->abandon();
}

Status Producer::send(const TopicPartition& partition, const RecordInput& record,
                      std::function<void(Result<Offset>)> done) {
  return core_->records().send(partition, record, std::move(done));
}
Status Producer::send_to(std::string_view topic, const RecordInput& record,
                         std::function<void(Result<Offset>)> done) {
  return core_->records().send_to(topic, record, std::move(done));
}
Status Producer::flush() {
  return core_->flush();
}
Status Producer::begin() {
  return core_->begin();
}
Status Producer::begin_with(Consumer& consumer) {
  return core_->begin_with(consumer);
}
Status Producer::send_offsets(const std::string& group, const std::vector<GroupOffset>& offsets) {
  return core_->send_offsets(group, offsets);
}
Status Producer::commit() {
  return core_->commit();
}
Status Producer::abort() {
  return core_->abort();
}
Result<PreparedToken> Producer::prepare() {
  return core_->prepare();
}
Status Producer::complete(const PreparedToken& token) {
  return core_->complete(token);
}
ProducerIdentity Producer::identity() const {
  return core_->identity();
}

bool try_send(Producer& producer, const TopicPartition& partition, const RecordInput& record) {
  return ProducerCore::of(producer).records().try_send(partition, record);
}
bool try_send_to(Producer& producer, std::string_view topic, const RecordInput& record) {
  return ProducerCore::of(producer).records().try_send_to(topic, record);
}

}  // namespace oncelog
