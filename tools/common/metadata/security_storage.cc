// Choosing among the copies of oncelog.security, merging Kafka's changes, and writing all copies.
#include "tools/common/metadata/security_storage.h"

#include <algorithm>
#include <optional>

#include "tools/common/metadata/topic_copies.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct SecurityCopy {
  std::string data_dir;
  SecurityFile contents;
};

bool descends_from(const SecurityFile& newer, const SecurityFile& older) {
  return older.history.empty() || includes_writes(newer.history, older.history.back());
}

Result<const SecurityCopy*> newest_of(const std::vector<SecurityCopy>& copies) {
  const SecurityCopy* newest = &copies.front();
  for (const SecurityCopy& copy : copies) {
    if (descends_from(copy.contents, newest->contents)) newest = &copy;
  }
  for (const SecurityCopy& copy : copies) {
    if (descends_from(newest->contents, copy.contents)) continue;
    return make_error(ErrorCode::kDamaged,
                      text("the file was changed independently here and in {}; delete the copy "
                           "with the outdated ACLs and SCRAM credentials",
                           newest->data_dir))
        .at(text("{}/{}", copy.data_dir, kSecurityFileName));
  }
  return newest;
}

Error unavailable_in(const std::string& data_dir, ErrorCode code, std::string_view what) {
  return make_error(code, text("{}; repair the directory and restart, or give it up with `oncelog "
                               "retire-dir`",
                               what))
      .at(data_dir);
}

/// The changes that Kafka would not see.
bool differs_from_kafka(const SecurityFile& contents) {
  std::set<Acl> in_kafka;
  for (const auto& [id, acl] : contents.kafka_acls)
    in_kafka.insert(acl);
  return in_kafka != contents.acls || contents.kafka_credentials != contents.credentials;
}

}  // namespace

Result<std::vector<CatalogNote>> SecurityStorage::load(const SecuritySources& sources) {
  std::vector<CatalogNote> notes;
  online_ = sources.online;
  unusable_ = sources.offline;
  ONCELOG_TRY(read_copies(sources, notes));
  if (current_.empty()) ONCELOG_TRY(check_without_copy(sources));
  ONCELOG_TRY(import(sources, notes));
  if (current_.empty()) must_save_ = sources.is_enforced;
  if (!current_.empty() && !unusable_.empty()) {
    notes.push_back({"security_read_only", unusable_.front(),
                     text("using the ACLs and SCRAM credentials in {}; they cannot be changed "
                          "until this directory is repaired or retired",
                          current_.front())});
  }
  return notes;
}

Status SecurityStorage::read_copies(const SecuritySources& sources,
                                    std::vector<CatalogNote>& notes) {
  std::vector<SecurityCopy> copies;
  Status unreadable;
  for (const std::string& data_dir : sources.online) {
    Result<std::optional<SecurityFile>> copy = load_security_file(files_, data_dir);
    if (!copy.ok()) {
      if (copy.error().code != ErrorCode::kIo) return copy.error();
      notes.push_back({"security_unreadable", data_dir, to_string(copy.error())});
      unusable_.push_back(data_dir);
      unreadable = copy.status();
    } else if (std::optional<SecurityFile>& contents = *copy) {
      copies.push_back({data_dir, std::move(*contents)});
    }
  }
  // A directory that has only become read-only may still have the newest copy.
  for (const std::string& data_dir : sources.offline) {
    Result<std::optional<SecurityFile>> copy = load_security_file(files_, data_dir);
    if (!copy.ok()) continue;
    if (std::optional<SecurityFile>& contents = *copy)
      copies.push_back({data_dir, std::move(*contents)});
  }
  if (copies.empty()) return unreadable;
  ONCELOG_TRY_ASSIGN(const SecurityCopy* const newest, newest_of(copies));
  contents_ = newest->contents;
  for (const SecurityCopy& copy : copies) {
    if (copy.contents == contents_) current_.push_back(copy.data_dir);
  }
  return {};
}

