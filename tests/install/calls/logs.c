// Maintenance, state and long polls of one log.
#include <string.h>

#include "calls.h"

static int32_t count_bytes(void* total, int64_t bytes) {
  *(int64_t*)total += bytes;
  return 1;
}

static void use_maintenance(void) {
  oncelog_store* store = open_store("maintained");
  oncelog_log* log = NULL;
  int64_t value = -1;
  CHECK_OK(oncelog_store_open_log(store, "t", 0, CONFIG("cleanup.policy", "compact,delete"), &log));
  append(log, "k", "old");
  append(log, "k", "new");
  CHECK_OK(oncelog_log_roll(log, &value));
  CHECK(value == 2);

  oncelog_compaction_result compacted = {.struct_size = sizeof compacted};
  CHECK_OK(oncelog_log_compact(log, 0, NULL, NULL, &compacted));
  CHECK(compacted.records_read == 2 && compacted.records_written == 1);
  CHECK_OK(oncelog_log_compact(log, ONCELOG_COMPACT_ONLY_IF_DUE, NULL, NULL, &compacted));
  CHECK(compacted.records_read == 0);

  int64_t bytes = 0;
  const oncelog_scrub_options options = {.struct_size = sizeof options, .on_read = count_bytes};
  oncelog_scrub_result scrubbed = {.struct_size = sizeof scrubbed};
  CHECK_OK(oncelog_log_scrub(log, &options, NULL, &bytes, &scrubbed));
  CHECK(scrubbed.finished && scrubbed.errors == 0 && scrubbed.batches == 1 && bytes > 0);

  CHECK_OK(oncelog_log_backup(log, "backup", &value));
  CHECK(value == 2);
  CHECK_OK(oncelog_log_delete_records(log, -1, NULL));
  CHECK_OK(oncelog_log_apply_retention(log, &value));
  CHECK(value == 1);
  CHECK_OK(oncelog_log_expire_producers(log, &value));
  CHECK(value == 0);
  oncelog_log_free(log);
  close_store(store);

  oncelog_recovery_result recovery = {.struct_size = sizeof recovery};
  store = open_store("backup");
  CHECK_OK(oncelog_store_open_log(store, "t", 0, CONFIG("must.exist", "true"), &log));
  CHECK_OK(oncelog_log_recovery_report(log, note_text, NULL, &recovery));
  CHECK(strlen(take_notes()) > 1);
  CHECK(recovery.tail == ONCELOG_TAIL_NONE && recovery.corrupt_ranges == 0);
  oncelog_log_free(log);
  close_store(store);
}

// The log has an aborted record at offset 0, its marker, and a record of an open transaction.
static void check_state(oncelog_log* log, int64_t producer_id) {
  oncelog_state* state = NULL;
  oncelog_state_summary summary = {.struct_size = sizeof summary};
  CHECK_OK(oncelog_log_state(log, &state, &summary));
  CHECK(summary.open_transaction_count == 1 && summary.last_stable == 2 && summary.log_end == 3);

  oncelog_transaction_range range = {.struct_size = sizeof range};
  CHECK_OK(oncelog_state_open_transaction(state, 0, &range));
  CHECK(range.producer_id == producer_id && range.first_offset == 2 && range.last_offset == -1);
  CHECK_FAILS(oncelog_state_open_transaction(state, 1, &range), ONCELOG_ERR_INVALID_ARGUMENT);
  CHECK_OK(oncelog_state_aborted_transaction(state, 0, &range));
  CHECK(range.producer_id == producer_id && range.first_offset == 0 && range.last_offset == 1);

  oncelog_producer_state producer = {.struct_size = sizeof producer};
  CHECK_OK(oncelog_state_producer(state, 0, &producer));
  CHECK(producer.transaction_first_offset == 2 && producer.last_offset == 2);
  oncelog_segment segment = {.struct_size = sizeof segment};
  CHECK_OK(oncelog_state_segment(state, 0, &segment));
  CHECK(segment.base_offset == 0 && segment.bytes > 0);
  int32_t epoch = -1;
  int64_t start_offset = -1;
  CHECK_OK(
      oncelog_state_leader_epoch(state, summary.leader_epoch_count - 1, &epoch, &start_offset));
  CHECK(epoch == 5 && start_offset == 0);
  oncelog_state_free(state);
}

