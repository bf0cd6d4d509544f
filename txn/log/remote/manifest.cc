// A manifest is lines of name=value, then a checksum.
#include "txn/log/remote/manifest.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "oncelog/state_file.h"

#include "index/text_files.h"
#include "storage/base/unknown_version.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

constexpr StateFile kManifestFormat{.checksum_label = "xxh3=", .hash = StateFile::Hash::kXxh3};
constexpr std::size_t kOffsetDigits = 20;

template <class... Numbers>
std::string join_numbers(Numbers... numbers) {
  std::string text;
  ((text += (text.empty() ? "" : " ") + std::to_string(numbers)), ...);
  return text;
}

/// Removes the first word from `text`.
std::string_view take_word(std::string_view& text, char separator) {
  const std::string_view word = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

template <class Number>
bool parse_whole_number(std::string_view word, Number& number) {
  const char* const end = word.data() + word.size();
  const std::from_chars_result parsed = std::from_chars(word.data(), end, number);
  return parsed.ec == std::errc{} && parsed.ptr == end;
}

template <class... Numbers>
bool split_numbers(std::string_view text, Numbers&... numbers) {
  return (parse_whole_number(take_word(text, ' '), numbers) && ...) && text.empty();
}

bool parse_segment_line(std::string_view value, RemoteManifest& manifest) {
  RemoteSegment segment;
  segment.name = take_word(value, ' ');
  const bool is_valid =
      serial_of_object(segment.name) &&
      segment.name.find_first_not_of("0123456789-") == std::string::npos &&
      parse_whole_number(std::string_view(segment.name).substr(0, kOffsetDigits),
                         segment.base_offset) &&
      split_numbers(value, segment.end_offset, segment.bytes, segment.largest_timestamp,
                    segment.upload_ms, segment.table_hash, segment.snapshot_hash) &&
      segment.base_offset >= 0 && segment.base_offset < segment.end_offset && segment.bytes > 0 &&
      segment.bytes <= kSegmentBytesMax && segment.upload_ms >= 0 &&
      (manifest.segments.empty() || manifest.segments.back().end_offset == segment.base_offset);
  manifest.segments.push_back(std::move(segment));
  return is_valid;
}

bool parse_epoch_line(std::string_view value, std::vector<LeaderEpochInfo>& epochs) {
  const LeaderEpochInfo before = epochs.empty() ? LeaderEpochInfo{-1, -1} : epochs.back();
  LeaderEpochInfo& entry = epochs.emplace_back();
  return split_numbers(value, entry.epoch, entry.start_offset) && entry.epoch > before.epoch &&
         entry.start_offset > before.start_offset;
}

bool parse_manifest_line(std::string_view value, RemoteManifest& manifest) {
  const std::string_view name = take_word(value, '=');
  if (name == "segment") return parse_segment_line(value, manifest);
  if (name == "leader_epoch") return parse_epoch_line(value, manifest.leader_epochs);
  if (name == "serial") return split_numbers(value, manifest.serial);
  if (name == "writer_epoch") return split_numbers(value, manifest.writer_epoch);
  if (name == "offsets") return split_numbers(value, manifest.start, manifest.end);
  if (name == "last_batch") {
    RemoteManifest::LastBatch& last = manifest.last_batch;
    return split_numbers(value, last.last_offset, last.leader_epoch, last.crc);
  }
  if (name == "setting") {
    const std::string_view setting = take_word(value, '=');
    return manifest.settings.emplace(setting, value).second;
  }
  if (name != "log") return false;
  manifest.log.name.topic = take_word(value, ' ');
  manifest.log.topic_id = take_word(value, ' ');
  return split_numbers(value, manifest.log.name.partition);
}

bool is_consistent(const RemoteManifest& manifest) {
  const std::vector<RemoteSegment>& segments = manifest.segments;
  const bool covers_range = segments.empty() ? manifest.start == manifest.end
                                             : segments.front().base_offset <= manifest.start &&
                                                   manifest.start < segments.front().end_offset &&
                                                   segments.back().end_offset == manifest.end;
  return covers_range && manifest.start >= 0 && manifest.serial >= 0 &&
         manifest.serial < INT64_MAX && manifest.last_batch.last_offset < manifest.end &&
         manifest.log.name.partition >= 0 && check_topic_name(manifest.log.name.topic).ok() &&
         parse_uuid(manifest.log.topic_id).ok();
}

/// Keeps the epochs of the manifest's own offsets.
void set_manifest_epochs(RemoteManifest& manifest, LeaderEpochCache epochs) {
  epochs.truncate_from_start(manifest.start);
  epochs.truncate_from_end(manifest.end);
  manifest.leader_epochs.clear();
  for (const EpochEntry& entry : epochs.entries())
    manifest.leader_epochs.push_back({entry.epoch, entry.start_offset});
}

}  // namespace

