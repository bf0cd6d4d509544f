// The steps and checks of the simulated store. Each makes public calls and keeps the model up to
// date. A function named `start_...` on a log does not block; `Node::drain` waits for its call.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log_settings.h"

#include "tools/torture/store/store_world.h"

namespace oncelog::torture::store_level {

using LogStep = void (*)(Node&, std::size_t, sim::Random&);

/// One call on a log. Its checks apply to the faults that are present before and after it.
class Operation {
 public:
  /// Waits for earlier calls, unless it is meant to overlap them.
  Operation(Node& node, std::size_t log, const std::string& name);

  Log& log() const { return *handle_; }
  const std::vector<FileFault>& faults() const { return before_; }
  /// The faults in segments that an operation over the whole log must have met.
  std::vector<FileFault> lasting_faults() const;
  bool was_truncated() const { return node_.session.notes[log_].truncations != truncations_; }
  /// As `Node::succeeded`. Corruption that makes the call fail must be reported.
  bool succeeded(std::string_view call, const Status& status) const;

 private:
  Node& node_;
  std::size_t log_;
  std::shared_ptr<Log> handle_;
  std::size_t truncations_ = 0;
  std::vector<FileFault> before_;
};

// backup_steps.cc
/// What a copy of the log made now must contain.
Incarnation copy_of(const Node& node, Incarnation log);
void back_up(Node& node, std::size_t log, sim::Random& random);
void forget_backups(Node& node, std::size_t log);
std::optional<Backup> find_backup(const Node& node, std::size_t log);
/// Restores the files of a log. REQUIRES: the store is stopped.
bool copy_back(Node& node, std::size_t log, const Backup& backup, sim::Random& random);
/// Deletes the files of a tiered log and stops the store. Its model then awaits the bucket.
bool discard_local_log(Node& node, std::size_t log);
void restore_backup(Node& node, sim::Random& random);
void work_offline(Node& node, sim::Random& random);
void check_backups_unchanged(Node& node);
/// Opens a backup on a clone of the disk after a power loss, and compares it with its model.
void check_backup_opens(Node& node, const Backup& backup, sim::Random& random);

// batch_steps.cc
/// Unique among all nodes.
RecordId next_record_id(Node& node);
void submit_batch(Node& node, std::size_t log, const BatchPtr& batch,
                  std::vector<ModelRecord> records);
void on_batch_stored(Node& node, std::size_t log, const Batch& batch,
                     const Result<AppendResult>& result);
void append_batches(Node& node, std::size_t log, sim::Random& random);
/// Appends a marker while the log's directory has no space and the data directory has.
void append_marker_over_quota(Node& node, std::size_t log, sim::Random& random);

// bucket_checks.cc
/// Hides the bucket's manifest for a while. No replica may delete an object meanwhile.
void lose_manifest(World& world, Node& replica, sim::Random& random);
/// Deletes the log on all replicas and in the bucket.
void delete_topic(World& world, Node& replica, sim::Random& random);
RemoteManifest manifest_of(const Node& node, std::size_t log);
/// The manifest only grows, and lists only objects that exist.
void check_bucket(World& world);
/// `call` must succeed. It is repeated if background work interrupts it.
void expect_completed(Node& node, std::size_t log, const std::string& name,
                      const std::function<Status()>& call);
void expect_synced(Node& node, std::size_t log);
void check_uploads(Node& node, std::size_t log);
void check_local_retention(Node& node, std::size_t log, sim::Random& random);
void check_replica_progress(World& world, sim::Random& random);

// catalog_steps.cc
/// Compares a log that was just opened with the model, and makes it available to other steps.
void adopt_log(Node& node, std::size_t log, const std::shared_ptr<Log>& handle);
void open_with_id(Node& node, std::size_t log, const std::string& topic_id);
void open_or_create(Node& node, std::size_t log);
void create_logs(Node& node, sim::Random& random);
void delete_logs(Node& node, std::size_t log, sim::Random& random);
void close_log(Node& node, std::size_t log);
void reopen_log(Node& node, std::size_t log, sim::Random& random);
void move_log(Node& node, std::size_t log, sim::Random& random);

// directory_steps.cc
void change_directories(Node& node, sim::Random& random);
void begin_or_end_outage(Node& node, sim::Random& random);
/// Removes the retired disk, so that its path becomes a new data directory.
void discard_retired_disk(Node& node);
/// REQUIRES: the store is stopped.
void end_outage(Node& node);

// disk_steps.cc
/// Appends to all logs in turn, so that the journal grows, wraps and shares segment syncs.
void append_burst(Node& node, sim::Random& random);
/// Fills enough frames, one at a time, for a disk with spare time to get early writes.
void append_steadily(Node& node, sim::Random& random);
/// Fails the sync of a truncation, and crashes. After a kill, only recovery can make it durable.
void drop_truncation(Node& node, std::size_t log, sim::Random& random);
/// Performs other steps while another program has taken most of the free space.
void fill_disk(Node& node, sim::Random& random);
/// Changes a log under a fault that lasts until the log or the store is closed, and reopens it.
void fail_through_close(Node& node, std::size_t log, sim::Random& random);
void link_partition(Node& node, std::size_t log, sim::Random& random);

// group_steps.cc
inline constexpr const char* kGroup = "group";
/// Adds a commit that is about to be made to the model.
GroupOffset submit_group_offset(Node& node, std::size_t index, TransactionId transaction);
void change_group(Node& node, sim::Random& random);
/// REQUIRES: no transaction is open.
void check_group(Node& node);

// log_steps.cc
void append_to(Node& node, std::size_t log, sim::Random& random);
void replicate_to(Node& node, std::size_t log, sim::Random& random);
void change_leader(Node& node, std::size_t log);
void start_append(Node& node, std::size_t log, const ModelRecord& record, bool restarts_on_error);

// maintenance_steps.cc
void roll_log(Node& node, std::size_t log, sim::Random& random);
void start_deletion(Node& node, std::size_t log, sim::Random& random);
void apply_retention(Node& node, std::size_t log, sim::Random& random);
void delete_records(Node& node, std::size_t log, sim::Random& random);
void compact_log(Node& node, std::size_t log, sim::Random& random);
void scrub_log(Node& node, std::size_t log, sim::Random& random);
void upload_log(Node& node, std::size_t log, sim::Random& random);
void start_options(Node& node, std::size_t log, const LogOptions& options);
void start_new_options(Node& node, std::size_t log, sim::Random& random);
void set_log_options(Node& node, std::size_t log, sim::Random& random);
void idle(Node& node, sim::Random& random);
void maintain_log(Node& node, std::size_t log, sim::Random& random);

// overlap_steps.cc
void overlap_operations(Node& node, std::size_t log, sim::Random& random);

// reader_steps.cc
void read_concurrently(Node& node, sim::Random& random);

// record_steps.cc
/// Pipelines calls of `append_record` and `append_records`, most with an expected offset.
void append_conditionally(Node& node, std::size_t log, sim::Random& random);
/// Makes an atomic append, sometimes concurrently with a second one or with a plain append.
void append_to_several(Node& node, sim::Random& random);

// restart_steps.cc
/// Kills the process or simulates a power loss.
void crash(Node& node, sim::Random& random);
/// Returns whether the shutdown was clean.
bool close_store(Node& node);
/// Closes or crashes.
void stop_store(Node& node, sim::Random& random);
/// Opens the store and its logs in a new process, and compares them with the model.
void start_store(Node& node, sim::Random& random, bool resolves_transactions = true);
void restart_store(Node& node, sim::Random& random);
/// Runs `tool` in a new process. Sometimes that crashes, and a second process runs it again.
/// REQUIRES: the store is stopped.
void run_tool(Node& node, sim::Random& random, const std::function<void(FileSystem&)>& tool);

// step_faults.cc
void arm_bucket_faults(World& world, sim::Random& random);
void arm_disk_fault(Node& node, std::string_view kind, bool is_frequent, sim::Random& random);

// step_table.cc
void enable_steps(StoreSwarm& swarm);
/// Gives some seeds of the subsets kTiered and kMixed a theme.
void draw_feature_focus(StoreSwarm& swarm);
/// Performs a step as a part of another, if the table allows that.
void perform_within(Node& node, const Step& step);
/// Restarts what has stopped, elects a leader if there is none, and checks the bucket.
void finish_step(World& world, sim::Random& random);
/// Performs a step, and restarts the store if the step left it stopped or unusable.
void perform_and_recover(World& world, const Step& step);

// store_run.cc
Node& add_node(World& world, sim::Random& random);

// store_backup_step.cc
void back_up_running_store(Node& node, sim::Random& random);

// job_steps.cc
/// Opens the table's changelog with its stored settings, if it exists.
std::vector<OpenOutcome> open_table_log(Node& node);
bool open_table(Node& node, Client& client);
bool change_table(Node& node, Client& client, sim::Random& random);
/// REQUIRES: the client has no transaction.
void check_table(Node& node, const Client& client);
void delete_consumed_input(Node& node, std::size_t log, sim::Random& random);

/// It names every setting, so that they stay in force if the library opens the log next.
inline SettingsOrigin origin_of_broker(LogOptions options) {
  options.user_data.clear();  // it belongs to the log, and has no origin
  return {.named = stored_config(options), .defaults = SettingsDefaults::kBroker};
}

// lost_directory_step.cc
/// Changes only a copy of the disk. REQUIRES: the store is not running.
void check_lost_directory(Node& node, std::size_t log, const std::string& directory);

// offline_command_step.cc
/// Changes only a copy of the disk. REQUIRES: the store is not running.
void check_offline_commands(Node& node);

// transaction_steps.cc
/// A transaction may fail in many ways once one of its partitions was closed or deleted.
bool transactional_call(Node& node, std::string_view call, const Status& status);
/// Opens the `Producer` and its table, and checks the table.
void restore_table(Node& node, sim::Random& random);
void run_transaction(Node& node, sim::Random& random);
/// Appends to the first log while the `Producer` holds a record for it, and then compacts and
/// reads.
void overtake_send(Node& node, sim::Random& random);
void end_transactions(Node& node, sim::Random& random);
/// REQUIRES: the store has just opened these logs, and has no coordinator yet.
void recover_transactions(Node& node, const std::vector<OpenOutcome>& opened);
/// Opens the offset store and the coordinator.
void open_coordinator(Node& node);
/// Ends every transaction that an earlier process left. False if that is not possible now.
bool resolve_transactions(Node& node);

// truncation_steps.cc
void start_truncation(Node& node, std::size_t log, sim::Random& random);
void truncate_log(Node& node, std::size_t log, sim::Random& random);

// corruption/checks.cc
/// Checks `Log::integrity` against the faults and events so far.
void check_alarms(Node& node);
/// Requires that `Log::integrity` fails, because `operation` has read corrupt bytes.
void expect_reported(Node& node, std::size_t log, const std::string& operation);
/// Reads an own log with read_committed. Only segments with a fault may be unreadable.
void check_committed_reads(Node& node, std::size_t log);
/// For a log that may be offline or read-only: any fetch may fail, but none returns wrong records.
void check_shown_records(Node& node, std::size_t log, const Log& handle);
/// Fetches the batch of a new fault as a file range, before anything else has read it.
void check_first_fetch(Node& node, std::size_t log, const FileFault& fault);
/// Fetches the corrupt batches as file ranges, before and after a check has found them.
void check_file_ranges(Node& node, std::size_t log);
/// `faults` were in readable batches throughout the scrub.
void check_scrub(Node& node, std::size_t log, const std::vector<FileFault>& faults,
                 const ScrubReport& report);
void read_committed(Node& node, std::size_t log, sim::Random& random);
/// Undoes the faults in a crash state. All logs must then be right and raise no alarm.
void check_without_faults(Node& node, sim::Random& random);

// corruption/corrupt_steps.cc
void corrupt_index(Node& node, std::size_t log, sim::Random& random);
/// Flips a bit in a segment. Makes no call of the store, so it can run at any I/O operation.
void flip_bit(Node& node, std::size_t log, sim::Random& random);
void corrupt_open_log(Node& node, std::size_t log, sim::Random& random);
/// Closes the store and corrupts up to two files of the log.
void corrupt_closed_log(Node& node, std::size_t log, sim::Random& random);
/// REQUIRES: the store was closed cleanly.
void corrupt_stopped_log(Node& node, std::size_t log, const std::string& directory,
                         sim::Random& random);
/// Undoes the faults of all logs. REQUIRES: the store is stopped.
void undo_faults(Node& node);
/// Stops the store, undoes all faults for good, and starts it again.
void end_corruption(Node& node, sim::Random& random);

// corruption/known_faults.cc
/// Whether the log has a fault that only a summary reveals, and no stored summary of it. A
/// crash leaves that for the newest batches, and during a truncation for all. Also true if a fault
/// `looks_like_torn_write`.
bool has_undetectable_fault(const Node& node, std::size_t log);
bool review_faults(Node& node, std::size_t log);
std::vector<FileFault> faults_in(const Node& node, std::size_t log, const std::string& directory);
/// Every directory of the log in the data directories, including the copies of a move.
std::vector<std::string> directories_of(const Node& node, std::size_t log);
std::vector<FileFault> present_faults(const Node& node, std::size_t log);
void truncate_faults(Node& node, std::size_t log, Offset end);
void undo_unpredictable_faults(Node& node);
/// A journal cannot be replayed into a corrupt segment, and the log records that as a loss.
void accept_journal_losses(Node& node);
bool is_refused_as_corrupt(Node& node, const OpenOutcome& outcome);
void count_combinations(Node& node, std::size_t log, const std::string& operation,
                        const std::vector<FileFault>& faults);

// corruption/offline_repair.cc
/// Closes the store, and repairs the log with or without a truncation.
void repair_offline(Node& node, std::size_t log, sim::Random& random);

// corruption/segment_replacement.cc
/// Stops the store, and replaces the log's corrupt segments with `SegmentRepair`.
void replace_segments(Node& node, std::size_t log, sim::Random& random);

// operators/bucket_operations.cc
/// Backs up a log whose local retention has raised its start, but has not removed the segments.
void back_up_in_deletion(Node& node, std::size_t log, sim::Random& random);
void return_from_backup(Node& node, std::size_t log, sim::Random& random);
/// Restores the log from the bucket on a new node, while the old one still runs.
void replace_running_node(Node& node, std::size_t log, sim::Random& random);
void toggle_tiering(Node& node, std::size_t log, sim::Random& random);
void lose_object(Node& node, std::size_t log, sim::Random& random);
void lose_segment(Node& node, std::size_t log, sim::Random& random);
void start_with_empty_bucket(Node& node, std::size_t log, sim::Random& random);

// operators/client_reads.cc
void consume_log(Node& node, std::size_t log, sim::Random& random);
/// Reads the whole log with `Log::read`, and then some ranges, counts and last records.
void read_selections(Node& node, std::size_t log, sim::Random& random);
void read_without_store(Node& node, std::size_t log, sim::Random& random);

// operators/clone_step.cc
void run_clone(Node& node, std::size_t log, sim::Random& random);

// operators/progress.cc
Result<AppendResult> append_and_wait(Node& node, std::size_t log, sim::Random& random);
/// Undoes corruption, ends outages, and restarts the store if it has met a fault.
void end_faults(Node& node, sim::Random& random);
/// Without faults, appends and backups complete, uploads catch up, and space is freed.
void check_progress(Node& node, sim::Random& random);
/// A quiet or a busy period.
void pass_hours(Node& node, sim::Random& random);

// replicas/elections.cc
bool is_in_sync(World& world, Node& replica);
/// An election is unclean unless the replica is in sync. The old leader may not notice it.
void elect(World& world, Node& replica, sim::Random& random);
/// Elects `replica`, and then the previous leader, which fails to save its epoch and yet uploads.
void fail_return_of_leader(World& world, Node& replica, sim::Random& random);
void ensure_leader(World& world, sim::Random& random);

// replicas/read_checks.cc
void check_page(World& world, Node& replica, const FetchRequest& request, const FetchPage& page);
void read_pages(World& world, Node& replica, Offset offset, int pages, sim::Random& random);
void check_offsets(World& world, Node& replica);
/// Compares the replica's producers, epochs, searches and some pages with its history.
void check_reads(World& world, Node& replica, sim::Random& random);

// replicas/replica_steps.cc
void sync_remote(World& world, Node& replica, sim::Random& random);
void delete_on_leader(World& world, Node& replica, sim::Random& random);
/// Changes the topic's settings on all replicas.
void configure(World& world, const LogOptions& options);
void draw_limits(LogOptions& options, sim::Random& random);
void reconfigure(World& world, Node& replica, sim::Random& random);
/// Takes the next step of turning tiering off, with `Log::set_tiering_consent`.
void advance_switch(World& world, Node& replica, sim::Random& random);
void produce(World& world, Node& replica, sim::Random& random);
void tier(World& world, Node& replica, sim::Random& random);
void take_over(World& world, Node& replica, sim::Random& random);
void read_remote(World& world, Node& replica, sim::Random& random);
void overlap_replicas(World& world, Node& replica, sim::Random& random);
/// Runs what is ready, without advancing the clock.
void finish_background_work(Node& replica);
void lose_manifest_copy(World& world, Node& replica, sim::Random& random);
/// Starts from a backup, if there is one, or else from nothing.
void lose_disk(World& world, Node& replica, sim::Random& random);

// replicas/replication.cc
void raise_high_watermark(World& world, Node& replica, sim::Random& random);
/// Truncates the replica to the leader's log, and copies the leader's batches.
void follow(World& world, Node& replica, sim::Random& random);
/// Deletes the follower's committed records below the leader's log start offset.
void adopt_log_start(Node& replica, Offset leader_start);
void truncate_follower(World& world, Node& replica, sim::Random& random);
/// Adds the leader's records below `end` to the replica's model, as not yet stored.
void extend_history(Node& replica, Offset end);
/// Compares the replica with its history after a restart from the bucket has decided its end.
void adopt_log_end(World& world, Node& replica);

}  // namespace oncelog::torture::store_level
