// Runs the examples and commands of the manual, and compares its lists with the code.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

#include "tests/docs/pages.h"
#include "tests/support/temp_directory.h"

namespace oncelog::test::docs {
namespace {

class Manual : public ::testing::Test {
 protected:
  /// Runs a script in the test's directory, expects each command to succeed, and returns the
  /// output.
  std::string shell(const std::string& script) const {
    std::ofstream(temp_.path("script")) << script;
    const std::string command =
        "cd '" + temp_.string() + "' && bash -eo pipefail script >output 2>&1";
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the test has no other thread.
    const int status = std::system(command.c_str());
    std::string output = text_of(temp_.path("output"));
    EXPECT_EQ(status, 0) << output;
    return output;
  }
  std::string run(const std::string& program) const { return shell("'" + program + "'"); }

 private:
  TempDirectory temp_;
};

TEST_F(Manual, ShowsTheExamplesThatAreCompiled) {
  for (const auto& [page, source] :
       {std::pair{"docs/guides/running-a-job.md", "docs/examples/billing.cc"},
        std::pair{"docs/reference/library.md", "docs/examples/append_and_fetch.cc"}}) {
    const std::string compiled = between(text_of(source), "// [example]\n", "// [example]");

    ASSERT_FALSE(compiled.empty()) << source;
    EXPECT_EQ(between(text_of(page), "```cpp\n", "```"), compiled);
  }
}

TEST_F(Manual, ReadmeShowsTheFirstProgram) {
  EXPECT_EQ(between(text_of("README.md"), "```cpp\n", "```"), text_of("docs/examples/hello.cc"));
}

TEST_F(Manual, AppendExampleStoresOneMoreRecordInEachRun) {
  EXPECT_EQ(run(ONCELOG_README_EXAMPLE), "tea at offset 0\n");
  EXPECT_EQ(run(ONCELOG_README_EXAMPLE), "tea at offset 0\ntea at offset 1\n");
}

TEST_F(Manual, BillingExampleReadsEachRecordOnce) {
  run(ONCELOG_README_EXAMPLE);

  EXPECT_EQ(run(ONCELOG_README_BILLING), "billed 1 orders\n");
  EXPECT_EQ(run(ONCELOG_README_BILLING), "");
}

TEST_F(Manual, BillingExamplePrintsItsError) {
  EXPECT_NE(shell("touch data; ! '" ONCELOG_README_BILLING "'").find("data"), std::string::npos);
}

TEST_F(Manual, ReplicationExampleDivergesAndReconciles) {
  EXPECT_EQ(run(ONCELOG_README_REPLICAS),
            between(text_of("docs/guides/replication.md"), "```text\n", "```"));
}

TEST_F(Manual, BrokerGuideQuotesOnlyCompiledCode) {
  std::string compiled;
  for (const char* const example : {"docs/examples/single_broker", "docs/examples/broker"}) {
    for (const auto& file : std::filesystem::directory_iterator(repository() / example))
      compiled += text_of(file.path());
  }
  const std::string guides =
      text_of("docs/guides/building-a-broker.md") + text_of("docs/guides/replication.md");
  const auto snippets = all_between(guides, "```cpp\n", "```");

  ASSERT_FALSE(snippets.empty());
  for (const std::string& snippet : snippets) {
    const auto functions = all_between("\n}\n" + snippet, "\n}\n", "\n}\n");
    EXPECT_TRUE(snippet.ends_with("\n}\n")) << snippet;
    for (const std::string& function : functions)
      EXPECT_NE(compiled.find(function + "\n}\n"), std::string::npos) << function;
  }
}

TEST_F(Manual, DrawsEveryOffsetOfALog) {
  const std::string drawing = between(
      between(text_of("docs/guides/replication.md"), "## The offsets", "\n## "), "```text", "```");
  const auto fields =
      all_between(between(text_of("txn/include/oncelog/log.h"), "struct LogOffsets {", "\n};"),
                  "\n  Offset ", " ");

  ASSERT_FALSE(fields.empty());
  for (const std::string& field : fields)
    EXPECT_NE(drawing.find(field), std::string::npos) << field;
}

TEST_F(Manual, ListsEveryLogAndStoreOption) {
  const std::string page = text_of("docs/reference/configuration.md");
  for (const char* header :
       {"txn/include/oncelog/log_options.h", "txn/include/oncelog/store_options.h"}) {
    const auto lines =
        all_between(between(text_of(header), "Options {", "\n};") + '\n', "\n", "\n");
    ASSERT_FALSE(lines.empty()) << header;
    for (const std::string& line : lines) {
      const auto assignment = line.find(" = ");
      if (assignment >= line.find("//")) continue;
      const std::string declaration = line.substr(0, assignment);
      const std::string field = declaration.substr(declaration.rfind(' ') + 1);
      EXPECT_NE(page.find('`' + field + '`'), std::string::npos) << field;
    }
  }
}

#ifdef ONCELOG_PROGRAM
/// The `sh` blocks of a text as one script. A line that ends in "# exits N" must do so.
std::string commands_in(std::string_view text) {
  std::string script = "oncelog() { '" ONCELOG_PROGRAM
                       "' \"$@\"; }\n"
                       "exits() { local code=0; \"${@:2}\" || code=$?; [[ $code == $1 ]]; }\n";
  for (const std::string& block : all_between(text, "```sh\n", "```")) {
    std::istringstream lines(block);
    for (std::string line; std::getline(lines, line);) {
      const auto comment = line.find("# exits ");
      if (comment != std::string::npos) script.append(line, comment + 2).push_back(' ');
      script.append(line).push_back('\n');
    }
  }
  return script;
}

TEST_F(Manual, RunbooksRunAsWritten) {
  const std::string output = shell("set -v\n" + commands_in(text_of("docs/guides/operations.md")));

  EXPECT_NE(output.find("\nblocked\n"), std::string::npos) << output;
  EXPECT_EQ(shell("'" ONCELOG_PROGRAM "' consume restored/orders-0"), shell("seq 1000"));
  EXPECT_EQ(shell("'" ONCELOG_PROGRAM "' consume unplugged/orders-0"), shell("seq 501 800"));
}

TEST_F(Manual, JobGuideQuotesCompiledCodeAndRunsAsWritten) {
  const char* const page = "docs/guides/running-a-job.md";
  const std::string compiled = text_of("docs/examples/billing.cc") +
                               text_of("docs/examples/job/ledger.h") +
                               text_of("docs/examples/job/main.cc");
  for (const std::string& snippet : all_between(text_of(page), "```cpp\n", "```"))
    EXPECT_NE(compiled.find(snippet), std::string::npos) << snippet;

  const std::string text = text_of(page);
  const std::string after_build = text.substr(text.find("\nRun the other commands"));
  const std::string output =
      shell("billing() { '" ONCELOG_README_BILLING
            "'; }\n"
            "ledger() { '" ONCELOG_README_LEDGER "' \"$@\"; }\n" +
            commands_in(after_build) +
            "ledger; oncelog consume data/statements-0 --read-committed --last 4");

  for (const std::string& shown : all_between(text_of(page), "```text\n", "```"))
    EXPECT_NE(output.find(shown), std::string::npos) << output;
  EXPECT_NE(output.find("billed 2 orders\ninvoice for tea\ninvoice for cake\n"), std::string::npos)
      << output;
  EXPECT_NE(output.find("\nfive\n"), std::string::npos) << output;
  EXPECT_TRUE(output.ends_with("\n1000 500500\n5 5\n7 12\n7 19\n")) << output;
}

TEST_F(Manual, ShowsTheOutputOfItsCommandLineExample) {
  const std::string section =
      between(text_of("docs/guides/operations.md"), "\n## Commands\n", "\n##");

  ASSERT_FALSE(section.empty());
  EXPECT_EQ(shell("{\n" + commands_in(section) + "} | sed \"s|$(pwd -P)|/srv|\""),
            between(section, "```text\n", "```"));
}

TEST_F(Manual, SingleBrokerExampleCommitsItsTransaction) {
  run(ONCELOG_README_COORDINATOR);

  EXPECT_EQ(shell("'" ONCELOG_PROGRAM "' consume single/orders-0 --read-committed"), "paid\n");
}

TEST_F(Manual, ScriptExampleMeetsItsExpectations) {
  EXPECT_NE(shell(commands_in(text_of("tools/cli/script/README.md"))).find("\"duplicate\":true"),
            std::string::npos);
}

/// The word after each occurrence of `prefix`.
std::set<std::string> words_after(const std::string& text, std::string_view prefix) {
  std::set<std::string> words;
  for (const std::string& rest : all_between(text + '\n', prefix, "\n"))
    words.insert(rest.substr(0, rest.find_first_of(" `")));
  words.erase("");
  return words;
}

TEST_F(Manual, ListsTheCommandsOfTheProgram) {
  const std::string help = shell("'" ONCELOG_PROGRAM "' --help");

  const auto offered = words_after(between(help, "Subcommands:", "\nExit codes"), "\n  ");
  const auto listed =
      words_after(between(text_of("docs/guides/operations.md"), "| Command |", "\n\n"), "\n| `");

  EXPECT_FALSE(offered.empty());
  EXPECT_EQ(listed, offered);
}
#endif

}  // namespace
}  // namespace oncelog::test::docs
