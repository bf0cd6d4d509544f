// Calls on many logs, on data directories, and on a store that another handle writes to.
#include <stdio.h>
#include <string.h>

#include "calls.h"

static void note_outcome(void* context, const char* topic, int32_t partition,
                         const oncelog_error* error) {
  (void)context;
  note("%s-%d %s;", topic, partition, error == NULL ? "ok" : "failed");
}

static void note_summary(void* context, const oncelog_log_summary* log) {
  (void)context;
  note("%s-%d open=%d;", log->name.topic, (int)log->name.partition, log->open);
}

static void note_data_dir(void* context, const oncelog_data_dir* data_dir) {
  (void)context;
  note("%s;", data_dir->state == ONCELOG_DATA_DIR_USABLE ? "usable" : "unusable");
}

static void note_log(void* context, const char* topic, int32_t partition) {
  (void)context;
  note("%s-%d;", topic, partition);
}

static int32_t note_record(void* context, const oncelog_record* record) {
  (void)context;
  note("%d %.*s;", (int)record->offset, (int)record->value.size, (const char*)record->value.data);
  return 1;
}

static void use_many_logs(void) {
  static const char topic_id[] = "AAECAwQFBgcICQoLDA0ODw";
  oncelog_store* store = open_store("many");
  const oncelog_new_log logs[] = {
      {sizeof logs[0], {"a", 0}, CONFIG("retention.ms", "77"), topic_id},
      {sizeof logs[0], {"a", 1}, NULL, topic_id}};
  CHECK_OK(oncelog_store_create_logs(store, logs, 2, note_outcome, NULL));
  CHECK_TEXT(take_notes(), "a-0 ok;a-1 ok;");
  CHECK_OK(oncelog_store_checkpoint(store));
  CHECK_OK(oncelog_store_back_up(store, "many.backup"));
  close_store(store);

  store = open_store("many.backup");
  CHECK_OK(oncelog_store_open_logs(store, NULL, note_outcome, NULL));
  CHECK_TEXT(take_notes(), "a-0 ok;a-1 ok;");
  close_store(store);

  store = open_store("many");
  CHECK_OK(oncelog_store_describe_logs(store, note_summary, NULL));
  CHECK_TEXT(take_notes(), "a-0 open=0;a-1 open=0;");
  CHECK_OK(oncelog_store_list_log_settings(store, "a", 0, note_setting, "retention.ms"));
  CHECK_TEXT(take_notes(), "77");
  CHECK_OK(oncelog_store_open_logs(store, NULL, note_outcome, NULL));
  CHECK_TEXT(take_notes(), "a-0 ok;a-1 ok;");

  oncelog_log* log = NULL;
  oncelog_buffer* text = NULL;
  oncelog_partition name;
  CHECK_OK(oncelog_store_find_log(store, "a", 0, &log));
  CHECK_OK(oncelog_log_list_settings(log, note_setting, "retention.ms"));
  CHECK_TEXT(take_notes(), "77");
  CHECK_OK(oncelog_log_name(log, &name));
  CHECK_TEXT(name.topic, "a");
  CHECK_OK(oncelog_log_topic_id(log, &text));
  CHECK_TEXT(take_text(text), topic_id);
  oncelog_log_free(log);

  const oncelog_partition names[] = {{"b", 0}, {"a", 1}};
  CHECK_FAILS(oncelog_store_delete_logs(store, names, 2, note_outcome, NULL),
              ONCELOG_ERR_NOT_FOUND);
  CHECK_TEXT(take_notes(), "b-0 failed;a-1 ok;");
  CHECK_OK(oncelog_store_describe_logs(store, note_summary, NULL));
  CHECK_TEXT(take_notes(), "a-0 open=1;");
  close_store(store);
}

