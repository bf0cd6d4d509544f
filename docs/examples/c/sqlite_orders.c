// Commits a row in SQLite and a record in a log together, with a prepared transaction.
//
//   cc sqlite_orders.c $(pkg-config --cflags --libs oncelog-c sqlite3) -o sqlite_orders
//   ./sqlite_orders run 100 >placed  # prints the number of each order once it is committed
//   ./sqlite_orders check <placed    # recovers, and compares the table, the log and those numbers
#include <oncelog/c.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct shop {
  sqlite3* db;
  oncelog_store* store;
  oncelog_offsets* offsets;
  oncelog_coordinator* coordinator;
  oncelog_producer* producer;
};

static void fail(const char* message) {
  fprintf(stderr, "%s\n", message);
  _Exit(1);  // needs no clean-up: the next run recovers
}

static void check(oncelog_error* error) {
  if (error != NULL) fail(oncelog_error_message(error));
}

static void execute(sqlite3* db, const char* sql) {
  if (sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK) fail(sqlite3_errmsg(db));
}

static long long query(sqlite3* db, const char* sql) {
  sqlite3_stmt* statement = NULL;
  if (sqlite3_prepare_v2(db, sql, -1, &statement, NULL) != SQLITE_OK ||
      sqlite3_step(statement) != SQLITE_ROW)
    fail(sqlite3_errmsg(db));
  const long long value = sqlite3_column_int64(statement, 0);
  sqlite3_finalize(statement);
  return value;
}

static void open_log(struct shop* shop) {
  const oncelog_topic topic = {.struct_size = sizeof topic, .name = "events"};
  const oncelog_backend_options options = {
      .struct_size = sizeof options, .topics = &topic, .topic_count = 1};
  check(oncelog_backend_open_at("data", NULL, &options, &shop->store, &shop->offsets,
                                &shop->coordinator));
  oncelog_config* config = NULL;
  check(oncelog_config_new(&config));
  check(oncelog_config_set(config, "transactional.id", "shop"));
  check(oncelog_config_set(config, "transaction.two.phase.commit.enable", "true"));
  check(oncelog_producer_open(shop->coordinator, NULL, config, &shop->producer));
  oncelog_config_free(config);
}

// The database's token decides a transaction that the last run left prepared. A killed run may have
// written the token without syncing it, so its row is committed again first.
static void recover(struct shop* shop) {
  if (sqlite3_open("shop.db", &shop->db) != SQLITE_OK) fail(sqlite3_errmsg(shop->db));
  execute(shop->db,
          "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; BEGIN IMMEDIATE;"
          "CREATE TABLE IF NOT EXISTS orders (number INTEGER PRIMARY KEY);"
          "CREATE TABLE IF NOT EXISTS token AS SELECT -1 AS id, -1 AS epoch, 0 AS starts;"
          "UPDATE token SET starts = starts + 1");
  const int64_t id = query(shop->db, "SELECT id FROM token");
  const int32_t epoch = (int32_t)query(shop->db, "SELECT epoch FROM token");
  execute(shop->db, "COMMIT");
  check(oncelog_producer_complete(shop->producer, id, epoch));
}

static void place_order(const struct shop* shop, long long number) {
  char text[128];
  snprintf(text, sizeof text, "BEGIN IMMEDIATE; INSERT INTO orders VALUES (%lld)", number);
  execute(shop->db, text);

  snprintf(text, sizeof text, "order %lld", number);
  const oncelog_record record = {.struct_size = sizeof record, .value = {text, strlen(text)}};
  int64_t id = -1;
  int32_t epoch = -1;
  check(oncelog_producer_begin(shop->producer));
  check(oncelog_producer_send_to(shop->producer, "events", &record));
  check(oncelog_producer_prepare(shop->producer, &id, &epoch));

  snprintf(text, sizeof text, "UPDATE token SET id = %lld, epoch = %d; COMMIT", (long long)id,
           epoch);
  execute(shop->db, text);  // this commit decides both transactions
  printf("%lld\n", number);
  fflush(stdout);
  check(oncelog_producer_complete(shop->producer, id, epoch));
}

static void verify(const struct shop* shop, long long rows) {
  const char* const topic = "events";
  oncelog_consumer* consumer = NULL;
  check(oncelog_consumer_subscribe(shop->store, NULL, &topic, 1, NULL, &consumer));
  char text[32];
  long long events = 0;
  size_t count = 0;
  do {
    check(oncelog_consumer_poll(consumer, 0, &count));
    for (size_t i = 0; i < count; ++i) {
      oncelog_record record = {.struct_size = sizeof record};
      check(oncelog_consumer_record(consumer, i, &record, NULL));
      const size_t size = (size_t)snprintf(text, sizeof text, "order %lld", ++events);
      if (record.value.size != size || memcmp(record.value.data, text, size) != 0)
        fail("an event is missing or repeated");
    }
  } while (count > 0);
  oncelog_consumer_free(consumer);
  if (events != rows) fail("the table and the log have different orders");
  while (fgets(text, sizeof text, stdin) != NULL) {
    if (strtoll(text, NULL, 10) > rows) fail("an acknowledged order is lost");
  }
}

int main(int argc, char** argv) {
  const long long total = argc == 3 && strcmp(argv[1], "run") == 0 ? strtoll(argv[2], NULL, 10) : 0;
  if (total <= 0 && (argc != 2 || strcmp(argv[1], "check") != 0))
    fail("usage: sqlite_orders run COUNT | sqlite_orders check");
  struct shop shop = {0};
  open_log(&shop);
  recover(&shop);
  const long long rows = query(shop.db, "SELECT count(*) FROM orders");
  for (long long number = rows + 1; number <= total; ++number)
    place_order(&shop, number);
  if (total == 0) verify(&shop, rows);

  check(oncelog_coordinator_close(shop.coordinator));
  check(oncelog_store_close(shop.store));
  oncelog_producer_free(shop.producer);
  oncelog_coordinator_free(shop.coordinator);
  oncelog_offsets_free(shop.offsets);
  oncelog_store_free(shop.store);
  return sqlite3_close(shop.db) == SQLITE_OK ? 0 : 1;
}
