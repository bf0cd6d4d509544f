// Single files, whole data directories, pipes, terminals, and output that is larger than memory.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "tests/tools/reading/reading_fixture.h"

namespace oncelog::tools {
namespace {

using OperatorHabits = ReadingTest;

TEST_F(OperatorHabits, DumpAndVerifyTakeEachKindOfFile) {
  for (const FileKind kind : {FileKind::kLog, FileKind::kOffsetIndex, FileKind::kTimeIndex,
                              FileKind::kTxnIndex, FileKind::kSnapshot}) {
    const std::string name = file_of("kafka/payments-0", kind == FileKind::kSnapshot ? 8 : 0, kind);
    EXPECT_TRUE(has(output("verify", name), ": ok: "));
    const Json dump = json("dump", name);
    EXPECT_EQ(dump["batches"].items().empty(), kind != FileKind::kLog);
    EXPECT_EQ(dump["txnIndex"].items().empty(), kind != FileKind::kTxnIndex);
    EXPECT_EQ(dump["snapshots"].items().empty(), kind != FileKind::kSnapshot);

    std::ofstream(at(name), std::ios::app) << "xyz";
    output("verify", name, 1);
    output("dump", name, 1);
  }
  EXPECT_TRUE(has(output("dump", "kafka/meta.properties", 2), ".txnindex"));
}

TEST_F(OperatorHabits, ASingleIndexIsComparedWithItsSegment) {
  for (const FileKind kind : {FileKind::kTimeIndex, FileKind::kTxnIndex}) {
    const std::string name = file_of("kafka/payments-0", 0, kind);
    flip(name, 7);
    EXPECT_TRUE(has(output("verify", name, 1), "at byte 0"));
  }
}

TEST_F(OperatorHabits, ARenamedSegmentIsReadPastABadBatch) {
  put("copy.log.deleted", batches(5'000'000'000, 5'000'000'005));
  flip("copy.log.deleted", 69 + 67);

  EXPECT_EQ(json("dump", "copy.log.deleted", 1)["batches"].items().size(), 4U);
  EXPECT_TRUE(has(output("verify", "copy.log.deleted", 1), "1 record affected"));
}

TEST_F(OperatorHabits, DumpPrintsTextAndDecodesInternalTopics) {
  EXPECT_TRUE(has(output("dump --text", "kafka/payments-0"), "key=key-0 value=p0"));
  const std::string metadata = output("dump --records", "kafka/__cluster_metadata-0");
  for (const char* part : {"=TOPIC_RECORD", "=PARTITION_RECORD", "=CONFIG_RECORD",
                           R"("name":"orders")", R"("value":"compact")"}) {
    EXPECT_TRUE(has(metadata, part));
  }
  const std::string groups = output("dump --records", "kafka/__consumer_offsets-0") +
                             output("dump --records", "kafka/__consumer_offsets-1");
  EXPECT_TRUE(has(groups, "recordType=ConsumerGroupMemberMetadata"));
  EXPECT_TRUE(has(groups, R"({"version":5,"group":"consumer-group","memberId":)"));
}

TEST_F(OperatorHabits, CommandsTakeADataDirectory) {
  EXPECT_TRUE(has(output("explain-lso", "kafka"), "9 partitions; open transactions: 1 running"));
  EXPECT_TRUE(has(output("state", "kafka"), "profiles-0\noffsets 0 to 49, log end offset 50"));
  EXPECT_TRUE(has(output("state --at 1", "kafka", 2), "applies to one partition"));
  EXPECT_EQ(output("verify --jobs 1", "kafka"), output("verify --jobs 3", "kafka"));

  test::copy_broker_directory(at("replica"));
  std::filesystem::remove_all(at("replica/orders-1"));
  flip(file_of("replica/payments-0", 0), 70);
  const std::string compared = output("compare " + at("kafka"), "replica", 1);
  EXPECT_TRUE(has(compared, "no difference in 7 of 8 partitions"));
  EXPECT_TRUE(has(compared, "orders-1: skipped: not in"));

  const std::string scrubbed = output("scrub --from-partition payments-0", "kafka");
  EXPECT_TRUE(has(scrubbed, "profiles-0: 1 sealed segment,"));
  EXPECT_FALSE(has(scrubbed, "orders-0"));
}

TEST_F(OperatorHabits, ConsumeLastCountsRecordsNotOffsets) {
  const std::string all = output("consume --read-committed --offsets", "kafka/profiles-0");
  for (int count = 0; count <= 8; ++count) {
    const std::string last =
        output(text("consume --read-committed --offsets --last {}", count), "kafka/profiles-0");
    EXPECT_EQ(std::ranges::count(last, '\n'), std::min(count, 7));
    EXPECT_TRUE(all.ends_with(last));
  }
}

TEST_F(OperatorHabits, ConsumeStartsAtATime) {
  for (const Offset base : {0, 10})
    put(file_of("d/t-0", base), batches(base, base + 10));

  EXPECT_EQ(output("consume --offsets --max 1 --from-time 1970-01-01T00:00:12.001Z", "d/t-0"),
            "13\tv\n");
  EXPECT_EQ(output("consume --offsets --from-time 1970-01-01T00:00:19Z", "d/t-0"), "19\tv\n");
  EXPECT_EQ(output("consume --from-time 2020-01-01", "d/t-0"), "");
  EXPECT_EQ(output("consume --offsets --max 1 --from-time 0", "d/t-0"), "0\tv\n");
  EXPECT_TRUE(has(output("consume --from-time 0 --last 1", "d/t-0", 2), "mutually exclusive"));
}

TEST_F(OperatorHabits, DumpSelectsRecordsByTime) {
  put(file_of("d/t-0", 0), batches(0, 10));
  const auto count = [&](const std::string& range) {
    return json("dump --records " + range, "d/t-0")["records"].items().size();
  };

  EXPECT_EQ(count("--from-time 1970-01-01T01:00:03+0100 --to-time 1970-01-01T00:00:05Z"), 2U);
  EXPECT_EQ(count("--from-time -1 --to-time 1714521600000"), 10U);
  EXPECT_EQ(count("--to-time -1"), 0U);
}

TEST_F(OperatorHabits, TimeOptionsRefuseSecondsAndDatesWithoutHyphens) {
  put(file_of("d/t-0", 0), batches(0, 10));

  for (const std::string command :
       {"consume --from-time ", "dump --from-time ", "dump --to-time "}) {
    for (const std::string time : {"1714521600", "20240501", "-2", "''"})
      EXPECT_TRUE(has(output(command + time, "d/t-0", 2), "-time must be 13 digits")) << command;
  }
}

TEST_F(OperatorHabits, AClosedPipeEndsQuietly) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  ::close(ends[0]);
  for (const char* command : {"dump --records", "state", "verify", "consume --follow"}) {
    const std::string line = text("bash -c '{} {} {} >&{} 2>{}'", ONCELOG_PROGRAM, command,
                                  at("kafka/profiles-0"), ends[1], at("errors"));
    EXPECT_EQ(std::system(line.c_str()), 0) << command;  // NOLINT(concurrency-mt-unsafe)
    EXPECT_EQ(read_and_remove(at("errors")), "");
  }
  ::close(ends[1]);
}

TEST_F(OperatorHabits, FollowingStopsWhenTheTopicIsCreatedAgain) {
  put(file_of("d/t-0", 0), batches(0, 1));
  put("d/t-0/partition.metadata", "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAZA");
  put("recreated", "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAyA");
  const std::string line = text(
      "bash -o pipefail -c 'timeout 60 {} consume --follow {} 2>{} | (read -r; mv {} {}; cat)'",
      ONCELOG_PROGRAM, at("d/t-0"), at("errors"), at("recreated"), at("d/t-0/partition.metadata"));

  EXPECT_NE(std::system(line.c_str()), 0);  // NOLINT(concurrency-mt-unsafe)
  EXPECT_TRUE(has(read_and_remove(at("errors")), "deleted and created again"));
}

// The notice of the open transaction shows that the follower has read up to it.
TEST_F(OperatorHabits, FollowingStopsWhenARecordBeforeItsPositionIsReplaced) {
  put("new", batches(0, 1) + batch({.base_offset = 1}, "new") + batches(2, 5));
  put("marker", batches(0, 1) + marker(7, 1, ControlType::kAbort) + batches(2, 5));
  put("compacted", batches(0, 1) + batches(3, 6));
  for (const auto& [from, replacement] : {std::pair{"earliest", "new"},
                                          {"latest", "new"},
                                          {"latest", "marker"},
                                          {"latest", "compacted"}}) {
    put(file_of("d/t-0", 0), batches(0, 2) + in_transaction({7, 0}, 2));
    put("follow.sh", text(R"(
      cd {}
      timeout 60 {} consume d/t-0 --follow --offsets --max 3 --from {} 2>&1 >records |
        (read -r; cp {} next; mv next {}; cat >errors)
      exit ${{PIPESTATUS[0]}})",
                          at(""), ONCELOG_PROGRAM, from, replacement, file_of("d/t-0", 0)));
    const bool is_replaced = replacement != std::string("compacted");

    // NOLINTNEXTLINE(concurrency-mt-unsafe)
    EXPECT_EQ(WEXITSTATUS(std::system(("bash " + at("follow.sh")).c_str())), is_replaced ? 2 : 0);

    EXPECT_EQ(has(read_and_remove(at("errors")), "another record at offset 1"), is_replaced)
        << from;
    EXPECT_EQ(has(read_and_remove(at("records")), "3\t"), !is_replaced) << from;
  }
}

