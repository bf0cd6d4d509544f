// What fault rules do beyond errors: chance, a read-only file system, silent damage, time.
#include <array>
#include <cerrno>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/fault_io.h"

#include "tests/storage/sim/sim_fixture.h"

namespace oncelog {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;

/// What a power cut leaves that keeps everything.
std::string text_after_a_cut(const FaultyMachine& machine, const std::string& path) {
  const auto copy = machine.disk->clone();
  copy->power_cut(PowerCut::kAllKept, 1);
  return text_on(*copy, path);
}

std::string read_text(File& file, std::size_t count) {
  std::vector<std::byte> bytes(count);
  const auto got = file.read_at(0, bytes);
  EXPECT_TRUE(got.ok());
  std::string text;
  for (std::size_t i = 0; i < (got.ok() ? *got : 0); ++i)
    text.push_back(static_cast<char>(bytes[i]));
  return text;
}

/// How many bits two texts of one length differ in.
int bits_apart(const std::string& a, const std::string& b) {
  EXPECT_EQ(a.size(), b.size());
  int bits = 0;
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i)
    bits += __builtin_popcount(static_cast<unsigned char>(a[i] ^ b[i]));
  return bits;
}

TEST(FaultChance, HitsSomeOperationsTheSameOnesForTheSameSeed) {
  const auto answers = [](std::uint64_t seed) {
    FaultyMachine m(seed);
    FaultRule rule;
    rule.nth = 11;
    rule.times = -1;
    rule.one_in = 4;
    m.add(rule);
    const auto file = open(*m.io, "f");
    std::string text;
    for (int i = 0; i < 110; ++i)
      text += file->write_at(0, text_bytes("x")).ok() ? 'y' : 'n';
    return text;
  };

  const std::string first = answers(7);
  EXPECT_EQ(first.find('n') == std::string::npos ? 0 : first.find('n') / 10, 1U);
  const auto failed = std::count(first.begin(), first.end(), 'n');
  EXPECT_GT(failed, 10);
  EXPECT_LT(failed, 45);
  EXPECT_EQ(answers(7), first);
  EXPECT_NE(answers(8), first);
}

TEST(FaultChance, EndsAfterSoManyHits) {
  FaultyMachine m;
  FaultRule rule;
  rule.times = 3;
  rule.one_in = 2;
  m.add(rule);
  const auto file = open(*m.io, "f");

  int failed = 0;
  for (int i = 0; i < 100; ++i)
    failed += file->write_at(0, text_bytes("x")).ok() ? 0 : 1;

  EXPECT_EQ(failed, 3);
  EXPECT_TRUE(m.plan->remaining().empty());
}

TEST(FaultPoints, AnyCountsEveryCallOnce) {
  const auto run = [](Io& io) {
    std::vector<Status> answers;
    FileSystem& files = io.files();
    answers.push_back(files.make_directory("d2"));
    auto file = files.open("d/f", OpenMode::kCreate);
    answers.push_back(file.status());
    if (!file.ok()) return answers;
    std::array<std::byte, 3> into{};
    answers.push_back((*file)->lock());
    answers.push_back((*file)->is_locked().status());
    answers.push_back((*file)->allocate(0, 100));
    answers.push_back((*file)->write_at(0, text_bytes("abc")));
    answers.push_back((*file)->start_writeback(0, 3));
    answers.push_back((*file)->read_at(0, into).status());
    answers.push_back((*file)->stat().status());
    answers.push_back((*file)->truncate(2));
    answers.push_back((*file)->sync());
    answers.push_back((*file)->close());
    answers.push_back(files.open("d/f", OpenMode::kRead).status());
    answers.push_back(files.list("d").status());
    answers.push_back(files.stat("d").status());
    answers.push_back(files.free_bytes("d").status());
    answers.push_back(files.link("d/f", "d/g"));
    answers.push_back(files.rename("d/g", "d/h"));
    answers.push_back(files.unlink("d/h"));
    answers.push_back(files.sync_directory("d"));
    answers.push_back(files.sync_file_system("d"));
    return answers;
  };
  constexpr std::int64_t kCalls = 21;
  constexpr std::int64_t kOpen = 2;

  for (std::int64_t n = 1; n <= kCalls + 1; ++n) {
    FaultyMachine m;
    put(*m.disk, "d/exists", "");
    FaultRule rule;
    rule.on = FaultPoint::kAny;
    rule.nth = n;
    m.add(rule);
    const std::vector<Status> answers = run(*m.io);
    ASSERT_EQ(static_cast<std::int64_t>(answers.size()), n == kOpen ? kOpen : kCalls);
    EXPECT_EQ(m.plan->hits(), n <= kCalls ? 1 : 0);
    for (std::size_t i = 0; i + 1 < static_cast<std::size_t>(n) && i < answers.size(); ++i)
      EXPECT_TRUE(answers[i].ok()) << "call " << i + 1 << " of n = " << n;
    if (n > kCalls) continue;
    const Status& hit = answers[static_cast<std::size_t>(n - 1)];
    EXPECT_EQ(errno_of(hit), EIO) << n;
    EXPECT_FALSE(hit.ok() || hit.error().path.empty()) << n;
  }
}

