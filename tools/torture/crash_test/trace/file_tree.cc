// Applies recorded operations to the simulated disk.
#include "tools/torture/crash_test/trace/file_tree.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <span>

#include "storage/base/xxh3.h"
#include "storage/io/os_error.h"

namespace oncelog::crash_test {
namespace {

/// The disk frees a file without a name, so an O_TMPFILE file gets one that no path can reach.
constexpr char kHiddenNamePrefix = '/';

std::uint64_t content_digest(const sim::FileImage& image) {
  static constexpr sim::Page kZeros{};
  auto digest = static_cast<std::uint64_t>(image.size);
  for (std::size_t index = 0; index < image.pages.size(); ++index) {
    const sim::PagePtr& page = image.pages[index];
    if (!page || std::memcmp(page->data(), kZeros.data(), kZeros.size()) == 0) continue;
    digest = combine_hashes(combine_hashes(digest, index), xxh3_64(*page));
  }
  return digest;
}

}  // namespace

Result<sim::InodeId> FileTree::apply(const Operation& operation) {
  sim::InodeId file = operation.file;
  int error = 0;
  if (operation.kind == OperationKind::kCreate) {
    error = create(operation, file);
  } else if (changes_directory(operation)) {
    error = change_name(operation);
  } else if (operation.kind == OperationKind::kAttributes) {
    attributes_[file] = operation.attributes;
  } else if (operation.kind == OperationKind::kSyncAll) {
    disk_.sync_file_system(0);
  } else if (operation.kind == OperationKind::kFailedSync && file == sim::kNoInode) {
    for (const NamedFile& named : list()) {
      if (disk_.has_file(named.file)) disk_.lose_unsynced(named.file, operation.sequence);
    }
  } else if (disk_.has_file(file)) {
    error = change_file(operation);
  } else if (operation.kind == OperationKind::kSync && disk_.is_directory(file)) {
    disk_.sync_directory(file);
  }
  if (error != 0) return os_error(error, "cannot simulate " + describe(operation), {});
  return file;
}

int FileTree::create(const Operation& operation, sim::InodeId& file) {
  const sim::ResolvedPath where =
      operation.path.empty()
          ? sim::ResolvedPath{0, sim::kRootInode,
                              kHiddenNamePrefix + std::to_string(disk_.last_sequence())}
          : disk_.find(operation.path);
  if (where.error != 0) return where.error;
  const bool is_directory = S_ISDIR(operation.attributes.mode);
  const int error = is_directory ? disk_.make_directory(where) : disk_.create(where, 0, file);
  if (error != 0) return error;
  if (is_directory) file = disk_.find(operation.path).inode;
  if (operation.path.empty()) disk_.persist_name(where);
  attributes_[file] = operation.attributes;
  return 0;
}

int FileTree::change_name(const Operation& operation) {
  const sim::ResolvedPath where = disk_.find(operation.path);
  if (where.error != 0) return where.error;
  if (operation.kind == OperationKind::kLink) {
    if (!disk_.has_file(operation.file)) return ENOENT;
    return disk_.link({0, where.directory, {}, operation.file}, where);
  }
  if (operation.kind == OperationKind::kRemove)
    return disk_.is_directory(where.inode) ? disk_.remove_directory(where) : disk_.unlink(where);
  const sim::ResolvedPath source = disk_.find(operation.source);
  return source.error != 0 ? source.error : disk_.rename(source, where);
}

int FileTree::change_file(const Operation& operation) {
  const sim::InodeId file = operation.file;
  const OperationKind kind = operation.kind;
  if (kind == OperationKind::kWrite)
    return disk_.write(file, operation.position, std::as_bytes(std::span(operation.data)), 0);
  if (kind == OperationKind::kTruncate) return disk_.truncate(file, operation.position, 0);
  if (kind == OperationKind::kSync) disk_.sync(file, operation.sequence);
  if (kind == OperationKind::kSyncRange)
    disk_.sync_range(file, operation.position, operation.position + operation.bytes);
  if (kind == OperationKind::kFailedSync) disk_.lose_unsynced(file, operation.sequence);
  return 0;
}

void FileTree::sync_change(const Operation& change) {
  if (changes_directory(change)) {
    disk_.sync_directory(disk_.find(change.path).directory);
  } else if (disk_.has_file(change.file)) {
    disk_.sync(change.file, disk_.last_sequence());
  }
}

std::vector<NamedFile> FileTree::list() const {
  std::vector<NamedFile> files{{".", sim::kRootInode}};
  for (std::size_t i = 0; i < files.size(); ++i) {
    const sim::Names::Directory* const entries = disk_.names().directory(files[i].file);
    if (entries == nullptr) continue;
    const std::string prefix = i == 0 ? "" : files[i].path + '/';
    for (const auto& [name, file] : *entries) {
      if (name.front() != kHiddenNamePrefix) files.push_back({prefix + name, file});
    }
  }
  return files;
}

std::uint64_t FileTree::digest() const {
  std::uint64_t digest = 0;
  for (const NamedFile& named : list()) {
    const Attributes& file = attributes(named.file);
    const std::uint64_t content =
        S_ISREG(file.mode) ? content_digest(disk_.file(named.file).live()) : hash_of(file.target);
    for (const std::uint64_t part : {hash_of(named.path), content, std::uint64_t{file.mode},
                                     std::uint64_t{file.owner}, std::uint64_t{file.group}})
      digest = combine_hashes(digest, part);
  }
  return digest;
}

}  // namespace oncelog::crash_test