TEST_F(OperatorHabits, FollowingStartsAfterCorruptionThatItDoesNotNeedToRead) {
  const std::string line = std::string(8000, 'v') + '\n';
  put("lines", line + line + line + line);
  output("produce --batch-records 1 <" + at("lines"), "d/t-0");
  flip(file_of("d/t-0", 0), 12'000);

  EXPECT_EQ(output("consume --follow --from 3 --max 1", "d/t-0"), line);
}

// The notice of the open transaction shows that the follower has chosen its start.
TEST_F(OperatorHabits, FollowingKeepsItsStartWhenACachedBatchWasReplaced) {
  const std::string open = batches(0, 1) + in_transaction({7, 0}, 1);
  const auto log_with = [&](char letter) {
    return open + batch({.base_offset = 2}, std::string(8000, letter)) + batches(3, 4);
  };
  put(file_of("d/t-0", 0), open);
  put("old", log_with('o'));
  put("new", log_with('n') + marker(7, 4, ControlType::kAbort));
  put("follow.sh", text(R"(
    cd {}
    replace() {{ dd if=$1 of={} bs=1M conv=notrunc status=none; }}
    timeout 60 {} consume d/t-0 --follow --from latest --max 2 2>&1 >printed |
      (read -r; replace old; sleep 1; replace new; cat)
  )",
                        at(""), file_of("d/t-0", 0), ONCELOG_PROGRAM));

  EXPECT_EQ(std::system(("bash " + at("follow.sh")).c_str()), 0);  // NOLINT(concurrency-mt-unsafe)

  EXPECT_EQ(read_and_remove(at("printed")), std::string(8000, 'n') + "\nv\n");
}

