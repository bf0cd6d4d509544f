// The report as one file.
#include "tools/torture/report/html_report.h"

#include <string>

#include <gtest/gtest.h>

namespace oncelog::torture {
namespace {

HtmlReport full_report() {
  HtmlReport report;
  report.title = "torture sim";
  report.passed = false;
  report.facts = {{"seeds", "1..9"}};
  report.states = {{"ext4", {{0, 0}, {1.5, 120}, {3, 300}}}};
  report.faults = {{"write_error", 12.5}};
  report.tables = {{"File systems", {"case", "ext4"}, {{"rename", "new"}}}};
  report.failures = {{"seed 7", "#1 append <1>"}};
  return report;
}

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST(HtmlReport, ShowsEachPartThatIsThere) {
  const std::string html = to_html(full_report());

  for (const char* part :
       {"1..9", "Guarantees were violated", "ext4</text>", "12.50 %", "<td>new</td>", "seed 7"}) {
    EXPECT_TRUE(contains(html, part)) << part;
  }
}

TEST(HtmlReport, LeavesOutWhatIsEmpty) {
  HtmlReport report;
  report.title = "torture kill";

  const std::string html = to_html(report);

  EXPECT_TRUE(contains(html, "No guarantee was violated"));
  for (const char* part : {"<svg", "<table", "Failures"})
    EXPECT_FALSE(contains(html, part)) << part;
}

TEST(HtmlReport, EscapesTextFromAnywhere) {
  HtmlReport report = full_report();
  report.title = "<script>alert(\"1\")</script> & more";

  const std::string html = to_html(report);

  EXPECT_FALSE(contains(html, "<script"));
  EXPECT_TRUE(contains(html, "&lt;script&gt;alert(&quot;1&quot;)&lt;/script&gt; &amp; more"));
  EXPECT_TRUE(contains(html, "#1 append &lt;1&gt;"));
}

TEST(HtmlReport, NeedsNothingFromOutside) {
  const std::string html = to_html(full_report());

  for (const char* part : {"http", "src=", "url(", "@import", "<link"})
    EXPECT_FALSE(contains(html, part)) << part;
}

TEST(HtmlReport, NamesTheFileThatCannotBeWritten) {
  const Status status = write_html(full_report(), "/nowhere/report.html");

  ASSERT_FALSE(status.ok());
  EXPECT_EQ(status.error().path, "/nowhere/report.html");
}

}  // namespace
}  // namespace oncelog::torture
