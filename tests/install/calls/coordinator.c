// The calls that a broker makes for a remote producer and for an operator.
#include "calls.h"

static const oncelog_partition kLog = {"t", 0};

static void note_transaction(void* context, const oncelog_transaction* transaction) {
  (void)context;
  note("%s%s", transaction->transactional_id,
       transaction->state == ONCELOG_TRANSACTION_ONGOING ? " ongoing" : "");
  for (size_t i = 0; i < transaction->partition_count; ++i)
    note(" %s", transaction->partitions[i].topic);
  note(";");
}

static oncelog_identity init_producer(struct engine engine, const char* id) {
  oncelog_identity identity = {.struct_size = sizeof identity};
  CHECK_OK(oncelog_coordinator_init_producer(engine.coordinator, id, 900000, NULL, &identity));
  identity.transaction_version = 1;
  return identity;
}

static void commit_offsets_in_a_transaction(struct engine engine) {
  oncelog_coordinator* coordinator = engine.coordinator;
  oncelog_identity identity = init_producer(engine, "q");
  CHECK_OK(oncelog_log_note_refusal(engine.log, &identity, 0));
  CHECK_FAILS(oncelog_coordinator_verify(coordinator, "q", &identity, &kLog, 1),
              ONCELOG_ERR_TRANSACTION_ABORTABLE);
  CHECK_OK(oncelog_coordinator_add_partitions(coordinator, "q", &identity, &kLog, 1));
  CHECK_OK(
      oncelog_coordinator_verify_async(coordinator, "q", &identity, &kLog, 1, on_status, NULL));
  CHECK(wait_for_callback(engine.store) == ONCELOG_OK);

  const oncelog_group_offset position = {.struct_size = sizeof position, .name = kLog, .offset = 7};
  oncelog_offset_commit commit = {.struct_size = sizeof commit,
                                  .group = "g",
                                  .offsets = &position,
                                  .offset_count = 1,
                                  .identity = &identity};
  int64_t offset = -1;
  CHECK_OK(oncelog_offsets_start_verification(engine.offsets, "g", &identity, &commit.guard));
  CHECK_OK(oncelog_coordinator_add_offsets(coordinator, "q", &identity, "g"));
  CHECK_OK(oncelog_offsets_commit_many(engine.offsets, &commit));
  CHECK_FAILS(oncelog_offsets_get(engine.offsets, "g", "t", 0, &offset),
              ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT);
  CHECK_OK(oncelog_coordinator_describe(coordinator, NULL, note_transaction, NULL));
  CHECK_TEXT(take_notes(), "p;q ongoing __consumer_offsets t;");

  int32_t complete = 0;
  CHECK_OK(oncelog_coordinator_end_and_wait(coordinator, "q", &identity, ONCELOG_COMMIT, &identity,
                                            &complete));
  CHECK_OK(oncelog_offsets_get(engine.offsets, "g", "t", 0, &offset));
  CHECK(complete && offset == 7);
}

static oncelog_buffer* transactional_batch(const oncelog_identity* identity, int32_t sequence) {
  const oncelog_batch_options options = {.struct_size = sizeof options,
                                         .flags = ONCELOG_BATCH_TRANSACTIONAL,
                                         .producer_id = identity->producer_id,
                                         .producer_epoch = identity->producer_epoch,
                                         .base_sequence = sequence};
  const oncelog_record record = record_of("k", "v");
  oncelog_builder* builder = NULL;
  oncelog_buffer* batch = NULL;
  CHECK_OK(oncelog_builder_new(&options, &builder));
  CHECK_OK(oncelog_builder_add(builder, &record));
  CHECK_OK(oncelog_builder_finish(builder, &batch));
  oncelog_builder_free(builder);
  return batch;
}

static void on_produced(void* context, const oncelog_error* error,
                        const oncelog_append_result* result) {
  on_value(context, error, result != NULL ? result->first_offset : -1);
}

static int visited_partitions;

static void on_partition(void* context, size_t index, const oncelog_error* error,
                         const oncelog_append_result* result) {
  (void)context;
  CHECK(oncelog_response_error_of(oncelog_error_code(error), 0, 7, 0) == (index == 0 ? 3 : 0));
  CHECK(index == 0 ? result == NULL : result->duplicate && result->first_offset == 1);
  ++visited_partitions;
}

static void on_request(void* context, const oncelog_error* error) {
  on_value(context, error, visited_partitions);
}

/// Retries the second batch, in a request whose first partition does not exist.
static void retry_in_request(struct engine engine, const oncelog_identity* identity,
                             const oncelog_produce_options* options) {
  oncelog_partition_batch batches[4];
  for (int i = 0; i < 4; ++i) {
    const oncelog_partition_batch batch = {sizeof batch, i % 2 == 0 ? NULL : engine.log,
                                           transactional_batch(identity, 1)};
    batches[i] = batch;
  }
  CHECK_OK(
      oncelog_coordinator_produce_all(engine.coordinator, batches, 2, options, on_partition, NULL));
  CHECK_OK(oncelog_coordinator_produce_all_async(engine.coordinator, batches + 2, 2, options,
                                                 on_partition, on_request, NULL));
  CHECK(wait_for_callback(engine.store) == 4);
}

