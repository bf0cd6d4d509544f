// What the pages of the torture modes show.
#include "tools/torture/commands/torture_html.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "tests/support/golden.h"

namespace oncelog::tools {
namespace {

TEST(TortureHtml, TheKillPageShowsTheTraceThatTheBrokenWorldLeft) {
  const test::TempDirectory folder;
  std::filesystem::create_directory(folder.string() + "/seed-7");
  std::ofstream(folder.string() + "/seed-7/trace") << "life 1\nkilled in load\n";
  torture::KillResult result;
  result.seconds = 30;
  result.tally.kills = 100;
  result.tally.in_load = 75;
  result.tally.violations = 1;
  result.failures = {{7, 3, "killed twice", {torture::Invariant::kHole, 2, "offset 9 is missing"}}};

  const torture::HtmlReport page = kill_html(result, {{0, 0}, {10, 40}}, folder.string());

  EXPECT_FALSE(page.passed);
  EXPECT_EQ(page.facts.at(1).value, "100 in 30.0 s, 200 per minute");
  const auto load = std::find_if(page.faults.begin(), page.faults.end(),
                                 [](const auto& bar) { return bar.name == "killed in load"; });
  ASSERT_NE(load, page.faults.end());
  EXPECT_DOUBLE_EQ(load->percent, 75);
  ASSERT_EQ(page.failures.size(), 1U);
  EXPECT_EQ(page.failures[0].title,
            "seed 7, process 3, hole: log 2: offset 9 is missing (killed twice)");
  EXPECT_EQ(page.failures[0].trace, "life 1\nkilled in load\n");
}

TEST(TortureHtml, ListsCheckedGuaranteesBeforeTheOthers) {
  torture::SeedsResult result;
  result.tally.checks.count(torture::Invariant::kFencedWrote, 12);

  const torture::HtmlReport page = sim_html(result, {});

  const auto& rows = page.tables.at(0).rows;
  ASSERT_EQ(rows.size(), torture::kInvariants);
  EXPECT_EQ(rows[0],
            (std::vector<std::string>{"A fenced producer cannot write.", "fenced_wrote", "12"}));
  EXPECT_EQ(rows[1].back(), "not checked");
}

}  // namespace
}  // namespace oncelog::tools
