// The version and checksum lines of state files, and the layouts of earlier releases.
#include "oncelog/state_file.h"

#include <charconv>
#include <span>
#include <utility>

#include "storage/base/crc32c.h"
#include "storage/base/unknown_version.h"
#include "storage/base/xxh3.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

constexpr std::string_view kLeadingChecksumLabel = "crc32c ";
constexpr std::size_t kLeadingChecksumBytes = 16;

std::string state_checksum_line(const StateFile& file, std::string_view covered) {
  const std::span<const std::byte> bytes = std::as_bytes(std::span(covered));
  const std::uint64_t sum = file.hash == StateFile::Hash::kXxh3 ? xxh3_64(bytes) : crc32c(bytes);
  return std::string(file.checksum_label) + std::to_string(sum) + '\n';
}

bool has_leading_checksum(std::string_view text) {
  if (!text.starts_with(kLeadingChecksumLabel) || text.find('\n') != kLeadingChecksumBytes - 1)
    return false;
  const char* const end = &text[kLeadingChecksumBytes - 1];
  std::uint32_t stored = 0;
  return std::from_chars(&text[kLeadingChecksumLabel.size()], end, stored, 16).ptr == end &&
         stored == crc32c(std::as_bytes(std::span(text).subspan(kLeadingChecksumBytes)));
}

}  // namespace

std::string StateFile::encode(std::string_view lines) const {
  std::string text = std::string(version_line).append("\n").append(lines);
  if (!text.ends_with('\n')) text += '\n';
  return text + state_checksum_line(*this, text);
}

Result<StateText> StateFile::decode(std::string_view encoded) const {
  if (reads_leading_checksum && has_leading_checksum(encoded))
    return StateText{std::string(encoded.substr(kLeadingChecksumBytes)), kLeadingChecksumBytes};
  const std::size_t newline = encoded.substr(0, encoded.size() - 1).rfind('\n');
  const std::string_view covered =
      encoded.substr(0, newline == std::string_view::npos ? 0 : newline + 1);
  const std::string_view last_line = encoded.substr(covered.size());
  if (!last_line.starts_with(checksum_label)) {
    if (reads_unchecked && !encoded.starts_with(version_line))
      return StateText{.lines = std::string(encoded), .is_checked = false};
    return invalid("the checksum is missing").at({}, std::ssize(covered));
  }
  if (last_line != state_checksum_line(*this, covered))
    return invalid("checksum mismatch").at({}, std::ssize(covered));
  if (!covered.starts_with(std::string(version_line) + '\n')) {
    return unknown_version_error(ErrorCode::kDamaged, ", expected \"" + std::string(version_line) +
                                                          "\"; use the release that wrote the file")
        .at({}, 0);
  }
  return StateText{std::string(covered.substr(version_line.size() + 1)),
                   std::ssize(version_line) + 1};
}

Result<StateText> StateFile::load(FileSystem& files, const std::string& directory) const {
  const std::string path = path_in(directory);
  const Result<std::vector<std::byte>> bytes = read_whole_file(files, path, bytes_max);
  if (!bytes.ok() && bytes.error().code == ErrorCode::kDamaged)
    return invalid(bytes.error().message).at(path, bytes_max);
  ONCELOG_TRY(bytes.status());
  Result<StateText> text = decode({reinterpret_cast<const char*>(bytes->data()), bytes->size()});
  if (!text.ok()) return std::move(text).error().at(path);
  return text;
}

Status StateFile::save(FileSystem& files, const std::string& directory,
                       std::string_view lines) const {
  return save_encoded(files, directory, encode(lines));
}

Status StateFile::save_encoded(FileSystem& files, const std::string& directory,
                               std::string_view encoded) const {
  if (std::ssize(encoded) > bytes_max) {
    return make_error(ErrorCode::kPolicyViolation,
                      "the file would take " + std::to_string(encoded.size()) +
                          " bytes; the limit is " + std::to_string(bytes_max))
        .at(path_in(directory));
  }
  return replace_file(files, directory, std::string(name), std::as_bytes(std::span(encoded)));
}

SavedCopies StateFile::save_copies(FileSystem& files, const std::vector<std::string>& directories,
                                   std::string_view lines) const {
  if (directories.empty()) return {make_error(ErrorCode::kIo, "all data directories are offline")};
  const std::string encoded = encode(lines);
  SavedCopies copies;
  bool has_copy = false;
  for (const std::string& directory : directories) {
    const Status saved = save_encoded(files, directory, encoded);
    has_copy = has_copy || saved.ok();
    if (saved.ok()) continue;
    copies.failures.emplace(directory, saved.error());
    if (copies.status.ok() || copies.status.error().code == ErrorCode::kDiskFull)
      copies.status = saved;
  }
  if (has_copy) copies.status = {};
  return copies;
}

std::string StateFile::path_in(const std::string& directory) const {
  return (directory + '/').append(name);
}

std::string StateFile::temporary_path_in(const std::string& directory) const {
  return directory + '/' + temp_file_name(name);
}

Error StateFile::invalid(std::string_view cause) const {
  std::string message = std::string("the file is corrupt (").append(cause).append(")");
  if (!remedy.empty()) message.append("; ").append(remedy);
  return make_error(ErrorCode::kDamaged, std::move(message));
}

}  // namespace oncelog
