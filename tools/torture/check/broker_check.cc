// Compares each partition, as Kafka would load it, with the history.
#include "tools/torture/check/broker_check.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "tools/torture/kafka/journal_guard.h"
#include "tools/torture/kafka/stored_segments.h"

namespace oncelog::torture {
namespace {

BrokerView summary_of(const kafka::DirectoryImage& image, const kafka::LoaderConfig& config) {
  BrokerView view;
  const std::vector<kafka::StoredSegment> segments = kafka::stored_segments(image.files);
  view.torn_base_offset = kafka::has_torn_base_offset(segments);
  view.torn_sealed_segment = kafka::first_torn_sealed_segment(segments);
  view.wrong_trusted_file = kafka::wrong_trusted_file(image, segments);
  if (view.torn_base_offset || !kafka::has_loader()) return view;
  const Result<kafka::Loaded> loaded = kafka::load(image, config);
  if (!loaded.ok()) {
    view.loader_error = to_string(loaded.error());
    return view;
  }
  view.loaded = true;
  view.refused = loaded->refusal;
  view.log_start = loaded->log_start;
  const std::vector<Offset>& committed = loaded->committed;
  for (const kafka::ServedBatch& batch : loaded->batches) {
    const auto next = std::lower_bound(committed.begin(), committed.end(), batch.base_offset);
    view.batches.push_back({batch.base_offset, batch.last_offset, content_of(batch.bytes),
                            next != committed.end() && *next <= batch.last_offset});
  }
  return view;
}

/// The comparison of one log.
class Comparison {
 public:
  Comparison(LogNumber number, const BrokerView& view, const History& history, Crash crash,
             Replay& replay, std::vector<Violation>& out)
      : number_(number),
        view_(view),
        log_(history.log(number)),
        guaranteed_(history.guaranteed(number, crash).most()),
        crash_(crash),
        replay_(replay),
        out_(out) {}

  void run(CheckCounts& checks) {
    if (view_.torn_base_offset) {
      if (crash_ == Crash::kNone)
        add_violation(Invariant::kBrokerLoses, "finds offsets that decrease");
      return;
    }
    if (in_order() || view_.loaded) checks.count(Invariant::kBrokerLoses);
    if (view_.torn_sealed_segment != kNoOffset && in_order()) {
      add_violation(Invariant::kBrokerLoses, "drops the segments after torn segment " +
                                                 std::to_string(view_.torn_sealed_segment));
    }
    if (!view_.wrong_trusted_file.empty())
      add_violation(Invariant::kIndexWrong, "trusts a wrong file: " + view_.wrong_trusted_file);
    if (!view_.loader_error.empty())
      add_violation(Invariant::kBrokerLoses, "cannot be asked: " + view_.loader_error);
    if (!view_.loaded) return;
    // Kafka scans the segments before one without indexes, and expects no torn batch in them.
    if (!view_.refused.empty()) {
      if (in_order()) add_violation(Invariant::kBrokerLoses, "refuses the log: " + view_.refused);
      return;
    }
    if (!compare_batches()) return;
    checks.count(Invariant::kBrokerShowsAborted);
    compare_shown();
  }

  void compare_start() {
    if (!view_.loaded || !view_.refused.empty()) return;
    if (view_.log_start >= log_.log_start || view_.log_start == log_.restarting) return;
    add_violation(Invariant::kWatermarkBack,
                  "begins the log at offset " + std::to_string(view_.log_start) +
                      ", log start was " + std::to_string(log_.log_start));
  }

 private:
  void add_violation(Invariant invariant, const std::string& what) {
    out_.push_back({invariant, number_, "a broker " + what});
  }

  /// Without a sync between them, a later segment may be on the disk before an earlier one.
  bool in_order() const {
    return log_.durability == Durability::kDurable || crash_ != Crash::kPower;
  }
  bool compare_batches();
  void compare_shown();

