// Fetch: what partitions have for a reader, now or as soon as there is enough of it.
//
// Batches in segment files are sent with sendfile. Finding them may read from the disk, so the
// first attempt runs on a worker. The newest batches are only in the log's memory: they are copied
// into the response on the loop, without a system call.
#include "oncelog/fetch.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "tools/broker/broker.h"
#include "tools/broker/handlers.h"

namespace oncelog::tools::broker {
namespace {

/// New records come one by one; a reader who wants many of them need not be asked each time.
constexpr std::int64_t kLookAgainMs = 5;
/// A response keeps its segment files open until it is sent. Once it holds this many that may be
/// sealed, its remaining partitions return no records, as they do at the byte limit. While all
/// responses together exhaust their budget, one such file is enough.
constexpr std::size_t kSealedFilesMax = 128;
/// Up to this many bytes before the end of the files are copied together with the batches in
/// memory. A consumer that is further behind gets file ranges up to that end.
constexpr std::int64_t kCopiedFileBytesMax = 64 << 10;

/// A new buffer would be allocated and zeroed for every request.
FetchBuffer& thread_buffer() {
  thread_local FetchBuffer buffer;
  return buffer;
}

/// Estimates the bytes from `wanted.offset` to `end` by the size of the first batch.
std::int64_t estimate_bytes(const Log& log, FetchRequest wanted, Offset end) {
  const std::int64_t limit = std::exchange(wanted.bytes_max, 0);
  wanted.at_least_one = true;
  const Result<FetchPage> first = log.fetch(wanted, thread_buffer());
  if (!first.ok() || first->next_offset <= wanted.offset) return limit;
  const double batches = static_cast<double>(end - wanted.offset) /
                         static_cast<double>(first->next_offset - wanted.offset);
  const double bytes = std::max(batches, 1.0) * static_cast<double>(first->bytes);
  return static_cast<std::int64_t>(std::min(bytes, static_cast<double>(INT32_MAX)));
}

using Wanted = FetchPartitionsRequest::Partition;
using Found = FetchPartitionsResponse::Partition;

/// A requested partition, or the error for its absence.
struct FetchSource {
  std::shared_ptr<Partition> partition;
  KafkaError missing = KafkaError::kUnknownTopicOrPartition;
};

/// Compares the epoch of the client's last batch with the log's history, and reports in `out` where
/// they diverge (KIP-595).
KafkaError check_divergence(const Log& log, const Wanted& asked, Found& out) {
  if (asked.last_fetched_epoch < 0) return KafkaError::kNone;
  const Result<LeaderEpochEnd> end = log.end_offset_for_epoch(asked.last_fetched_epoch);
  if (!end.ok()) return error_of(end.error());
  const LogOffsets offsets = log.offsets();
  if (end->end_offset == kNoOffset || asked.offset < offsets.log_start)
    return KafkaError::kOffsetOutOfRange;
  if (end->epoch < asked.last_fetched_epoch || end->end_offset < asked.offset) {
    out.diverging_epoch = end->epoch;
    out.diverging_end = end->end_offset;
    out.high_watermark = offsets.high_watermark;
    out.last_stable = offsets.last_stable;
    out.log_start = offsets.log_start;
  }
  return KafkaError::kNone;
}

/// Reads the partitions of one request, in their order, until it has as much as was asked for.
class PartitionReader {
 public:
  PartitionReader(const FetchPartitionsRequest& request, std::int16_t version, std::int32_t node,
                  const HeldFiles& held, const CopiedRecords& copied)
      : request_(request),
        held_(held),
        copied_(copied),
        copy_bytes_left_(copied.allowance()),
        version_(version),
        node_(node),
        isolation_(request.isolation == 1 ? Isolation::kReadCommitted
                                          : Isolation::kReadUncommitted) {}

  Found read(const FetchSource& source, const Wanted& asked);
  /// The bytes that count towards fetch.min.bytes. Responses hold whole batches and so rarely reach
  /// a limit exactly; a partition with a backlog counts as having reached its limit.
  std::int64_t available_bytes() const { return available_bytes_; }
  bool names_leader() const { return names_leader_; }
  bool failed() const { return failed_; }
  bool is_full() const { return sealed_files_ >= (held_.is_exhausted() ? 1 : kSealedFilesMax); }

