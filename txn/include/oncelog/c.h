// The C API, in liboncelog_c.so.1 (pkg-config: oncelog-c). C99. See docs/c-api.md.
//
// ERRORS  A fallible function returns NULL on success, or an error that the caller frees. After an
// error, a handle output is NULL and other outputs are unchanged. Every such function can return
// ONCELOG_ERR_INVALID_ARGUMENT and ONCELOG_ERR_NO_MEMORY; its other errors are those of the C++
// function that its comment names. Pointers must not be NULL unless they are called optional.
//
// OWNERSHIP  The caller owns each handle that it receives, and passes it to the matching `_free`
// function, which accepts NULL. Handles can be freed in any order, but not while a call uses them.
// Inputs are copied or used only during the call, unless a function says otherwise.
//
// STRUCTS  Zero a struct that starts with `struct_size`, and set that field to its `sizeof`, for
// inputs and outputs alike. Zero selects the default of every other field.
//
// CALLBACKS  If an `_async` function returns NULL, its callback runs exactly once, possibly before
// the function returns on another thread. Otherwise it never runs. Callbacks run on the store's
// threads or, with driver=caller, inside `oncelog_store_poll` and the `_close` and `_free`
// functions. Their arguments are borrowed until they return. They must not throw, unwind or
// longjmp. Functions that block fail inside a callback. `context` is passed through; it can be
// NULL.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// The library's version, such as "0.1.1". The string is static.
const char* oncelog_version(void);

/// Borrowed bytes. As a key or value, NULL `data` with size 0 is null, which differs from empty.
typedef struct oncelog_bytes {
  const void* data;
  size_t size;
} oncelog_bytes;

/// @defgroup c_errors C API: errors
/// @{

/// Error codes, described in oncelog::ErrorCode. Later releases can add codes.
enum {
  ONCELOG_ERR_INTERNAL = -2,   ///< an unexpected C++ exception
  ONCELOG_ERR_NO_MEMORY = -1,  ///< an allocation failed; see docs/c-api.md#errors
  ONCELOG_OK = 0,
  ONCELOG_ERR_IO = 1,
  ONCELOG_ERR_DISK_FULL = 2,
  ONCELOG_ERR_DAMAGED = 3,
  ONCELOG_ERR_CORRUPT_BATCH = 4,
  ONCELOG_ERR_INVALID_RECORD = 5,
  ONCELOG_ERR_INVALID_TIMESTAMP = 6,
  ONCELOG_ERR_MESSAGE_TOO_LARGE = 7,
  ONCELOG_ERR_RECORD_LIST_TOO_LARGE = 8,
  ONCELOG_ERR_UNSUPPORTED_FORMAT = 9,
  ONCELOG_ERR_UNSUPPORTED_COMPRESSION = 10,
  ONCELOG_ERR_OUT_OF_ORDER_SEQUENCE = 11,
  ONCELOG_ERR_INVALID_PRODUCER_EPOCH = 12,
  ONCELOG_ERR_INVALID_TXN_STATE = 13,
  ONCELOG_ERR_COORDINATOR_FENCED = 14,
  ONCELOG_ERR_OFFSET_OUT_OF_RANGE = 15,
  ONCELOG_ERR_OFFSETS_OUT_OF_ORDER = 16,
  ONCELOG_ERR_OFFSET_GAP = 17,
  ONCELOG_ERR_FENCED_LEADER_EPOCH = 18,
  ONCELOG_ERR_UNKNOWN_LEADER_EPOCH = 19,
  ONCELOG_ERR_POLICY_VIOLATION = 20,
  ONCELOG_ERR_LOCKED = 21,
  ONCELOG_ERR_BUSY = 22,
  ONCELOG_ERR_NOT_OPEN = 23,
  ONCELOG_ERR_NOT_FOUND = 24,
  ONCELOG_ERR_ALREADY_EXISTS = 25,
  ONCELOG_ERR_INVALID_ARGUMENT = 26,
  ONCELOG_ERR_UNSUPPORTED = 27,
  ONCELOG_ERR_PRODUCER_FENCED = 28,
  ONCELOG_ERR_INVALID_PRODUCER_ID_MAPPING = 29,
  ONCELOG_ERR_CONCURRENT_TRANSACTIONS = 30,
  ONCELOG_ERR_TRANSACTION_ABORTABLE = 31,
  ONCELOG_ERR_INVALID_TRANSACTION_TIMEOUT = 32,
  ONCELOG_ERR_TRANSACTIONAL_ID_NOT_FOUND = 33,
  ONCELOG_ERR_COORDINATOR_LOADING = 34,
  ONCELOG_ERR_COORDINATOR_NOT_AVAILABLE = 35,
  ONCELOG_ERR_NOT_COORDINATOR = 36,
  ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT = 37,
  ONCELOG_ERR_OFFSET_METADATA_TOO_LARGE = 38,
};

