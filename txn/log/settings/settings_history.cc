// The revisions of settings: their order and their text.
#include "txn/log/settings/settings_history.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <utility>

#include "storage/base/xxh3.h"

namespace oncelog {
namespace {

constexpr std::size_t kRecentRevisions = 16;
constexpr std::size_t kRevisionsMax = 64;
constexpr std::size_t kWriterBytesMax = 32;

bool has_revision(const SettingsHistory& history, const SettingsRevision& revision) {
  return std::ranges::find(history, revision) != history.end();
}

/// A writer's last revision is kept, because that writer's own copy still has it.
SettingsHistory without_old_revisions(const SettingsHistory& history) {
  SettingsHistory kept;
  for (auto one = history.rbegin(); one != history.rend() && kept.size() < kRevisionsMax; ++one) {
    if (kept.size() < kRecentRevisions ||
        std::ranges::count(kept, one->writer, &SettingsRevision::writer) == 0)
      kept.push_back(*one);
  }
  std::ranges::reverse(kept);
  return kept;
}

template <class Integer>
bool parse_revision_field(std::string_view text, Integer& number) {
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number);
  return parsed.ec == std::errc{} && parsed.ptr == end;
}

std::optional<SettingsRevision> parse_revision(std::string_view text) {
  const std::size_t first = text.find('.');
  const std::size_t last = text.rfind('.');
  if (first == last) return std::nullopt;
  SettingsRevision revision{.writer = std::string(text.substr(first + 1, last - first - 1))};
  const bool is_valid =
      parse_revision_field(text.substr(0, first), revision.number) && revision.number >= 0 &&
      parse_revision_field(text.substr(last + 1), revision.id) &&
      revision.writer.size() <= kWriterBytesMax &&
      std::ranges::all_of(revision.writer, [](char one) { return one >= 'a' && one <= 'z'; });
  if (!is_valid) return std::nullopt;
  return revision;
}

}  // namespace

SettingsOrder compare_revisions(const SettingsHistory& one, const SettingsHistory& other) {
  if (one.empty() || other.empty()) return SettingsOrder::kUnknown;
  if (one.back() == other.back()) return SettingsOrder::kSame;
  const bool is_later = has_revision(one, other.back());
  if (is_later == has_revision(other, one.back())) return SettingsOrder::kUnknown;
  return is_later ? SettingsOrder::kLater : SettingsOrder::kEarlier;
}

SettingsHistory next_revision(SettingsHistory history, std::string_view writer,
                              std::string_view seed) {
  const std::string hashed = encode_revisions(history).append(seed);
  const std::int64_t last = history.empty() ? 0 : std::min(history.back().number, kUnlimited - 1);
  history.push_back({last + 1, std::string(writer), xxh3_64(std::as_bytes(std::span(hashed)))});
  return without_old_revisions(history);
}

SettingsHistory joined_revisions(SettingsHistory own, const SettingsHistory& given) {
  if (compare_revisions(own, given) == SettingsOrder::kSame) return own;
  std::erase_if(own, [&given](const SettingsRevision& one) { return has_revision(given, one); });
  own.insert(own.end(), given.begin(), given.end());
  return without_old_revisions(own);
}

std::string encode_revisions(const SettingsHistory& history) {
  std::string text;
  for (const SettingsRevision& revision : history) {
    if (!text.empty()) text += ',';
    text.append(std::to_string(revision.number)).append(".").append(revision.writer);
    text.append(".").append(std::to_string(revision.id));
  }
  return text;
}

Result<SettingsHistory> decode_revisions(std::string_view text) {
  SettingsHistory history;
  for (std::size_t begin = 0; !text.empty() && begin <= text.size();) {
    const std::string_view word = text.substr(begin, text.find(',', begin) - begin);
    std::optional<SettingsRevision> revision = parse_revision(word);
    if (!revision || history.size() == kRevisionsMax)
      return make_error(ErrorCode::kDamaged, "invalid revision \"" + std::string(word) + '"');
    history.push_back(std::move(*revision));
    begin += word.size() + 1;
  }
  return history;
}

}  // namespace oncelog