 private:
  KafkaError check(const FetchSource& source, const Wanted& asked, Found& out);
  Result<FetchPage> fetch(const Log& log, const Wanted& asked);
  FetchRequest choose_form(const Log& log, FetchRequest wanted) const;
  void take_records(const Log& log, const FetchPage& page, RecordSet& out);

  const FetchPartitionsRequest& request_;
  const HeldFiles& held_;
  const CopiedRecords& copied_;
  std::int64_t copy_bytes_left_;
  const std::int16_t version_;
  const std::int32_t node_;
  const Isolation isolation_;
  std::int64_t bytes_ = 0;
  std::int64_t available_bytes_ = 0;
  std::size_t sealed_files_ = 0;
  bool failed_ = false;
  bool names_leader_ = false;
};

KafkaError PartitionReader::check(const FetchSource& source, const Wanted& asked, Found& out) {
  const Partition* const partition = source.partition.get();
  if (partition == nullptr) return source.missing;
  if (!partition->log) return KafkaError::kKafkaStorageError;
  constexpr std::int16_t kZstdFrom = 10;
  if (version_ < kZstdFrom && partition->log->options().compression == Codec::kZstd) {
    return KafkaError::kUnsupportedCompressionType;
  }
  const KafkaError error = check_epoch(*partition->log, asked.current_leader_epoch);
  constexpr std::int16_t kLeaderHintFrom = 16;
  if (error == KafkaError::kFencedLeaderEpoch && version_ >= kLeaderHintFrom) {
    out.leader = node_;
    out.leader_epoch = partition->log->leader_epoch();
    names_leader_ = true;
  }
  return error == KafkaError::kNone ? check_divergence(*partition->log, asked, out) : error;
}

/// Chooses between file ranges and bytes, and lowers the byte limit to match. The log serves either
/// form at any offset, so a wrong estimate or a concurrent write only costs time.
FetchRequest PartitionReader::choose_form(const Log& log, FetchRequest wanted) const {
  const Offset file_end = log.file_end();
  if (wanted.offset < file_end) {
    if (visible_end(log.offsets(), isolation_) <= file_end) return wanted;
    if (wanted.bytes_max == 0 && !wanted.at_least_one) return wanted;
    const std::int64_t in_files = estimate_bytes(log, wanted, file_end);
    if (in_files > std::min({kCopiedFileBytesMax, wanted.bytes_max, copy_bytes_left_})) {
      wanted.bytes_max = std::min(wanted.bytes_max, in_files);
      return wanted;
    }
  }
  wanted.file_ranges_only = false;
  wanted.verify_crc = false;  // the consumer checks it
  wanted.bytes_max = std::min(wanted.bytes_max, copy_bytes_left_);
  return wanted;
}

void PartitionReader::take_records(const Log& log, const FetchPage& page, RecordSet& out) {
  bytes_ += page.bytes;
  if (!page.batches().empty()) {
    out.copied.reserve(static_cast<std::size_t>(page.bytes));
    for (const RecordBatchView& batch : page.batches())
      out.copied.insert(out.copied.end(), batch.bytes().begin(), batch.bytes().end());
    out.charge = copied_.charge(page.bytes);
    copy_bytes_left_ = std::max<std::int64_t>(copy_bytes_left_ - page.bytes, 0);
    if (page.bytes > CopiedRecords::kResponseBytesMax) thread_buffer() = FetchBuffer();
    return;
  }
  out.files.assign(page.file_ranges().begin(), page.file_ranges().end());
  if (out.files.empty()) return;
  // The active segment is open anyway, unlike the temporary file for batches in memory.
  const bool ends_in_active =
      page.next_offset >= page.high_watermark && page.next_offset <= log.file_end();
  const std::size_t sealed = out.files.size() - (ends_in_active ? 1U : 0U);
  for (std::size_t i = 0; i < sealed; ++i)
    out.files[i].file = held_.hold(out.files[i].file);
  sealed_files_ += sealed;
}

Result<FetchPage> PartitionReader::fetch(const Log& log, const Wanted& asked) {
  FetchRequest wanted;
  wanted.offset = asked.offset;
  const std::int64_t left = is_full() ? 0 : request_.bytes_max - bytes_;
  wanted.bytes_max = std::max<std::int64_t>(0, std::min<std::int64_t>(asked.bytes_max, left));
  wanted.at_least_one = bytes_ == 0;  // else a batch larger than both limits could never be read
  wanted.isolation = isolation_;
  wanted.file_ranges_only = true;
  Result<FetchPage> page = log.fetch(choose_form(log, wanted), thread_buffer());
  if (!page.ok() && page.error().code == ErrorCode::kOffsetGap) {
    wanted.offset = page.error().offset;  // a reader cannot know of it, and goes on behind
    page = log.fetch(choose_form(log, wanted), thread_buffer());
  }
  if (page.ok()) {
    const Offset end =
        isolation_ == Isolation::kReadCommitted ? page->last_stable_offset : page->high_watermark;
    available_bytes_ +=
        page->next_offset < end ? std::max(page->bytes, wanted.bytes_max) : page->bytes;
  }
  return page;
}

Found PartitionReader::read(const FetchSource& source, const Wanted& asked) {
  Found out;
  out.partition = asked.partition;
  out.error = check(source, asked, out);
  const bool diverges = out.diverging_end != kNoOffset;
  if (out.error == KafkaError::kNone && !diverges) {
    Result<FetchPage> page = fetch(*source.partition->log, asked);
    if (page.ok()) {
      out.high_watermark = page->high_watermark;
      out.last_stable = page->last_stable_offset;
      out.log_start = page->log_start;
      if (isolation_ == Isolation::kReadCommitted) out.aborted.emplace();
      for (const AbortedRange& range : page->aborted())
        out.aborted->push_back({range.producer_id, range.first_offset});
      take_records(*source.partition->log, *page, out.records);
    } else {
      out.error = error_of(page.error());
    }
  }
  failed_ = failed_ || diverges || out.error != KafkaError::kNone;
  return out;
}

class FetchCall : public std::enable_shared_from_this<FetchCall> {
 public:
  FetchCall(Broker& broker, RequestContext context, FetchPartitionsRequest request,
            Reply<FetchPartitionsResponse> reply)
      : broker_(broker),
        node_(this_broker(broker)),
        held_(broker.held_files()),
        copied_(broker.copied_records()),
        context_(std::move(context)),
        request_(std::move(request)),
        reply_(std::move(reply)) {}

