// The namespace of the overlay.
#include "tools/common/overlay_file_system.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace oncelog::tools {
namespace {

Error overlay_error(int number, const char* what, const std::string& path) {
  Error error = make_error(ErrorCode::kIo, what).at(path);
  if (number == ENOENT) error.code = ErrorCode::kNotFound;
  if (number == EEXIST) error.code = ErrorCode::kAlreadyExists;
  error.sys_errno = number;
  return error;
}

std::string overlay_parent(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, std::max<std::size_t>(slash, 1));
}

}  // namespace

OverlayFileSystem::OverlayFileSystem(FileSystem& base, const Options& options)
    : base_(base),
      options_(options),
      storage_(std::make_shared<OverlayStorage>(static_cast<std::int64_t>(options.memory_bytes_max),
                                                [&base] { return open_spill_file(base); })) {}

Result<OverlayFileSystem::Node> OverlayFileSystem::find(const std::string& path) {
  if (const auto known = nodes_.find(path); known != nodes_.end()) {
    if (known->second == nullptr) return overlay_error(ENOENT, "cannot open", path);
    return known->second;
  }
  auto node = std::make_shared<OverlayNode>(storage_);
  ONCELOG_TRY_ASSIGN(node->stat, base_.stat(path));
  node->base_path = path;
  node->base_bytes = node->stat.size;
  return nodes_[path] = node;
}

Status OverlayFileSystem::check_writable(const OverlayNode& node) const {
  if (!options_.checks_permissions || node.base_path.empty()) return {};
  if (::faccessat(AT_FDCWD, node.base_path.c_str(), W_OK, AT_EACCESS) == 0) return {};
  return overlay_error(errno, "cannot write", node.base_path);
}

Result<OverlayFileSystem::Node> OverlayFileSystem::writable_parent(const std::string& path) {
  ONCELOG_TRY_ASSIGN(Node parent, find(overlay_parent(path)));
  if (parent->stat.type != FileType::kDirectory) return overlay_error(ENOTDIR, "cannot open", path);
  ONCELOG_TRY(check_writable(*parent));
  return parent;
}

Result<OverlayFileSystem::Node> OverlayFileSystem::create(const std::string& path, FileType type) {
  const Result<Node> existing = find(path);
  if (existing.ok()) return overlay_error(EEXIST, "cannot create", path);
  if (existing.error().code != ErrorCode::kNotFound) return existing.error();
  ONCELOG_TRY_ASSIGN(const Node parent, writable_parent(path));
  auto node = std::make_shared<OverlayNode>(storage_);
  node->stat = {type, 0, 1, parent->stat.modified_ms, parent->stat.device};
  node->is_write_only = !discarded_suffix_.empty() && path.ends_with(discarded_suffix_);
  return nodes_[path] = node;
}

Result<std::shared_ptr<File>> OverlayFileSystem::open(const std::string& path, OpenMode mode) {
  const bool creates =
      mode == OpenMode::kCreateExclusive || (mode == OpenMode::kCreate && !find(path).ok());
  ONCELOG_TRY_ASSIGN(Node node, creates ? create(path, FileType::kRegular) : find(path));
  if (node->stat.type == FileType::kDirectory) return overlay_error(EISDIR, "cannot open", path);
  if (may_write(mode)) ONCELOG_TRY(check_writable(*node));
  std::shared_ptr<File> base;
  if (!node->base_path.empty()) {
    ONCELOG_TRY_ASSIGN(base, base_.open(node->base_path, OpenMode::kRead));
  }
  return make_overlay_file(path, std::move(node), std::move(base));
}

Result<std::vector<DirEntry>> OverlayFileSystem::list(const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const Node node, find(directory));
  std::vector<DirEntry> entries;
  if (!node->base_path.empty()) {
    ONCELOG_TRY_ASSIGN(entries, base_.list(node->base_path));
  }
  const std::string prefix = directory + '/';
  std::erase_if(entries,
                [&](const DirEntry& entry) { return nodes_.contains(prefix + entry.name); });
  for (auto child = nodes_.upper_bound(prefix);
       child != nodes_.end() && child->first.starts_with(prefix); ++child) {
    if (child->second == nullptr || child->first.find('/', prefix.size()) != std::string::npos)
      continue;
    entries.push_back({child->first.substr(prefix.size()), child->second->stat.type});
  }
  std::ranges::sort(entries, {}, &DirEntry::name);
  return entries;
}

Result<FileStat> OverlayFileSystem::stat(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const Node node, find(path));
  return node->stat;
}

Result<std::int64_t> OverlayFileSystem::free_bytes(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const Node node, find(path));
  if (node->base_path.empty()) return free_bytes(overlay_parent(path));
  ONCELOG_TRY_ASSIGN(const std::int64_t on_disk, base_.free_bytes(node->base_path));
  const std::int64_t freed = freed_bytes_[node->stat.device];
  return on_disk > INT64_MAX - freed ? INT64_MAX : on_disk + freed;
}

Status OverlayFileSystem::rename(const std::string& from, const std::string& to) {
  ONCELOG_TRY_ASSIGN(const Node node, find(from));
  ONCELOG_TRY(writable_parent(from));
  ONCELOG_TRY(writable_parent(to));
  if (node->stat.type != FileType::kDirectory) {
    const Result<Node> replaced = find(to);
    if (replaced.ok() && (*replaced)->stat.type == FileType::kDirectory) {
      return overlay_error(EISDIR, "cannot rename", from);
    }
    nodes_[from] = nullptr;
    nodes_[to] = node;
    return {};
  }
  ONCELOG_TRY(make_directory(to));
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, list(from));
  for (const DirEntry& entry : entries)
    ONCELOG_TRY(rename(from + '/' + entry.name, to + '/' + entry.name));
  return remove_directory(from);
}

Status OverlayFileSystem::unlink(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const Node node, find(path));
  if (node->stat.type == FileType::kDirectory) return overlay_error(EISDIR, "cannot unlink", path);
  ONCELOG_TRY(writable_parent(path));
  if (--node->stat.link_count == 0) freed_bytes_[node->stat.device] += node->base_bytes;
  nodes_[path] = nullptr;
  return {};
}

Status OverlayFileSystem::link(const std::string& existing, const std::string& name) {
  ONCELOG_TRY_ASSIGN(const Node node, find(existing));
  ONCELOG_TRY(create(name, FileType::kRegular));
  ++node->stat.link_count;
  nodes_[name] = node;
  return {};
}

Status OverlayFileSystem::make_directory(const std::string& path) {
  return create(path, FileType::kDirectory).status();
}

Status OverlayFileSystem::remove_directory(const std::string& path) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, list(path));
  if (!entries.empty()) return overlay_error(ENOTEMPTY, "cannot remove directory", path);
  ONCELOG_TRY(writable_parent(path));
  nodes_[path] = nullptr;
  return {};
}

}  // namespace oncelog::tools
