// Changes the catalog and writes its files.
#include "txn/datadir/catalog.h"

#include <algorithm>
#include <span>
#include <utility>

#include "storage/base/assert.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

bool has_no_copies(const CatalogEntry& entry) {
  return !entry.current && entry.obsolete.empty();
}

std::set<TopicPartition> obsolete_names(const CatalogContents& contents, const DirectoryId& id) {
  std::set<TopicPartition> names;
  for (const auto& [name, entry] : contents.entries) {
    if (entry.obsolete_in(id) != nullptr) names.insert(names.end(), name);
  }
  return names;
}

}  // namespace

void Catalog::load(CatalogContents contents, const std::vector<Replica>& replicas) {
  const MutexLock lock(mutex_);
  ONCELOG_ASSERT(directories_.empty());
  contents_ = std::move(contents);
  is_persistent_ = contents_.members.size() > 1;
  for (const Replica& replica : replicas) {
    directories_.emplace_back(replica.id, replica.data_dir);
    Saved& saved = saved_[replica.data_dir];
    if (replica.found == nullptr) continue;
    saved.disowned = obsolete_names(replica.found->contents, replica.id);
    saved.has_id = replica.found->self == replica.id;
    if (saved.has_id && replica.found->contents == contents_)
      saved.generation = contents_.generation;
  }
}

const DirectoryId& Catalog::id_of(const DataDir& data_dir) const {
  const auto found = std::ranges::find_if(
      directories_, [&](const auto& directory) { return directory.second == &data_dir; });
  ONCELOG_ASSERT(found != directories_.end());
  return found->first;
}

DataDir* Catalog::find_directory(const DirectoryId& id) const {
  for (const auto& [known, data_dir] : directories_) {
    if (known == id) return data_dir;
  }
  return nullptr;
}

std::map<DirectoryId, std::string> Catalog::absent_members() const {
  std::map<DirectoryId, std::string> absent;
  const MutexLock lock(mutex_);
  for (const auto& [id, member] : contents_.members) {
    if (!member.is_retired && find_directory(id) == nullptr) absent.emplace(id, member.path);
  }
  return absent;
}

CatalogEntry Catalog::find(const TopicPartition& name) const {
  const MutexLock lock(mutex_);
  const auto found = contents_.entries.find(name);
  return found == contents_.entries.end() ? CatalogEntry{} : found->second;
}

std::vector<TopicPartition> Catalog::names_with_obsolete_copies() const {
  std::vector<TopicPartition> names;
  const MutexLock lock(mutex_);
  for (const auto& [name, entry] : contents_.entries) {
    if (!entry.obsolete.empty()) names.push_back(name);
  }
  return names;
}

std::vector<TopicPartition> Catalog::names_stored_in(const std::set<DirectoryId>& ids) const {
  std::vector<TopicPartition> names;
  const MutexLock lock(mutex_);
  for (const auto& [name, entry] : contents_.entries) {
    if (entry.current && ids.contains(entry.current->directory)) names.push_back(name);
  }
  return names;
}

Status Catalog::commit(const Changes& changes, DataDir* first) {
  const MutexLock writing(write_mutex_);
  ONCELOG_TRY(commit_locked(changes, first));
  if (is_persistent_) write_outdated();
  return {};
}

Status Catalog::commit_only_in(const Changes& changes, DataDir& data_dir) {
  const MutexLock writing(write_mutex_);
  return commit_locked(changes, &data_dir);
}

Status Catalog::commit_locked(const Changes& changes, DataDir* first) {
  const Changes previous = exchange_entries(changes);
  if (!is_persistent_) return {};
  Status written = first != nullptr ? write(*first) : write_any();
  // The newer generation overrides a write that reported an error but reached the disk.
  if (!written.ok()) exchange_entries(previous);
  return written;
}

/// Stores the entries in a new generation and returns those that they replace.
Catalog::Changes Catalog::exchange_entries(const Changes& changes) {
  Changes previous;
  const MutexLock lock(mutex_);
  ++contents_.generation;
  for (const auto& [name, changed] : changes) {
    CatalogEntry& entry = contents_.entries[name];
    previous[name] = std::exchange(entry, changed);
    entry.generation = contents_.generation;
    if (!is_persistent_ && has_no_copies(entry)) contents_.entries.erase(name);
  }
  return previous;
}

