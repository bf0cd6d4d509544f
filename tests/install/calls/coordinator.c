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
}
