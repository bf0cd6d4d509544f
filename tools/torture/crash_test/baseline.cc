// Reads a baseline file, and matches ids against it.
#include "tools/torture/crash_test/baseline.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <sstream>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/common/text.h"
#include "tools/torture/crash_test/search/causes.h"

namespace oncelog::crash_test {
namespace {

Result<std::string> read_baseline(const std::string& path) {
  constexpr std::size_t kMibMax = 16;
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string content;
  for (std::array<char, 4096> block{}; content.size() <= kMibMax << 20U;) {
    const ssize_t bytes = file.valid() ? ::read(file.get(), block.data(), block.size()) : -1;
    if (bytes < 0) return os_error(errno, "cannot read the baseline", path);
    if (bytes == 0) return content;
    content.append(block.data(), static_cast<std::size_t>(bytes));
  }
  return make_error(ErrorCode::kInvalidArgument,
                    tools::text("the baseline exceeds {} MiB", kMibMax))
      .at(path);
}

/// The words of a line, with one space between them.
std::string baseline_entry(std::string_view line) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (line.starts_with(kByteOrderMark)) line.remove_prefix(kByteOrderMark.size());
  constexpr std::string_view kNoBreakSpace = "\xC2\xA0";  // pasted from a web page
  std::string text(line.substr(0, line.find('#')));
  for (auto at = text.find(kNoBreakSpace); at != std::string::npos;
       at = text.find(kNoBreakSpace, at))
    text.replace(at, kNoBreakSpace.size(), "  ");
  std::istringstream words(text);
  std::string entry;
  for (std::string word; words >> word;) {
    if (entry.empty() && word == "id:") continue;  // pasted from a report
    entry.append(entry.empty() ? "" : " ").append(word);
  }
  return entry;
}

/// Empty if the line is valid.
std::string baseline_problem(std::string_view line, const std::string& entry) {
  constexpr std::size_t kBytesShown = 60;
  if (line.contains('\0')) return "has a NUL byte; save the file as UTF-8";
  if (line.find_first_not_of("\r \t", line.find('\r')) != std::string_view::npos)
    return "has a carriage return; save the file with LF or CRLF line ends";
  const auto begins_entry = [&](std::string_view kind) {
    return entry.starts_with(std::string(kind) + ' ');
  };
  if (entry.empty() || std::ranges::any_of(kCauseKindNames, begins_entry)) return {};
  return tools::text(
      "is not the id of a cause: '{}'; copy the text after 'id:' in a report, or "
      "begin a comment with '#'",
      entry.substr(0, kBytesShown));
}

bool names_cause(std::string_view entry, std::string_view id) {
  if (entry == id) return true;
  if (const std::size_t at = id.find(kIdSeparator); at != std::string_view::npos)
    return names_cause(entry, id.substr(0, at)) ||
           names_cause(entry, id.substr(at + kIdSeparator.size()));
  return id.starts_with(entry) && std::ranges::count(kIdContexts, id.substr(entry.size())) > 0;
}

/// Returns whether the id had that context.
bool remove_first_start_context(std::string_view& id) {
  if (!id.ends_with(kFirstStartContext)) return false;
  id.remove_suffix(kFirstStartContext.size());
  return true;
}

/// An entry without the context of a first start accepts its cause at any time.
bool entry_accepts(std::string_view entry, std::string_view id) {
  const bool is_entry_limited = remove_first_start_context(entry);
  const bool is_first_start = remove_first_start_context(id);
  return (is_first_start || !is_entry_limited) && names_cause(entry, id);
}

}  // namespace

Result<Baseline> Baseline::load(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const std::string content, read_baseline(path));
  std::istringstream lines(content);
  Baseline baseline;
  std::string line;
  for (std::size_t number = 1; std::getline(lines, line); ++number) {
    const std::string entry = baseline_entry(line);
    if (const std::string problem = baseline_problem(line, entry); !problem.empty()) {
      return make_error(ErrorCode::kInvalidArgument,
                        tools::text("line {} of the baseline {}", number, problem))
          .at(path);
    }
    if (!entry.empty()) baseline.entries_.insert(entry);
  }
  return baseline;
}

bool Baseline::accepts(std::string_view id) const {
  return std::ranges::any_of(entries_,
                             [&](const std::string& entry) { return entry_accepts(entry, id); });
}

std::vector<std::string> Baseline::unused_entries(const std::vector<std::string>& ids) const {
  std::vector<std::string> unused;
  for (const std::string& entry : entries_) {
    if (std::ranges::none_of(ids, [&](const std::string& id) { return entry_accepts(entry, id); }))
      unused.push_back(entry);
  }
  return unused;
}

}  // namespace oncelog::crash_test