static void use_data_dirs(void) {
  oncelog_store* store = open_store("first,second");
  oncelog_log* log = NULL;
  oncelog_buffer* text = NULL;
  CHECK_OK(oncelog_store_open_log(store, "t", 0, NULL, &log));
  append(log, "k", "v");
  CHECK_OK(oncelog_store_move_log(store, "t", 0, "second"));
  CHECK_OK(oncelog_log_directory(log, &text));
  CHECK(strstr(take_text(text), "second/t-0") != NULL);
  CHECK_OK(oncelog_store_io_description(store, &text));
  CHECK(strlen(take_text(text)) > 0);
  oncelog_log_free(log);
  close_store(store);

  CHECK(rename("second", "first/lost.disk") == 0);
  store = open_store("first");
  CHECK_OK(oncelog_store_list_notes(store, note_text, NULL));
  CHECK(strstr(take_notes(), "lost.disk") != NULL);
  CHECK_OK(oncelog_store_list_data_dirs(store, note_data_dir, NULL));
  CHECK_TEXT(take_notes(), "usable;unusable;");
  CHECK_OK(oncelog_store_retire_data_dir(store, "second"));
  CHECK_OK(oncelog_store_describe_logs(store, note_summary, NULL));
  CHECK_TEXT(take_notes(), "");
  close_store(store);
}

static void use_read_only_store(void) {
  const struct engine writer = open_engine("viewed");
  append(writer.log, "k", "a");
  oncelog_read_only_store* store = NULL;
  oncelog_read_only_log* log = NULL;
  CHECK_OK(oncelog_read_only_store_open(CONFIG("log.dirs", "viewed"), &store));
  CHECK_OK(oncelog_read_only_store_list_logs(store, note_log, NULL));
  CHECK_TEXT(take_notes(), "__consumer_offsets-0;__transaction_state-0;t-0;");
  CHECK_OK(oncelog_read_only_store_open_log(store, "t", 0, &log));
  oncelog_read_only_store_free(store);

  int64_t offset = -1;
  append(writer.log, "k", "b");
  CHECK_OK(oncelog_read_only_log_read(log, -1, ONCELOG_READ_COMMITTED, note_record, NULL, &offset));
  CHECK_TEXT(take_notes(), "0 a;");
  CHECK_OK(oncelog_read_only_log_refresh(log));
  CHECK_OK(
      oncelog_read_only_log_read(log, offset, ONCELOG_READ_COMMITTED, note_record, NULL, NULL));
  CHECK_TEXT(take_notes(), "1 b;");

  oncelog_partition name;
  oncelog_watermarks marks = {.struct_size = sizeof marks};
  oncelog_state_summary summary = {.struct_size = sizeof summary};
  oncelog_state* state = NULL;
  CHECK_OK(oncelog_read_only_log_name(log, &name));
  CHECK_TEXT(name.topic, "t");
  CHECK_OK(oncelog_read_only_log_watermarks(log, &marks));
  CHECK(marks.last_stable == 2);
  CHECK_OK(oncelog_read_only_log_offset_for_timestamp(log, INT64_MAX, &offset));
  CHECK(offset == -1);
  CHECK_OK(oncelog_read_only_log_state(log, &state, &summary));
  CHECK(summary.log_end == 2 && summary.segment_count == 1);
  CHECK_OK(oncelog_log_configure(writer.log, CONFIG("retention.bytes", "4096")));
  CHECK_OK(oncelog_read_only_log_list_settings(log, note_setting, "retention.bytes"));
  CHECK_TEXT(take_notes(), "4096");
  oncelog_state_free(state);
  oncelog_read_only_log_free(log);

  oncelog_buffer* text = NULL;
  CHECK_OK(
      oncelog_store_metrics_with_flags(writer.store, ONCELOG_METRICS_SUM_INTERNAL_TOPICS, &text));
  CHECK(strstr(take_text(text), "partition=\"all\"") != NULL);
  close_engine(writer);
}

void use_stores(void) {
  use_many_logs();
  use_data_dirs();
  use_read_only_store();
}