static void serve_produce(struct engine engine) {
  oncelog_identity identity = {sizeof identity, -1, -1, 1};
  for (int start = 0; start < 2; ++start) {
    const oncelog_identity none = {sizeof none, -1, -1, 1};
    CHECK_OK(oncelog_coordinator_init_producer(engine.coordinator, "s", 900000, &none, &identity));
  }
  CHECK(identity.producer_epoch == 1 && identity.transaction_version == 1);
  oncelog_produce_options options = {sizeof options, "s", 7, ONCELOG_APPEND_DURABLE};
  CHECK_FAILS(oncelog_coordinator_produce(engine.coordinator, engine.log,
                                          transactional_batch(&identity, 0), &options, NULL),
              ONCELOG_ERR_INVALID_TXN_STATE);
  CHECK_OK(oncelog_coordinator_add_partitions(engine.coordinator, "s", &identity, &kLog, 1));
  CHECK_OK(oncelog_coordinator_produce(engine.coordinator, engine.log,
                                       transactional_batch(&identity, 0), &options, NULL));
  CHECK_OK(oncelog_coordinator_produce_async(engine.coordinator, engine.log,
                                             transactional_batch(&identity, 1), &options,
                                             on_produced, NULL));
  CHECK(wait_for_callback(engine.store) == 1);
  retry_in_request(engine, &identity, &options);
  options.api_version = 0;
  CHECK_FAILS(oncelog_coordinator_produce(engine.coordinator, engine.log,
                                          transactional_batch(&identity, 2), &options, NULL),
              ONCELOG_ERR_INVALID_ARGUMENT);
}

/// The log has two records of an open transaction.
static void serve_long_polls(struct engine engine) {
  oncelog_wait_position positions[] = {{sizeof *positions, engine.log, 2, 0},
                                       {sizeof *positions, engine.log, 1, 0}};
  oncelog_wait_request request = {sizeof request, positions, 2, ONCELOG_READ_UNCOMMITTED, -1};
  int32_t outcome = -1;
  CHECK_OK(oncelog_store_wait_any(engine.store, &request, &outcome));
  CHECK(outcome == ONCELOG_WAIT_READY);
  uint64_t id = 0;
  request.isolation = ONCELOG_READ_COMMITTED;
  CHECK_OK(oncelog_store_wait_any_async(engine.store, &request, on_value, NULL, &id));
  CHECK_OK(oncelog_log_cancel_wait(engine.log, id));
  CHECK(wait_for_callback(engine.store) == ONCELOG_WAIT_CANCELLED);
  positions[1].offset = 3;
  CHECK_FAILS(oncelog_store_wait_any(engine.store, &request, &outcome),
              ONCELOG_ERR_OFFSET_OUT_OF_RANGE);
  positions[1].log = NULL;
  CHECK_FAILS(oncelog_store_wait_any(engine.store, &request, &outcome),
              ONCELOG_ERR_INVALID_ARGUMENT);
}

static void abort_as_an_operator(struct engine engine) {
  oncelog_coordinator* coordinator = engine.coordinator;
  const oncelog_identity identity = init_producer(engine, "r");
  CHECK_OK(oncelog_coordinator_add_partitions_async(coordinator, "r", &identity, &kLog, 1,
                                                    on_status, NULL));
  CHECK(wait_for_callback(engine.store) == ONCELOG_OK);
  CHECK_OK(
      oncelog_coordinator_add_offsets_async(coordinator, "r", &identity, "g", on_status, NULL));
  CHECK(wait_for_callback(engine.store) == ONCELOG_OK);
  CHECK_OK(oncelog_coordinator_describe_async(coordinator, "r", note_transaction, on_status, NULL));
  CHECK(wait_for_callback(engine.store) == ONCELOG_OK);
  CHECK_TEXT(take_notes(), "r ongoing __consumer_offsets t;");

  int64_t count = -1;
  CHECK_OK(oncelog_coordinator_abort_timed_out(coordinator, &count));
  CHECK(count == 0);
  CHECK_OK(oncelog_coordinator_force_abort(coordinator, "r"));
  CHECK_FAILS(oncelog_coordinator_add_partitions(coordinator, "r", &identity, &kLog, 1),
              ONCELOG_ERR_PRODUCER_FENCED);
  CHECK_OK(oncelog_coordinator_force_abort_async(coordinator, "unknown", on_status, NULL));
  CHECK(wait_for_callback(engine.store) == ONCELOG_ERR_TRANSACTIONAL_ID_NOT_FOUND);
  count = -1;
  CHECK_OK(oncelog_coordinator_expire_idle(coordinator, &count));
  CHECK(count == 0);
}

static void delete_an_absent_topic(void) {
  struct engine engine = open_engine("absent");
  oncelog_identity identity = init_producer(engine, "q");
  CHECK_OK(oncelog_coordinator_add_partitions(engine.coordinator, "q", &identity, &kLog, 1));
  CHECK_OK(oncelog_coordinator_close(engine.coordinator));
  oncelog_coordinator_free(engine.coordinator);
  CHECK_OK(oncelog_store_delete_log(engine.store, "t", 0));
  CHECK_OK(oncelog_coordinator_open(engine.store, CONFIG("absent.partitions", "t-0"),
                                    &engine.coordinator));

  int32_t complete = 1;
  CHECK_OK(oncelog_coordinator_end_and_wait(engine.coordinator, "q", &identity, ONCELOG_ABORT,
                                            &identity, &complete));
  CHECK(!complete);
  CHECK_OK(oncelog_coordinator_forget_absent(engine.coordinator, "t"));
  init_producer(engine, "q");  // would fail while a marker is missing
  close_engine(engine);
}

void use_coordinator(void) {
  const struct engine engine = open_engine("coordinator");
  commit_offsets_in_a_transaction(engine);
  abort_as_an_operator(engine);
  close_engine(engine);
  delete_an_absent_topic();

  const struct engine broker = open_engine("requests");
  serve_produce(broker);
  serve_long_polls(broker);
  close_engine(broker);
}
