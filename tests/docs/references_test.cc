// Pages and public headers refer only to files and sections that are in the repository.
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
                                     "txn/include"};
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

/// The dead links and file names in `text`, which is the content of `file`.
Names dead_references(const fs::path& file, std::string text) {
  Names dead;
  const fs::path folder = file.parent_path();
  for (const std::string& link :
       file.extension() == ".md" ? all_between(text, "](", ")") : Names{}) {
    if (link.find("://") != std::string::npos) continue;
    const std::string target = link.starts_with('#') ? file.filename().string() + link : link;
    if (!resolves(folder, target)) dead.push_back(link);
  }
  for (char& c : text) {
    if (!is_word_character(c) && c != '.' && c != '/' && c != '#' && c != '*') c = ' ';
  }
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    word.erase(word.find_last_not_of('.') + 1);  // the end of a sentence
    if (!names_a_file(word) || resolves(folder, word) || resolves({}, word)) continue;
    if (!names_a_public_header(word)) dead.push_back(word);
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

TEST(References, ToMissingFilesAndSectionsAreDetected) {
  EXPECT_EQ(dead_references("docs/cli.md",
                            "[a](#nowhere) [b](none.png) [c](docs/cli.md) (FETCH.md 4) `txn/none` "
                            "oncelog/none.h, docs/recovery.md#nowhere."),
            (Names{"#nowhere", "none.png", "docs/cli.md", "FETCH.md", "txn/none", "oncelog/none.h",
                   "docs/recovery.md#nowhere"}));
}

TEST(References, InPagesExist) {
  for (const char* folder : {"", "docs"}) {
    for (const fs::path& page : files_in(folder, ".md"))
      expect_no_dead_references(page);
  }
}

TEST(References, InPublicHeadersExist) {
  for (const char* folder : kIncludeFolders) {
    for (const fs::path& header : files_in(fs::path(folder) / "oncelog", ".h"))
      expect_no_dead_references(header);
  }
}

TEST(References, InTheReadmeCoverEveryPage) {
  const std::string readme = text_of("README.md");
  for (const fs::path& page : files_in("docs", ".md")) {
    EXPECT_NE(readme.find("](" + page.string() + ")"), std::string::npos) << page;
  }
}

}  // namespace
}  // namespace oncelog::test::docs
