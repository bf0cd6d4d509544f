// C API: stores, and the logs and data directories in them.
// oncelog/c.h includes this file and gives the rules that all functions follow.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include "oncelog/c/batch.h"
#include "oncelog/c/config.h"

#ifdef __cplusplus
extern "C" {
#endif

/// A set of data directories. Thread-safe.
typedef struct oncelog_store oncelog_store;
/// The log of one partition. Thread-safe.
typedef struct oncelog_log oncelog_log;

/// Kinds of events, described in oncelog::StoreEvent. Later releases can add kinds.
enum {
  ONCELOG_EVENT_RECOVERED = 0,
  ONCELOG_EVENT_ROLLED = 1,
  ONCELOG_EVENT_CUT = 2,
  ONCELOG_EVENT_DAMAGED = 3,
  ONCELOG_EVENT_DISK_FULL = 4,
  ONCELOG_EVENT_FAILED = 5,
  ONCELOG_EVENT_SPACE_RETURNED = 6,
  ONCELOG_EVENT_DIRECTORY_FAILED = 7,
  ONCELOG_EVENT_MOVED = 8,
  ONCELOG_EVENT_SEGMENTS_DELETED = 9,
  ONCELOG_EVENT_JOURNAL_FAILED = 10,
  ONCELOG_EVENT_COMPACTED = 11,
  ONCELOG_EVENT_WARNING = 12,
};

/// Receives an event, with a logfmt line that describes it. `topic` is empty for a data directory.
typedef void (*oncelog_listener)(void* context, int32_t kind, const char* topic, int32_t partition,
                                 const char* line);
/// Receives the name of a log on the calling thread. It can call any function.
typedef void (*oncelog_log_visitor)(void* context, const char* topic, int32_t partition);

/// Receives the outcome for one log of several. `error` is NULL on success.
typedef void (*oncelog_outcome_visitor)(void* context, const char* topic, int32_t partition,
                                        const oncelog_error* error);

/// A log to create.
typedef struct oncelog_new_log {
  size_t struct_size;
  oncelog_partition name;
  const oncelog_config* config;  ///< optional
  const char* topic_id;          ///< 22 characters of URL-safe base64; default: generated
} oncelog_new_log;

/// A log of a store, open or not.
typedef struct oncelog_log_summary {
  size_t struct_size;
  oncelog_partition name;
  const char* directory;
  int32_t open;
  int32_t failed;  ///< 1: open, but rejects writes until it is reopened
} oncelog_log_summary;

/// Receives a log's summary.
typedef void (*oncelog_log_summary_visitor)(void* context, const oncelog_log_summary* log);

/// States of a data directory; see oncelog::DataDirSummary.
enum {
  ONCELOG_DATA_DIR_USABLE = 0,
  ONCELOG_DATA_DIR_FULL = 1,
  ONCELOG_DATA_DIR_FAILED = 2,
};

/// A data directory of a store.
typedef struct oncelog_data_dir {
  size_t struct_size;
  const char* path;
  int64_t state;
  int64_t free_bytes;     ///< of its file system; -1: unknown
  int64_t reserve_bytes;  ///< current size of `oncelog.reserve`
} oncelog_data_dir;

/// Receives a data directory.
typedef void (*oncelog_data_dir_visitor)(void* context, const oncelog_data_dir* data_dir);

/// Flags of the metrics text.
enum {
  ONCELOG_METRICS_SUM_INTERNAL_TOPICS = 1,  ///< report each as one log with partition="all"
};

/// Locks the directories in the setting log.dirs, and opens no log. The optional `listener` is a
/// callback, and can run until the store's last handle is freed. Blocks. See oncelog::Store::open.
oncelog_error* oncelog_store_open(const oncelog_config* config, oncelog_listener listener,
                                  void* context, oncelog_store** store);
/// Recovers a log, or creates it unless must.exist=true. The log has its stored settings, changed
/// by the optional `config`, and stores the result. Blocks. See oncelog::Store::open_log.
oncelog_error* oncelog_store_open_log(oncelog_store* store, const char* topic, int32_t partition,
                                      const oncelog_config* config, oncelog_log** log);
/// Concurrently opens all logs that exist and are not open, with their stored settings changed by
/// the optional `config`. Get their handles from `oncelog_store_find_log`. A failure does not
/// affect the other logs: the optional `visit` receives every outcome, and the first error is
/// returned. Blocks. See oncelog::Store::open_logs.
oncelog_error* oncelog_store_open_logs(oncelog_store* store, const oncelog_config* config,
                                       oncelog_outcome_visitor visit, void* context);
/// Creates and opens logs, which share their flushes. Reports as `oncelog_store_open_logs` does.
/// Blocks. See oncelog::Store::create_logs.
oncelog_error* oncelog_store_create_logs(oncelog_store* store, const oncelog_new_log* logs,
                                         size_t count, oncelog_outcome_visitor visit,
                                         void* context);
/// Returns another handle to an open log. See oncelog::Store::find_log.
oncelog_error* oncelog_store_find_log(oncelog_store* store, const char* topic, int32_t partition,
                                      oncelog_log** log);
/// Visits the settings that a log would be opened with: its stored ones, or the defaults. Blocks.
/// See oncelog::Store::stored_options.
oncelog_error* oncelog_store_list_log_settings(oncelog_store* store, const char* topic,
                                               int32_t partition, oncelog_setting_visitor visit,
                                               void* context);
/// Visits all logs, open or not, in the order of their names.
oncelog_error* oncelog_store_list_logs(oncelog_store* store, oncelog_log_visitor visit,
                                       void* context);
/// The same, with the directory and state of each log. See oncelog::Store::logs.
oncelog_error* oncelog_store_describe_logs(oncelog_store* store, oncelog_log_summary_visitor visit,
                                           void* context);
/// Closes a log and deletes its directory. Blocks. See oncelog::Store::delete_log.
oncelog_error* oncelog_store_delete_log(oncelog_store* store, const char* topic, int32_t partition);
/// Deletes logs, which share their flushes. Reports as `oncelog_store_open_logs` does. Blocks. See
/// oncelog::Store::delete_logs.
oncelog_error* oncelog_store_delete_logs(oncelog_store* store, const oncelog_partition* names,
                                         size_t count, oncelog_outcome_visitor visit,
                                         void* context);
/// Moves an open log to another directory of log.dirs while it is in use. Blocks. See
/// oncelog::Store::move_log.
oncelog_error* oncelog_store_move_log(oncelog_store* store, const char* topic, int32_t partition,
                                      const char* data_dir);
/// Visits all data directories, including failed ones. See oncelog::Store::data_dirs.
oncelog_error* oncelog_store_list_data_dirs(oncelog_store* store, oncelog_data_dir_visitor visit,
                                            void* context);
/// Permanently gives up a missing data directory, whose logs then count as deleted. Blocks. See
/// oncelog::Store::retire_data_dir.
oncelog_error* oncelog_store_retire_data_dir(oncelog_store* store, const char* path);
/// Durably writes the offset checkpoint files. Blocks. See oncelog::Store::checkpoint.
oncelog_error* oncelog_store_checkpoint(oncelog_store* store);
/// Visits the warnings of `oncelog_store_open`. See oncelog::Store::notes.
oncelog_error* oncelog_store_list_notes(oncelog_store* store, oncelog_text_visitor visit,
                                        void* context);
/// Names the I/O backend, without a final NUL. See oncelog::Store::io_description.
oncelog_error* oncelog_store_io_description(oncelog_store* store, oncelog_buffer** text);
/// For driver=caller: a descriptor that is readable while `oncelog_store_poll` has work. Watch it
/// level-triggered. Do not read or close it. See oncelog::Store::native_handle.
oncelog_error* oncelog_store_fd(oncelog_store* store, int* fd);
/// For driver=caller: processes completions and runs callbacks. Waits up to `timeout_ns` for work,
/// or without a limit if it is -1. Fails with ONCELOG_ERR_BUSY while another poll is running. See
/// oncelog::Store::poll.
oncelog_error* oncelog_store_poll(oncelog_store* store, int64_t timeout_ns);
/// Returns Prometheus text without a final NUL. Blocks. See oncelog::Store::metrics_text.
oncelog_error* oncelog_store_metrics(oncelog_store* store, oncelog_buffer** text);
/// The same with flags.
oncelog_error* oncelog_store_metrics_with_flags(oncelog_store* store, uint32_t flags,
                                                oncelog_buffer** text);
/// Shuts down cleanly: completes pending calls, closes the logs and unlocks the directories. All
/// handles remain valid and must still be freed. Blocks. See oncelog::Store::close.
oncelog_error* oncelog_store_close(oncelog_store* store);
/// The store runs until all handles that came from it, such as logs and producers, are freed too.
/// Without `oncelog_store_close`, that is an unclean shutdown: pending callbacks can receive
/// ONCELOG_ERR_NOT_OPEN although their operation took effect. Freeing the last handle waits for all
/// callbacks, unless a callback does it.
void oncelog_store_free(oncelog_store* store);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
