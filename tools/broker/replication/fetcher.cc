// A partition that is truncating, pausing or slow to append leaves the session, so that it cannot
// hold up the others.
//
// A session sends a partition's high watermark and log start offset only when they change. A role
// that may lack them must therefore leave the session and join it again, or it would not learn the
// offsets of an idle leader. That applies to a new role, to one that did not use a response, and to
// one that was interrupted by anything but an append, even if it is ready for the next round.
#include "tools/broker/replication/fetcher.h"

#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <tuple>

#include "tools/broker/net/event_log.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Version 15 adds the follower's broker epoch.
constexpr ApiRange kReplicaFetchApi{1, 15, 17, 12};
constexpr ApiRange kReplicaListOffsetsApi{2, 6, 10, 6};
/// While a partition is left out, it will soon want to join: the long poll is this much shorter.
constexpr std::int32_t kShortPollDivisor = 8;

template <class Partition>
void add_by_id(std::vector<ByTopic<Partition>>& topics, const TopicId& id, Partition partition) {
  if (topics.empty() || topics.back().id != id) topics.emplace_back().id = id;
  topics.back().partitions.push_back(std::move(partition));
}

}  // namespace

Fetcher::Fetcher(std::shared_ptr<ReplicationContext> context, Loop& loop, Network& network,
                 std::int32_t leader)
    : context_(std::move(context)), loop_(loop), network_(network), leader_(leader), timer_(loop) {}

void Fetcher::set_endpoint(std::optional<Endpoint> endpoint) {
  if (endpoint == endpoint_) return;
  endpoint_ = std::move(endpoint);
  has_new_endpoint_ = true;
  wake();
}

void Fetcher::wake() {
  if (!std::exchange(is_waking_, true))
    loop_.post(context_->guard(weak_from_this(), [this] { on_woken(); }));
}

void Fetcher::on_woken() {
  is_waking_ = false;
  if (std::exchange(has_new_endpoint_, false)) {
    peer_ = nullptr;
    is_requesting_ = false;
    reset_session();
  }
  if (waits_for_appends_ && appending_ == 0) timer_.cancel();
  if (!is_requesting_ && !timer_.is_pending()) start_round();
}

void Fetcher::add(std::shared_ptr<FollowerRole> role) {
  Entry& entry = entries_[{role->topic_id(), role->name().partition}];
  entry.role = std::move(role);
  entry.must_rejoin = entry.sent.has_value();
}

void Fetcher::remove(const FollowerRole& role) {
  const auto found = entries_.find({role.topic_id(), role.name().partition});
  if (found == entries_.end()) return;
  found->second.role = nullptr;
  mark_changed(found->first, found->second);
}

void Fetcher::on_changed(const FollowerRole& role) {
  const auto found = entries_.find({role.topic_id(), role.name().partition});
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  if (!entry.is_appending && !role.position()) entry.must_rejoin = true;
  mark_changed(found->first, entry);
}

void Fetcher::report_stall(const TopicPartition& name, const std::string& reason) {
  constexpr std::int64_t kReportIntervalMs = 10'000;
  const std::int64_t now_ms = context_->now_ms();
  if (stall_reported_ms_ && now_ms - *stall_reported_ms_ < kReportIntervalMs) {
    ++unreported_stalls_;
    return;
  }
  stall_reported_ms_ = now_ms;
  const std::int64_t others = std::exchange(unreported_stalls_, 0);
  log_event(Level::kWarn, "replica_stalled", to_string(name),
            text("cannot follow broker {}: {}{}", leader_, reason,
                 others > 0 ? text("; {} more failures were not logged", others) : ""));
}

void Fetcher::mark_changed(const Key& key, Entry& entry) {
  if (!std::exchange(entry.is_changed, true)) changed_.push_back(key);
  if (std::exchange(entry.is_appending, false)) --appending_;
  wake();
}

void Fetcher::schedule(std::int64_t delay_ms) {
  if (!is_requesting_ && !timer_.is_pending())
    timer_.start(delay_ms, context_->guard(weak_from_this(), [this] { start_round(); }));
}

void Fetcher::reset_session() {
  session_epoch_ = 0;
  range_queries_.clear();
  for (auto& [key, entry] : entries_) {
    entry.sent.reset();
    if (!std::exchange(entry.is_changed, true)) changed_.push_back(key);
  }
  sent_count_ = 0;
}

