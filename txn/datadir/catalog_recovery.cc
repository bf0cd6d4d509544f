// Merges the catalog files and reconciles them with the partition directories that were found.
//
// Neither source can simply win. The catalog misses whatever Kafka or an operator did while the
// store was closed. The listings cannot distinguish a deleted log from one on a missing disk, or a
// log from the outdated copy that a move or deletion left behind.
//
// The catalog files are merged first. For each log, the entry with the highest generation wins, and
// a directory that any file calls retired is retired. An entry names the log's current copy and its
// *obsolete* ones, each by data directory and topic id. Then, for each log:
//
//   Directories found       The catalog's current copy           Result
//   one, not obsolete       is anywhere, or there is none        the directory wins: it is the log
//   none, or only obsolete  is in a usable or retired data       the listing wins: the log counts
//                           directory                            as deleted
//   none, or only obsolete  is in an absent or failed one        the catalog wins: it is offline
//   only obsolete           is not recorded                      the catalog wins: it stays deleted
//   two or more, not        is anywhere, or there is none        neither: startup fails with
//     obsolete                                                   kAlreadyExists
//
// The first row has a consequence: if the log was recorded on a disk that is absent, and is found
// under another path, it was restored. The recorded copy becomes obsolete, so that it cannot
// replace the log when its disk returns.
//
// There are two exceptions. An obsolete directory becomes the log again if it has the current topic
// id and the current copy has vanished from a usable data directory, because an operator kept that
// one of the two. And of two directories, one wins if an earlier release marked it as the
// destination of a move.
//
// A data directory is identified by the id in its own catalog file, so it may be mounted at a new
// path. A retired one is refused.
#include "txn/datadir/catalog_recovery.h"

#include <algorithm>
#include <iterator>

#include "recovery/journal/journal_target.h"
#include "storage/base/assert.h"
#include "storage/io/shortage.h"
#include "txn/datadir/legacy/move_markers.h"

