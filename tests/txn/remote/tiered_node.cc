// The steps that the tests of tiered storage share.
#include "tests/txn/remote/tiered_node.h"

#include <algorithm>
#include <utility>

#include "tests/support/commit_strategy.h"

namespace oncelog::testing {

LogOptions tiered_options() {
  LogOptions options;
  options.remote_storage_enable = true;
  options.retention_ms = -1;
  options.local_retention_bytes = 0;
  options.file_delete_delay_ms = 0;
  return options;
}

Buffer batch_of(const std::string& value, const RecordBatchOptions& options,
                TimestampMs timestamp) {
  RecordBatchBuilder builder(options);
  builder.add({.timestamp_ms = timestamp, .value = value});
  return std::move(builder).finish();
}

Values read_values(const Log& log, Offset from, Isolation isolation) {
  Values values;
  FetchBuffer buffer;
  for (;;) {
    const Result<FetchPage> page = log.fetch({.offset = from, .isolation = isolation}, buffer);
    if (!page.ok()) values.emplace_back(to_string(page.error().code));
    if (!page.ok() || page->next_offset == from) return values;
    std::vector<Records> storage;
    for (const VisibleRecord& visible : visible_records(*page, from, isolation, storage).value()) {
      const std::span<const std::byte> bytes = *visible.record.value;
      values.push_back(std::to_string(visible.record.offset) + ':' +
                       std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
    }
    from = page->next_offset;
  }
}

void fail_requests(SimBucket& bucket, BucketRequest::Kind kind, const std::string& suffix,
                   BucketFault fault) {
  bucket.on_request([=](const BucketRequest& request) {
    return request.kind == kind && request.key.ends_with(suffix) ? fault : BucketFault::kNone;
  });
}

std::size_t count_objects(const SimBucket& bucket, const std::string& suffix) {
  return static_cast<std::size_t>(std::ranges::count_if(
      bucket.keys(), [&](const std::string& key) { return key.ends_with(suffix); }));
}

TieredNode::TieredNode(const std::shared_ptr<SimBucket>& bucket, const LogOptions& options)
    : open_options_{.visibility = options.visibility} {
  machine.options().remote = {.store = bucket, .block_bytes = 100};  // one batch per block
  machine.options().remote.upload_wait_ms_max = -1;  // the tests choose the segments
  test::use_tested_commit(machine.options());
  EXPECT_OK(machine.start({"/data"}));
  const NewLog wanted{kTieredLog.name, options, kTieredLog.topic_id, {}, /*is_new=*/true};
  log = machine.store().create_logs({wanted})[0].log.value();
}

Status TieredNode::reopen_in(const std::string& data_dir) {
  data_dir_ = data_dir;
  return reopen();
}

Status TieredNode::reopen() {
  ONCELOG_TRY(machine.start({data_dir_}));
  ONCELOG_TRY_ASSIGN(log, machine.store().open_log_with(kTieredLog.name, open_options_));
  return {};
}

void TieredNode::append(const std::string& value, TimestampMs timestamp) {
  ASSERT_OK(log->append(batch_of(value, {}, timestamp)));
}

void TieredNode::append_segments(int count) {
  for (int i = 0; i < 2 * count; ++i) {
    append(std::to_string(log->offsets().log_end));
    if (i % 2 == 1) roll();
  }
}

void TieredNode::append_in_transaction(ProducerId producer, const std::string& value) {
  ASSERT_OK(log->append(batch_of(value, {{producer, 0}, sequences_[producer]++, true})));
}

void TieredNode::end_transaction(ProducerId producer, ControlType type) {
  ASSERT_OK(log->append(make_end_txn_marker({producer, 0}, {type, 0}, SimClock::kStartMs),
                        {.origin = AppendOrigin::kCoordinator}));
}

void TieredNode::roll() {
  ASSERT_OK(log->roll());
  ASSERT_OK(log->flush());
  machine.run_until_idle();
}

void TieredNode::tier() {
  ASSERT_OK(log->sync_remote());
  ASSERT_OK(log->apply_retention());
}

void TieredNode::follow(TieredNode& leader, Offset end) {
  FetchBuffer buffer;
  while (log->offsets().log_end < end) {
    const Result<FetchPage> page = leader.log->fetch(
        {.offset = log->offsets().log_end, .bytes_max = 0, .isolation = Isolation::kLogEnd},
        buffer);
    ASSERT_OK(page);
    ASSERT_OK(log->append(Buffer::copy_of(page->batches()[0].bytes()),
                          {.origin = AppendOrigin::kReplica}));
  }
  ASSERT_OK(leader.log->set_high_watermark(end));
  ASSERT_OK(log->set_high_watermark(end));
}

std::size_t TieredNode::count_events(StoreEvent::Kind kind) {
  machine.run_until_idle();
  return static_cast<std::size_t>(std::ranges::count(machine.events(), kind, &StoreEvent::kind));
}

}  // namespace oncelog::testing
