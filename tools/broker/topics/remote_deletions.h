// Deletes the objects of deleted topics from the bucket.
//
// INVARIANTS
//   Objects are deleted only for a log that a note names, and a note is written only for a deletion
//   that is committed. Nothing is inferred from a missing log or topic.
//   A note is durable before its logs are deleted, unless the disk is full, and is removed only
//   after their objects, or if another log owns those.
// FORMAT  The state file `oncelog.remote-deletion.HASH` in every online data directory, with
// a line "TOPIC-PARTITION TOPIC_ID LEADER_EPOCH HAS_MANIFEST" for each log.
// Release 0.1.4 wrote only the first two words.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/remote.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/net/scoped_timer.h"

namespace oncelog::tools::broker {

struct DeletedRemoteLog {
  TopicPartition name;
  std::string topic_id;
  RemoteOwner owner = {.epoch = 0};
};

/// Those of the store's logs `names` that may have objects, whether or not they are open. Blocks.
std::vector<DeletedRemoteLog> find_tiered_logs(Store& store, FileSystem& files,
                                               const std::vector<TopicPartition>& names);

/// `Store::delete_logs`, after noting that `remote` must be deleted from the bucket. `remote` has
/// only logs of deleted topics. Without a note every outcome is an error, and the logs are deleted
/// only if the disk is full. Blocks.
std::vector<Status> note_and_delete_logs(Store& store, FileSystem& files,
                                         const std::vector<DeletedRemoteLog>& remote,
                                         const std::vector<TopicPartition>& names);

/// The logs that a note names. Blocks. Errors: kDamaged, and those of the file system.
Result<std::vector<DeletedRemoteLog>> load_deletion_note(FileSystem& files,
                                                         const std::string& path);

/// Periodically carries out the notes, also those of earlier processes.
///
/// THREADS  the loop's.
class RemoteDeletions {
 public:
  /// `store` has a bucket.
  RemoteDeletions(Loop& loop, std::shared_ptr<Store> store, std::shared_ptr<Io> io,
                  std::int64_t interval_ms);

 private:
  struct Note {
    std::vector<std::string> paths;
    std::vector<DeletedRemoteLog> logs;  // that the pass has yet to delete
    bool is_complete = true;             // no log was skipped or has failed
  };

  static std::vector<Note> load_notes(const Store& store, FileSystem& files);
  void start_pass();
  void delete_next();
  void on_deleted(const Status& deleted);
  void remove_note();

  Loop& loop_;
  const std::shared_ptr<Store> store_;
  const std::shared_ptr<Io> io_;
  const std::int64_t interval_ms_;
  std::vector<Note> notes_;    // of the running pass, which works from the back
  bool has_reported_ = false;  // a failure in this pass
  ScopedTimer timer_;
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