/// The cause of a failure. Immutable. The accessors accept NULL, which stands for success, and
/// their strings are valid as long as the error.
typedef struct oncelog_error oncelog_error;

/// One of the error codes.
int32_t oncelog_error_code(const oncelog_error* error);
/// The closest error code of the Kafka protocol.
int32_t oncelog_error_kafka_code(const oncelog_error* error);
/// One line with the cause and any path, position, offset and errno. Never NULL.
const char* oncelog_error_message(const oncelog_error* error);
/// The errno of a failed system call, or 0.
int32_t oncelog_error_errno(const oncelog_error* error);
/// The record offset, or -1. With ONCELOG_ERR_OFFSET_GAP, the next available offset.
int64_t oncelog_error_offset(const oncelog_error* error);
void oncelog_error_free(oncelog_error* error);

/// Reports a completion. `error` is NULL on success.
typedef void (*oncelog_status_callback)(void* context, const oncelog_error* error);
/// Reports an offset or a guard. With an error, `value` is -1.
typedef void (*oncelog_value_callback)(void* context, const oncelog_error* error, int64_t value);

/// @}
/// @defgroup c_config C API: configuration
/// @{

/// Settings by name; see docs/c-api.md#configuration. The function that receives a configuration
/// rejects unknown names and invalid values. Threads can share it while none modifies it.
typedef struct oncelog_config oncelog_config;

oncelog_error* oncelog_config_new(oncelog_config** config);
/// Adds or replaces a setting.
oncelog_error* oncelog_config_set(oncelog_config* config, const char* name, const char* value);
void oncelog_config_free(oncelog_config* config);

/// @}
/// @defgroup c_batches C API: buffers, batches and records
/// Use each handle of this group from one thread at a time.
/// @{

/// Owned bytes, at most 2^31-1.
typedef struct oncelog_buffer oncelog_buffer;

/// Copies bytes, such as the batch of a Produce request. `data` is optional if `size` is 0.
oncelog_error* oncelog_buffer_copy(const void* data, size_t size, oncelog_buffer** buffer);
/// Wraps writable memory without a copy; an append modifies its batch headers. After success,
/// `release(context)` runs exactly once, on any thread, possibly after the append has completed.
/// `release` must not call this library. After an error, the caller still owns the memory.
oncelog_error* oncelog_buffer_adopt(void* data, size_t size, void (*release)(void* context),
                                    void* context, oncelog_buffer** buffer);
/// The content, valid until the buffer is freed or appended.
oncelog_error* oncelog_buffer_bytes(const oncelog_buffer* buffer, oncelog_bytes* bytes);
void oncelog_buffer_free(oncelog_buffer* buffer);

/// A record header. Only the value can be null.
typedef struct oncelog_header {
  oncelog_bytes key;
  oncelog_bytes value;
} oncelog_header;

/// A record to write, or one that was read.
typedef struct oncelog_record {
  size_t struct_size;
  int64_t offset;        ///< ignored when writing
  int64_t timestamp_ms;  ///< -1: none. When writing, 0 selects the current time
  oncelog_bytes key;
  oncelog_bytes value;
  const oncelog_header* headers;
  size_t header_count;
} oncelog_record;