void Fetcher::start_round() {
  waits_for_appends_ = false;
  if (appending_ > 0) {  // these took too long
    appending_ = 0;
    for (auto& [key, entry] : entries_)
      entry.is_appending = false;
  }
  if (!range_queries_.empty()) return query_ranges(kEarliestTimestamp);
  const ReplicationOptions& options = context_->options.replication;
  FetchPartitionsRequest request;
  list_changes(request);
  if (entries_.empty()) peer_ = nullptr;
  if (sent_count_ == 0) {
    session_epoch_ = 0;
    return;
  }
  if (!endpoint_) return fail(text("it has no listener {}", context_->options.listener));
  if (!peer_) peer_ = std::make_unique<Peer>(loop_, network_, *endpoint_);
  request.replica = context_->options.node_id;
  request.replica_epoch = context_->options.broker_epoch;
  request.wait_ms_max = options.fetch_wait_max_ms;
  if (sent_count_ < entries_.size())
    request.wait_ms_max = std::max(options.fetch_wait_max_ms / kShortPollDivisor, 1);
  request.bytes_min = options.fetch_bytes_min;
  request.bytes_max = options.fetch_response_bytes_max;
  request.session = session_;
  request.session_epoch = session_epoch_;
  is_requesting_ = true;
  peer_->call<FetchPartitionsResponse>(
      kReplicaFetchApi, std::move(request),
      std::int64_t{options.socket_timeout_ms} + options.fetch_wait_max_ms,
      [this](const Result<Received<FetchPartitionsResponse>>& received) {
        const auto lock = context_->lock();
        on_fetched(received);
      });
}

/// Lists the differences between the roles and the leader's session.
void Fetcher::list_changes(FetchPartitionsRequest& request) {
  std::ranges::sort(changed_);
  if (session_epoch_ == 0)
    std::rotate(changed_.begin(), std::ranges::upper_bound(changed_, last_served_), changed_.end());
  for (const Key& key : std::exchange(changed_, {})) {
    const auto found = entries_.find(key);
    Entry& entry = found->second;
    entry.is_changed = false;
    std::optional<FetchPosition> now = entry.role ? entry.role->position() : std::nullopt;
    if (std::exchange(entry.must_rejoin, false) && now && entry.sent) {
      now.reset();
      mark_changed(key, entry);
    }
    if (now && now != entry.sent) {
      add_by_id(request.topics, key.first,
                {key.second, now->leader_epoch, now->offset, now->log_start, now->bytes_max,
                 now->last_epoch, kUnreportedWatermark, entry.role->earlier_epochs(),
                 now->local_start, now->switch_serial});
    }
    if (now && !entry.sent) ++sent_count_;
    if (!now && entry.sent) {
      add_by_id(request.forgotten, key.first, key.second);
      --sent_count_;
    }
    entry.sent = now;
    if (!entry.role) entries_.erase(found);
  }
}

void Fetcher::on_fetched(const Result<Received<FetchPartitionsResponse>>& received) {
  if (!received.ok()) return fail(to_string(received.error()));
  const FetchPartitionsResponse& response = received->body;
  if (response.error != KafkaError::kNone)
    return fail(text("Fetch returns {}", error_name(response.error)));
  failures_ = 0;
  ++rounds_;
  bool is_first = true;  // only the first batch of a response may exceed the limits
  for (const ByTopic<FetchPartitionsResponse::Partition>& topic : response.topics) {
    for (const FetchPartitionsResponse::Partition& partition : topic.partitions) {
      const Key key{topic.id, partition.partition};
      if (partition.records.size() > 0 && std::exchange(is_first, false)) last_served_ = key;
      deliver(key, partition, received->frame);
    }
  }
  session_ = response.session;
  if (session_ == 0) {  // the leader keeps none
    std::vector<RangeQuery> queries = std::move(range_queries_);
    reset_session();
    range_queries_ = std::move(queries);
  } else {
    const bool wraps = session_epoch_ == std::numeric_limits<std::int32_t>::max();
    session_epoch_ = wraps ? 1 : session_epoch_ + 1;
  }
  is_requesting_ = false;
  waits_for_appends_ = appending_ > 0;
  schedule(waits_for_appends_ ? context_->options.replication.fetch_wait_max_ms + 1 : 0);
}

void Fetcher::deliver(const Key& key, const FetchPartitionsResponse::Partition& response,
                      const ResponseFrame& frame) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  if (!entry.role || !entry.sent) return;
  if (!entry.role->is_at(*entry.sent)) {
    entry.must_rejoin = true;
    if (!entry.is_appending) mark_changed(key, entry);
  } else if (response.error == KafkaError::kOffsetOutOfRange) {
    range_queries_.push_back({key, entry.role->name().topic, *entry.sent});
  } else if (entry.role->on_response(response, frame)) {
    entry.must_rejoin = false;  // the role has taken the response's offsets
    entry.is_appending = true;
    ++appending_;
  }
}

