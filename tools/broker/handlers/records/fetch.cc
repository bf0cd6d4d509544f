// Fetch for consumers and followers: the batches of partitions, now or as soon as there are enough.
//
// Only the partitions that the session lists as changed are examined. A partition stays listed
// while it has an error or records to send, or while a follower is outside its ISR. The others are
// watched. While a request waits for more bytes, it reads only the new batches, to count them.
// A partition whose records are in the bucket has none until its download causes a change.
// THREADS  the connection's loop.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "tools/broker/handlers/records/fetch_examiner.h"
#include "tools/broker/handlers/records/handlers.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/replication/leadership.h"

namespace oncelog::tools::broker {

namespace {

/// The pause between attempts of a fetch that has some records, but waits for more.
constexpr std::int64_t kRetryPauseMs = 5;
constexpr std::int16_t kStorageErrorFrom = 6;
constexpr std::int16_t kLeaderHintFrom = 16;

class FetchCall : public std::enable_shared_from_this<FetchCall> {
 public:
  FetchCall(RecordServices& broker, RequestContext context, const FetchPartitionsRequest& request,
            FetchSessions::Opened opened, Reply<FetchPartitionsResponse> reply)
      : broker_(broker),
        context_(std::move(context)),
        loop_(*context_.loop),
        session_(std::move(opened.session)),
        examiner_(broker, context_, request, *session_),
        bytes_max_(std::min(request.bytes_max, broker.options().fetch_bytes_max)),
        bytes_min_(std::min(request.bytes_min, bytes_max_)),
        wait_ms_(request.wait_ms_max),
        is_consumer_(request.replica < 0),
        is_full_(opened.is_full),
        reply_(std::move(reply)),
        is_due_(wait_ms_ <= 0 || (bytes_min_ <= 0 && !examiner_.is_follower())) {}

  /// Responds, or waits for a change and tries again.
  void try_fetch();

 private:
  void read_from(std::size_t first);
  void on_read(FetchItem& item);
  void start_downloads();
  void count(FetchItem& item);
  void watch(const FetchItem& item);
  void wait(std::int64_t pause_ms);
  Loop::Timer expire_after(std::int64_t ms);
  void add_leader_hints();
  void respond();
  void add_to_response(FetchItem& item);
  void finish();