/// Compression codecs.
enum {
  ONCELOG_CODEC_NONE = 0,
  ONCELOG_CODEC_GZIP = 1,
  ONCELOG_CODEC_SNAPPY = 2,
  ONCELOG_CODEC_LZ4 = 3,
  ONCELOG_CODEC_ZSTD = 4,
};

/// Flags of a batch. A builder accepts the first two.
enum {
  ONCELOG_BATCH_IDEMPOTENT = 1,     ///< it has a producer id, epoch and sequence
  ONCELOG_BATCH_TRANSACTIONAL = 2,  ///< implies ONCELOG_BATCH_IDEMPOTENT
  ONCELOG_BATCH_CONTROL = 4,
  ONCELOG_BATCH_LOG_APPEND_TIME = 8,
};

/// Options of a builder. Without a flag, the producer id, epoch and sequence must be 0.
typedef struct oncelog_batch_options {
  size_t struct_size;
  uint32_t flags;
  int32_t codec;
  int64_t producer_id;
  int32_t producer_epoch;  ///< 0..32767
  int32_t base_sequence;
  int64_t compression_level;  ///< 0: the codec's default; clamped to the codec's range
} oncelog_batch_options;

/// Encodes records as batches.
typedef struct oncelog_builder oncelog_builder;

/// `options` is optional.
oncelog_error* oncelog_builder_new(const oncelog_batch_options* options, oncelog_builder** builder);
/// Copies a record into the batch. Fails with ONCELOG_ERR_MESSAGE_TOO_LARGE beyond 1 GiB per batch.
/// After ONCELOG_ERR_NO_MEMORY, free the builder.
oncelog_error* oncelog_builder_add(oncelog_builder* builder, const oncelog_record* record);
/// Returns the batch, which needs at least one record. The builder starts a new batch at the
/// producer's next sequence.
oncelog_error* oncelog_builder_finish(oncelog_builder* builder, oncelog_buffer** buffer);
void oncelog_builder_free(oncelog_builder* builder);

/// The header of a batch. Absent values are -1.
typedef struct oncelog_batch {
  size_t struct_size;
  oncelog_bytes bytes;  ///< the whole encoded batch
  int64_t base_offset;
  int64_t last_offset;
  int64_t max_timestamp_ms;
  int64_t producer_id;
  int32_t producer_epoch;
  int32_t base_sequence;
  int32_t leader_epoch;
  int32_t record_count;
  int32_t codec;
  uint32_t flags;
} oncelog_batch;

/// Decodes the header of the first batch in `data` without checking its CRC. `batch->bytes` points
/// into `data`, and the next batch follows it. See oncelog::RecordBatchView::parse.
oncelog_error* oncelog_batch_parse(const void* data, size_t size, oncelog_batch* batch);

/// Iterates over all records of one batch, including control records and aborted ones.
typedef struct oncelog_reader oncelog_reader;

/// Copies the first batch in `data` and checks its CRC. See oncelog::RecordReader.
oncelog_error* oncelog_reader_new(const void* data, size_t size, oncelog_reader** reader);
/// Sets `*found` to 1 and fills `record`, or to 0 at the end. The record's pointers are valid until
/// the next call on the reader.
oncelog_error* oncelog_reader_next(oncelog_reader* reader, oncelog_record* record, int32_t* found);
void oncelog_reader_free(oncelog_reader* reader);

/// @}
/// @defgroup c_store C API: stores
/// @{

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
};

/// Receives an event, with a logfmt line that describes it. `topic` is empty for a data directory.
typedef void (*oncelog_listener)(void* context, int32_t kind, const char* topic, int32_t partition,
                                 const char* line);
/// Receives the name of a log on the calling thread. It can call any function.
typedef void (*oncelog_log_visitor)(void* context, const char* topic, int32_t partition);

