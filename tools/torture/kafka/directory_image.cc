// Reads directory images through a FileSystem.
#include "tools/torture/kafka/directory_image.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <sstream>
#include <utility>

namespace oncelog::torture::kafka {
namespace {

Result<FileMap> read_directory(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  FileMap out;
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kRegular) continue;
    const std::string path = directory + "/" + entry.name;
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
    ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
    std::vector<std::byte> bytes(static_cast<std::size_t>(stat.size));
    ONCELOG_TRY_ASSIGN(const std::size_t count, file->read_at(0, bytes));
    bytes.resize(count);
    out.emplace(entry.name, std::move(bytes));
  }
  return out;
}

}  // namespace

Result<DirectoryImage> image_of(FileSystem& files, const std::string& root,
                                const std::string& partition_directory) {
  DirectoryImage image;
  image.partition_directory = partition_directory;
  ONCELOG_TRY_ASSIGN(image.root_files, read_directory(files, root));
  Result<FileMap> inner = read_directory(files, root + "/" + partition_directory);
  // Power may be lost before the partition's directory is durable.
  if (!inner.ok() && inner.error().code == ErrorCode::kNotFound) return image;
  ONCELOG_TRY_ASSIGN(image.files, std::move(inner));
  return image;
}

std::optional<Offset> checkpoint_entry(const DirectoryImage& image, const std::string& file) {
  const auto found = image.root_files.find(file);
  const std::size_t dash = image.partition_directory.rfind('-');
  if (found == image.root_files.end() || dash == std::string::npos) return std::nullopt;
  std::istringstream text(text_of(found->second));
  std::int64_t version = -1;
  std::int64_t count = -1;
  text >> version >> count;
  std::optional<Offset> out;
  std::string topic;
  std::string partition;
  Offset offset = 0;
  for (std::int64_t i = 0; i < count; ++i) {
    if (!(text >> topic >> partition >> offset)) return std::nullopt;
    if (topic == image.partition_directory.substr(0, dash) &&
        partition == image.partition_directory.substr(dash + 1)) {
      out = offset;
    }
  }
  return version == 0 && !(text >> topic) ? out : std::nullopt;
}

std::vector<std::byte> bytes_of(const std::string& text) {
  const auto bytes = std::as_bytes(std::span(text));
  return {bytes.begin(), bytes.end()};
}

std::string text_of(const std::vector<std::byte>& bytes) {
  std::string text(bytes.size(), '\0');
  std::transform(bytes.begin(), bytes.end(), text.begin(),
                 [](std::byte byte) { return static_cast<char>(byte); });
  return text;
}

}  // namespace oncelog::torture::kafka