  RecordServices& broker_;
  const RequestContext context_;
  Loop& loop_;
  const std::shared_ptr<FetchSession> session_;
  FetchExaminer examiner_;
  const std::int32_t bytes_max_;
  const std::int32_t bytes_min_;
  const std::int32_t wait_ms_;
  const bool is_consumer_;
  const bool is_full_;
  const Reply<FetchPartitionsResponse> reply_;
  bool is_due_;
  std::vector<FetchItem> items_;
  std::vector<std::size_t> unwatched_;                  // indexes of items
  std::vector<std::pair<FetchItem*, Offset>> missing_;  // the blocks that `reader_` has lacked
  std::unique_ptr<PartitionReader> reader_;             // while it reads or responds
  FetchPartitionsResponse response_;
  Loop::Timer deadline_ = 0;  // its task owns this while it waits
  Loop::Timer offsets_deadline_ = 0;
  std::int64_t counted_bytes_ = 0;  // the sum over the items
  bool only_counts_ = false;        // `reader_` skips the counted records
  bool is_finished_ = false;
};

void FetchCall::try_fetch() {
  if (reader_ || is_finished_) return;
  bool has_records = false;
  bool has_new_offsets = false;
  std::size_t denied = 0;
  std::vector<FetchSession::Entry> changed = session_->take_changed();
  if (items_.empty()) items_.reserve(changed.size());
  for (FetchSession::Entry& entry : changed) {
    if (entry->item >= items_.size() || items_[entry->item].entry != entry) {
      entry->item = items_.size();
      items_.emplace_back();
    }
    unwatched_.push_back(entry->item);
    FetchItem& item = items_[entry->item];
    const FetchItem::Counted counted = item.counted;
    const bool lacks_remote_block = item.lacks_remote_block;
    item = examiner_.examine(std::move(entry), deadline_ == 0);
    item.counted = counted;
    item.lacks_remote_block = lacks_remote_block && item.has_records();
    if (item.is_denied()) ++denied;  // as in Kafka, the other partitions still wait
    is_due_ = is_due_ || (item.has_failed() && !item.is_denied());
    has_records = has_records || item.has_records();
    has_new_offsets = has_new_offsets || item.has_new_offsets();
  }
  // A follower gets any batch at once, whatever it asks for, because producers wait for it.
  is_due_ = is_due_ || denied == session_->size() || (has_records && examiner_.is_follower());
  if (is_due_ || has_records) {
    only_counts_ = !is_due_ && counted_bytes_ > 0;
    const FetchBudgets budgets{
        broker_.held_files(),
        examiner_.is_follower() ? session_->copied_records() : broker_.copied_records(),
        broker_.remote_records(), broker_.copied_remainders()};
    reader_ = std::make_unique<PartitionReader>(loop_, examiner_.isolation(), bytes_min_,
                                                bytes_max_, budgets);
    return read_from(0);
  }
  const std::optional<ClusterOptions>& cluster = broker_.options().cluster;
  if (cluster && examiner_.is_follower() && has_new_offsets && offsets_deadline_ == 0)
    offsets_deadline_ = expire_after(cluster->replication.watermark_delay_ms);
  wait(0);
}

void FetchCall::read_from(std::size_t first) {
  if (is_finished_) return;
  for (std::size_t i = first; i < items_.size(); ++i) {
    FetchItem& item = items_[i];
    WantedPartition asked = item.asked;
    if (only_counts_) asked.offset = std::max(asked.offset, item.counted.end);
    if (!item.has_records() || asked.offset >= item.end) continue;
    const auto resume = [self = shared_from_this(), i] {
      self->on_read(self->items_[i]);
      self->read_from(i + 1);
    };
    if (!reader_->read(item.source, asked, item.out, resume)) return;
    on_read(item);
  }
  start_downloads();
  is_due_ = is_due_ || reader_->failed() || reader_->is_full() ||
            std::max(counted_bytes_, reader_->available_bytes()) >= bytes_min_;
  if (is_due_ && !only_counts_) return add_leader_hints();
  reader_ = nullptr;
  for (FetchItem& item : items_)
    item.out.records = {};
  if (is_due_) return try_fetch();
  wait(bytes_min_ > 1 ? kRetryPauseMs : 0);
}

void FetchCall::count(FetchItem& item) {
  const std::int64_t room = std::max(item.asked.bytes_max, 0) - item.counted.bytes;
  const std::int64_t added = std::min(reader_->last_available_bytes(), room);
  counted_bytes_ += added;
  const bool is_stable_only = examiner_.isolation() == Isolation::kReadCommitted;
  item.counted = {is_stable_only ? item.out.last_stable : item.out.high_watermark,
                  item.counted.bytes + added};
}

void FetchCall::on_read(FetchItem& item) {
  if (const std::optional<Offset> missing = reader_->missing_offset()) {
    missing_.emplace_back(&item, *missing);
    return;
  }
  item.lacks_remote_block = false;
  if (!examiner_.is_follower()) return count(item);
  FetchExaminer::confirm(item);
  // The first batch of a response has no byte limit, so there is none.
  if (reader_->bytes() == 0 && !item.has_failed()) item.entry->empty_until = item.settled_end;
}

/// The end of a download makes the fetch read all its partitions again, also those that got none.
void FetchCall::start_downloads() {
  if (missing_.empty()) return;
  std::int64_t left = reader_->downloads_max(broker_.options().remote);
  const auto fresh = std::stable_partition(missing_.begin(), missing_.end(), [](const auto& block) {
    return block.first->source.partition->arrivals->has_download(block.second);
  });
  for (auto block = missing_.begin(); block != missing_.end() && (block < fresh || left > 0);
       ++block) {
    FetchItem& item = *block->first;
    if (item.source.partition->arrivals->download(loop_, block->second)) {
      --left;
    } else {
      item.lacks_remote_block = true;
    }
  }
  missing_.clear();
}

void FetchCall::watch(const FetchItem& item) {
  if (item.has_failed()) return;
  Arrivals& arrivals = *item.source.partition->arrivals;
  session_->watch(item.entry, arrivals, item.seen_version);
  if (examiner_.is_follower()) return;  // the leader's role reports its offsets
  arrivals.poll(loop_, Isolation::kReadUncommitted, item.out.high_watermark);
  if (examiner_.isolation() == Isolation::kReadCommitted &&
      item.out.last_stable < item.out.high_watermark)
    arrivals.poll(loop_, Isolation::kReadCommitted, item.out.last_stable);
}

Loop::Timer FetchCall::expire_after(std::int64_t ms) {
  return loop_.after(ms, [self = shared_from_this()] {
    self->is_due_ = true;
    self->try_fetch();
  });
}

void FetchCall::wait(std::int64_t pause_ms) {
  for (const std::size_t index : std::exchange(unwatched_, {}))
    watch(items_[index]);
  const auto retry = guard(weak_from_this(), [this] { try_fetch(); });
  session_->when_changed([&loop = loop_, pause_ms, retry] {
    if (pause_ms == 0) return retry();
    loop.after(pause_ms, retry);
  });
  if (deadline_ != 0) return;
  deadline_ = expire_after(wait_ms_);
  context_.caller->when_closed(context_.number, guard(weak_from_this(), [this] {
                                 loop_.cancel(std::exchange(deadline_, expire_after(0)));
                               }));
}

/// Only the main loop has the cluster's metadata. This loop does not use the items meanwhile.
void FetchCall::add_leader_hints() {
  const auto needs_hint = [](const FetchItem& item) { return needs_leader_hint(item.out.error); };
  if (context_.version < kLeaderHintFrom || examiner_.is_follower() ||
      std::ranges::none_of(items_, needs_hint))
    return respond();
  broker_.loop().post([this, self = shared_from_this(), needs_hint]() mutable {
    for (FetchItem& item : items_) {
      if (!needs_hint(item)) continue;
      const LeaderHint hint = hint_leader(broker_, context_.listener, *item.source.partition,
                                          item.out.error, response_.leaders);
      item.out.leader = hint.leader;
      item.out.leader_epoch = hint.epoch;
    }
    if (!is_consumer_) response_.leaders.clear();
    loop_.post([call = std::move(self)] { call->respond(); });
  });
}

void FetchCall::add_to_response(FetchItem& item) {
  SessionPartition& entry = *item.entry;
  if (!is_full_ && item.out.records.size() == 0 && !item.has_failed() && !item.has_new_offsets())
    return;
  entry.high_watermark = item.has_failed() ? kNoOffset : item.out.high_watermark;
  entry.last_stable = item.out.last_stable;
  entry.log_start = item.out.log_start;
  entry.forked_from = item.out.forked_from;
  if (item.out.error == KafkaError::kKafkaStorageError && context_.version < kStorageErrorFrom)
    item.out.error = KafkaError::kNotLeaderOrFollower;
  std::vector<ByTopic<FetchedPartition>>& topics = response_.topics;
  if (topics.empty() || topics.back().id != entry.topic_id || topics.back().topic != entry.topic)
    topics.push_back({entry.topic, {}, entry.topic_id});
  topics.back().partitions.push_back(std::move(item.out));
}

void FetchCall::respond() {
  if (is_finished_) return;
  for (FetchItem& item : items_) {
    if (!item.lacks_remote_block) continue;
    item.out = {};
    item.out.partition = item.asked.partition;
    item.out.error = KafkaError::kKafkaStorageError;
  }
  response_.session = session_->id();
  if (session_->id() != 0) {
    const auto stays_listed = [](const FetchItem& item) {
      return item.has_failed() || item.has_records() || item.is_outside_isr;
    };
    for (const std::size_t index : unwatched_) {
      if (!stays_listed(items_[index])) watch(items_[index]);
    }
    // Those that got records go last, so that the byte limit starves no partition.
    const std::vector<FetchSession::Entry> changed_meanwhile = session_->take_changed();
    for (const bool was_served : {false, true}) {
      for (const FetchItem& item : items_) {
        if (stays_listed(item) && (item.out.records.size() > 0) == was_served)
          session_->list(item.entry);
      }
    }
    for (const FetchSession::Entry& entry : changed_meanwhile)
      session_->list(entry);
  }
  if (std::ranges::any_of(items_, &FetchItem::is_denied))
    std::stable_partition(items_.begin(), items_.end(),
                          [](const FetchItem& item) { return !item.is_denied(); });
  for (FetchItem& item : items_)
    add_to_response(item);
  const std::shared_ptr<FetchCall> self = shared_from_this();  // a timer may be the last owner
  finish();
  reply_(std::move(response_));
}

void FetchCall::finish() {
  is_finished_ = true;
  if (deadline_ != 0) loop_.cancel(deadline_);
  if (offsets_deadline_ != 0) loop_.cancel(offsets_deadline_);
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.
void fetch(RecordServices& broker, const RequestContext& context, FetchPartitionsRequest request,
           Reply<FetchPartitionsResponse> reply) {
  FetchSessions::Opened opened =
      broker.fetch_sessions().open(context, request, broker.topics().log_count());
  if (opened.error != KafkaError::kNone) {
    FetchPartitionsResponse refused;
    refused.error = opened.error;
    return reply(std::move(refused));
  }
  std::make_shared<FetchCall>(broker, context, request, std::move(opened), std::move(reply))
      ->try_fetch();
}
// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