namespace oncelog {

Result<std::string> catalog_path_of(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(const std::string absolute, files.absolute_path(path));
  std::vector<std::string> parts;
  for (std::size_t begin = 0, end = 0; begin < absolute.size(); begin = end + 1) {
    end = std::min(absolute.find('/', begin), absolute.size());
    std::string part = absolute.substr(begin, end - begin);
    if (part == ".." && !parts.empty() && parts.back() != "..") {
      parts.pop_back();
    } else if (!part.empty() && part != ".") {
      parts.push_back(std::move(part));
    }
  }
  std::string normal = absolute.starts_with('/') ? "/" : "";
  for (const std::string& part : parts)
    normal += &part == &parts.front() ? part : '/' + part;
  return normal.empty() ? "." : normal;
}

Status CatalogRecovery::add(DataDir& data_dir) {
  ONCELOG_TRY_ASSIGN(std::string path, catalog_path_of(io_.files(), data_dir.path()));
  ONCELOG_TRY_ASSIGN(std::optional<CatalogFile> file, load_catalog(io_.files(), data_dir.path()));
  DirectoryId id = file ? file->self : generate_id(path);
  sources_.push_back({&data_dir, std::move(path), std::move(id), std::move(file)});
  separate_clones();
  return {};
}

DirectoryId CatalogRecovery::generate_id(const std::string& path) const {
  return to_string(make_uuid(path, io_.clock().wall_ms(), io_.clock().monotonic_ns()));
}

/// A directory may be a file-level copy of another. The one at the recorded path keeps the id.
void CatalogRecovery::separate_clones() {
  Source& added = sources_.back();
  const auto twin = std::ranges::find(sources_, added.id, &Source::id);
  if (&*twin == &added) return;
  const bool is_original =
      added.file && added.file->contents.members.at(added.id).path == added.path;
  Source& clone = is_original ? *twin : added;
  clone.id = generate_id(clone.path);
}

const CatalogRecovery::Source* CatalogRecovery::find_source(const DirectoryId& id) const {
  const auto found = std::ranges::find(sources_, id, &Source::id);
  return found == sources_.end() ? nullptr : &*found;
}

const CatalogRecovery::Source& CatalogRecovery::source_of(const DataDir* data_dir) const {
  const auto found = std::ranges::find(sources_, data_dir, &Source::data_dir);
  ONCELOG_ASSERT(found != sources_.end());
  return *found;
}

bool CatalogRecovery::has_vanished(const DataDir& data_dir, const TopicPartition& name) const {
  if (scan_.has_directory(data_dir, name)) return false;
  // A deletion erases the checkpoints and updates a catalog before it removes the directory. The
  // checkpoints count only without a catalog, because a failed move can leave one behind.
  const CatalogContents merged = merge_files();
  if (merged.members.empty())
    return data_dir.checkpointed_state_of(name).recovery_point.has_value();
  const bool has_all_catalogs = std::ranges::all_of(
      merged.members, [this](const auto& member) { return is_usable(member.first); });
  const auto entry = merged.entries.find(name);
  return has_all_catalogs && entry != merged.entries.end() && entry->second.current &&
         entry->second.current->directory == source_of(&data_dir).id;
}

bool CatalogRecovery::is_usable(const DirectoryId& id) const {
  const Source* const source = find_source(id);
  return source != nullptr && !source->data_dir->has_failed();
}

/// A new directory that failed before it was formatted does not become a member, or the next
/// startup would report it as missing.
bool CatalogRecovery::may_be_blank(const Source& source) const {
  if (source.file || !source.data_dir->has_failed()) return false;
  return std::ranges::none_of(scan_.partitions(), [&](const auto& partition) {
    return std::ranges::find(partition.second, source.data_dir) != partition.second.end();
  });
}

CatalogContents CatalogRecovery::merge_files() const {
  CatalogContents merged;
  for (const Source& source : sources_) {
    if (!source.file) continue;
    CatalogContents contents = source.file->contents;
    if (source.data_dir->has_failed()) {
      // The file may be unsynced, so ignore its entries for logs that have left this directory.
      std::erase_if(contents.entries, [&](const auto& entry) {
        return entry.second.obsolete_in(source.id) != nullptr;
      });
    }
    merged.merge(contents);
  }
  return merged;
}

Result<bool> CatalogRecovery::expects_member_at(const std::string& path) const {
  ONCELOG_TRY_ASSIGN(const std::string wanted, catalog_path_of(io_.files(), path));
  return std::ranges::any_of(merge_files().members, [&](const auto& member) {
    return member.second.path == wanted && !member.second.is_retired &&
           find_source(member.first) == nullptr;
  });
}

Status CatalogRecovery::check() {
  std::vector<std::string> ignored;
  return recover(ignored).status();
}

Result<CatalogContents> CatalogRecovery::recover(std::vector<std::string>& notes) {
  CatalogContents contents = merge_files();
  const std::uint64_t next = contents.generation + 1;
  for (const Source& source : sources_) {
    if (may_be_blank(source)) continue;
    CatalogMember& member = contents.members[source.id];
    if (member.is_retired) {
      // An operator who sees this error will discard the disk. Make the catalogs durable first, so
      // that a power loss cannot undo the retirement.
      for (const Source& witness : sources_)
        ONCELOG_TRY(io_.files().sync_directory(witness.data_dir->path()));
      return make_error(ErrorCode::kInvalidArgument,
                        "this data directory was retired; remove it from the store's data "
                        "directories, and restore its partitions with `oncelog checkpoint`")
          .at(source.data_dir->path());
    }
    if (member.path == source.path) continue;
    member = {next, source.path};
    contents.generation = next;
  }
  needs_topic_ids_ = contents.members.size() > 1;
  for (const auto& [name, data_dirs] : scan_.partitions())
    contents.entries.try_emplace(name);
  for (auto& [name, entry] : contents.entries) {
    const CatalogEntry recorded = entry;
    inherit_obsolete_copies(contents, entry);
    ONCELOG_TRY_ASSIGN(const std::optional<LogCopy> found, choose_copy(name, entry));
    if (found) {
      if (entry.current && is_restored_elsewhere(contents, *entry.current, *found))
        entry.add_obsolete(*entry.current);
      entry.set_current(*found);
    } else if (entry.current && (is_usable(entry.current->directory) ||
                                 contents.members.at(entry.current->directory).is_retired)) {
      entry.current.reset();
    }
    if (entry == recorded) continue;
    entry.generation = contents.generation = next;
    if (!recorded.current || (found && found->directory == recorded.current->directory)) continue;
    notes.push_back(contents.members.at(recorded.current->directory).path + '/' + to_string(name) +
                    (found ? ": now found in " + find_source(found->directory)->data_dir->path()
                           : ": no longer exists; treated as deleted"));
  }
  return contents;
}

/// Whether the log was found under another path while its recorded data directory is absent. It was
/// then restored, and the original must not replace it when its disk returns.
bool CatalogRecovery::is_restored_elsewhere(const CatalogContents& contents,
                                            const LogCopy& recorded, const LogCopy& found) const {
  return find_source(recorded.directory) == nullptr &&
         contents.members.at(recorded.directory).path != contents.members.at(found.directory).path;
}

/// A directory whose catalog file was deleted gets a new id, but may still have its old copies.
void CatalogRecovery::inherit_obsolete_copies(const CatalogContents& contents,
                                              CatalogEntry& entry) const {
  for (const LogCopy& copy : std::vector(entry.obsolete)) {
    if (find_source(copy.directory) != nullptr) continue;
    for (const Source& source : sources_) {
      if (source.file || !contents.members.contains(source.id)) continue;
      const auto was_here = [&](const LogCopy& one) {
        return contents.members.at(one.directory).path == source.path;
      };
      if (was_here(copy) && !(entry.current && was_here(*entry.current)))
        entry.add_obsolete({source.id, copy.topic_id});
    }
  }
}

Result<LogCopy> CatalogRecovery::read_copy(const TopicPartition& name, const DataDir* data_dir,
                                           const CatalogEntry& entry) {
  LogCopy copy{source_of(data_dir).id};
  if (!needs_topic_ids_) return copy;
  const std::string path = partition_path(*data_dir, name);
  if (!topic_ids_.contains(path)) {
    const Result<std::optional<Uuid>> id = read_topic_id(io_.files(), path);
    if (!id.ok() && is_shortage(id.error())) return id.error();
    if (!id.ok()) {  // opening the log reports the error
      if (const LogCopy* const obsolete = entry.obsolete_in(copy.directory)) return *obsolete;
      return entry.current && entry.current->directory == copy.directory ? *entry.current : copy;
    }
    topic_ids_[path] = id->value_or(Uuid{});
  }
  copy.topic_id = topic_ids_.at(path);
  return copy;
}

/// The partition directory that is the log, if one was found.
Result<std::optional<LogCopy>> CatalogRecovery::choose_copy(const TopicPartition& name,
                                                            CatalogEntry& entry) {
  const auto found = scan_.partitions().find(name);
  if (found == scan_.partitions().end()) return std::optional<LogCopy>();
  std::vector<LogCopy> candidates;
  std::vector<LogCopy> obsolete;
  for (const DataDir* const data_dir : found->second) {
    ONCELOG_TRY_ASSIGN(const LogCopy copy, read_copy(name, data_dir, entry));
    const bool is_obsolete = std::ranges::find(entry.obsolete, copy) != entry.obsolete.end();
    (is_obsolete ? obsolete : candidates).push_back(copy);
  }
  // Kafka refuses two directories of one name, so an operator may have kept only the obsolete one.
  if (candidates.empty() && entry.current && is_usable(entry.current->directory)) {
    std::ranges::copy_if(obsolete, std::back_inserter(candidates), [&](const LogCopy& copy) {
      return copy.topic_id == entry.current->topic_id;
    });
  }
  if (candidates.empty()) return std::optional<LogCopy>();
  ONCELOG_TRY_ASSIGN(const LogCopy chosen, choose_among_duplicates(name, candidates, entry));
  return std::optional(chosen);
}

Result<LogCopy> CatalogRecovery::choose_among_duplicates(const TopicPartition& name,
                                                         const std::vector<LogCopy>& copies,
                                                         CatalogEntry& entry) {
  if (copies.size() == 1) return copies.front();
  const std::string first = partition_path(*find_source(copies[0].directory)->data_dir, name);
  const std::string second = partition_path(*find_source(copies[1].directory)->data_dir, name);
  ONCELOG_TRY_ASSIGN(const bool first_is_new, is_legacy_move_destination(io_.files(), first));
  ONCELOG_TRY_ASSIGN(const bool second_is_new, is_legacy_move_destination(io_.files(), second));
  if (copies.size() > 2 || first_is_new == second_is_new) {
    return make_error(ErrorCode::kAlreadyExists,
                      "partition " + to_string(name) + " has a second directory, " + first)
        .at(second);
  }
  entry.add_obsolete(copies[first_is_new ? 1 : 0]);
  return copies[first_is_new ? 0 : 1];
}

Result<std::map<TopicPartition, LogLocation>> CatalogRecovery::finish(
    Catalog& catalog, std::vector<std::string>& notes) {
  ONCELOG_TRY_ASSIGN(CatalogContents contents, recover(notes));
  std::map<TopicPartition, LogLocation> logs;
  for (const auto& [name, entry] : contents.entries) {
    if (!entry.current) continue;
    const DirectoryId& id = entry.current->directory;
    const Source* const source = find_source(id);
    logs[name] = source != nullptr
                     ? LogLocation{source->data_dir, partition_path(*source->data_dir, name)}
                     : LogLocation{nullptr, contents.members.at(id).path + '/' + to_string(name)};
  }
  std::vector<Catalog::Replica> replicas;
  replicas.reserve(sources_.size());
  for (const Source& source : sources_)
    replicas.push_back({source.id, source.data_dir, source.file ? &*source.file : nullptr});
  catalog.load(std::move(contents), replicas);
  return logs;
}

}  // namespace oncelog
