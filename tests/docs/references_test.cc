// Pages and source files refer only to files and sections that are in the repository.
#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <filesystem>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "tests/docs/pages.h"

namespace oncelog::test::docs {
namespace {

namespace fs = std::filesystem;
using Names = std::vector<std::string>;

constexpr std::array kIncludeFolders{"storage/include", "storage/sim/include", "recovery/include",
                                     "txn/include", "storage/s3/include"};
constexpr std::array kSourceFolders{"storage/", "index/", "recovery/", "txn/",   "tools/",
                                    "tests/",   "docs/",  "fuzz/",     "cmake/", ".ci/"};

bool is_word_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-';
}

/// The fragment that links to a Markdown heading.
std::string anchor_of(std::string_view heading) {
  std::string anchor;
  for (const char c : heading) {
    if (c == ' ') anchor += '-';
    if (is_word_character(c)) anchor += static_cast<char>(std::tolower(c));
  }
  return anchor;
}

bool has_section(const fs::path& page, const std::string& anchor) {
  return std::ranges::any_of(all_between('\n' + text_of(page), "\n#", "\n"),
                             [&](const std::string& line) {
                               return anchor_of(line.substr(line.find(' ') + 1)) == anchor;
                             });
}

/// Whether "file" or "file#section" exists, starting from a folder of the repository.
bool resolves(const fs::path& folder, const std::string& reference) {
  const std::size_t hash = reference.find('#');
  const fs::path file = (folder / reference.substr(0, hash)).lexically_normal();
  if (file.is_absolute() || file.string().starts_with("..")) return false;
  if (!fs::exists(repository() / file)) return false;
  return hash == std::string::npos || has_section(file, reference.substr(hash + 1));
}

bool names_a_file(const std::string& word) {
  if (word == "stddef.h" || word == "stdint.h") return false;  // included by the C API
  if (word.find('*') != std::string::npos || word.starts_with("//")) return false;  // glob, URL
  const fs::path extension = fs::path(word.substr(0, word.find('#'))).extension();
  return extension == ".md" || extension == ".h" || extension == ".cc" ||
         std::ranges::any_of(kSourceFolders,
                             [&](const char* top) { return word.starts_with(top); });
}

bool names_a_public_header(const std::string& word) {
  return std::ranges::any_of(kIncludeFolders, [&](const char* folder) {
    return resolves(folder, word) || resolves(fs::path(folder) / "oncelog", word);
  });
}

/// The words of `text`. A path, with its section if it has one, is a single word.
Names words_of(std::string text) {
  for (char& c : text) {
    if (!is_word_character(c) && c != '.' && c != '/' && c != '#' && c != '*') c = ' ';
  }
  Names words;
  std::istringstream in(text);
  for (std::string word; in >> word;) {
    word.erase(word.find_last_not_of('.') + 1);  // the end of a sentence
    words.push_back(word);
  }
  return words;
}

/// The dead links and file names in `text`, which is the content of `file`.
Names dead_references(const fs::path& file, const std::string& text) {
  Names dead;
  const fs::path folder = file.parent_path();
  for (const std::string& link :
       file.extension() == ".md" ? all_between(text, "](", ")") : Names{}) {
    if (link.find("://") != std::string::npos) continue;
    if (link.starts_with("const ")) continue;  // the parameters of a lambda
    const std::string target = link.starts_with('#') ? file.filename().string() + link : link;
    if (!resolves(folder, target)) dead.push_back(link);
  }
  if (file == "CHANGELOG.md") return dead;  // it also names the files that were removed
  for (const std::string& word : words_of(text)) {
    if (!names_a_file(word) || resolves(folder, word) || resolves({}, word)) continue;
    if (!names_a_public_header(word) && !resolves("docs/examples", word)) dead.push_back(word);
  }
  return dead;
}

std::vector<fs::path> files_in(const fs::path& folder, const fs::path& extension) {
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(repository() / folder)) {
    if (entry.path().extension() == extension) files.push_back(folder / entry.path().filename());
  }
  EXPECT_FALSE(files.empty()) << folder;
  return files;
}

void expect_no_dead_references(const fs::path& file) {
  const std::string text = text_of(file);
  EXPECT_EQ(dead_references(file, text), Names{}) << file;
  EXPECT_EQ(text.find(".md, \""), std::string::npos) << file << ": cite as page.md#section";
}

/// Whether `word` contains "H-" and three digits, the numbering of a list outside the repository.
bool has_outside_number(std::string_view word) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  for (std::size_t at = word.find("H-"); at != std::string_view::npos;
       at = word.find("H-", at + 1)) {
    if (at > 0 && std::isalnum(static_cast<unsigned char>(word[at - 1])) != 0) continue;
    const std::string_view number = word.substr(at + 2, 3);
    if (number.size() == 3 && std::ranges::all_of(number, is_digit)) return true;
  }
  return false;
}

