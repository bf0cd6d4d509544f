// Records without batches, conditional and atomic appends, and a log's user data.
#include <string.h>

#include "calls.h"

static const oncelog_read_options last_two = {
    .struct_size = sizeof last_two, .flags = ONCELOG_SELECT_LAST, .last = 2};

static int32_t note_value(void* context, const oncelog_record* record) {
  (void)context;
  note("%.*s", (int)record->value.size, (const char*)record->value.data);
  return 1;
}

static void on_first_offset(void* context, const oncelog_error* error,
                            const oncelog_append_result* result) {
  on_value(context, error, result != NULL ? result->first_offset : -1);
}

static void on_second_end(void* context, const oncelog_error* error,
                          const oncelog_atomic_result* results) {
  on_value(context, error, results != NULL ? results[1].end_offset : -1);
}

static void check_user_data(oncelog_buffer* data) {
  oncelog_bytes bytes;
  CHECK_OK(oncelog_buffer_bytes(data, &bytes));
  CHECK(bytes.size == 3 && memcmp(bytes.data, "a\0b", 3) == 0);
  oncelog_buffer_free(data);
}

static void use_one_log(void) {
  oncelog_store* store = open_store("records");
  oncelog_config* config = CONFIG("retention.ms", "-1");
  oncelog_log* log = NULL;
  oncelog_buffer* data = NULL;
  CHECK_OK(oncelog_config_set_user_data(config, "a\0b", 3));
  CHECK_OK(oncelog_store_open_log(store, "t", 0, config, &log));
  CHECK_OK(oncelog_log_user_data(log, &data));
  check_user_data(data);

  const oncelog_record records[] = {record_of("k", "a"), record_of("k", "b"), record_of("k", "c")};
  const oncelog_append_options if_empty = {.struct_size = sizeof if_empty,
                                           .flags = ONCELOG_APPEND_CHECK_OFFSET};
  CHECK_OK(oncelog_log_append_records(log, records, 2, &if_empty, NULL));
  CHECK_FAILS(oncelog_log_append_records(log, records, 2, &if_empty, NULL),
              ONCELOG_ERR_OFFSET_CONFLICT);
  CHECK_OK(oncelog_log_append_records_async(log, &records[2], 1, NULL, on_first_offset, NULL));
  CHECK(wait_for_callback(store) == 2);
  CHECK_OK(oncelog_log_read(log, &last_two, ONCELOG_READ_COMMITTED, note_value, NULL, NULL));
  CHECK_TEXT(take_notes(), "bc");
  oncelog_log_free(log);
  close_store(store);
}

// Reads the log of `use_one_log`.
static void use_view(void) {
  oncelog_read_only_store* store = NULL;
  oncelog_read_only_log* view = NULL;
  oncelog_buffer* data = NULL;
  CHECK_OK(oncelog_read_only_store_open(CONFIG("log.dirs", "records"), &store));
  CHECK_OK(oncelog_read_only_store_open_log(store, "t", 0, &view));
  CHECK_OK(oncelog_read_only_log_read_with(view, &last_two, ONCELOG_READ_COMMITTED, note_value,
                                           NULL, NULL));
  CHECK_TEXT(take_notes(), "bc");
  CHECK_OK(oncelog_read_only_log_user_data(view, &data));
  check_user_data(data);
  oncelog_read_only_log_free(view);
  oncelog_read_only_store_free(store);
}

static void use_atomic_appends(void) {
  struct engine engine = {0};
  oncelog_log* other = NULL;
  CHECK_OK(oncelog_backend_open_at("atomic", CONFIG("driver", "caller"), NULL, &engine.store,
                                   &engine.offsets, &engine.coordinator));
  CHECK_OK(oncelog_store_open_log(engine.store, "t", 0, NULL, &engine.log));
  CHECK_OK(oncelog_store_open_log(engine.store, "u", 0, NULL, &other));
  const oncelog_record record = record_of("k", "v");
  const oncelog_atomic_append appends[] = {
      {.struct_size = sizeof appends[0], .log = engine.log, .records = &record, .record_count = 1},
      {.struct_size = sizeof appends[0], .log = other, .records = &record, .record_count = 1}};
  oncelog_atomic_result results[2];
  CHECK_OK(oncelog_coordinator_append_atomically(engine.coordinator, appends, 2, results));
  CHECK(results[1].first_offset == 0 && results[1].end_offset == 2);
  CHECK_OK(oncelog_coordinator_append_atomically_async(engine.coordinator, appends, 2,
                                                       on_second_end, NULL));
  CHECK(wait_for_callback(engine.store) == 4);
  oncelog_log_free(other);
  close_engine(engine);
}

void use_records(void) {
  use_one_log();
  use_view();
  use_atomic_appends();
}