/// Locks the directories in the setting log.dirs, and opens no log. The optional `listener` is a
/// callback, and can run until the store's last handle is freed. Blocks. See oncelog::Store::open.
oncelog_error* oncelog_store_open(const oncelog_config* config, oncelog_listener listener,
                                  void* context, oncelog_store** store);
/// Recovers or creates a log. `config` is optional. Blocks. See oncelog::Store::open_log.
oncelog_error* oncelog_store_open_log(oncelog_store* store, const char* topic, int32_t partition,
                                      const oncelog_config* config, oncelog_log** log);
/// Returns another handle to an open log. See oncelog::Store::find_log.
oncelog_error* oncelog_store_find_log(oncelog_store* store, const char* topic, int32_t partition,
                                      oncelog_log** log);
/// Visits all logs, open or not, in the order of their names.
oncelog_error* oncelog_store_list_logs(oncelog_store* store, oncelog_log_visitor visit,
                                       void* context);
/// Closes a log and deletes its directory. Blocks. See oncelog::Store::delete_log.
oncelog_error* oncelog_store_delete_log(oncelog_store* store, const char* topic, int32_t partition);
/// For driver=caller: a descriptor that is readable while `oncelog_store_poll` has work. Watch it
/// level-triggered. Do not read or close it.
oncelog_error* oncelog_store_fd(oncelog_store* store, int* fd);
/// For driver=caller: processes completions and runs callbacks. Waits up to `timeout_ns` for work,
/// or without a limit if it is -1. Fails with ONCELOG_ERR_BUSY while another poll is running.
oncelog_error* oncelog_store_poll(oncelog_store* store, int64_t timeout_ns);
/// Returns Prometheus text without a final NUL. Blocks. See oncelog::Store::metrics_text.
oncelog_error* oncelog_store_metrics(oncelog_store* store, oncelog_buffer** text);
/// Shuts down cleanly: completes pending calls, closes the logs and unlocks the directories. All
/// handles remain valid and must still be freed. Blocks. See oncelog::Store::close.
oncelog_error* oncelog_store_close(oncelog_store* store);
/// The store runs until its log, coordinator, offset store and producer handles are freed too.
/// Without `oncelog_store_close`, that is an unclean shutdown: pending callbacks can receive
/// ONCELOG_ERR_NOT_OPEN although their operation took effect. Freeing the last handle waits for all
/// callbacks, unless a callback does it.
void oncelog_store_free(oncelog_store* store);

/// @}
/// @defgroup c_log C API: logs
/// @{

/// The source of an append; see oncelog::AppendOrigin.
enum {
  ONCELOG_ORIGIN_CLIENT = 0,
  ONCELOG_ORIGIN_COORDINATOR = 1,
  ONCELOG_ORIGIN_REPLICA = 2,
};

/// Flags of an append.
enum {
  ONCELOG_APPEND_DURABLE = 1,             ///< wait for a sync even with durability=written
  ONCELOG_APPEND_CHECK_LEADER_EPOCH = 2,  ///< use `leader_epoch`, which must otherwise be 0
};

/// See oncelog::AppendOptions.
typedef struct oncelog_append_options {
  size_t struct_size;
  uint32_t flags;
  int32_t origin;
  int32_t leader_epoch;
  int32_t transaction_version;  ///< of a marker, 1 (default) or 2
  int64_t guard;                ///< for a transaction's first batch in this log
} oncelog_append_options;

/// The acknowledgement of an append.
typedef struct oncelog_append_result {
  size_t struct_size;
  int64_t first_offset;
  int64_t last_offset;
  int64_t log_append_time_ms;  ///< -1 unless the log uses LogAppendTime
  int64_t log_start;
  int32_t duplicate;  ///< 1: a retry; the offsets are those of the original
  int32_t durable;    ///< 1: synced before the acknowledgement
} oncelog_append_result;

/// Exactly one of `error` and `result` is NULL.
typedef void (*oncelog_append_callback)(void* context, const oncelog_error* error,
                                        const oncelog_append_result* result);

