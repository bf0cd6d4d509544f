// Journals with good checksums in which the numbers are anything: somebody made them up, or a bug
// did. A store that finds one says so, and neither hangs nor reads outside of what it has.
//
// ONCELOG_SEED=N makes that one journal.
#include <array>
#include <charconv>
#include <cstdlib>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "storage/journal/journal_frame.h"
#include "storage/sim/random.h"
#include "tests/storage/journal/journal_logs.h"

namespace oncelog::test {
namespace {

constexpr std::uint64_t kJournals = 3000;

class Liar {
 public:
  explicit Liar(std::uint64_t seed) : random_(seed) {}

  std::vector<std::byte> journal() {
    JournalHeader header;
    header.generation = 7;
    header.start_sequence = random_.percent(80) ? 1 : random_.next();
    if (random_.percent(20)) header.start_position = number() / 4096 * 4096;
    std::vector<std::byte> out = encode_journal_header(header);
    const std::vector<std::byte> other = encode_journal_header({.generation = 7});
    out.insert(out.end(), other.begin(), other.end());
    for (std::uint64_t sequence = 1; sequence < 5; ++sequence) {
      const std::vector<std::byte> one = frame(sequence);
      out.insert(out.end(), one.begin(), one.end());
    }
    return out;
  }

 private:
  std::int64_t number() {
    constexpr std::int64_t kMin = std::numeric_limits<std::int64_t>::min();
    constexpr std::int64_t kMax = std::numeric_limits<std::int64_t>::max();
    constexpr std::array<std::int64_t, 11> kNumbers{
        kMin,        -4096,    -1,  0, 1, 61, 4096, std::numeric_limits<std::int32_t>::max(),
        kMax - 4096, kMax - 1, kMax};
    return kNumbers.at(random_.below(kNumbers.size()));
  }

  /// Of log 0, which is there and empty.
  JournalEntry entry() {
    JournalEntry out;
    out.topic_id = JournalledLog::name_of(0).topic_id;
    out.topic = "t";
    out.kind = random_.percent(85) ? JournalEntry::Kind::kBatches : JournalEntry::Kind::kVoid;
    if (random_.percent(15)) out.kind = JournalEntry::Kind::kNewSegment;
    out.end_offset = number();
    if (random_.percent(30)) out.segment_base = number();
    if (random_.percent(50)) out.position = number();
    if (random_.percent(50)) out.previous_position = number();
    out.recovery_point = random_.percent(80) ? 0 : number();
    return out;
  }

  std::vector<std::byte> frame(std::uint64_t sequence) {
    JournalFrame building;
    const std::uint64_t entries = 1 + random_.below(3);
    for (std::uint64_t i = 0; i < entries; ++i) {
      std::vector<std::byte> bytes(random_.below(200));
      for (std::byte& one : bytes)
        one = static_cast<std::byte>(random_.percent(70) ? 0 : random_.next());
      std::vector<Buffer> batches;
      batches.push_back(Buffer::copy_of(bytes));
      building.add(entry(), batches);
    }
    const Buffer finished = building.finish(7, sequence);
    std::vector<std::byte> out(finished.bytes().begin(), finished.bytes().end());
    const std::uint64_t told = random_.percent(90) ? entries : random_.next();
    seal_journal_frame(out, 7, sequence, static_cast<std::uint32_t>(told));
    return out;
  }

  sim::Random random_;
};

TEST(JournalLies, AreRefusedOrWithoutEffect) {
  std::uint64_t first = 1;
  std::uint64_t last = kJournals;
  if (const char* given = std::getenv("ONCELOG_SEED")) {  // NOLINT(concurrency-mt-unsafe)
    const std::string_view text(given);
    std::from_chars(text.data(), text.data() + text.size(), first);
    last = first;
  }
  const auto empty = std::make_shared<SimDisk>();
  { const JournalledLogs logs(empty, 1, 1); }  // makes the log's directory
  std::uint64_t accepted = 0;
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    SCOPED_TRACE("ONCELOG_SEED=" + std::to_string(seed));
    const std::shared_ptr<SimDisk> disk = empty->clone();
    ASSERT_TRUE(disk->write_file("data/oncelog.journal", Liar(seed).journal()).ok());

    const auto replay = replay_on(disk);

    if (replay.ok()) {
      ++accepted;
    } else {
      ASSERT_EQ(replay.error().code, ErrorCode::kDamaged) << to_string(replay.error());
      ASSERT_FALSE(replay.error().path.empty()) << to_string(replay.error());
    }
    ASSERT_LT(log_bytes(*disk, 0).size(), 4096U);
  }
  EXPECT_TRUE(accepted > 0 || first == last);
}

}  // namespace
}  // namespace oncelog::test
