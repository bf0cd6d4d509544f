// A log that leads, resigns and follows, and the ids of its store.
#include <stddef.h>
#include <string.h>

#include "calls.h"

static oncelog_watermarks watermarks_of(oncelog_log* log) {
  oncelog_watermarks watermarks = {.struct_size = sizeof watermarks};
  CHECK_OK(oncelog_log_watermarks(log, &watermarks));
  return watermarks;
}

static void lead(oncelog_store* store, oncelog_log* log) {
  int64_t start = -1;
  int32_t outcome = -1;
  append(log, "k", "a");
  CHECK_OK(oncelog_log_assign_leader_epoch_async(log, 3, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  CHECK_OK(oncelog_log_leader_epoch_start(log, &start));
  CHECK(start == 1);
  append(log, "k", "b");
  append(log, "k", "c");
  CHECK_OK(oncelog_log_flush_async(log, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  CHECK_OK(oncelog_log_timed_wait(log, 2, ONCELOG_READ_ACKNOWLEDGED, 0, &outcome));
  CHECK(outcome == ONCELOG_WAIT_READY);
  CHECK(watermarks_of(log).acknowledged_end == 3 && watermarks_of(log).high_watermark == 0);

  // A program that was built before the struct grew.
  oncelog_watermarks old = {.struct_size = offsetof(oncelog_watermarks, acknowledged_end)};
  CHECK_OK(oncelog_log_watermarks(log, &old));
  CHECK(old.log_end == 3 && old.acknowledged_end == 0);

  CHECK_OK(oncelog_log_wait_replicated_async(log, 1, 3, -1, on_value, NULL, NULL));
  CHECK_OK(oncelog_log_set_high_watermark(log, 2, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_WAIT_READY);
}

static void on_error(void* context, const oncelog_error* error, int64_t value) {
  CHECK(value == -1);
  on_status(context, error);
}

static void follow(oncelog_store* store, oncelog_log* log) {
  CHECK_OK(oncelog_log_wait_replicated_async(log, 2, 3, -1, on_error, NULL, NULL));
  CHECK_OK(oncelog_log_integrity(log));
  CHECK_OK(oncelog_log_resign_leadership(log));
  CHECK(wait_for_callback(store) == ONCELOG_ERR_NOT_LEADER);
  CHECK_OK(oncelog_log_resign_leadership_async(log, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);

  CHECK_OK(oncelog_log_truncate_async(log, 2, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK && watermarks_of(log).log_end == 2);
  CHECK_OK(oncelog_log_delete_records_async(log, 1, on_value, NULL));
  CHECK(wait_for_callback(store) == 1);
  CHECK_OK(oncelog_log_truncate_fully_async(log, 9, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK && watermarks_of(log).log_start == 9);

  CHECK_OK(oncelog_log_configure_async(log, CONFIG("retention.ms", "5"), on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  CHECK_OK(oncelog_log_list_settings(log, note_setting, "retention.ms"));
  CHECK(take_notes()[0] == '5');
}

static void note_identity(void* context, const oncelog_store_ids* ids) {
  (void)context;
  CHECK(ids->directory_count == 1 && ids->failed_directory_count == 0);
  CHECK(strlen(ids->directory_ids[0]) == 22);
  note("%s %d %d", ids->cluster_id, (int)ids->node_id, (int)ids->previous_broker_epoch);
}

static oncelog_error* open_member(const char* node_id, oncelog_store** store) {
  return oncelog_store_open(CONFIG("log.dirs", "member", "driver", "caller", "verify.identity",
                                   "true", "cluster.id", "c", "node.id", node_id),
                            NULL, NULL, store);
}

void use_replication(void) {
  oncelog_store* store = NULL;
  oncelog_log* log = NULL;
  oncelog_buffer* id = NULL;
  CHECK_OK(open_member("4", &store));
  CHECK_OK(oncelog_store_open_log(store, "t", 0, CONFIG("visibility", "embedder"), &log));
  CHECK_OK(oncelog_store_directory_id(store, "t", 0, &id));
  CHECK(strlen(take_text(id)) == 22);
  lead(store, log);
  follow(store, log);
  CHECK_OK(oncelog_store_close_with_epoch(store, 17));
  oncelog_log_free(log);
  oncelog_store_free(store);

  CHECK_FAILS(open_member("5", &store), ONCELOG_ERR_INVALID_ARGUMENT);
  CHECK_OK(open_member("4", &store));
  CHECK_OK(oncelog_store_identity(store, note_identity, NULL));
  CHECK_TEXT(take_notes(), "c 4 17");
  close_store(store);
}