Status Catalog::retire(const std::set<DirectoryId>& ids) {
  const MutexLock writing(write_mutex_);
  Changes changes;
  const auto set_retired = [&](bool is_retired) {
    const MutexLock lock(mutex_);
    for (const DirectoryId& id : ids) {
      ONCELOG_ASSERT(find_directory(id) == nullptr);
      contents_.members.at(id).is_retired = is_retired;
    }
  };
  {
    const MutexLock lock(mutex_);
    for (const auto& [name, entry] : contents_.entries) {
      CatalogEntry remaining = entry;
      for (const DirectoryId& id : ids)
        remaining.erase_obsolete(id);
      if (entry.current && ids.contains(entry.current->directory)) remaining.current.reset();
      if (remaining != entry) changes.emplace(name, std::move(remaining));
    }
  }
  set_retired(true);
  Status committed = commit_locked(changes, nullptr);
  if (committed.ok()) {
    write_outdated();
  } else {
    set_retired(false);
  }
  return committed;
}

Status Catalog::confirm(const TopicPartition& name) {
  const CatalogEntry entry = find(name);
  DataDir* const home = entry.current ? find_directory(entry.current->directory) : nullptr;
  if (home == nullptr) return {};
  {
    const MutexLock lock(mutex_);
    if (!saved_.at(home).disowned.contains(name)) return {};
  }
  const MutexLock writing(write_mutex_);
  return write(*home);
}

Status Catalog::confirm_id(DataDir& data_dir) {
  {
    const MutexLock lock(mutex_);
    if (!is_persistent_ || saved_.at(&data_dir).has_id) return {};
  }
  const MutexLock writing(write_mutex_);
  return write(data_dir);
}

void Catalog::propagate() {
  if (!is_persistent_) return;
  const MutexLock writing(write_mutex_);
  write_outdated();
}

bool Catalog::is_outdated(const DataDir& data_dir) const {
  const MutexLock lock(mutex_);
  return saved_.at(&data_dir).generation != contents_.generation;
}

Status Catalog::write(DataDir& data_dir) {
  ONCELOG_TRY(data_dir.failure());
  std::string text;
  std::set<TopicPartition> disowned;
  {
    const MutexLock lock(mutex_);
    text = encode_catalog(id_of(data_dir), contents_);
    disowned = obsolete_names(contents_, id_of(data_dir));
  }
  const std::string name(kCatalogFile);
  const std::string temporary = data_dir.path() + '/' + temp_file_name(name);
  bool may_be_replaced = false;
  Status written = data_dir.reserve().run(Reserve::Use::kDirectory, [&]() -> Status {
    Status staged = write_file(files_, temporary, std::as_bytes(std::span(text)));
    if (!staged.ok()) {
      static_cast<void>(files_.unlink(temporary));  // or at the next startup
      return staged;
    }
    may_be_replaced = true;
    ONCELOG_TRY(place_file(files_, data_dir.path(), name));
    return files_.sync_directory(data_dir.path());
  });
  const MutexLock lock(mutex_);
  Saved& saved = saved_.at(&data_dir);
  if (written.ok()) {
    saved = {contents_.generation, std::move(disowned), true};
  } else if (may_be_replaced) {
    saved.disowned.merge(disowned);
  }
  return written;
}

Status Catalog::write_any() {
  Status written;
  for (const auto& [id, data_dir] : directories_) {
    written = write(*data_dir);
    if (written.ok()) break;
  }
  return written;
}

void Catalog::write_outdated() {
  bool is_everywhere = absent_members().empty();
  for (const auto& [id, data_dir] : directories_) {
    if (is_outdated(*data_dir) && !write(*data_dir).ok()) is_everywhere = false;
  }
  if (!is_everywhere) return;
  // Every file is current, so the records of deletions have no older entries left to override.
  const MutexLock lock(mutex_);
  std::erase_if(contents_.entries, [](const auto& entry) { return has_no_copies(entry.second); });
}

}  // namespace oncelog
