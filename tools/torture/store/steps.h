// The steps of the store workload. Each makes public calls and keeps the model up to date.
#pragma once

#include <cstddef>
#include <memory>

#include "tools/torture/store/store_world.h"

namespace oncelog::torture::store_level {

// step_dispatch.cc
/// Performs a step, possibly under an injected fault.
void perform(StoreWorld& world, const Step& step);
/// Performs a step, and restarts the store if the step left it stopped or unusable.
void perform_and_recover(StoreWorld& world, const Step& step);

// log_steps.cc
void append_to(StoreWorld& world, std::size_t log, sim::Random& random);
void truncate_log(StoreWorld& world, std::size_t log, sim::Random& random);
void delete_records(StoreWorld& world, std::size_t log, sim::Random& random);
void compact_log(StoreWorld& world, std::size_t log, sim::Random& random);
void replicate_to(StoreWorld& world, std::size_t log, sim::Random& random);
void roll_log(StoreWorld& world, std::size_t log, sim::Random& random);
void set_log_options(StoreWorld& world, std::size_t log, sim::Random& random);
void maintain_log(StoreWorld& world, std::size_t log, sim::Random& random);
/// Changes the log, as another thread could, when a copy creates its first segment under `target`.
void interfere_with_copy(StoreWorld& world, std::size_t log, const std::string& target,
                         sim::Random& random, std::function<void()> afterwards);

// catalog_steps.cc
/// Compares a log that was just opened with the model, and makes it available to other steps.
void adopt_log(StoreWorld& world, std::size_t log, const std::shared_ptr<Log>& handle);
void open_or_create(StoreWorld& world, std::size_t log);
void close_log(StoreWorld& world, std::size_t log);
void create_logs(StoreWorld& world, sim::Random& random);
void delete_logs(StoreWorld& world, std::size_t log, sim::Random& random);
void reopen_log(StoreWorld& world, std::size_t log, sim::Random& random);
void move_log(StoreWorld& world, std::size_t log, sim::Random& random);

// transaction_steps.cc
void run_transaction(StoreWorld& world, sim::Random& random);
void end_transactions(StoreWorld& world, sim::Random& random);
/// Opens the offset store and the coordinator.
void open_coordinator(StoreWorld& world);
/// Ends every transaction that an earlier process left. False if that is not possible now.
bool resolve_transactions(StoreWorld& world);

// group_steps.cc
inline constexpr const char* kGroup = "group";
/// Adds a commit that is about to be made to the model.
GroupOffset submit_group_offset(StoreWorld& world, std::size_t index, TransactionId transaction);
void change_group(StoreWorld& world, sim::Random& random);
/// REQUIRES: no transaction is open.
void check_group(StoreWorld& world);

// backup_steps.cc
void back_up(StoreWorld& world, std::size_t log, sim::Random& random);
void restore_backup(StoreWorld& world, sim::Random& random);
void work_offline(StoreWorld& world, sim::Random& random);
void check_backups_unchanged(StoreWorld& world);
/// Opens a backup on a clone of the disk after a power loss, and compares it with its model.
void check_backup_opens(StoreWorld& world, const Backup& backup, sim::Random& random);

// reader_steps.cc
void read_concurrently(StoreWorld& world, sim::Random& random);

// directory_steps.cc
void change_directories(StoreWorld& world, sim::Random& random);
void begin_or_end_outage(StoreWorld& world, sim::Random& random);
/// REQUIRES: the store is stopped.
void end_outage(StoreWorld& world);
/// Removes the retired disk, so that its path becomes a new data directory.
void discard_retired_disk(StoreWorld& world);

// disk_steps.cc
/// Appends to all logs in turn, so that the journal grows, wraps and shares segment syncs.
void append_burst(StoreWorld& world, sim::Random& random);
/// Performs other steps while another program has taken most of the free space.
void fill_disk(StoreWorld& world, sim::Random& random);
/// Changes a log under a fault that lasts until the log or the store is closed, and reopens it.
void fail_through_close(StoreWorld& world, std::size_t log, sim::Random& random);
void link_partition(StoreWorld& world, std::size_t log, sim::Random& random);

// restart_steps.cc
/// Kills the process or simulates a power loss.
void crash(StoreWorld& world, sim::Random& random);
/// Returns whether the shutdown was clean.
bool close_store(StoreWorld& world);
/// Closes or crashes.
void stop_store(StoreWorld& world, sim::Random& random);
/// Opens the store and its logs in a new process, and compares them with the model.
void start_store(StoreWorld& world, sim::Random& random, bool resolves_transactions = true);

}  // namespace oncelog::torture::store_level
