// The requests about transactions and committed offsets.
#include "broker.h"

namespace example {
namespace {

using oncelog::GroupOffset, oncelog::TransactionRequest;

oncelog::ProducerIdentity read_identity(Reader& in) {
  return {in.int64(), in.int16()};
}

/// Reads the generation, member id and instance id, which a broker with groups would check.
void skip_member(Reader& in, bool has_instance_id) {
  in.int32();
  in.string();
  if (has_instance_id) in.string();
}

/// Reads the offsets of a commit, stores them with `commit`, and writes the outcome for each.
template <class Commit>
void commit_offsets(Call& call, bool has_leader_epochs, const Commit& commit) {
  const auto read_offset = [=](Reader& in, const TopicPartition& name) {
    GroupOffset offset{name, in.int64(), has_leader_epochs ? in.int32() : -1, in.string()};
    in.tags();
    return offset;
  };
  std::vector<GroupOffset> offsets;
  Status status;
  Reader again = collect_partitions(call.in, [&](const TopicPartition& name) {
    offsets.push_back(read_offset(call.in, name));
    if (status.ok()) status = call.broker.backend.store->find_log(name).status();
  });
  if (status.ok()) status = commit(offsets);
  for_each_partition(again, call.out, [&](const TopicPartition& name) {
    read_offset(again, name);
    call.out.int16(call.code_of(status));
  });
}

void write_offset(Call& call, const GroupOffset& offset, bool requires_stable, Status status) {
  if (offset.pending && requires_stable)
    status = make_error(oncelog::ErrorCode::kUnstableOffsetCommit, "a transaction is open");
  call.out.int64(status.ok() ? offset.offset : -1);
  if (call.version >= 5) call.out.int32(offset.leader_epoch);
  call.out.string(offset.metadata).int16(call.code_of(status));
}

}  // namespace

void init_producer_id(Call& call) {
  oncelog::InitProducer request{call.in.nullable_string(), call.in.int32()};
  if (call.version >= 3) request.expected = read_identity(call.in);
  const auto result = call.broker.backend.coordinator->init_producer(request);
  const oncelog::ProducerIdentity identity = result.ok() ? *result : oncelog::ProducerIdentity();
  call.throttle_time(0)
      .int16(call.code_of(result.status()))
      .int64(identity.id)
      .int16(identity.epoch);
}

void add_partitions_to_txn(Call& call) {
  const oncelog::TransactionalProducer producer{call.in.string(), read_identity(call.in), 1};
  std::vector<TopicPartition> names;
  Reader again =
      collect_partitions(call.in, [&](const TopicPartition& name) { names.push_back(name); });
  const Status added = call.broker.backend.coordinator->add_partitions(producer, names);
  for_each_partition(again, call.throttle_time(0),
                     [&](const TopicPartition&) { call.out.int16(call.code_of(added)); });
}

void add_offsets_to_txn(Call& call) {
  const oncelog::TransactionalProducer producer{call.in.string(), read_identity(call.in), 1};
  const auto added = call.broker.backend.coordinator->add_offsets(producer, call.in.string());
  call.throttle_time(0).int16(call.code_of(added.status()));
}

void end_txn(Call& call) {
  const oncelog::TransactionalProducer producer{
      call.in.string(), read_identity(call.in),
      transaction_version_of(TransactionRequest::kEndTxn, call.version)};
  const auto ended = call.broker.backend.coordinator->end(producer, {.commit = call.in.flag()});
  call.throttle_time(0).int16(call.code_of(ended.status()));
}

void offset_commit(Call& call) {
  const std::string group = call.in.string();
  skip_member(call.in, call.version >= 7);
  if (call.version <= 4) call.in.int64();  // the retention time
  call.throttle_time(3);
  commit_offsets(call, call.version >= 6, [&](const std::vector<GroupOffset>& offsets) {
    return call.broker.backend.offsets->commit(group, offsets, {.allow_negative = true});
  });
}

void txn_offset_commit(Call& call) {
  const oncelog::Backend& backend = call.broker.backend;
  oncelog::TransactionalProducer producer{call.in.string()};
  const std::string group = call.in.string();
  producer.identity = read_identity(call.in);
  producer.transaction_version =
      transaction_version_of(TransactionRequest::kTxnOffsetCommit, call.version);
  if (call.version >= 3) skip_member(call.in, true);
  call.throttle_time(0);
  commit_offsets(call, call.version >= 2, [&](const std::vector<GroupOffset>& offsets) -> Status {
    ONCELOG_TRY_ASSIGN(const TopicPartition log, backend.offsets->log_of(group));
    ONCELOG_TRY_ASSIGN(const auto guard, backend.coordinator->begin_write(producer, log, 0));
    return backend.offsets->commit(group, offsets, {producer.identity, guard, true});
  });
}

void offset_fetch(Call& call) {
  const auto result = call.broker.backend.offsets->offsets(call.in.string());
  const std::vector<GroupOffset> stored = result.ok() ? *result : std::vector<GroupOffset>();
  const bool wants_all = Reader(call.in).length() == -1;
  Reader again = collect_partitions(call.in, [](const TopicPartition&) {});
  const bool requires_stable = call.version >= 7 && call.in.flag();
  call.throttle_time(3);
  if (wants_all) {
    call.out.length(std::ssize(stored));  // a topic may be listed once for each partition
    for (const GroupOffset& offset : stored) {
      call.out.string(offset.partition.topic).length(1).int32(offset.partition.partition);
      write_offset(call, offset, requires_stable, {});
      call.out.tags().tags();
    }
  } else {
    for_each_partition(again, call.out, [&](const TopicPartition& name) {
      const auto found = std::ranges::find(stored, name, &GroupOffset::partition);
      write_offset(call, found == stored.end() ? GroupOffset() : *found, requires_stable,
                   result.status());
    });
  }
  if (call.version >= 2) call.out.int16(call.code_of(result.status()));
}

}  // namespace example