TEST(FaultReadOnly, FailsEveryChangeFromThenOnAndNoLook) {
  FaultyMachine m;
  put(*m.disk, "f", "abc");
  FaultRule rule;
  rule.nth = 2;
  rule.read_only = true;
  m.add(rule);
  const auto file = open(*m.io, "f");
  const auto queue = queue_of(*m.io);
  FileSystem& files = m.io->files();

  write(*file, 0, "A");
  EXPECT_EQ(errno_of(file->write_at(1, text_bytes("B"))), EROFS);
  EXPECT_EQ(errno_of(file->truncate(0)), EROFS);
  EXPECT_EQ(errno_of(file->sync()), EROFS);
  EXPECT_EQ(errno_of(files.open("new", OpenMode::kCreate).status()), EROFS);
  EXPECT_EQ(errno_of(files.unlink("f")), EROFS);
  queue->submit(request_of(IoRequest::Kind::kWrite, 1, file, 0, "x"));
  EXPECT_EQ(errno_of(only(*queue).status), EROFS);
  EXPECT_EQ(read_text(*file, 3), "Abc");
  EXPECT_TRUE(files.open("f", OpenMode::kCreate).ok());
  EXPECT_TRUE(files.list("/").ok());
  ASSERT_EQ(m.plan->remaining().size(), 1U) << "another process finds it read-only too";
  EXPECT_TRUE(m.plan->remaining().front().read_only);
  m.plan->clear();
  EXPECT_TRUE(files.unlink("f").ok());
}

TEST(FaultLie, AWriteThatTheDiskDropsIsGoneAfterThePowerCut) {
  for (const bool queued : {false, true}) {
    FaultyMachine m;
    put(*m.disk, "f", "old!");
    FaultRule rule;
    rule.lie = true;
    m.add(rule);
    const auto file = open(*m.io, "f");
    const auto queue = queue_of(*m.io);

    if (queued) {
      queue->submit(request_of(IoRequest::Kind::kWrite, 1, file, 0, "new"));
      EXPECT_TRUE(only(*queue).status.ok());
    } else {
      write(*file, 0, "new");
    }
    EXPECT_TRUE(file->sync().ok());

    EXPECT_EQ(read_text(*file, 4), "new!") << "the page cache has it";
    EXPECT_EQ(text_after_a_cut(m, "f"), "old!");
    ASSERT_EQ(m.disk->bad_blocks().size(), 1U);
    EXPECT_EQ(m.disk->bad_blocks().front().path, "f");
    EXPECT_EQ(m.disk->bad_blocks().front().fault, BlockFault::kStale);
    EXPECT_EQ(m.disk->bad_blocks().front().bytes, 3);
  }
}

TEST(FaultLie, ADroppedWriteAtTheEndLeavesItsSizeAndZeros) {
  FaultyMachine m;
  put(*m.disk, "f", "");
  FaultRule rule;
  rule.lie = true;
  m.add(rule);
  const auto file = open(*m.io, "f");
  write(*file, 0, "new");
  ASSERT_TRUE(file->sync().ok());

  EXPECT_EQ(text_after_a_cut(m, "f"), std::string(3, '\0'));
}

TEST(FaultMisdirect, AWriteLandsOnAnotherBlock) {
  for (const bool queued : {false, true}) {
    FaultyMachine m;
    put(*m.disk, "a", "aaaa");
    put(*m.disk, "b", "bbbb");
    FaultRule rule;
    rule.misdirect = true;
    m.add(rule);
    const auto file = open(*m.io, "a");
    const auto queue = queue_of(*m.io);

    if (queued) {
      queue->submit(request_of(IoRequest::Kind::kWrite, 1, file, 0, "new!"));
      EXPECT_TRUE(only(*queue).status.ok());
    } else {
      write(*file, 0, "new!");
    }
    ASSERT_TRUE(file->sync().ok());

    EXPECT_EQ(text_on(*m.disk, "a"), "new!");
    EXPECT_EQ(text_on(*m.disk, "b"), "bbbb");
    EXPECT_EQ(text_after_a_cut(m, "a"), "aaaa");
    EXPECT_EQ(text_after_a_cut(m, "b"), "new!");
    ASSERT_EQ(m.disk->bad_blocks().size(), 2U);
    EXPECT_EQ(m.disk->bad_blocks()[1].path, "b");
    EXPECT_EQ(m.disk->bad_blocks()[1].fault, BlockFault::kMisdirected);
  }
}

