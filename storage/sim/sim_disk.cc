// The public interface of the simulated disk: crashes, clones and direct access for tests.
#include "oncelog/sim_disk.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "storage/base/xxh3.h"
#include "storage/sim/disk_state.h"
#include "storage/sim/errno_error.h"
#include "storage/sim/glob.h"
#include "storage/sim/random.h"

namespace oncelog {
namespace {

struct ModeName {
  PowerCut mode;
  std::string_view name;
};
constexpr std::array<ModeName, 5> kModeNames{{{PowerCut::kNoneKept, "none_kept"},
                                              {PowerCut::kAllKept, "all_kept"},
                                              {PowerCut::kPrefix, "prefix"},
                                              {PowerCut::kSubset, "subset"},
                                              {PowerCut::kTorn, "torn"}}};

struct NamedInode {
  std::string path;
  sim::InodeId inode = sim::kNoInode;
};

void add_paths(const sim::DiskState& state, sim::InodeId directory, const std::string& prefix,
               std::vector<NamedInode>& out) {
  for (const auto& [name, inode] : state.names().entries(directory)) {
    std::string path = prefix;
    path += name;
    const bool is_directory = state.is_directory(inode);
    if (is_directory) path += '/';
    out.push_back({path, inode});
    if (is_directory) add_paths(state, inode, path, out);
  }
}

std::vector<NamedInode> all_names(const sim::DiskState& state) {
  std::vector<NamedInode> out;
  add_paths(state, sim::kRootInode, "", out);
  return out;
}

BadBlock bad_block(const std::string& path, const sim::Damage& damage) {
  return {path, damage.position, damage.bytes, damage.fault};
}

std::vector<std::byte> content_of(const sim::DiskState& state, sim::InodeId inode) {
  std::vector<std::byte> bytes(static_cast<std::size_t>(state.file(inode).live().size));
  state.file(inode).read(0, bytes);
  return bytes;
}

}  // namespace

std::string_view to_string(PowerCut mode) noexcept {
  for (const ModeName& row : kModeNames) {
    if (row.mode == mode) return row.name;
  }
  return "";
}

std::string_view to_string(BlockFault fault) noexcept {
  switch (fault) {
    case BlockFault::kBitFlip:
      return "bit_flip";
    case BlockFault::kStale:
      return "stale";
    case BlockFault::kMisdirected:
      break;
  }
  return "misdirected";
}

std::optional<PowerCut> power_cut_of(std::string_view name) noexcept {
  for (const ModeName& row : kModeNames) {
    if (row.name == name) return row.mode;
  }
  return std::nullopt;
}

SimDisk::SimDisk(MetadataMode metadata) : state_(std::make_unique<sim::DiskState>(metadata)) {}

SimDisk::SimDisk(std::unique_ptr<sim::DiskState> state) : state_(std::move(state)) {}

SimDisk::~SimDisk() = default;

std::shared_ptr<SimDisk> SimDisk::clone() const {
  return std::shared_ptr<SimDisk>(new SimDisk(std::make_unique<sim::DiskState>(*state_)));
}

void SimDisk::power_cut(PowerCut mode, std::uint64_t seed) {
  state_->power_cut(mode, seed);
}

void SimDisk::kill(std::uint64_t seed) {
  sim::Random random(seed);
  state_->kill(0, random, 0);
}

void SimDisk::set_unwritten_pages(UnwrittenPages content) {
  state_->set_unwritten_pages(content);
}

std::optional<BadBlock> SimDisk::damage(BlockFault fault, std::uint64_t seed,
                                        std::string_view glob) {
  std::vector<NamedInode> named = all_names(*state_);
  std::erase_if(named, [&](const NamedInode& entry) {
    return state_->is_directory(entry.inode) ||
           !sim::glob_matches(glob, sim::base_name(entry.path));
  });
  std::vector<sim::InodeId> files;
  files.reserve(named.size());
  for (const NamedInode& entry : named)
    files.push_back(entry.inode);
  const std::optional<sim::Damage> damage = state_->damage(fault, seed, files);
  if (!damage) return std::nullopt;
  const auto entry = std::find(files.begin(), files.end(), damage->inode) - files.begin();
  return bad_block(named[static_cast<std::size_t>(entry)].path, *damage);
}

std::vector<BadBlock> SimDisk::bad_blocks() const {
  std::vector<BadBlock> out;
  if (state_->damages().empty()) return out;
  const std::vector<NamedInode> named = all_names(*state_);
  for (const sim::Damage& damage : state_->damages()) {
    const auto entry = std::find_if(named.begin(), named.end(), [&](const NamedInode& candidate) {
      return candidate.inode == damage.inode;
    });
    if (entry != named.end()) out.push_back(bad_block(entry->path, damage));
  }
  return out;
}

void SimDisk::set_capacity(std::int64_t bytes) {
  state_->set_capacity(bytes);
}

std::int64_t SimDisk::used_bytes() const {
  return state_->used_bytes();
}

std::size_t SimDisk::open_files() const {
  return state_->open_handles();
}

MetadataMode SimDisk::metadata() const noexcept {
  return state_->metadata();
}

std::size_t SimDisk::unsynced_changes() const {
  return state_->unsynced_changes();
}

bool SimDisk::is_durable(const std::string& path, std::int64_t begin, std::int64_t end) const {
  const sim::ResolvedPath found = state_->find(path);
  if (found.error != 0 || found.inode == sim::kNoInode || state_->is_directory(found.inode))
    return false;
  return state_->names().is_durable(found.inode) &&
         state_->file(found.inode).is_durable(begin, end);
}

std::uint64_t SimDisk::times_full() const {
  return state_->times_full();
}

std::uint64_t SimDisk::digest() const {
  std::uint64_t digest = 0;
  for (const std::string& path : paths()) {
    const std::uint64_t name = xxh3_64(std::as_bytes(std::span(path)));
    digest = sim::Random(digest ^ name).next();
    if (path.back() == '/') continue;
    const sim::InodeId inode = state_->find(path).inode;
    digest = sim::Random(digest ^ xxh3_64(content_of(*state_, inode))).next();
  }
  return digest;
}

Result<std::vector<std::byte>> SimDisk::read_file(const std::string& path) const {
  const sim::ResolvedPath found = state_->find(path);
  if (found.error != 0) return sim::errno_error(found.error, path);
  if (found.inode == sim::kNoInode) return sim::errno_error(ENOENT, path);
  if (state_->is_directory(found.inode)) return sim::errno_error(EISDIR, path);
  return content_of(*state_, found.inode);
}

Status SimDisk::write_file(const std::string& path, std::span<const std::byte> bytes) {
  for (std::size_t end = path.find('/', 1); end != std::string::npos;
       end = path.find('/', end + 1)) {
    const sim::ResolvedPath ancestor = state_->find(path.substr(0, end));
    if (ancestor.error != 0) return sim::errno_error(ancestor.error, path);
    if (ancestor.inode == sim::kNoInode && state_->make_directory(ancestor) == 0)
      state_->persist_name(ancestor);
  }
  sim::ResolvedPath found = state_->find(path);
  if (found.error != 0) return sim::errno_error(found.error, path);
  if (found.inode == sim::kNoInode) state_->create(found, 0, found.inode);
  if (state_->is_directory(found.inode)) return sim::errno_error(EISDIR, path);
  state_->persist_name(found);
  state_->replace(found.inode, bytes, state_->file(found.inode).live().modified_ms);
  return {};
}

Status SimDisk::remove_file(const std::string& path) {
  const sim::ResolvedPath found = state_->find(path);
  const int error = found.error != 0 ? found.error : state_->unlink(found);
  if (error != 0) return sim::errno_error(error, path);
  state_->persist_name(found);
  return {};
}

Status SimDisk::split_file_system(const std::string& directory) {
  const sim::ResolvedPath found = state_->find(directory);
  if (found.error != 0) return sim::errno_error(found.error, directory);
  if (found.inode == sim::kNoInode) return sim::errno_error(ENOENT, directory);
  if (!state_->is_directory(found.inode)) return sim::errno_error(ENOTDIR, directory);
  state_->set_device(found.inode, found.inode);
  return {};
}

std::vector<std::string> SimDisk::paths() const {
  std::vector<std::string> out;
  for (NamedInode& named : all_names(*state_))
    out.push_back(std::move(named.path));
  return out;
}

}  // namespace oncelog
