// The C++ API for a program that embeds a store: logs, batches, clients and transactions.
//
//   Task                            Call                                 Header
//   In a job or application:
//     Open a directory and topics   Backend::open_at                     backend.h
//     Write, also in transactions   Producer::open, send, commit         producer.h
//     Read, and resume later        Consumer::subscribe, poll            consumer.h
//     Keep state                    Table::open, get, put                table.h (include it too)
//   In a broker:
//     Open the data directories     Store::open(broker_preset(dirs))     store.h, presets.h
//     Open or create a log          Store::open_log_with                 store.h
//     Append and read records       Log::append_record, Log::read        log.h, record_read.h
//     Append and fetch batches      Log::append, Log::fetch              log.h, record_batch.h
//     Change a setting              Log::configure                       log.h
//
// These calls change only the settings that you pass. A `LogOptions` argument replaces all stored
// settings, including the retention. Only its empty `user_data` keeps the stored value.
// docs/reference/library.md has the rules that span several calls.
//
// The following headers need no Store, and you include them yourself. Their calls take a path and a
// FileSystem, which is `files()` of the Io that `make_system_io` returns. For many partitions, wrap
// that in `with_journal_cache` from journal_view.h, or each call scans the journal again.
//
//   Task                                                  Header
//   Check and repair batches and derived files            verify.h, repair.h
//   List and accept lost records                          recorded_loss.h
//   Read records and producer state                       inspect.h
//   Read transaction state, find hanging transactions     transaction_log.h
//   Decode raw batches, indexes and snapshots             partition_files.h
//   Decode the records of the internal topics             internal_topics.h
//   Copy a partition, or back up a data directory         partition_copy.h
//   Replace a closed log's segment from another replica   segment_repair.h
//   Find and resolve replicas that contradict a bucket    bucket_history.h
//   Keep a clone of a node from changing the bucket       bucket_ownership.h
//   Read which settings were explicitly set               log_settings.h
//   Replace a small checksummed text file atomically      state_file.h
//
// stall_detector.h measures the iterations of your event loop, and sim.h has the simulator.
//
// STABILITY  stable
#pragma once

// IWYU pragma: begin_exports
#include "oncelog/backend.h"
#include "oncelog/consumer.h"
#include "oncelog/log.h"
#include "oncelog/offset_store.h"
#include "oncelog/presets.h"
#include "oncelog/producer.h"
#include "oncelog/read_only_store.h"
#include "oncelog/record_batch.h"
#include "oncelog/record_read.h"
#include "oncelog/response_error.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"
#include "oncelog/version.h"
// IWYU pragma: end_exports