/// Appends a batch. Always consumes `buffer`, also on an error. `options` and `result` are
/// optional. Blocks. See oncelog::Log::append.
oncelog_error* oncelog_log_append(oncelog_log* log, oncelog_buffer* buffer,
                                  const oncelog_append_options* options,
                                  oncelog_append_result* result);
/// The asynchronous form, which also always consumes `buffer`. Successful appends to a log complete
/// in offset order. A full queue reports ONCELOG_ERR_BUSY to the callback.
oncelog_error* oncelog_log_append_async(oncelog_log* log, oncelog_buffer* buffer,
                                        const oncelog_append_options* options,
                                        oncelog_append_callback done, void* context);
/// Makes all accepted appends durable. Blocks. See oncelog::Log::flush.
oncelog_error* oncelog_log_flush(oncelog_log* log);

/// A consistent snapshot of a log's offsets.
typedef struct oncelog_watermarks {
  size_t struct_size;
  int64_t log_start;
  int64_t last_stable;
  int64_t high_watermark;
  int64_t durable_end;
  int64_t log_end;
} oncelog_watermarks;

oncelog_error* oncelog_log_watermarks(oncelog_log* log, oncelog_watermarks* watermarks);
/// Changes the given settings and keeps the others. Blocks. See oncelog::Log::set_options.
oncelog_error* oncelog_log_configure(oncelog_log* log, const oncelog_config* config);
/// Advances the log start to `offset`, or to the high watermark if it is -1. `log_start` is
/// optional. Blocks. See oncelog::Log::delete_records.
oncelog_error* oncelog_log_delete_records(oncelog_log* log, int64_t offset, int64_t* log_start);
/// Closes the log for all its handles. Blocks. See oncelog::Log::close.
oncelog_error* oncelog_log_close(oncelog_log* log);
/// Frees the handle. The log remains open in its store.
void oncelog_log_free(oncelog_log* log);

/// @}
/// @defgroup c_fetch C API: fetching
/// @{

/// Isolation levels; see oncelog::Isolation.
enum {
  ONCELOG_READ_UNCOMMITTED = 0,
  ONCELOG_READ_COMMITTED = 1,
  ONCELOG_READ_LOG_END = 2,
};

/// Flags of a fetch.
enum {
  ONCELOG_FETCH_STRICT_SIZE = 1,  ///< omit even the first batch if it exceeds `bytes_max`
  ONCELOG_FETCH_SKIP_CRC = 2,
};

/// See oncelog::FetchRequest.
typedef struct oncelog_fetch_request {
  size_t struct_size;
  int64_t offset;
  int64_t bytes_max;  ///< default: 1 MiB
  int32_t isolation;
  uint32_t flags;
} oncelog_fetch_request;

/// The extent of a page, and the log's offsets at the time of the fetch.
typedef struct oncelog_fetch_result {
  size_t struct_size;
  size_t batch_count;
  size_t aborted_count;  ///< 0 unless the isolation is ONCELOG_READ_COMMITTED
  int64_t next_offset;   ///< the next offset to fetch; can advance on an empty page
  int64_t log_start;
  int64_t last_stable;
  int64_t high_watermark;
  int64_t log_end;
  int64_t bytes_needed;  ///< the size of a first batch that ONCELOG_FETCH_STRICT_SIZE omitted
} oncelog_fetch_result;

/// Reusable memory that holds the batches of one fetch. It does not depend on a log or store. Use
/// it from one thread at a time.
typedef struct oncelog_page oncelog_page;

oncelog_error* oncelog_page_new(oncelog_page** page);
/// Replaces the content of `page`, which is empty after an error. Reads on the calling thread.
/// `result` is optional. See oncelog::Log::fetch.
oncelog_error* oncelog_log_fetch(oncelog_log* log, const oncelog_fetch_request* request,
                                 oncelog_page* page, oncelog_fetch_result* result);
