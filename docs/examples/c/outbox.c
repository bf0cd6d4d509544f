// A transactional outbox that stays exact through kills and power losses.
//
// The main thread stores each order and its event in one transaction. A relay thread tails the
// committed events, appends them to the file `delivered`, and deletes them from the outbox. Every
// 100 orders are followed by a backup. All files are in the working directory.
//
//   cc outbox.c $(pkg-config --cflags --libs oncelog-c) -pthread -o outbox
//   ./outbox run 1000            # continues until 1000 orders are placed and delivered
//   ./outbox list backup-100     # prints the orders in a data directory
#define _POSIX_C_SOURCE 200809L  // NOLINT(bugprone-reserved-identifier): selects POSIX in C99

#include <fcntl.h>
#include <unistd.h>

#include <oncelog/c.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
  LINE_BYTES = 48,  // of each line in `delivered`
  ORDERS_PER_BACKUP = 100,
  EVENTS_PER_TRIM = 50,
};

struct backend {
  oncelog_store* store;
  oncelog_offsets* offsets;
  oncelog_coordinator* coordinator;
};

struct relay {
  oncelog_log* outbox;
  oncelog_consumer* consumer;
  long long total;  // the relay ends when it has delivered this many events
};

static void check(oncelog_error* error) {
  if (error == NULL) return;
  fprintf(stderr, "%s\n", oncelog_error_message(error));
  _exit(1);  // needs no clean-up: the next run recovers
}

static void check_file(int succeeded) {
  if (succeeded) return;
  perror("delivered");
  _exit(1);
}

// `pairs` has names and values, and ends with NULL.
static oncelog_config* new_config(const char* const* pairs) {
  oncelog_config* config = NULL;
  check(oncelog_config_new(&config));
  for (; *pairs != NULL; pairs += 2)
    check(oncelog_config_set(config, pairs[0], pairs[1]));
  return config;
}

// This aborts the transaction of a killed run. No topic names a retention, so no record expires.
static struct backend open_backend(void) {
  // Small segments free the space of delivered events soon.
  oncelog_config* small =
      new_config((const char*[]){"segment.bytes", "4096", "file.delete.delay.ms", "0", NULL});
  const oncelog_topic topics[] = {
      {.struct_size = sizeof *topics, .name = "orders"},
      {.struct_size = sizeof *topics, .name = "outbox", .config = small}};
  const oncelog_backend_options options = {
      .struct_size = sizeof options, .topics = topics, .topic_count = 2};
  struct backend backend = {0};
  check(oncelog_backend_open_at("data", NULL, &options, &backend.store, &backend.offsets,
                                &backend.coordinator));
  oncelog_config_free(small);
  return backend;
}

static oncelog_log* find_log(oncelog_store* store, const char* topic) {
  oncelog_log* log = NULL;
  check(oncelog_store_find_log(store, topic, 0, &log));
  return log;
}

// It reads only committed records, and fails if any were deleted before it read them.
static oncelog_consumer* open_consumer(oncelog_store* store, const char* topic) {
  oncelog_consumer* consumer = NULL;
  check(oncelog_consumer_subscribe(store, NULL, &topic, 1, NULL, &consumer));
  return consumer;
}

// Returns the number of committed orders, and prints them to `out` unless it is NULL.
static long long read_orders(oncelog_store* store, FILE* out) {
  oncelog_consumer* consumer = open_consumer(store, "orders");
  oncelog_record record = {.struct_size = sizeof record};
  long long orders = 0;
  size_t count = 0;
  do {
    check(oncelog_consumer_poll(consumer, 0, &count));
    for (size_t i = 0; i < count && out != NULL; ++i) {
      check(oncelog_consumer_record(consumer, i, &record, NULL));
      fprintf(out, "%.*s\n", (int)record.value.size, (const char*)record.value.data);
    }
    orders += (long long)count;
  } while (count > 0);
  oncelog_consumer_free(consumer);
  return orders;
}

// Each line holds an event and its offset, so one write stores both the output and the position.
// Returns the number of intact lines, and moves the consumer past the last one. A power loss can
// leave zeros in place of any bytes that were not synced.
static long long resume_delivery(int file, oncelog_consumer* consumer) {
  char line[LINE_BYTES + 1] = {0};
  off_t lines = 0;
  int64_t position = 0;
  for (;; ++lines) {
    const ssize_t size = pread(file, line, LINE_BYTES, lines * LINE_BYTES);
    check_file(size >= 0);
    if (size < LINE_BYTES || strlen(line) < LINE_BYTES) break;
    position = strtoll(line, NULL, 10) + 1;
  }
  check_file(ftruncate(file, lines * LINE_BYTES) == 0);
  check(oncelog_consumer_seek(consumer, "outbox", 0, position));
  return lines;
}

static void deliver(int file, const oncelog_record* event) {
  char line[LINE_BYTES + 1];
  const int size = snprintf(line, sizeof line, "%19lld %-27.*s\n", (long long)event->offset,
                            (int)event->value.size, (const char*)event->value.data);
  check_file(size == LINE_BYTES && write(file, line, LINE_BYTES) == LINE_BYTES);
}

