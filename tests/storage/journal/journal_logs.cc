// Logs around a journal writer.
#include "tests/storage/journal/journal_logs.h"

#include <algorithm>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"

#include "index/text_files.h"
#include "storage/format/batch_header.h"
#include "storage/journal/journal_file.h"
#include "storage/segment/file_names.h"

namespace oncelog::test {
namespace {

constexpr std::int64_t kSharedBytesMax = 4096;

std::string directory_of(std::int32_t partition) {
  return std::string(kJournalRoot) + '/' + to_string(TopicPartition{"t", partition});
}

std::string log_path(std::int32_t partition) {
  return directory_of(partition) + '/' + file_name(FileKind::kLog, 0);
}

}  // namespace

JournalLogName JournalledLog::name_of(std::int32_t partition) {
  JournalLogName name;
  name.topic_id.fill(static_cast<std::uint8_t>(partition + 1));
  name.partition = {"t", partition};
  return name;
}

JournalledLog::JournalledLog(SimIo& io, JournalWriter& journal, std::int32_t partition,
                             std::function<void()> want_round)
    : journal_(journal),
      log_(journal.join(name_of(partition), *this)),
      want_round_(std::move(want_round)) {
  file_ = io.files().open(log_path(partition), OpenMode::kReadWrite).value();
}

std::string JournalledLog::path() const {
  return log_path(log_.name().partition.partition);
}

void JournalledLog::append(std::size_t bytes, std::uint64_t tag) {
  RecordBatchBuilder builder;
  builder.add({.timestamp_ms = 1, .value = std::to_string(tag) + std::string(bytes, 'x')});
  Buffer batch = std::move(builder).finish();
  set_base_offset(batch.mutable_bytes(), static_cast<Offset>(batches_.size()));
  const std::size_t begin = bytes_.size();
  bytes_.insert(bytes_.end(), batch.bytes().begin(), batch.bytes().end());
  batches_.push_back({begin, bytes_.size(), decode_header(batch.bytes())->crc});
  want_round_();
}

void JournalledLog::take_turn() {
  if (staged_ == bytes_.size()) return;
  const auto size = static_cast<std::int64_t>(bytes_.size() - staged_);
  JournalWriter::Room room = JournalWriter::Room::kNo;
  if (size <= kSharedBytesMax && (acknowledged_ == staged_ || !frames_.empty()))
    room = journal_.ask_for_room(log_, size);
  if (room == JournalWriter::Room::kYes) return stage();
  if (room == JournalWriter::Room::kLater || !frames_.empty()) return;
  released_ = staged_ = bytes_.size();
  sync_file();
}

void JournalledLog::stage() {
  const auto first = std::find_if(batches_.begin(), batches_.end(),
                                  [this](const Batch& batch) { return batch.begin == staged_; });
  JournalEntry entry;
  entry.position = static_cast<std::int64_t>(staged_);
  entry.end_offset = static_cast<Offset>(batches_.size());
  if (first != batches_.begin()) {
    entry.previous_position = static_cast<std::int64_t>((first - 1)->begin);
    entry.previous_crc = (first - 1)->crc;
  }
  const auto batches = std::span(bytes_).subspan(staged_);
  staged_ = bytes_.size();
  const LogMark end{entry.end_offset, static_cast<std::int64_t>(staged_)};
  std::ranges::copy(batches, journal_.frames().add(log_, entry, batches.size(), end).begin());
  frames_.push_back(journal_.next_sequence());
  journal_.tails().on_added(log_, frames_.back(), static_cast<std::int64_t>(staged_ - written_));
  journal_.want_entries_of(log_);
  ++shared_groups_;
}

void JournalledLog::on_frame_durable(const LogMark& end) {
  EXPECT_TRUE(journal_.is_open()) << "a sync of the file has failed, and taken this frame with it";
  acknowledged_ = std::max(acknowledged_, static_cast<std::size_t>(end.bytes));
  end_frame(end);
}

void JournalledLog::on_frame_failed(const LogMark& end) {
  sync_wanted_ = static_cast<std::size_t>(end.bytes);
  end_frame(end);
}

void JournalledLog::on_frame_lost(const Error& cause) {
  ADD_FAILURE() << "an entry is lost although there is no fence: " << to_string(cause);
}

void JournalledLog::end_frame(const LogMark& end) {
  released_ = static_cast<std::size_t>(end.bytes);
  EXPECT_EQ(released_, batches_.at(static_cast<std::size_t>(end.offset) - 1).end);
  frames_.pop_front();
  if (sync_wanted_ && *sync_wanted_ <= released_) sync_file();
}

void JournalledLog::write_tail() {
  TailScheduler::on_write_begun(log_, frames_.empty() ? 0 : frames_.front());
  const auto tail = std::span(bytes_).subspan(written_, released_ - written_);
  if (!tail.empty()) {
    EXPECT_TRUE(file_->write_at(static_cast<std::int64_t>(written_), tail).ok());
  }
  written_ = released_;
  journal_.on_tail_written(log_, static_cast<std::int64_t>(staged_ - written_));
}

void JournalledLog::sync_file() {
  if (!sync_wanted_) sync_wanted_ = staged_;
  if (released_ < *sync_wanted_) return;
  sync_wanted_.reset();
  write_tail();
  if (!file_->sync().ok()) return;
  acknowledged_ = std::max(acknowledged_, written_);
  journal_.on_synced(log_, frames_.empty() ? journal_.next_sequence() : frames_.front());
}

std::size_t JournalledLog::end_without(std::size_t count) const {
  return count < batches_.size() ? batches_[batches_.size() - count - 1].end : 0;
}

void JournalledLog::cut(std::size_t count, std::function<void(Status)> done) {
  sync_file();
  journal_.void_entries(log_, kAllEntries,
                        [this, count, done = std::move(done)](const Status& status) {
                          if (status.ok()) {
                            const std::size_t end = end_without(count);
                            batches_.resize(batches_.size() - std::min(count, batches_.size()));
                            bytes_.resize(end);
                            staged_ = released_ = written_ = acknowledged_ = end;
                            EXPECT_TRUE(file_->truncate(static_cast<std::int64_t>(end)).ok());
                            EXPECT_TRUE(file_->sync().ok());
                          }
                          done(status);
                        });
}

JournalledLogs::JournalledLogs(std::shared_ptr<SimDisk> disk, std::uint64_t seed, std::size_t logs,
                               std::int64_t journal_bytes)
    : disk_(std::move(disk)) {
  SimOptions options;
  options.seed = seed;
  io_ = std::make_shared<SimIo>(disk_, options);
  queue_ = io_->make_queue().value();
  JournalWriter::Driver driver;
  driver.submit = [this](IoRequest request, std::function<void(IoCompletion &&)> done) {
    request.token = next_token_++;
    in_flight_.emplace(request.token, std::move(done));
    queue_->submit(std::move(request));
  };
  driver.background = [this](std::function<Status()> work, std::function<void(Status)> then) {
    io_->executor().run([this, work = std::move(work), then = std::move(then)] {
      messages_.emplace_back([then, status = work()] { then(status); });
    });
  };
  driver.want_round = [this] { wants_round_ = true; };
  driver.budget = [this](const JournalUsage&) { return disk_bytes_; };
  JournalWriter::Options journal;
  journal.directory = kJournalRoot;
  journal.generation = seed * 2 + 1;
  journal.limits.configured.file_bytes = journal_bytes;
  journal_ = std::make_unique<JournalWriter>(io_->files(), meter_, driver, journal);
  for (std::size_t i = 0; i < logs; ++i) {
    const auto partition = static_cast<std::int32_t>(i);
    const std::string path = log_path(partition);
    if (!disk_->read_file(path).ok()) {
      EXPECT_TRUE(disk_->write_file(path, {}).ok());
      const std::string metadata =
          encode_partition_metadata(Uuid{JournalledLog::name_of(partition).topic_id});
      EXPECT_TRUE(disk_
                      ->write_file(directory_of(partition) + "/partition.metadata",
                                   std::as_bytes(std::span(metadata)))
                      .ok());
    }
    logs_.push_back(std::make_unique<JournalledLog>(*io_, *journal_, partition, driver.want_round));
  }
  journal_->start();
  settle();
}

JournalledLogs::~JournalledLogs() {
  io_->kill();
  while (io_->executor().run_one()) {  // its tasks use the journal
  }
  logs_.clear();
  queue_.reset();
}

void JournalledLogs::end_round() {
  while (std::exchange(wants_round_, false)) {
    journal_->begin_round();
    for (const std::unique_ptr<JournalledLog>& log : logs_) {
      if (log->journal_log().client() != nullptr) log->take_turn();
    }
    if (journal_->write_frame() > 0) wants_round_ = true;
    journal_->end_round();
  }
}

bool JournalledLogs::step() {
  bool busy = io_->executor().run_one();
  for (const std::function<void()>& message : std::exchange(messages_, {})) {
    message();
    busy = true;
  }
  end_round();
  std::vector<IoCompletion> done;
  queue_->poll(done, in_flight_.empty() || busy ? 0 : -1);
  for (IoCompletion& completion : done) {
    const auto entry = in_flight_.find(completion.token);
    const auto then = std::move(entry->second);
    in_flight_.erase(entry);
    then(std::move(completion));
  }
  end_round();
  return busy || !done.empty() || !in_flight_.empty();
}

void JournalledLogs::settle() {
  while (step()) {
  }
}

std::vector<std::byte> log_bytes(const SimDisk& disk, std::int32_t partition) {
  const auto bytes = disk.read_file(log_path(partition));
  return bytes.ok() ? *bytes : std::vector<std::byte>();
}

Result<JournalReplay> replay_on(const std::shared_ptr<SimDisk>& disk,
                                const CheckpointedState& facts) {
  SimIo io(disk);
  ONCELOG_TRY_ASSIGN(
      JournalReplay replay,
      replay_journal(io.files(), kJournalRoot, [&facts](const TopicPartition&) { return facts; }));
  ONCELOG_TRY(remove_journal_file(io.files(), kJournalRoot));
  return replay;
}

}  // namespace oncelog::test