/// Iterates like a consumer: omits control records, records below the requested offset and, with
/// ONCELOG_READ_COMMITTED, aborted records. Sets `*found` to 1 and fills `record`, or to 0 at the
/// end. Keys and values are valid until the page is fetched into or freed, and the `headers` array
/// until the next record. See oncelog::visible_records.
oncelog_error* oncelog_page_next_record(oncelog_page* page, oncelog_record* record, int32_t* found);
/// Returns a batch, which can be aborted or a control batch, for a Fetch response or a follower.
/// Its bytes are valid until the page is fetched into or freed.
oncelog_error* oncelog_page_batch(const oncelog_page* page, size_t index, oncelog_batch* batch);
/// Returns an aborted transaction that overlaps the page, as a Fetch response lists it.
oncelog_error* oncelog_page_aborted(const oncelog_page* page, size_t index, int64_t* producer_id,
                                    int64_t* first_offset);
void oncelog_page_free(oncelog_page* page);

/// Long poll: calls `done` once `offset` is readable. See oncelog::Log::when.
oncelog_error* oncelog_log_wait_async(oncelog_log* log, int64_t offset, int32_t isolation,
                                      oncelog_status_callback done, void* context);
/// Finds the first record at or after `timestamp_ms`; `*offset` is -1 if there is none. As in
/// ListOffsets, -1 selects the latest offset, -2 the earliest, and -3 the largest timestamp.
/// `found_ms` is optional. See oncelog::Log::offset_for_timestamp.
oncelog_error* oncelog_log_offset_for_timestamp(oncelog_log* log, int64_t timestamp_ms,
                                                int32_t isolation, int64_t* offset,
                                                int64_t* found_ms);

/// @}
/// @defgroup c_replication C API: replication
/// See docs/library.md#replication.
/// @{

/// Starts a leader epoch at the log end. Blocks. See oncelog::Log::assign_leader_epoch.
oncelog_error* oncelog_log_assign_leader_epoch(oncelog_log* log, int32_t epoch);
/// See oncelog::Log::leader_epoch.
oncelog_error* oncelog_log_leader_epoch(oncelog_log* log, int32_t* epoch);
/// As OffsetForLeaderEpoch. Blocks. See oncelog::Log::end_offset_for_epoch.
oncelog_error* oncelog_log_end_offset_for_epoch(oncelog_log* log, int32_t epoch,
                                                int32_t* found_epoch, int64_t* end_offset);
/// Raises the high watermark. The optional `result` receives its new value. Blocks. See
/// oncelog::Log::set_high_watermark.
oncelog_error* oncelog_log_set_high_watermark(oncelog_log* log, int64_t offset, int64_t* result);
/// The asynchronous form.
oncelog_error* oncelog_log_set_high_watermark_async(oncelog_log* log, int64_t offset,
                                                    oncelog_value_callback done, void* context);
/// Removes the batch that contains `offset` and all later ones. Blocks. See oncelog::Log::truncate.
oncelog_error* oncelog_log_truncate(oncelog_log* log, int64_t offset);
/// Removes all records and restarts at `offset`. Blocks. See oncelog::Log::truncate_fully.
oncelog_error* oncelog_log_truncate_fully(oncelog_log* log, int64_t offset);

/// @}
/// @defgroup c_coordinator C API: transactions for brokers
/// @{

/// The outcome of a transaction. Neither is 0, so that it cannot be left unset.
enum {
  ONCELOG_ABORT = 1,
  ONCELOG_COMMIT = 2,
};

/// The producer that makes a request.
typedef struct oncelog_identity {
  size_t struct_size;
  int64_t producer_id;
  int32_t producer_epoch;       ///< 0..32767
  int32_t transaction_version;  ///< 1, or 2 (default), where each transaction has a new epoch
} oncelog_identity;

/// Exactly one of `error` and `identity` is NULL.
typedef void (*oncelog_identity_callback)(void* context, const oncelog_error* error,
                                          const oncelog_identity* identity);

/// The transaction coordinator of a store. Thread-safe.
typedef struct oncelog_coordinator oncelog_coordinator;

