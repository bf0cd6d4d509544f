// Fetch: what partitions have for a reader, now or as soon as there is enough of it.
//
// The first look may have to read from the disk, and runs where that holds up nobody. Who has
// waited gets what was just written, and that is in memory.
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
/// sealed, its remaining partitions return no records, as they do at the byte limit.
constexpr std::size_t kSealedFilesMax = 128;

using Wanted = FetchPartitionsRequest::Partition;
using Found = FetchPartitionsResponse::Partition;

/// Reads the partitions of one request, in their order, until it has as much as was asked for.
class PartitionReader {
 public:
  explicit PartitionReader(const FetchPartitionsRequest& request, std::int16_t version)
      : request_(request),
        version_(version),
        isolation_(request.isolation == 1 ? Isolation::kReadCommitted
                                          : Isolation::kReadUncommitted) {}

  Found read(const Partition* partition, const Wanted& asked);
  std::int64_t bytes() const { return bytes_; }
  bool failed() const { return failed_; }
  bool is_full() const { return sealed_files_ >= kSealedFilesMax; }

 private:
  KafkaError check(const Partition* partition, const Wanted& asked) const;
  Result<FetchPage> fetch(const Log& log, const Wanted& asked);

  const FetchPartitionsRequest& request_;
  const std::int16_t version_;
  const Isolation isolation_;
  FetchBuffer buffer_;
  std::int64_t bytes_ = 0;
  std::size_t sealed_files_ = 0;
  bool failed_ = false;
};

KafkaError PartitionReader::check(const Partition* partition, const Wanted& asked) const {
  if (partition == nullptr) return KafkaError::kUnknownTopicOrPartition;
  if (!partition->log) return KafkaError::kKafkaStorageError;
  constexpr std::int16_t kZstdFrom = 10;
  if (version_ < kZstdFrom && partition->log->options().compression == Codec::kZstd) {
    return KafkaError::kUnsupportedCompressionType;
  }
  return check_epoch(*partition->log, asked.current_leader_epoch);
}

Result<FetchPage> PartitionReader::fetch(const Log& log, const Wanted& asked) {
  FetchRequest wanted;
  wanted.offset = asked.offset;
  const std::int64_t left = is_full() ? 0 : request_.bytes_max - bytes_;
  wanted.bytes_max = std::max<std::int64_t>(0, std::min<std::int64_t>(asked.bytes_max, left));
  wanted.at_least_one = bytes_ == 0;  // else a batch larger than both limits could never be read
  wanted.isolation = isolation_;
  wanted.file_ranges_only = true;
  Result<FetchPage> page = log.fetch(wanted, buffer_);
  if (!page.ok() && page.error().code == ErrorCode::kOffsetGap) {
    wanted.offset = page.error().offset;  // a reader cannot know of it, and goes on behind
    page = log.fetch(wanted, buffer_);
  }
  return page;
}

Found PartitionReader::read(const Partition* partition, const Wanted& asked) {
  Found out;
  out.partition = asked.partition;
  out.error = check(partition, asked);
  if (out.error == KafkaError::kNone) {
    Result<FetchPage> page = fetch(*partition->log, asked);
    if (page.ok()) {
      out.high_watermark = page->high_watermark;
      out.last_stable = page->last_stable_offset;
      out.log_start = page->log_start;
      out.records.files.assign(page->file_ranges().begin(), page->file_ranges().end());
      if (isolation_ == Isolation::kReadCommitted) out.aborted.emplace();
      for (const AbortedRange& range : page->aborted())
        out.aborted->push_back({range.producer_id, range.first_offset});
      bytes_ += page->bytes;
      // The active segment is open anyway.
      const bool ends_in_active = page->bytes > 0 && page->next_offset >= page->high_watermark;
      sealed_files_ += page->file_ranges().size() - (ends_in_active ? 1U : 0U);
    } else {
      out.error = error_of(page.error());
    }
  }
  failed_ = failed_ || out.error != KafkaError::kNone;
  return out;
}

class FetchCall : public std::enable_shared_from_this<FetchCall> {
 public:
  FetchCall(Broker& broker, RequestContext context, FetchPartitionsRequest request,
            Reply<FetchPartitionsResponse> reply)
      : broker_(broker),
        context_(std::move(context)),
        request_(std::move(request)),
        reply_(std::move(reply)) {}

  /// Looks at all partitions. The first time that may take a while.
  void look(bool may_block);

 private:
  /// What one look has found.
  struct Look {
    std::vector<std::shared_ptr<Partition>> partitions;  // null: there is none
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
  bool finds_records = false;
  for (const ByTopic<Wanted>& topic : request_.topics) {
    for (const Wanted& asked : topic.partitions) {
      const auto partition = broker_.topics().find(topic.topic, asked.partition);
      finds_records =
          finds_records || (partition && partition->log &&
                            visible_end(partition->log->offsets(), isolation()) > asked.offset);
      look->partitions.push_back(partition);
    }
  }
  const auto judge = [self = shared_from_this(), look] { self->judge(look); };
  if (!may_block || !finds_records) {
    read(*look);
    return judge();
  }
  broker_.loop().block([self = shared_from_this(), look] { self->read(*look); }, judge);
}

/// Any thread.
void FetchCall::read(Look& look) const {
  PartitionReader reader(request_, context_.version);
  std::size_t next = 0;
  look.response.topics = answer_each(request_.topics, [&](const std::string&, const Wanted& asked) {
    return reader.read(look.partitions[next++].get(), asked);
  });
  look.is_enough = reader.failed() || reader.is_full() || look.partitions.empty() ||
                   reader.bytes() >= request_.bytes_min;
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
      const std::shared_ptr<Arrivals>& arrivals = look.partitions[next++]->arrivals;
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
  if (request.session != 0) {
    // There are no sessions here: each request names all that it wants.
    FetchPartitionsResponse refused;
    refused.error = KafkaError::kFetchSessionIdNotFound;
    return reply(std::move(refused));
  }
  request.bytes_max = std::min(request.bytes_max, broker.options().fetch_bytes_max);
  std::make_shared<FetchCall>(broker, context, std::move(request), std::move(reply))->look(true);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