  LogNumber number_;
  const BrokerView& view_;
  const History::Log& log_;
  std::size_t guaranteed_;
  Crash crash_;
  Replay& replay_;
  std::vector<Violation>& out_;
  std::size_t view_first_ = 0;
  std::size_t first_ = 0;
  std::size_t count_ = 0;
  std::vector<std::size_t> places_;  ///< the index in the history of each batch that Kafka serves
  bool is_cut_short_ = false;        ///< the history has further batches, after a hole
};

/// From the log start on, the batches must be those of the history. Below it, a crash during a
/// deletion can restore a segment without its neighbours.
bool Comparison::compare_batches() {
  const auto below = [this](const auto& last_offset) { return last_offset < view_.log_start; };
  while (view_first_ < view_.batches.size() && below(view_.batches[view_first_].last_offset))
    ++view_first_;
  while (first_ < log_.batches.size() && below(log_.batches[first_].last_offset()))
    ++first_;
  count_ = first_;
  const std::vector<bool> gone = log_.taken_by_compaction(replay_);
  const auto pass_gone = [&](Offset offset) {
    while (!gone.empty() && count_ < gone.size() && gone[count_] &&
           log_.batches[count_].last_offset() < offset) {
      ++count_;
    }
  };
  for (std::size_t i = view_first_; i < view_.batches.size(); ++i) {
    const BrokerView::Batch& batch = view_.batches[i];
    pass_gone(batch.first_offset);
    // The records of a compacted batch are checked in the running log.
    const bool rewritten = batch.last_offset < log_.compacted && count_ < log_.batches.size() &&
                           log_.batches[count_].last_offset() == batch.last_offset;
    const bool same = count_ < log_.batches.size() &&
                      (log_.batches[count_].sent.content == batch.content || rewritten) &&
                      log_.batches[count_].first_offset == batch.first_offset;
    if (!same && !in_order() && count_ >= guaranteed_) {
      is_cut_short_ = true;
      return true;
    }
    if (!same) {
      add_violation(Invariant::kBrokerLoses, "serves a batch that was not sent at offset " +
                                                 std::to_string(batch.first_offset));
      return false;
    }
    places_.push_back(count_++);
  }
  pass_gone(std::numeric_limits<Offset>::max());
  if (count_ >= guaranteed_) return true;
  add_violation(Invariant::kBrokerLoses,
                "does not serve offset " + std::to_string(log_.batches[count_].first_offset));
  return false;
}

void Comparison::compare_shown() {
  log_.replay_to(count_, replay_);
  for (std::size_t at = 0; at < places_.size(); ++at) {
    const std::size_t i = places_[at];
    const Fate fate = replay_.fates()[i].fate;
    if (!view_.batches[view_first_ + at].shown || fate == Fate::kPlain ||
        fate == Fate::kCommitted) {
      continue;
    }
    // Its marker may be after the hole.
    if (is_cut_short_ && fate == Fate::kOpen) continue;
    add_violation(Invariant::kBrokerShowsAborted, "shows offset " +
                                                      std::to_string(log_.batches[i].first_offset) +
                                                      " of an aborted or open transaction");
    return;
  }
}

}  // namespace

/// Within a run only the time changes in the configuration. That does not affect this check,
/// because only producers without an open transaction expire.
const BrokerView& BrokerCheck::view_of(const PartitionFiles& partition,
                                       const DataDirFiles& data_dir,
                                       const kafka::LoaderConfig& config, const std::string& name) {
  constexpr std::size_t kSeenMax = 1024;
  const Hash128 hash =
      partition.hash(data_dir, name + ' ' + std::to_string(config.index_interval_bytes) + ' ' +
                                   std::to_string(config.segment_index_bytes));
  const auto known = seen_.find(hash.high);
  if (known != seen_.end() && known->second.low == hash.low) return known->second.view;
  if (seen_.size() >= kSeenMax) seen_.clear();
  Seen& seen = seen_[hash.high];
  seen = {hash.low, summary_of(partition.image(data_dir, name), config)};
  return seen.view;
}

std::vector<Violation> BrokerCheck::run(FileSystem& files,
                                        const std::vector<std::string>& data_dirs,
                                        const History& history, const BrokerOptions& options,
                                        CheckCounts& checks) {
  std::vector<Violation> out;
  std::vector<DataDirFiles> data_dir_files;
  for (const std::string& data_dir : data_dirs) {
    Result<DataDirFiles> read = DataDirFiles::read(files, data_dir);
    if (!read.ok()) {
      out.push_back({Invariant::kBrokerLoses, 0,
                     "a data directory cannot be read: " + to_string(read.error())});
      return out;
    }
    data_dir_files.push_back(std::move(read).value());
  }
  for (std::size_t n = 0; n < history.logs(); ++n) {
    const auto number = static_cast<LogNumber>(n);
    const std::string name = "t-" + std::to_string(n);
    // A log is in one of the data directories, or in none if a crash undid its creation.
    std::size_t place = 0;
    Status read;
    for (std::size_t i = 0; i < data_dirs.size() && read.ok(); ++i) {
      place = i;
      read = partition_.read(files, data_dirs[i] + "/" + name);
      if (!partition_.empty()) break;
    }
    if (!read.ok()) {
      out.push_back({Invariant::kBrokerLoses, number,
                     "the directory cannot be read: " + to_string(read.error())});
      continue;
    }
    const kafka::LoaderConfig& config = options.configs.at(std::min(n, options.configs.size() - 1));
    Comparison comparison(number, view_of(partition_, data_dir_files.at(place), config, name),
                          history, options.crash, replay_, out);
    // Kafka's file gets a deletion by the time that Kafka can start.
    if (kafka::has_loader() && !kafka::keeps_kafka_out(files, data_dirs))
      comparison.compare_start();
    comparison.run(checks);
  }
  return out;
}

BrokerOptions broker_options_of(const std::vector<LogOptions>& logs, Crash crash,
                                TimestampMs now_ms) {
  BrokerOptions options{crash, {}};
  for (const LogOptions& log : logs)
    options.configs.push_back(
        {log.index_interval_bytes, log.segment_index_bytes, now_ms, log.producer_expiration_ms});
  return options;
}

std::vector<Violation> check_broker(FileSystem& files, const std::vector<std::string>& data_dirs,
                                    const History& history, const BrokerOptions& options,
                                    CheckCounts& checks) {
  return BrokerCheck().run(files, data_dirs, history, options, checks);
}

}  // namespace oncelog::torture
