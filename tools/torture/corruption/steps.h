// The steps and checks of the corruption workload. Unless noted, they need a running store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/torture/corruption/world.h"

namespace oncelog::torture::corruption {

// log_writes.cc
void append_batches(World& world, std::size_t log, sim::Random& random);
/// After a restart or truncation: starts a leader epoch and aborts all open transactions.
void resume_writes(World& world, std::size_t log);
/// Appends a marker while the log's directory has no space and the data directory has.
void append_marker_over_quota(World& world, std::size_t log);

// internal_writes.cc
/// Returns false if a corrupt internal topic was refused.
bool open_coordinators(World& world);
void write_internal_topics(World& world, sim::Random& random);
void check_coordinators(World& world);

// operations.cc
enum class Maintenance : std::uint8_t { kCompact, kRetention, kTruncate, kMove, kBackup, kScrub };
std::string_view to_string(Maintenance operation);
void count_combinations(World& world, std::size_t log, const std::string& operation,
                        const std::vector<FileFault>& faults);
Maintenance draw_maintenance(const World& world, std::size_t log, sim::Random& random);
void run_maintenance(World& world, std::size_t log, Maintenance operation, sim::Random& random);
/// Starts an operation, an append or a corruption while another operation is running.
void run_overlapping(World& world, std::size_t log, sim::Random& random);
/// Waits for the calls of a step, and brings the models up to date with its truncations.
void finish_operations(World& world);

// corrupt_steps.cc
/// Flips a bit in a segment. Makes no call of the store, so it can run at any I/O operation.
void flip_bit(World& world, std::size_t log, sim::Random& random);
void corrupt_open_log(World& world, std::size_t log, sim::Random& random);
/// Closes the store and corrupts up to two files of the log.
void corrupt_closed_log(World& world, std::size_t log, sim::Random& random);
/// REQUIRES: the store was closed cleanly.
void corrupt_stopped_log(World& world, std::size_t log, const std::string& directory,
                         sim::Random& random);
/// Undoes the faults of all logs. REQUIRES: the store is stopped.
void undo_faults(World& world);

// restart.cc
void crash(World& world, sim::Random& random);
/// Returns whether the shutdown was clean.
bool close_store(World& world);
/// Closes or crashes it.
void stop_store(World& world, sim::Random& random);
/// Runs `tool` in a new process. Sometimes that crashes, and a second process runs it again.
/// REQUIRES: the store is stopped.
void run_tool(World& world, sim::Random& random, const std::function<void(FileSystem&)>& tool);
/// Opens the store and its logs. If corruption prevents that, undoes it and starts again.
void start_store(World& world, sim::Random& random);
/// Adopts the end of a log in its model and its faults.
void adopt_log_end(World& world, std::size_t log, Offset end);
/// Whether the log has a fault that only a summary reveals, and no stored summary of it. A
/// crash leaves that for the newest batches, and during a truncation for all.
bool has_undetectable_fault(const World& world, std::size_t log);

// offline_repair.cc
/// Closes the store, and repairs the log with or without a truncation.
void repair_offline(World& world, std::size_t log, sim::Random& random);

// segment_replacement.cc
/// Stops the store, and replaces the log's corrupt segments with `SegmentRepair`.
void replace_segments(World& world, std::size_t log, sim::Random& random);

// checks.cc
/// Checks `Log::integrity` against the faults and events so far.
void check_alarms(World& world);
/// Requires that `Log::integrity` fails, because `operation` has read corrupt bytes.
void expect_reported(World& world, std::size_t log, const std::string& operation);
/// Reads the log with read_committed. Only segments with a fault may be unreadable.
void check_reads(World& world, std::size_t log);
/// For a log that may be offline or read-only: any fetch may fail, but none returns wrong records.
void check_shown_records(World& world, std::size_t log);
/// Fetches the batch of a new fault as a file range, before anything else has read it.
void check_first_fetch(World& world, std::size_t log, const FileFault& fault);
/// Fetches the corrupt batches as file ranges, before and after a check has found them.
void check_file_ranges(World& world, std::size_t log);
/// `faults` were in readable batches throughout the scrub.
void check_scrub(World& world, std::size_t log, const std::vector<FileFault>& faults,
                 const ScrubReport& report);
/// Crashes a clone of the disk and undoes its faults. All logs must then be right and raise no
/// alarm.
void check_crash_state(World& world, sim::Random& random);
/// The same for the backup of one log, which ends at `end`.
void check_backup(World& world, std::size_t log, const std::string& data_dir, Offset end,
                  sim::Random& random);

}  // namespace oncelog::torture::corruption