  /// Looks at all partitions. The first time that may take a while.
  void look(bool may_block);

 private:
  /// What one look has found.
  struct Look {
    std::vector<FetchSource> partitions;
    FetchPartitionsResponse response;
    bool is_enough = false;
  };
  void read(Look& look) const;
  void judge(const std::shared_ptr<Look>& look);
  void begin_to_wait();
  void wait(const Look& look);
  void leave();
  void finish(FetchPartitionsResponse response);

  struct Place {
    std::shared_ptr<Arrivals> arrivals;
    Arrivals::Ticket ticket = 0;
  };
  Isolation isolation() const {
    return request_.isolation == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
  }

  Broker& broker_;
  const BrokerNode node_;
  const HeldFiles held_;
  const CopiedRecords copied_;
  const RequestContext context_;
  const FetchPartitionsRequest request_;
  const Reply<FetchPartitionsResponse> reply_;
  std::vector<Place> places_;  // where it waits
  Loop::Timer deadline_ = 0;   // its task owns this while it waits
  bool late_ = false;
  bool done_ = false;
};

void FetchCall::look(bool may_block) {
  const auto look = std::make_shared<Look>();
  bool reads_files = false;
  for (const ByTopic<Wanted>& topic : request_.topics) {
    // Resolved on every look: the topic can be deleted and recreated while the request waits.
    const std::string* const name =
        context_.version >= kFetchByTopicIdFrom ? broker_.topics().name_of(topic.id) : &topic.topic;
    for (const Wanted& asked : topic.partitions) {
      if (name == nullptr) {
        look->partitions.push_back({nullptr, KafkaError::kUnknownTopicId});
        continue;
      }
      const auto partition = broker_.topics().find(*name, asked.partition);
      if (may_block && !reads_files && partition && partition->log) {
        const Log& log = *partition->log;
        reads_files =
            asked.offset < std::min(visible_end(log.offsets(), isolation()), log.file_end());
      }
      look->partitions.push_back({partition});
    }
  }
  const auto judge = [self = shared_from_this(), look] { self->judge(look); };
  if (!reads_files) {
    read(*look);
    return judge();
  }
  broker_.loop().block([self = shared_from_this(), look] { self->read(*look); }, judge);
}

/// Any thread.
void FetchCall::read(Look& look) const {
  PartitionReader reader(request_, context_.version, node_.node, held_, copied_);
  std::size_t next = 0;
  look.response.topics = answer_each(request_.topics, [&](const std::string&, const Wanted& asked) {
    return reader.read(look.partitions[next++], asked);
  });
  if (reader.names_leader()) look.response.leaders = {node_};
  look.is_enough = reader.failed() || reader.is_full() || look.partitions.empty() ||
                   reader.available_bytes() >= request_.bytes_min;
}

void FetchCall::judge(const std::shared_ptr<Look>& look) {
  if (done_) return;
  if (look->is_enough || late_ || request_.wait_ms_max <= 0) {
    return finish(std::move(look->response));
  }
  if (deadline_ == 0) begin_to_wait();
  wait(*look);
}

void FetchCall::begin_to_wait() {
  deadline_ = broker_.loop().after(request_.wait_ms_max, [self = shared_from_this()] {
    self->late_ = true;
    self->leave();
    self->look(false);
  });
  context_.caller->when_gone(context_.number, [weak = weak_from_this()] {
    const std::shared_ptr<FetchCall> self = weak.lock();
    if (self) self->finish({});
  });
}

void FetchCall::wait(const Look& look) {
  std::size_t next = 0;
  const auto arrived = [weak = weak_from_this()] {
    const std::shared_ptr<FetchCall> self = weak.lock();
    if (!self || self->places_.empty()) return;
    self->leave();
    if (self->request_.bytes_min <= 1) return self->look(false);
    self->broker_.loop().after(kLookAgainMs, [weak] {
      const std::shared_ptr<FetchCall> later = weak.lock();
      if (later && !later->done_ && !later->late_) later->look(false);
    });
  };
  for (const ByTopic<Found>& topic : look.response.topics) {
    for (const Found& partition : topic.partitions) {
      const std::shared_ptr<Arrivals>& arrivals = look.partitions[next++].partition->arrivals;
      const Offset seen = isolation() == Isolation::kReadCommitted ? partition.last_stable
                                                                   : partition.high_watermark;
      places_.push_back({arrivals, arrivals->wait(isolation(), seen, arrived)});
    }
  }
}

void FetchCall::leave() {
  for (const Place& place : std::exchange(places_, {}))
    place.arrivals->leave(isolation(), place.ticket);
}

void FetchCall::finish(FetchPartitionsResponse response) {
  if (std::exchange(done_, true)) return;
  leave();
  const std::shared_ptr<FetchCall> self = shared_from_this();  // the timer may be the last owner
  broker_.loop().cancel(deadline_);
  reply_(std::move(response));
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void fetch(Broker& broker, const RequestContext& context, FetchPartitionsRequest request,
           Reply<FetchPartitionsResponse> reply) {
  if (request.session != 0 && request.session_epoch > 0) {
    // The broker creates no fetch sessions, so it cannot serve an incremental fetch.
    FetchPartitionsResponse refused;
    refused.error = KafkaError::kFetchSessionIdNotFound;
    return reply(std::move(refused));
  }
  request.bytes_max = std::min(request.bytes_max, broker.options().fetch_bytes_max);
  request.bytes_min = std::min(request.bytes_min, request.bytes_max);
  std::make_shared<FetchCall>(broker, context, std::move(request), std::move(reply))->look(true);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