/// Loads the coordinator's state and completes decided transactions. Open the logs and the offset
/// store first. `config` is optional. Blocks. See oncelog::TransactionCoordinator::open.
oncelog_error* oncelog_coordinator_open(oncelog_store* store, const oncelog_config* config,
                                        oncelog_coordinator** coordinator);
/// Assigns an identity and fences earlier producers. Without the optional `transactional_id`, the
/// producer is only idempotent. The optional `expected` is the identity that the producer had.
/// Blocks. See oncelog::TransactionCoordinator::init_producer.
oncelog_error* oncelog_coordinator_init_producer(oncelog_coordinator* coordinator,
                                                 const char* transactional_id, int32_t timeout_ms,
                                                 const oncelog_identity* expected,
                                                 oncelog_identity* identity);
/// The asynchronous form.
oncelog_error* oncelog_coordinator_init_producer_async(
    oncelog_coordinator* coordinator, const char* transactional_id, int32_t timeout_ms,
    const oncelog_identity* expected, oncelog_identity_callback done, void* context);
/// Adds a log to the transaction, which version 1 requires before a write. Blocks. See
/// oncelog::TransactionCoordinator::add_partitions.
oncelog_error* oncelog_coordinator_add_partition(oncelog_coordinator* coordinator,
                                                 const char* transactional_id,
                                                 const oncelog_identity* identity,
                                                 oncelog_log* log);
/// The asynchronous form.
oncelog_error* oncelog_coordinator_add_partition_async(oncelog_coordinator* coordinator,
                                                       const char* transactional_id,
                                                       const oncelog_identity* identity,
                                                       oncelog_log* log,
                                                       oncelog_status_callback done, void* context);
/// Returns the guard for the transaction's first batch in a log, which starts at `sequence`.
/// Blocks. See oncelog::TransactionCoordinator::begin_write.
oncelog_error* oncelog_coordinator_begin_write(oncelog_coordinator* coordinator,
                                               const char* transactional_id,
                                               const oncelog_identity* identity, oncelog_log* log,
                                               int32_t sequence, int64_t* guard);
/// The asynchronous form.
oncelog_error* oncelog_coordinator_begin_write_async(oncelog_coordinator* coordinator,
                                                     const char* transactional_id,
                                                     const oncelog_identity* identity,
                                                     oncelog_log* log, int32_t sequence,
                                                     oncelog_value_callback done, void* context);
/// Commits or aborts. Returns once the decision is durable; the markers follow. `next`, which can
/// be `identity`, receives the identity for the next transaction. Blocks. See
/// oncelog::TransactionCoordinator::end.
oncelog_error* oncelog_coordinator_end(oncelog_coordinator* coordinator,
                                       const char* transactional_id,
                                       const oncelog_identity* identity, int32_t outcome,
                                       oncelog_identity* next);
/// The asynchronous form.
oncelog_error* oncelog_coordinator_end_async(oncelog_coordinator* coordinator,
                                             const char* transactional_id,
                                             const oncelog_identity* identity, int32_t outcome,
                                             oncelog_identity_callback done, void* context);
/// Call this before closing the store. Blocks. See oncelog::TransactionCoordinator::close.
oncelog_error* oncelog_coordinator_close(oncelog_coordinator* coordinator);
void oncelog_coordinator_free(oncelog_coordinator* coordinator);

/// For brokers with their own coordinator: returns the guard for a transaction's first batch.
/// Blocks. See oncelog::Log::start_verification.
oncelog_error* oncelog_log_start_verification(oncelog_log* log, const oncelog_identity* identity,
                                              int32_t sequence, int64_t* guard);
/// For brokers with their own coordinator: builds a transaction marker with the current time.
/// Append it with ONCELOG_ORIGIN_COORDINATOR.
oncelog_error* oncelog_buffer_marker(const oncelog_identity* identity, int32_t outcome,
                                     int32_t coordinator_epoch, oncelog_buffer** buffer);

/// @}
/// @defgroup c_producer C API: transactions for applications
/// The functions of this group block.
/// @{

/// The committed offsets of consumer groups. Thread-safe.
typedef struct oncelog_offsets oncelog_offsets;