/// The outside numbers, and the pages or sections that the repository lacks, in a source text.
Names outside_citations(const std::string& text) {
  Names cited;
  for (const std::string& word : words_of(text)) {
    const bool is_page =
        fs::path(word.substr(0, word.find('#'))).extension() == ".md" && names_a_file(word);
    if (has_outside_number(word) || (is_page && !resolves({}, word))) cited.push_back(word);
  }
  return cited;
}

/// The C and C++ files under `folder`, relative to the repository.
Names sources_under(const fs::path& folder) {
  Names files;
  for (const auto& entry : fs::recursive_directory_iterator(repository() / folder)) {
    const fs::path extension = entry.path().extension();
    if (extension == ".cc" || extension == ".h" || extension == ".c")
      files.push_back(entry.path().lexically_relative(repository()).string());
  }
  EXPECT_FALSE(files.empty()) << folder;
  return files;
}

TEST(References, ToMissingFilesAndSectionsAreDetected) {
  EXPECT_EQ(dead_references(
                "docs/reference/c-api.md",
                "[a](#nowhere) [b](none.png) [c](docs/reference/c-api.md) (FETCH.md 4) `txn/none` "
                "oncelog/none.h, docs/internals/recovery.md#nowhere."),
            (Names{"#nowhere", "none.png", "docs/reference/c-api.md", "FETCH.md", "txn/none",
                   "oncelog/none.h", "docs/internals/recovery.md#nowhere"}));
}

TEST(References, InPagesExist) {
  for (const char* folder : {"", "docs", "docs/guides", "docs/reference", "docs/internals", "bench",
                             "tests", "tests/txn/cost", "txn", "tools", "tools/cli/script"}) {
    for (const fs::path& page : files_in(folder, ".md"))
      expect_no_dead_references(page);
  }
}

TEST(References, OfAlertsLeadToRunbooks) {
  const std::string rules = text_of("docs/examples/alerts.yml");
  const Names runbooks = all_between(rules, "runbook: ", "\n");
  EXPECT_EQ(runbooks.size(), all_between(rules, "- alert: ", "\n").size());
  ASSERT_FALSE(runbooks.empty());
  for (const std::string& runbook : runbooks)
    EXPECT_TRUE(resolves({}, runbook)) << runbook;
}

TEST(References, InPublicHeadersExist) {
  for (const char* folder : kIncludeFolders) {
    for (const fs::path& header : files_in(fs::path(folder) / "oncelog", ".h"))
      expect_no_dead_references(header);
  }
  for (const fs::path& header : files_in("txn/include/oncelog/c", ".h"))
    expect_no_dead_references(header);
}

TEST(References, ToOutsideDocumentsAreDetected) {
  EXPECT_EQ(outside_citations(
                "// See FETCH.md 4 (H-076), H-001/H-002 and docs/reference/c-api.md#nowhere."),
            (Names{"FETCH.md", "H-076", "H-001/H-002", "docs/reference/c-api.md#nowhere"}));
  EXPECT_EQ(outside_citations("// See README.md and docs/reference/c-api.md. XXH-128, H-1, *.md"),
            Names{});
}

TEST(References, InSourceFilesStayInTheRepository) {
  for (const char* folder : {"storage", "index", "recovery", "txn", "tools", "bench", "fuzz"}) {
    for (const std::string& file : sources_under(folder))
      EXPECT_EQ(outside_citations(text_of(file)), Names{}) << file;
  }
}

TEST(References, InTestsStayInTheRepository) {
  const std::string baseline = text_of(".ci/lint-baseline");
  ASSERT_FALSE(baseline.empty());
  for (const std::string& file : sources_under("tests")) {
    if (baseline.find('\n' + file + " *\n") != std::string::npos) continue;  // exempt from lint
    if (file == "tests/docs/references_test.cc") continue;  // contains the examples above
    EXPECT_EQ(outside_citations(text_of(file)), Names{}) << file;
  }
}

TEST(References, InTheIndexCoverEveryPage) {
  const std::string readme = text_of("docs/README.md");
  for (const char* folder : {"docs/guides", "docs/reference", "docs/internals"}) {
    for (const fs::path& page : files_in(folder, ".md"))
      EXPECT_NE(readme.find("](" + page.lexically_relative("docs").string() + ")"),
                std::string::npos)
          << page;
  }
}

}  // namespace
}  // namespace oncelog::test::docs