TEST(FaultBitFlip, OneBitIsWrittenWrong) {
  for (const bool queued : {false, true}) {
    FaultyMachine m;
    FaultRule rule;
    rule.flip_bit = true;
    m.add(rule);
    const auto file = open(*m.io, "f");
    const auto queue = queue_of(*m.io);

    if (queued) {
      queue->submit(request_of(IoRequest::Kind::kWrite, 1, file, 0, "some text"));
      EXPECT_TRUE(only(*queue).status.ok());
    } else {
      write(*file, 0, "some text");
    }

    EXPECT_EQ(bits_apart(text_on(*m.disk, "f"), "some text"), 1);
    ASSERT_EQ(m.disk->bad_blocks().size(), 1U);
    const auto at = static_cast<std::size_t>(m.disk->bad_blocks().front().position);
    EXPECT_NE(text_on(*m.disk, "f")[at], "some text"[at]);
  }
}

TEST(FaultBitFlip, OneBitIsReadWrongOnce) {
  for (const bool queued : {false, true}) {
    FaultyMachine m;
    put(*m.disk, "f", "some text");
    FaultRule rule;
    rule.on = FaultPoint::kRead;
    rule.flip_bit = true;
    m.add(rule);
    const auto file = open(*m.io, "f");
    const auto queue = queue_of(*m.io);

    std::string text;
    if (queued) {
      queue->submit(request_of(IoRequest::Kind::kRead, 1, file, 0, "........."));
      const IoCompletion read = only(*queue);
      EXPECT_EQ(read.bytes, 9);
      for (const std::byte b : read.buffers.front().bytes())
        text.push_back(static_cast<char>(b));
    } else {
      text = read_text(*file, 9);
    }

    EXPECT_EQ(bits_apart(text, "some text"), 1);
    EXPECT_EQ(read_text(*file, 9), "some text");
    EXPECT_TRUE(m.disk->bad_blocks().empty());
  }
}

TEST(FaultDelay, ABlockingCallTakesVirtualTime) {
  FaultyMachine m;
  FaultRule rule;
  rule.on = FaultPoint::kFsync;
  rule.delay_ms = 30'000;
  m.add(rule);
  const auto file = open(*m.io, "f");
  write(*file, 0, "abc");
  const std::int64_t before_ns = m.io->clock().monotonic_ns();

  EXPECT_TRUE(file->sync().ok());

  EXPECT_EQ(m.io->clock().monotonic_ns() - before_ns, 30'000 * kNsPerMs);
  EXPECT_EQ(m.disk->unsynced_changes(), 1U) << "the name";
}

TEST(FaultDelay, AQueuedSyncIsStuckWhileOthersGoOn) {
  FaultyMachine m;
  FaultRule rule;
  rule.on = FaultPoint::kFsync;
  rule.delay_ms = 100;
  m.add(rule);
  const auto file = open(*m.io, "f");
  const auto queue = queue_of(*m.io);
  const std::int64_t before_ns = m.io->clock().monotonic_ns();

  queue->submit(request_of(IoRequest::Kind::kSync, 1, file));
  queue->submit(request_of(IoRequest::Kind::kWrite, 2, file, 0, "abc"));
  EXPECT_EQ(only(*queue).token, 2U);
  std::vector<IoCompletion> done;
  EXPECT_EQ(queue->poll(done, 40 * kNsPerMs), 0U);
  EXPECT_EQ(queue->in_flight(), 1U);
  EXPECT_EQ(m.io->clock().monotonic_ns() - before_ns, 40 * kNsPerMs);
  EXPECT_EQ(only(*queue).token, 1U);

  EXPECT_EQ(m.io->clock().monotonic_ns() - before_ns, 100 * kNsPerMs);
  EXPECT_EQ(queue->in_flight(), 0U);
}

TEST(FaultDelay, AQueueEndsWithAStuckOperation) {
  FaultyMachine m;
  FaultRule rule;
  rule.on = FaultPoint::kFsync;
  rule.delay_ms = 1'000'000;
  m.add(rule);
  const auto file = open(*m.io, "f");
  write(*file, 0, "abc");
  {
    const auto queue = queue_of(*m.io);
    queue->submit(request_of(IoRequest::Kind::kSync, 1, file));
  }
  EXPECT_EQ(m.disk->unsynced_changes(), 1U) << "only the name: the sync ran";
}

TEST(FaultClockStep, MovesTheWallClockAndNothingElse) {
  FaultyMachine m;
  FaultRule rule;
  rule.nth = 2;
  rule.clock_step_ms = -3'600'000;
  m.add(rule);
  const auto file = open(*m.io, "f");
  const std::int64_t wall_ms = m.io->clock().wall_ms();
  const std::int64_t monotonic_ns = m.io->clock().monotonic_ns();

  write(*file, 0, "a");
  EXPECT_EQ(m.io->clock().wall_ms(), wall_ms);
  write(*file, 1, "b");

  EXPECT_EQ(m.io->clock().wall_ms(), wall_ms - 3'600'000);
  EXPECT_EQ(m.io->clock().monotonic_ns(), monotonic_ns);
  EXPECT_EQ(text_on(*m.disk, "f"), "ab");
}

}  // namespace
}  // namespace oncelog