TEST_F(OperatorHabits, ProgressIsShownOnlyOnATerminalAndThenErased) {
  const int terminal = ::posix_openpt(O_RDWR | O_NOCTTY);
  std::array<char, 4096> buffer{};
  ASSERT_EQ(::unlockpt(terminal), 0);
  ASSERT_EQ(::ptsname_r(terminal, buffer.data(), buffer.size()), 0);
  const std::string line =
      text("{} verify {} >/dev/null 2>{}", ONCELOG_PROGRAM, at("kafka"), buffer.data());
  ASSERT_EQ(std::system(line.c_str()), 0);  // NOLINT(concurrency-mt-unsafe)
  std::string shown;
  for (ssize_t got = 0; (got = ::read(terminal, buffer.data(), buffer.size())) > 0;)
    shown.append(buffer.data(), static_cast<std::size_t>(got));
  ::close(terminal);

  EXPECT_TRUE(has(shown, "verifying: 0%"));
  EXPECT_TRUE(shown.ends_with("\r\033[K"));
  EXPECT_FALSE(has(output("verify", "kafka"), "verifying"));
}

TEST_F(OperatorHabits, MessagesEscapeNamesAndCountCorrectly) {
  put(file_of("d/t-0", 0), batch({}, "\033[2J"));
  put("d/t-0/é\033\n\xc2\x9b\xff", "");

  EXPECT_TRUE(has(output("verify", "d"), "é\\u001b\\n\\u009b\\xff"));
  EXPECT_TRUE(has(output("verify", "missing\033", 2), "missing\\u001b"));
  EXPECT_TRUE(has(output("dump --text", "d/t-0"), "value=\\u001b[2J"));
  EXPECT_TRUE(
      has(output("verify", "d"), "offset 0, log end offset 1, 1 segment, 1 batch, 1 record,"));
}

using StreamedOutput = ReadingTest;

TEST_F(StreamedOutput, StateNeedsLessThan750BytesPerProducer) {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  GTEST_SKIP() << "a sanitizer's shadow memory counts against the limit";
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
  GTEST_SKIP() << "a sanitizer's shadow memory counts against the limit";
#endif
#endif
  constexpr std::int64_t kProducers = 20'000;
  constexpr std::int64_t kProgramKib = 16'000;
  std::string log;
  for (ProducerId id = 0; id < kProducers; ++id)
    log += batch({.producer = {id, 0}, .base_sequence = 0, .base_offset = id});
  put(file_of("d/t-0", 0), log);

  for (const char* command : {"state", "state --json"}) {
    const std::string line = text("ulimit -s 1024 && ulimit -d {} && {} {} {} >{}",
                                  kProgramKib + kProducers * 750 / 1024, ONCELOG_PROGRAM, command,
                                  at("d/t-0"), at("out"));
    EXPECT_EQ(std::system(line.c_str()), 0) << command;  // NOLINT(concurrency-mt-unsafe)
    EXPECT_NE(read_and_remove(at("out")).find("19998"), std::string::npos);
  }
}

}  // namespace
}  // namespace oncelog::tools