Status SecurityStorage::check_without_copy(const SecuritySources& sources) const {
  for (const std::string& data_dir : sources.online) {
    if (has_security_marker(files_, data_dir)) return lost_security_file(data_dir);
  }
  if (!sources.is_enforced || sources.offline.empty()) return {};
  return unavailable_in(sources.offline.front(), ErrorCode::kNotFound,
                        "this offline directory may have the only copy of the ACLs and SCRAM "
                        "credentials");
}

/// Applies what changed in Kafka since its log was last read, and keeps what changed only here.
Status SecurityStorage::import(const SecuritySources& sources, std::vector<CatalogNote>& notes) {
  const ClusterMetadata* const kafka = sources.kafka;
  if (kafka == nullptr && !sources.offline.empty()) {
    if (!contents_.has_metadata_log || !sources.is_enforced) return {};
    return unavailable_in(sources.offline.front(), ErrorCode::kNotFound,
                          "this offline directory may have Kafka's metadata log, with newer ACLs "
                          "and SCRAM credentials");
  }
  must_save_ = std::exchange(contents_.has_metadata_log, kafka != nullptr) != (kafka != nullptr);
  if (kafka == nullptr) return {};
  if (!kafka->skipped_security_record.empty()) {
    if (!sources.is_enforced) return {};
    return make_error(ErrorCode::kUnsupportedFormat,
                      text("Kafka's metadata log has an unsupported version of {}; install a newer "
                           "oncelog",
                           kafka->skipped_security_record));
  }
  const SecurityChange change = security_difference(
      contents_.kafka_acls, kafka->acls, contents_.kafka_credentials, kafka->scram_credentials);
  contents_.apply(change);
  contents_.kafka_acls = kafka->acls;
  contents_.kafka_credentials = kafka->scram_credentials;
  must_save_ = must_save_ || !change.empty();
  if (differs_from_kafka(contents_))
    notes.push_back({"security_differs", "broker", kSecurityDiffers});
  return {};
}

Status SecurityStorage::repair() {
  if (must_save_ && unusable_.empty()) return commit({});
  // Copying the newest file starts no new history, so it is safe without the other directories.
  if (must_save_ || current_.empty()) return {};
  const std::string encoded = encode_security_file(contents_);
  for (const std::string& data_dir : online_) {
    if (std::ranges::count(unusable_, data_dir) > 0) continue;
    // A killed process may have replaced the file without syncing the directory.
    const bool is_complete =
        std::ranges::count(current_, data_dir) > 0 && has_security_marker(files_, data_dir);
    ONCELOG_TRY(is_complete ? files_.sync_directory(data_dir)
                            : save_security_file(files_, data_dir, encoded));
  }
  return {};
}

Status SecurityStorage::commit(const SecurityChange& change,
                               const std::vector<std::string>& offline) {
  if (change.empty() && is_saved_) return {};
  if (!offline.empty() || !unusable_.empty()) {
    return unavailable_in(offline.empty() ? unusable_.front() : offline.front(), ErrorCode::kIo,
                          "ACLs and SCRAM credentials cannot be changed while a data directory is "
                          "offline");
  }
  SecurityFile next = contents_;
  next.apply(change);
  Status written = write(next);
  if (written.ok()) {
    contents_ = std::move(next);
  } else {
    // Some copies may have the change already.
    contents_.history = std::move(next.history);
    if (!change.empty()) static_cast<void>(write(contents_));
  }
  return written;
}

Status SecurityStorage::write(SecurityFile& contents) {
  is_saved_ = false;
  count_write(contents.history, run_);
  const std::string encoded = encode_security_file(contents);
  for (const std::string& data_dir : online_)
    ONCELOG_TRY(save_security_file(files_, data_dir, encoded));
  is_saved_ = true;
  return {};
}

}  // namespace oncelog::tools