std::vector<std::byte> encode_manifest(const RemoteManifest& manifest) {
  std::string text;
  const auto add = [&text](std::string_view name, const std::string& value) {
    text.append(name).append("=").append(value).append("\n");
  };
  const RemoteLogId& log = manifest.log;
  const RemoteManifest::LastBatch& last = manifest.last_batch;
  add("log", log.name.topic + ' ' + log.topic_id + ' ' + join_numbers(log.name.partition));
  add("serial", join_numbers(manifest.serial));
  add("writer_epoch", join_numbers(manifest.writer_epoch));
  add("offsets", join_numbers(manifest.start, manifest.end));
  add("last_batch", join_numbers(last.last_offset, last.leader_epoch, last.crc));
  for (const LeaderEpochInfo& entry : manifest.leader_epochs)
    add("leader_epoch", join_numbers(entry.epoch, entry.start_offset));
  for (const auto& [name, value] : manifest.settings)
    add("setting", name + '=' + value);
  for (const RemoteSegment& segment : manifest.segments) {
    add("segment", segment.name + ' ' +
                       join_numbers(segment.end_offset, segment.bytes, segment.largest_timestamp,
                                    segment.upload_ms, segment.table_hash, segment.snapshot_hash));
  }
  text = kManifestFormat.encode(text);
  const std::span<const std::byte> bytes = std::as_bytes(std::span(text));
  return {bytes.begin(), bytes.end()};
}

Result<RemoteManifest> decode_manifest(std::span<const std::byte> bytes) {
  const auto invalid = [](const std::string& cause, std::int64_t position) {
    return make_error(ErrorCode::kDamaged, "the manifest is invalid: " + cause).at({}, position);
  };
  const Result<StateText> text =
      kManifestFormat.decode({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
  if (!text.ok() && is_unknown_version(text.error()))
    return unsupported_if_unknown_version(text.error());
  if (!text.ok()) return invalid(text.error().message, text.error().position);
  RemoteManifest manifest;
  for (std::string_view rest = text->lines; !rest.empty();) {
    const std::int64_t position = text->position + std::ssize(text->lines) - std::ssize(rest);
    if (!parse_manifest_line(take_word(rest, '\n'), manifest))
      return invalid("malformed line", position);
  }
  if (!is_consistent(manifest)) return invalid("its fields contradict each other", 0);
  return manifest;
}

std::string remote_segment_name(Offset base_offset, std::int64_t serial, std::uint64_t random) {
  return file_name(FileKind::kLog, base_offset).substr(0, kOffsetDigits) + '-' +
         std::to_string(serial) + '-' + std::to_string(random);
}

std::optional<std::int64_t> serial_of_object(std::string_view name) {
  std::int64_t serial = 0;
  if (take_word(name, '-').size() != kOffsetDigits ||
      !parse_whole_number(take_word(name, '-'), serial) || name.empty())
    return std::nullopt;
  return serial;
}

void raise_manifest_start(RemoteManifest& manifest, Offset start) {
  if (start <= manifest.start) return;
  if (start >= manifest.end) return reset_manifest(manifest, start);
  manifest.start = start;
  std::erase_if(manifest.segments,
                [start](const RemoteSegment& segment) { return segment.end_offset <= start; });
  set_manifest_epochs(manifest, merge_epochs(manifest, {}));
}

void truncate_manifest(RemoteManifest& manifest, Offset end) {
  if (end >= manifest.end) return;
  if (end <= manifest.start) return reset_manifest(manifest, end);
  std::erase_if(manifest.segments,
                [end](const RemoteSegment& segment) { return segment.base_offset >= end; });
  RemoteSegment& last = manifest.segments.back();
  // The size of the rest is unknown, and retention.bytes must not count the removed batches.
  if (end < last.end_offset) last.bytes = 1;
  manifest.end = last.end_offset = end;
  manifest.last_batch = {};
  set_manifest_epochs(manifest, merge_epochs(manifest, {}));
}

void forget_serial_from(RemoteManifest& copy, Offset end) {
  for (const RemoteSegment& segment : copy.segments) {
    if (segment.end_offset > end)
      copy.serial = std::min(copy.serial, serial_of_object(segment.name).value_or(1) - 1);
  }
}

bool has_listed_last_segment(const RemoteManifest& copy, const RemoteManifest& manifest) {
  return manifest.segments.empty() ||
         copy.serial >= serial_of_object(manifest.segments.back().name);
}

void reset_manifest(RemoteManifest& manifest, Offset offset) {
  manifest.start = manifest.end = offset;
  manifest.last_batch = {};
  manifest.leader_epochs.clear();
  manifest.segments.clear();
}

void extend_manifest(RemoteManifest& manifest, RemoteSegment segment,
                     const LeaderEpochCache& local) {
  manifest.end = segment.end_offset;
  manifest.segments.push_back(std::move(segment));
  set_manifest_epochs(manifest, merge_epochs(manifest, local));
}

const RemoteSegment* find_remote_segment(const RemoteManifest& manifest, Offset offset) {
  const auto found =
      std::ranges::upper_bound(manifest.segments, offset, {}, &RemoteSegment::end_offset);
  return found == manifest.segments.end() || found->base_offset > offset ? nullptr : &*found;
}

LeaderEpochCache merge_epochs(const RemoteManifest& manifest, const LeaderEpochCache& local) {
  LeaderEpochCache merged;
  for (const LeaderEpochInfo& entry : manifest.leader_epochs)
    merged.assign(entry.epoch, entry.start_offset);
  const LeaderEpoch uploaded = merged.latest().value_or(EpochEntry{}).epoch;
  for (const EpochEntry& entry : local.entries()) {
    if (entry.epoch > uploaded) merged.assign(entry.epoch, entry.start_offset);
  }
  return merged;
}

}  // namespace oncelog