// Events are deleted only once their delivery is durable. The next run resumes at `position`.
static void trim_outbox(int file, const struct relay* relay, int64_t position) {
  check_file(fdatasync(file) == 0);
  check(oncelog_log_delete_records(relay->outbox, position, NULL));
  check(oncelog_log_apply_retention(relay->outbox, NULL));
}

static void* run_relay(void* argument) {
  const struct relay* relay = argument;
  const int file = open("delivered", O_RDWR | O_CREAT | O_APPEND, 0644);
  const int directory = open(".", O_RDONLY);
  check_file(file >= 0 && directory >= 0 && fsync(directory) == 0 && close(directory) == 0);
  long long delivered = resume_delivery(file, relay->consumer);
  long long trimmed = delivered;
  int64_t position = 0;
  check(oncelog_consumer_position(relay->consumer, "outbox", 0, &position));
  while (delivered < relay->total) {
    size_t count = 0;
    check(oncelog_consumer_poll(relay->consumer, -1, &count));
    for (size_t i = 0; i < count; ++i, ++delivered) {
      oncelog_record event = {.struct_size = sizeof event};
      check(oncelog_consumer_record(relay->consumer, i, &event, NULL));
      deliver(file, &event);
      position = event.offset + 1;
    }
    if (delivered - trimmed < EVENTS_PER_TRIM) continue;
    trim_outbox(file, relay, position);
    trimmed = delivered;
  }
  trim_outbox(file, relay, position);
  check_file(close(file) == 0);
  return NULL;
}

static void send_text(oncelog_producer* producer, const char* topic, const char* label,
                      long long number) {
  char text[32];
  snprintf(text, sizeof text, "%s %lld", label, number);
  const oncelog_record record = {.struct_size = sizeof record, .value = {text, strlen(text)}};
  check(oncelog_producer_send_to(producer, topic, &record));
}

static void place_order(oncelog_producer* producer, long long number) {
  // Every seventh order is rolled back once. Its records are stored, but no consumer sees them.
  if (number % 7 == 0) {
    check(oncelog_producer_begin(producer));
    send_text(producer, "orders", "declined", number);
    send_text(producer, "outbox", "declined", number);
    check(oncelog_producer_flush(producer));
    check(oncelog_producer_abort(producer));
  }
  check(oncelog_producer_begin(producer));
  send_text(producer, "orders", "order", number);
  send_text(producer, "outbox", "ship", number);
  check(oncelog_producer_commit(producer));
  printf("placed %lld\n", number);
  fflush(stdout);
}

// The copy appears atomically, so a kill leaves it complete or absent.
static void back_up(oncelog_log* orders, long long number) {
  char directory[32];
  snprintf(directory, sizeof directory, "backup-%lld", number);
  check(oncelog_log_backup(orders, directory, NULL));
}

static void run(long long total) {
  const struct backend backend = open_backend();
  oncelog_store* store = backend.store;
  oncelog_log* orders = find_log(store, "orders");
  oncelog_log* outbox = find_log(store, "outbox");
  oncelog_producer* producer = NULL;
  oncelog_config* config = new_config((const char*[]){"transactional.id", "shop", NULL});
  check(oncelog_producer_open(backend.coordinator, NULL, config, &producer));
  oncelog_config_free(config);
  const long long placed = read_orders(store, NULL);

  struct relay relay = {outbox, open_consumer(store, "outbox"), placed > total ? placed : total};
  pthread_t thread;
  if (pthread_create(&thread, NULL, run_relay, &relay) != 0) abort();
  for (long long number = placed + 1; number <= total; ++number) {
    place_order(producer, number);
    if (number % ORDERS_PER_BACKUP == 0) back_up(orders, number);
  }
  pthread_join(thread, NULL);

  check(oncelog_coordinator_close(backend.coordinator));
  check(oncelog_store_close(store));
  oncelog_consumer_free(relay.consumer);
  oncelog_producer_free(producer);
  oncelog_coordinator_free(backend.coordinator);
  oncelog_offsets_free(backend.offsets);
  oncelog_log_free(outbox);
  oncelog_log_free(orders);
  oncelog_store_free(store);
}

// Opens only the store and one log, so that it adds no topic to a backup.
static void list(const char* directory) {
  oncelog_config* config =
      new_config((const char*[]){"log.dirs", directory, "must.exist", "true", NULL});
  oncelog_config* existing = new_config((const char*[]){"must.exist", "true", NULL});
  oncelog_store* store = NULL;
  oncelog_log* orders = NULL;
  check(oncelog_store_open(config, NULL, NULL, &store));
  check(oncelog_store_open_log(store, "orders", 0, existing, &orders));
  oncelog_config_free(existing);
  oncelog_config_free(config);
  read_orders(store, stdout);
  check(oncelog_store_close(store));
  oncelog_log_free(orders);
  oncelog_store_free(store);
}

int main(int argc, char** argv) {
  if (argc == 3 && strcmp(argv[1], "list") == 0) {
    list(argv[2]);
    return 0;
  }
  if (argc == 3 && strcmp(argv[1], "run") == 0) {
    char* end = NULL;
    const long long total = strtoll(argv[2], &end, 10);
    if (total > 0 && *end == '\0') {
      run(total);
      return 0;
    }
  }
  fputs("usage: outbox run COUNT | outbox list DATA_DIR\n", stderr);
  return 2;
}
