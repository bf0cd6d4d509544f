// Histories as JSON lines.
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tools/torture/check/history_writer.h"
#include "tools/torture/mutants/planted_faults.h"
#include "tools/torture/sim/run.h"
#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture {
namespace {

std::vector<Json> history_lines_of_type(const std::string& text, std::string_view type) {
  std::vector<Json> selected;
  std::istringstream in(text);
  std::int64_t index = 0;
  for (std::string line; std::getline(in, line); ++index) {
    const Result<Json> json = tools::parse_json(line);
    if (!json.ok() || (*json)["index"].as_integer(-1) != index) {
      ADD_FAILURE() << "line " << index << ": " << line;
      break;
    }
    if ((*json)["type"].as_string() == type) selected.push_back(*json);
  }
  return selected;
}

TEST(HistoryExport, GivesEachEntryOneLine) {
  std::ostringstream out;
  HistoryWriter history(out, "sim", 7);

  history.note("  two\nlines");
  history.event({.kind = Event::Kind::kAcknowledged, .log = 1, .batch = 3, .offset = 40});

  EXPECT_EQ(out.str(),
            R"({"index":0,"type":"run","mode":"sim","seed":7})"
            "\n"
            R"({"index":1,"type":"note","text":"two\nlines"})"
            "\n"
            R"({"index":2,"type":"event","event":"acknowledged","log":1,"batch":3,"offset":40,)"
            R"("durability":"durable","duplicate":false})"
            "\n");
}

TEST(HistoryExport, EndsWithTheViolationsOfAFailingSeed) {
  const RunOptions run{
      .seed = 1, .wrap_io = wrapper_of("lying-fsync"), .workloads = Workloads::kLog};
  const std::vector<Failure> failures = run_seed(run).tally.failures;
  ASSERT_FALSE(failures.empty());
  std::ostringstream out;

  write_seed_history(run, out);

  const std::vector<Json> violations = history_lines_of_type(out.str(), "violation");
  ASSERT_EQ(violations.size(), failures.size());
  EXPECT_EQ(violations[0]["what"].as_string(), failures[0].violation.what);
  EXPECT_FALSE(history_lines_of_type(out.str(), "event").empty());
}

TEST(HistoryExport, HasTheTransactionsOfATxnSeed) {
  std::ostringstream out;

  write_txn_history(1, out);

  const std::vector<Json> events = history_lines_of_type(out.str(), "transaction");
  ASSERT_FALSE(events.empty());
  EXPECT_EQ(events[0]["event"].as_string(), "begun");
  EXPECT_TRUE(history_lines_of_type(out.str(), "violation").empty());
}

}  // namespace
}  // namespace oncelog::torture