/// `config` is optional. See oncelog::OffsetStore::open.
oncelog_error* oncelog_offsets_open(oncelog_store* store, const oncelog_config* config,
                                    oncelog_offsets** offsets);
/// Durably commits a group's next offset to read. See oncelog::OffsetStore::commit.
oncelog_error* oncelog_offsets_commit(oncelog_offsets* offsets, const char* group,
                                      const char* topic, int32_t partition, int64_t offset);
/// Returns the committed offset, or -1. Fails with ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT while an open
/// transaction has an offset for the partition. See oncelog::OffsetStore::offsets.
oncelog_error* oncelog_offsets_get(oncelog_offsets* offsets, const char* group, const char* topic,
                                   int32_t partition, int64_t* offset);
void oncelog_offsets_free(oncelog_offsets* offsets);

/// An idempotent, optionally transactional producer. Use it from one thread at a time.
typedef struct oncelog_producer oncelog_producer;

/// With the setting transactional.id, first ends the previous producer's transaction. `offsets`
/// and `config` are optional. See oncelog::Producer::open.
oncelog_error* oncelog_producer_open(oncelog_coordinator* coordinator, oncelog_offsets* offsets,
                                     const oncelog_config* config, oncelog_producer** producer);
/// Begins a transaction. See oncelog::Producer::begin.
oncelog_error* oncelog_producer_begin(oncelog_producer* producer);
/// Sends a record. The timestamp -1 also selects the current time. See oncelog::Producer::send.
oncelog_error* oncelog_producer_send(oncelog_producer* producer, oncelog_log* log,
                                     const oncelog_record* record);
/// Commits a group's offset as part of the transaction. See oncelog::Producer::send_offsets.
oncelog_error* oncelog_producer_send_offset(oncelog_producer* producer, const char* group,
                                            const char* topic, int32_t partition, int64_t offset);
/// Waits until all sent records are acknowledged. See oncelog::Producer::flush.
oncelog_error* oncelog_producer_flush(oncelog_producer* producer);
/// Commits and waits for the markers. See oncelog::Producer::commit.
oncelog_error* oncelog_producer_commit(oncelog_producer* producer);
/// Discards unsent records and aborts. See oncelog::Producer::abort.
oncelog_error* oncelog_producer_abort(oncelog_producer* producer);
/// Discards unsent records. An open transaction is left to time out or to the next producer.
void oncelog_producer_free(oncelog_producer* producer);

/// @}
/// @defgroup c_verify C API: verification
/// @{

/// Severities; see oncelog::Severity.
enum {
  ONCELOG_SEVERITY_NOTE = 0,
  ONCELOG_SEVERITY_ERROR = 1,
};

/// See oncelog::VerifyFinding.
typedef struct oncelog_finding {
  size_t struct_size;
  const char* file;  ///< empty if the finding is about the whole log
  const char* message;
  int64_t position;  ///< byte position in the file, or -1
  int64_t offset;    ///< record offset, or -1
  int64_t severity;
} oncelog_finding;

/// See oncelog::VerifyReport.
typedef struct oncelog_verify_result {
  size_t struct_size;
  int64_t errors;  ///< including those beyond the setting findings.max
  int64_t notes;
  int64_t segments;
  int64_t batches;
  int64_t records;
  int64_t bytes;
  int64_t log_start;
  int64_t log_end;
} oncelog_verify_result;

/// Receives a finding on the calling thread. The finding is borrowed until it returns.
typedef void (*oncelog_finding_visitor)(void* context, const oncelog_finding* finding);

/// Checks a partition directory without locking or modifying it. Corruption does not fail the call:
/// check `result->errors`. Batches that are only in a shared journal are not checked. `config` and
/// `visit` are optional. Reads on the calling thread. See oncelog::verify_partition.
oncelog_error* oncelog_verify(const char* path, const oncelog_config* config,
                              oncelog_finding_visitor visit, void* context,
                              oncelog_verify_result* result);

/// @}

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
