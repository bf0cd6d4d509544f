// The event-store workload of `bench compare`: its calls, its checks and its output.
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/run_program.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/workloads/event_script.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr EventStoreWork kSevenStreams{.streams = 7, .callers = 3, .event_bytes = 20};

/// Completes the sweeps that create and fill the streams.
void fill_streams(EventScript& script) {
  for (const EventPhase& phase : event_phases()) {
    if (!phase.is_sweep) continue;
    script.begin(phase);
    while (const std::optional<EventCall> call = script.next(0))
      script.complete(*call);
  }
}

std::string event_at(std::size_t stream, std::int64_t version) {
  std::string event(static_cast<std::size_t>(kSevenStreams.event_bytes), '\0');
  fill_event(event, {stream, version});
  return event;
}

std::vector<std::string> events_between(std::size_t stream, std::int64_t first, std::int64_t end) {
  std::vector<std::string> events;
  for (std::int64_t version = first; version < end; ++version)
    events.push_back(event_at(stream, version));
  return events;
}

std::string verdict_on_events(EventCheck check, const std::vector<std::string>& events) {
  for (const std::string& event : events)
    check.add(event);
  return check.problem().value_or("ok");
}

TEST(EventScript, FillsEachOfAnOddNumberOfStreamsEqually) {
  EventScript script(kSevenStreams);

  fill_streams(script);

  for (std::size_t stream = 0; stream < 7; ++stream) {
    EXPECT_EQ(verdict_on_events(script.check_of_whole(stream), events_between(stream, 0, 16)),
              "ok");
    EXPECT_EQ(verdict_on_events(script.check_of_read(stream), events_between(stream, 6, 16)), "ok");
  }
}

TEST(EventScript, AtomicAppendsOfACallerUseEveryPairOfItsOwnStreams) {
  EventScript script(kSevenStreams);
  script.begin({.operation = EventOperation::kAtomic});
  using Pairs = std::set<std::pair<std::size_t, std::size_t>>;
  const auto pairs_of = [&](std::size_t caller) {
    Pairs pairs;
    for (int i = 0; i < 200; ++i) {
      const EventCall call = script.next(caller).value();
      pairs.emplace(call.target.stream, call.second.stream);
    }
    return pairs;
  };

  EXPECT_EQ(pairs_of(0), (Pairs{{0, 3}, {0, 6}, {3, 0}, {3, 6}, {6, 0}, {6, 3}}));
  EXPECT_EQ(pairs_of(2), (Pairs{{2, 5}, {5, 2}}));
}

TEST(EventScript, CheckRejectsAStreamThatWasNotTrimmed) {
  EventScript script(kSevenStreams);
  fill_streams(script);

  script.complete({EventOperation::kTrim, {4, 16}});

  EXPECT_EQ(verdict_on_events(script.check_of_whole(4), events_between(4, 1, 17)), "ok");
  EXPECT_EQ(verdict_on_events(script.check_of_whole(4), events_between(4, 0, 17)),
            "stream 4 returned 17 events instead of 16");
}

TEST(EventScript, CheckRejectsMissingReorderedForeignAndChangedEvents) {
  const EventCheck check({2, 5}, 7, kSevenStreams.event_bytes);
  std::string changed = event_at(2, 6);
  changed.back() = '!';

  EXPECT_EQ(verdict_on_events(check, {event_at(2, 5)}), "stream 2 returned 1 events instead of 2");
  EXPECT_EQ(verdict_on_events(check, {event_at(2, 6), event_at(2, 5)}),
            "stream 2 returned a wrong event for version 5");
  for (const std::string& wrong : {event_at(3, 6), changed}) {
    EXPECT_EQ(verdict_on_events(check, {event_at(2, 5), wrong}),
              "stream 2 returned a wrong event for version 6");
  }
}

ProgramRun compare_seven_streams(const std::string& directory, const std::string& options) {
  return tools::run_program(
      text("bench compare --workload event-store --logs 7 --in-flight 3 --ms 10 --dir {} {}",
           directory, options));
}

TEST(EventStoreBench, EachEngineStoresExactlyTheEventsOfItsCountedOperations) {
  const Result<TemporaryDirectory> directory = TemporaryDirectory::make("oncelog-test");
  ASSERT_OK(directory);

  const ProgramRun ran = compare_seven_streams(directory->path(), "--rounds 1 --json");

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json summary = parse_json(ran.out).value();
  std::map<std::string, std::map<std::string, double>> counts;
  for (const Json& row : summary["engines"].items()) {
    counts[std::string(row["name"].as_string())][std::string(row["operation"].as_string())] =
        number_in(row, "operations");
    EXPECT_GT(number_in(row, "operations"), 0) << to_text(row);
  }
  ASSERT_EQ(summary["verified"].items().size(), summary["missing"].items().empty() ? 3U : 1U);
  for (const Json& engine : summary["verified"].items()) {
    const auto& count = counts.at(std::string(engine["name"].as_string()));
    ASSERT_EQ(count.size(), 5U);
    EXPECT_EQ(count.at("create"), 7);
    // A trim deletes as many events as it appends.
    EXPECT_EQ(number_in(engine, "events"), 7 * 16 + count.at("append") + 2 * count.at("atomic"))
        << to_text(engine);
  }
  EXPECT_TRUE(std::filesystem::is_empty(directory->path()));
}

TEST(EventStoreBench, TextHasTheWorkloadAndARowForEachOperation) {
  const ProgramRun ran = compare_seven_streams(::testing::TempDir(), "--rounds 2 --commit per-log");

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  for (const char* part :
       {"7 streams, 3 callers, durable events of 100 bytes", "medians (ranges) of 2 runs",
        "commit strategy: per-log", "create  oncelog", "append  oncelog", "atomic  oncelog",
        "read    oncelog", "trim    oncelog", "oncelog: verified "})
    EXPECT_TRUE(ran.out.contains(part)) << part << " is not in\n" << ran.out;
}

TEST(EventStoreBench, NamesTheOptionThatItCannotUse) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"--logs 99", "50 callers (--in-flight) and 99 streams (--logs)"},
      {"--record-bytes 15", "--record-bytes 15: an event must have 16 to 65536 bytes"},
      {"--record-bytes 65537", "--record-bytes 65537"},
      {"--threads 2", "the event-store workload takes only"},
      {"--records 2", "the event-store workload takes only"},
      {"--cold-read", "the event-store workload takes only"},
      {"--rate 100", "--rate needs the append workload"}};
  for (const auto& [options, message] : cases) {
    const ProgramRun ran = tools::run_program("bench compare --workload event-store " + options);

    EXPECT_EQ(ran.exit_code, 2) << options;
    EXPECT_TRUE(ran.errors.contains(message)) << options << ": " << ran.errors;
  }
}

TEST(EventStoreBench, RefusesMoreStreamsThanTheHardLimitOnOpenFilesAllows) {
  const ProgramRun ran = tools::run_program("bench compare --workload event-store --logs 1000",
                                            "ulimit -Sn 100; ulimit -Hn 500; ");

  EXPECT_EQ(ran.exit_code, 2);
  EXPECT_TRUE(ran.errors.contains("1000 streams need 1256 open files, but the limit is 500"))
      << ran.errors;
}

}  // namespace
}  // namespace oncelog::tools::bench
