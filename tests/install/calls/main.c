// Runs the scenarios in the working directory.
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "calls.h"

static char notes[1 << 16];
static int completed;
static int64_t completed_with;

void check_true(int holds, const char* text, const char* file, int line) {
  if (holds) return;
  fprintf(stderr, "%s:%d: %s\n", file, line, text);
  _Exit(1);
}

void check_code(oncelog_error* error, int32_t code, const char* file, int line) {
  const char* problem = error != NULL ? oncelog_error_message(error) : "expected an error";
  check_true(oncelog_error_code(error) == code, problem, file, line);
  oncelog_error_free(error);
}

void check_text(const char* actual, const char* expected, const char* file, int line) {
  check_true(strcmp(actual, expected) == 0, actual, file, line);
}

oncelog_config* config_of(const char** pairs) {
  static oncelog_config* config;
  oncelog_config_free(config);
  CHECK_OK(oncelog_config_new(&config));
  for (; *pairs != NULL; pairs += 2)
    CHECK_OK(oncelog_config_set(config, pairs[0], pairs[1]));
  return config;
}

void note(const char* format, ...) {
  const size_t used = strlen(notes);
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(notes + used, sizeof notes - used, format, arguments);
  va_end(arguments);
}

const char* take_notes(void) {
  static char taken[sizeof notes];
  memcpy(taken, notes, sizeof notes);
  notes[0] = '\0';
  return taken;
}

void note_text(void* context, const char* text) {
  (void)context;
  note("%s;", text);
}

void note_setting(void* context, const char* name, const char* value) {
  if (strcmp(name, context) == 0) note("%s", value);
}

const char* take_text(oncelog_buffer* buffer) {
  oncelog_bytes bytes;
  CHECK_OK(oncelog_buffer_bytes(buffer, &bytes));
  note("%.*s", (int)bytes.size, (const char*)bytes.data);
  oncelog_buffer_free(buffer);
  return take_notes();
}

oncelog_store* open_store(const char* directories) {
  oncelog_store* store = NULL;
  CHECK_OK(
      oncelog_store_open(CONFIG("log.dirs", directories, "driver", "caller", "background", "false"),
                         NULL, NULL, &store));
  return store;
}

void close_store(oncelog_store* store) {
  CHECK_OK(oncelog_store_close(store));
  oncelog_store_free(store);
}

struct engine open_engine(const char* directory) {
  struct engine engine = {.store = open_store(directory)};
  CHECK_OK(oncelog_store_open_log(engine.store, "t", 0, NULL, &engine.log));
  CHECK_OK(oncelog_offsets_open(engine.store, CONFIG("offsets.topic.num.partitions", "1"),
                                &engine.offsets));
  CHECK_OK(oncelog_coordinator_open(
      engine.store, CONFIG("transaction.state.log.num.partitions", "1"), &engine.coordinator));
  CHECK_OK(oncelog_producer_open(engine.coordinator, engine.offsets,
                                 CONFIG("transactional.id", "p"), &engine.producer));
  return engine;
}

void close_engine(struct engine engine) {
  oncelog_producer_free(engine.producer);
  CHECK_OK(oncelog_coordinator_close(engine.coordinator));
  oncelog_coordinator_free(engine.coordinator);
  oncelog_offsets_free(engine.offsets);
  oncelog_log_free(engine.log);
  close_store(engine.store);
}

oncelog_record record_of(const char* key, const char* value) {
  return (oncelog_record){.struct_size = sizeof(oncelog_record),
                          .key = {key, strlen(key)},
                          .value = {value, strlen(value)}};
}

void append(oncelog_log* log, const char* key, const char* value) {
  const oncelog_record record = record_of(key, value);
  oncelog_builder* builder = NULL;
  oncelog_buffer* batch = NULL;
  CHECK_OK(oncelog_builder_new(NULL, &builder));
  CHECK_OK(oncelog_builder_add(builder, &record));
  CHECK_OK(oncelog_builder_finish(builder, &batch));
  CHECK_OK(oncelog_log_append(log, batch, NULL, NULL));
  oncelog_builder_free(builder);
}

void on_status(void* context, const oncelog_error* error) {
  on_value(context, NULL, oncelog_error_code(error));
}

void on_value(void* context, const oncelog_error* error, int64_t value) {
  (void)context;
  CHECK(error == NULL && !completed);
  completed = 1;
  completed_with = value;
}

int64_t wait_for_callback(oncelog_store* store) {
  while (!completed)
    CHECK_OK(oncelog_store_poll(store, -1));
  completed = 0;
  return completed_with;
}

int main(void) {
  use_replication();
  use_stores();
  use_logs();
  use_records();
  use_queues();
  use_clients();
  use_coordinator();
  use_cluster();
  use_offline_calls();
  use_remote();
  return 0;
}