/// A Java leader does not say in its response on which side the offset is out of range.
void Fetcher::query_ranges(TimestampMs which) {
  ListOffsetsRequest request;
  request.replica = context_->options.node_id;
  std::ranges::sort(range_queries_, {},
                    [](const RangeQuery& it) { return std::tie(it.topic, it.key.second); });
  for (const RangeQuery& query : range_queries_) {
    if (request.topics.empty() || request.topics.back().topic != query.topic)
      request.topics.emplace_back().topic = query.topic;
    request.topics.back().partitions.push_back({query.key.second, query.sent.leader_epoch, which});
  }
  is_requesting_ = true;
  peer_->call<ListOffsetsResponse>(
      kReplicaListOffsetsApi, std::move(request), context_->options.replication.socket_timeout_ms,
      [this, which](const Result<Received<ListOffsetsResponse>>& received) {
        const auto lock = context_->lock();
        on_ranges(which, received);
      });
}

void Fetcher::on_ranges(TimestampMs which, const Result<Received<ListOffsetsResponse>>& received) {
  if (!received.ok()) return fail(to_string(received.error()));
  std::map<TopicPartition, Offset> offsets;
  std::set<std::string> denied;
  for (const ByTopic<ListOffsetsResponse::Partition>& topic : received->body.topics) {
    for (const ListOffsetsResponse::Partition& it : topic.partitions) {
      if (it.error == KafkaError::kNone) offsets[{topic.topic, it.partition}] = it.offset;
      if (it.error == KafkaError::kTopicAuthorizationFailed) denied.insert(topic.topic);
    }
  }
  for (RangeQuery& query : range_queries_) {
    const auto found = offsets.find({query.topic, query.key.second});
    if (found != offsets.end())
      (which == kEarliestTimestamp ? query.leader.start : query.leader.end) = found->second;
  }
  if (which == kEarliestTimestamp) return query_ranges(kLatestTimestamp);
  for (const RangeQuery& query : std::exchange(range_queries_, {})) {
    const auto found = entries_.find(query.key);
    const std::shared_ptr<FollowerRole> role =
        found == entries_.end() ? nullptr : found->second.role;
    if (!role || !role->is_at(query.sent)) continue;
    if (query.leader.start >= 0 && query.leader.end >= query.leader.start) {
      role->on_leader_range(query.leader);
    } else if (denied.contains(query.topic)) {
      role->back_off(
          "offset out of range, and ListOffsets returns TOPIC_AUTHORIZATION_FAILED; grant this "
          "broker's principal Describe on the topic");
    } else {
      role->back_off("offset out of range, and the leader does not list its offsets");
    }
  }
  is_requesting_ = false;
  schedule(0);
}

void Fetcher::fail(const std::string& reason) {
  constexpr int kLongest = ReplicationContext::kFailuresToLongestBackoff;
  failures_ = std::min(failures_ + 1, kLongest + 1);
  if (failures_ == kLongest) {
    log_event(Level::kWarn, "leader_unreachable", text("broker-{}", leader_),
              text("cannot fetch from broker {}: {}", leader_, reason));
  }
  reset_session();
  is_requesting_ = false;
  schedule(context_->backoff_ms(failures_));
}

Fetchers::~Fetchers() {
  for (auto& [key, fetcher] : fetchers_) {
    Loop& loop = fetcher->loop();
    if (&loop != &context_->loop) loop.post([destroyed = std::move(fetcher)] {});
  }
}

Fetcher& Fetchers::of(std::int32_t leader, std::size_t slot) {
  const ReplicaManagerOptions& options = context_->options;
  std::shared_ptr<Fetcher>& fetcher =
      fetchers_[{leader, slot % static_cast<std::size_t>(options.replication.fetchers)}];
  if (fetcher) return *fetcher;
  const std::size_t number = fetchers_.size();
  Network& network =
      options.loops.empty() ? network_ : *options.networks.at(number % options.loops.size());
  fetcher = std::make_shared<Fetcher>(context_, context_->network_loop(number), network, leader);
  fetcher->set_endpoint(endpoint_of(leader));
  return *fetcher;
}

void Fetchers::set_endpoints(std::map<std::int32_t, Endpoint> endpoints) {
  endpoints_ = std::move(endpoints);
  for (auto& [key, fetcher] : fetchers_)
    fetcher->set_endpoint(endpoint_of(key.first));
}

std::optional<Endpoint> Fetchers::endpoint_of(std::int32_t leader) const {
  const auto found = endpoints_.find(leader);
  return found == endpoints_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace oncelog::tools::broker
