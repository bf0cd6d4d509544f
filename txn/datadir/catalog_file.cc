// Encodes, decodes and merges catalogs.
#include "txn/datadir/catalog_file.h"

#include <algorithm>
#include <charconv>
#include <tuple>
#include <utility>

#include "oncelog/state_file.h"

#include "storage/base/unknown_version.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

constexpr StateFile kStoredCatalog{
    .name = kCatalogFile,
    .remedy = "delete the file and open the store with all data directories to rebuild it",
    .version_line = "oncelog catalog 1",
    .checksum_label = "checksum ",
    .hash = StateFile::Hash::kXxh3};

std::string escape_path(const std::string& path) {
  std::string escaped;
  for (const char c : path) {
    if (c == '\n' || c == '\\') escaped += '\\';
    escaped += c == '\n' ? 'n' : c;
  }
  return escaped;
}

std::string unescape_path(std::string_view escaped) {
  std::string path;
  bool follows_backslash = false;
  for (const char c : escaped) {
    const bool is_escaped = std::exchange(follows_backslash, c == '\\' && !follows_backslash);
    if (!follows_backslash) path += is_escaped && c == 'n' ? '\n' : c;
  }
  return path;
}

std::string encode_copy(const LogCopy& copy) {
  return copy.directory + ':' + to_string(copy.topic_id);
}

/// Removes and returns the text up to the next `separator`.
std::string_view take_field(std::string_view& text, char separator = ' ') {
  const std::string_view field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), field.size() + 1));
  return field;
}

bool take_generation(std::string_view& line, std::uint64_t& generation) {
  const std::string_view field = take_field(line);
  const auto [end, error] = std::from_chars(field.begin(), field.end(), generation);
  return error == std::errc() && end == field.end();
}

std::optional<LogCopy> decode_copy(std::string_view field, const CatalogContents& contents) {
  const DirectoryId directory(take_field(field, ':'));
  const Result<Uuid> topic_id = parse_uuid(field);
  if (!topic_id.ok() || !contents.members.contains(directory)) return std::nullopt;
  return LogCopy{directory, *topic_id};
}

bool decode_member(std::string_view line, CatalogContents& contents) {
  const DirectoryId id(take_field(line));
  CatalogMember member;
  if (!parse_uuid(id).ok() || !take_generation(line, member.generation)) return false;
  const std::string_view state = take_field(line);
  member.is_retired = state == "retired";
  member.path = unescape_path(line);
  return (member.is_retired || state == "active") && contents.members.emplace(id, member).second;
}

bool decode_entry(std::string_view line, CatalogContents& contents) {
  const std::optional<PartitionDirectoryName> name = parse_directory_name(take_field(line));
  CatalogEntry entry;
  if (!name || name->state != DirectoryState::kLive) return false;
  if (!take_generation(line, entry.generation)) return false;
  if (const std::string_view current = take_field(line); current != "deleted") {
    entry.current = decode_copy(current, contents);
    if (!entry.current) return false;
  }
  while (!line.empty()) {
    const std::optional<LogCopy> copy = decode_copy(take_field(line), contents);
    if (!copy) return false;
    entry.add_obsolete(*copy);
  }
  return contents.entries.emplace(name->partition, std::move(entry)).second;
}

bool decode_catalog_line(std::string_view line, CatalogFile& file) {
  const std::string_view key = take_field(line);
  if (key == "directory") return decode_member(line, file.contents);
  if (key == "log") return decode_entry(line, file.contents);
  if (key == "generation") return take_generation(line, file.contents.generation) && line.empty();
  if (key != "self") return false;
  file.self = line;
  return true;
}

Result<CatalogFile> decode_catalog_lines(const StateText& text, const std::string& path) {
  CatalogFile file;
  const std::int64_t end = text.position + std::ssize(text.lines);
  for (std::string_view rest = text.lines; !rest.empty();) {
    const std::int64_t position = end - std::ssize(rest);
    if (!decode_catalog_line(take_field(rest, '\n'), file))
      return kStoredCatalog.invalid("invalid line").at(path, position);
  }
  if (file.contents.members.contains(file.self)) return file;
  return kStoredCatalog.invalid("the catalog does not list its own directory").at(path, end);
}

}  // namespace

const LogCopy* CatalogEntry::obsolete_in(const DirectoryId& directory) const {
  const auto found = std::ranges::find(obsolete, directory, &LogCopy::directory);
  return found == obsolete.end() ? nullptr : &*found;
}

void CatalogEntry::erase_obsolete(const DirectoryId& directory) {
  std::erase_if(obsolete, [&](const LogCopy& copy) { return copy.directory == directory; });
}

void CatalogEntry::add_obsolete(const LogCopy& copy) {
  erase_obsolete(copy.directory);
  obsolete.push_back(copy);
}

void CatalogEntry::set_current(const LogCopy& copy) {
  current = copy;
  erase_obsolete(copy.directory);
}

void CatalogContents::merge(const CatalogContents& other) {
  generation = std::max(generation, other.generation);
  for (const auto& [id, member] : other.members) {
    // Retirement is final, whatever a directory has recorded by itself since.
    CatalogMember& known = members.try_emplace(id, member).first->second;
    if (std::tie(member.is_retired, member.generation) >
        std::tie(known.is_retired, known.generation)) {
      known = member;
    }
  }
  for (const auto& [name, entry] : other.entries) {
    CatalogEntry& known = entries.try_emplace(name, entry).first->second;
    if (entry.generation > known.generation) known = entry;
  }
}

std::string encode_catalog(const DirectoryId& self, const CatalogContents& contents) {
  std::string text = "self " + self + "\ngeneration " + std::to_string(contents.generation) + '\n';
  for (const auto& [id, member] : contents.members) {
    text += "directory " + id + ' ' + std::to_string(member.generation) +
            (member.is_retired ? " retired " : " active ") + escape_path(member.path) + '\n';
  }
  for (const auto& [name, entry] : contents.entries) {
    text += "log " + to_string(name) + ' ' + std::to_string(entry.generation) + ' ';
    text += entry.current ? encode_copy(*entry.current) : "deleted";
    for (const LogCopy& copy : entry.obsolete)
      text += ' ' + encode_copy(copy);
    text += '\n';
  }
  return kStoredCatalog.encode(text);
}

Result<CatalogFile> decode_catalog(std::string_view text) {
  ONCELOG_TRY_ASSIGN(const StateText checked, kStoredCatalog.decode(text));
  return decode_catalog_lines(checked, {});
}

Result<std::optional<CatalogFile>> load_catalog(FileSystem& files, const std::string& data_dir) {
  const Result<StateText> text = kStoredCatalog.load(files, data_dir);
  if (!text.ok() && text.error().code == ErrorCode::kNotFound) return std::optional<CatalogFile>();
  if (!text.ok()) return unsupported_if_unknown_version(text.error());
  ONCELOG_TRY_ASSIGN(CatalogFile file,
                     decode_catalog_lines(*text, kStoredCatalog.path_in(data_dir)));
  return std::optional(std::move(file));
}

}  // namespace oncelog
