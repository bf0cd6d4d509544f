// Checks and helpers of the C program. Each scenario works in its own data directory.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include <oncelog/c.h>

#define CHECK(condition) check_true(condition, #condition, __FILE__, __LINE__)
#define CHECK_OK(call) check_code(call, ONCELOG_OK, __FILE__, __LINE__)
#define CHECK_FAILS(call, code) check_code(call, code, __FILE__, __LINE__)
#define CHECK_TEXT(actual, expected) check_text(actual, expected, __FILE__, __LINE__)
/// A configuration from names and values, valid until the next one is made.
#define CONFIG(...) config_of((const char*[]){__VA_ARGS__, NULL})

void check_true(int holds, const char* text, const char* file, int line);
void check_code(oncelog_error* error, int32_t code, const char* file, int line);
void check_text(const char* actual, const char* expected, const char* file, int line);
oncelog_config* config_of(const char** pairs);

/// Visitors record their arguments with `note`. `take_notes` returns the text and clears it.
void note(const char* format, ...) __attribute__((format(printf, 1, 2)));
const char* take_notes(void);
void note_text(void* context, const char* text);
/// Notes the value of the setting whose name is the context.
void note_setting(void* context, const char* name, const char* value);
/// Frees the buffer, and returns its content as `take_notes` does.
const char* take_text(oncelog_buffer* buffer);

/// A store with driver=caller and the open log t-0, a coordinator, an offset store and a producer.
struct engine {
  oncelog_store* store;
  oncelog_log* log;
  oncelog_offsets* offsets;
  oncelog_coordinator* coordinator;
  oncelog_producer* producer;
};
struct engine open_engine(const char* directory);
void close_engine(struct engine engine);
oncelog_store* open_store(const char* directories);
void close_store(oncelog_store* store);

oncelog_record record_of(const char* key, const char* value);
void append(oncelog_log* log, const char* key, const char* value);

/// `wait_for_callback` polls until one of the two has run, and returns the error code or the value.
void on_status(void* context, const oncelog_error* error);
void on_value(void* context, const oncelog_error* error, int64_t value);
int64_t wait_for_callback(oncelog_store* store);

void use_clients(void);
void use_cluster(void);
void use_coordinator(void);
void use_logs(void);
void use_offline_calls(void);
void use_queues(void);
void use_records(void);
void use_remote(void);
void use_replication(void);
void use_stores(void);
// NOLINTEND(modernize-*,readability-identifier-naming)
