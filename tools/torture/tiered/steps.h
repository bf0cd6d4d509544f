// The operations and checks of the tiered workload. Each does nothing on a replica that is not
// usable, and leaves one whose call has failed to `recover`.
#pragma once

#include <algorithm>
#include <cstdint>

#include "storage/sim/random.h"
#include "tools/torture/tiered/world.h"

namespace oncelog::torture::tiered {

/// From `first` to `last`, inclusive.
inline Offset draw_offset(Offset first, Offset last, sim::Random& random) {
  const Offset span = std::max<Offset>(last - first, 0);
  return first + static_cast<Offset>(random.below(static_cast<std::uint64_t>(span) + 1));
}

// ---- processes.cc
/// Restarts the replica's process if it is stopped or unusable.
void recover(World& world, Replica& replica, sim::Random& random);
/// Returns whether the log is open again. Unlike `reopen`, it leaves the history unchanged.
bool restart_process(World& world, Replica& replica, sim::Random& random);
void reopen(World& world, Replica& replica, sim::Random& random);
/// Shortens the history to the log, whose end a crash or a restart from the bucket has decided.
void adopt_log_end(World& world, Replica& replica);
/// Runs what is ready, without advancing the clock.
void finish_background_work(Replica& replica);
void lose_manifest_copy(World& world, Replica& replica, sim::Random& random);
/// Starts from a backup, if there is one, or else from nothing.
void lose_disk(World& world, Replica& replica, sim::Random& random);
void back_up(World& world, Replica& replica, sim::Random& random);
void move_log(World& world, Replica& replica, sim::Random& random);

// ---- replication.cc
void append_batches(World& world, Replica& replica, sim::Random& random);
void raise_high_watermark(World& world, Replica& replica, sim::Random& random);
/// Truncates the replica to the leader's log, and copies the leader's batches.
void follow(World& world, Replica& replica, sim::Random& random);
void truncate_follower(World& world, Replica& replica, sim::Random& random);

// ---- elections.cc
bool is_in_sync(const World& world, const Replica& replica);
/// An election is unclean unless the replica is in sync. The old leader may not notice it.
void elect(World& world, Replica& replica, sim::Random& random);

// ---- operations.cc
void sync_remote(World& world, Replica& replica, sim::Random& random);
void apply_retention(World& world, Replica& replica, sim::Random& random);
void roll(World& world, Replica& replica, sim::Random& random);
void delete_records(World& world, Replica& replica, sim::Random& random);
/// Changes the topic's settings on all replicas.
void configure(World& world, const LogOptions& options);
void draw_limits(LogOptions& options, sim::Random& random);
void reconfigure(World& world, Replica& replica, sim::Random& random);
void idle(World& world, Replica& replica, sim::Random& random);

// ---- bucket_checks.cc
/// The manifest only grows, and lists only objects that exist.
void check_bucket(World& world);
/// Hides the bucket's manifest for a while. No replica may delete an object meanwhile.
void lose_manifest(World& world, Replica& replica, sim::Random& random);
/// Without faults, uploads and local retention catch up, and unlisted objects are deleted.
void check_progress(World& world, Replica& replica, sim::Random& random);
/// Deletes the log on all replicas and in the bucket.
void delete_topic(World& world, sim::Random& random);

// ---- read_checks.cc
void check_page(World& world, const Replica& replica, const FetchRequest& request,
                const FetchPage& page);
void read_pages(World& world, Replica& replica, Offset offset, int pages, sim::Random& random);
void check_offsets(World& world, Replica& replica);
void check_reads(World& world, Replica& replica, sim::Random& random);

}  // namespace oncelog::torture::tiered