static void check_batches(oncelog_log* log) {
  const oncelog_fetch_request request = {.struct_size = sizeof request,
                                         .flags = ONCELOG_FETCH_VERDICTS};
  const int32_t expected[] = {ONCELOG_VERDICT_ABORTED, ONCELOG_VERDICT_CONTROL,
                              ONCELOG_VERDICT_OPEN};
  oncelog_page* page = NULL;
  CHECK_OK(oncelog_page_new(&page));
  CHECK_OK(oncelog_log_fetch(log, &request, page, NULL));
  for (size_t i = 0; i < 3; ++i) {
    int32_t verdict = -1;
    CHECK_OK(oncelog_page_verdict(page, i, &verdict));
    CHECK(verdict == expected[i]);
  }

  oncelog_batch batch = {.struct_size = sizeof batch};
  oncelog_record marker = {.struct_size = sizeof marker};
  oncelog_reader* reader = NULL;
  int32_t found = 0;
  int32_t outcome = 0;
  int32_t epoch = -1;
  CHECK_OK(oncelog_page_batch(page, 1, &batch));
  CHECK_OK(oncelog_reader_new(batch.bytes.data, batch.bytes.size, &reader));
  CHECK_OK(oncelog_reader_next(reader, &marker, &found));
  CHECK_OK(oncelog_marker_parse(&marker, &outcome, &epoch));
  CHECK(outcome == ONCELOG_ABORT && epoch >= 0);
  oncelog_reader_free(reader);
  oncelog_page_free(page);
}

static void use_state(void) {
  const struct engine engine = open_engine("state");
  const oncelog_record record = record_of("k", "v");
  oncelog_identity identity = {.struct_size = sizeof identity};
  CHECK_OK(oncelog_log_assign_leader_epoch(engine.log, 5));
  CHECK_OK(oncelog_producer_begin(engine.producer));
  CHECK_OK(oncelog_producer_send(engine.producer, engine.log, &record));
  CHECK_OK(oncelog_producer_flush(engine.producer));
  CHECK_OK(oncelog_producer_abort(engine.producer));
  CHECK_OK(oncelog_producer_begin(engine.producer));
  CHECK_OK(oncelog_producer_send(engine.producer, engine.log, &record));
  CHECK_OK(oncelog_producer_flush(engine.producer));
  CHECK_OK(oncelog_producer_identity(engine.producer, &identity));
  check_state(engine.log, identity.producer_id);
  check_batches(engine.log);
  close_engine(engine);
}

static void use_long_polls(void) {
  // One message of magic 0, with a null key and the value "v".
  static const char message_set[] =
      "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x0f\xd2\x0c\xbf\xf5"
      "\x00\x00\xff\xff\xff\xff\x00\x00\x00\x01\x76";
  const int32_t level = ONCELOG_READ_COMMITTED;
  oncelog_store* store = open_store("polled");
  oncelog_log* log = NULL;
  int32_t outcome = -1;
  uint64_t id = 0;
  CHECK_OK(oncelog_store_open_log(store, "t", 0, NULL, &log));
  CHECK_OK(oncelog_log_timed_wait(log, 0, level, 1, &outcome));
  CHECK(outcome == ONCELOG_WAIT_TIMED_OUT);
  CHECK_OK(oncelog_log_timed_wait_async(log, 0, level, -1, on_value, NULL, &id));
  CHECK_OK(oncelog_log_cancel_wait(log, id));
  CHECK(wait_for_callback(store) == ONCELOG_WAIT_CANCELLED);
  CHECK_OK(oncelog_log_timed_wait_async(log, 0, level, -1, on_value, NULL, NULL));
  CHECK_OK(oncelog_log_cancel_waits(log));
  CHECK(wait_for_callback(store) == ONCELOG_WAIT_CANCELLED);

  oncelog_buffer* batch = NULL;
  CHECK_OK(oncelog_log_timed_wait_async(log, 0, level, -1, on_value, NULL, NULL));
  CHECK_OK(oncelog_buffer_from_message_set(message_set, sizeof message_set - 1, &batch));
  CHECK_OK(oncelog_log_append(log, batch, NULL, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_WAIT_READY);
  oncelog_log_free(log);
  close_store(store);
}

void use_logs(void) {
  use_maintenance();
  use_state();
  use_long_polls();
}
