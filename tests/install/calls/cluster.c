// A broker that coordinates transactions and groups as the only replica of their partitions.
#include <stddef.h>

#include "calls.h"

static const oncelog_partition kRemote = {"remote", 0};

static void write_marker(void* context, const oncelog_partition* name,
                         const oncelog_identity* identity, int32_t outcome,
                         int32_t coordinator_epoch, oncelog_marker_request* request) {
  (void)context;
  note("%s %d %d %d", name->topic, (int)identity->producer_id, outcome == ONCELOG_COMMIT,
       coordinator_epoch);
  oncelog_marker_request_reply(request, ONCELOG_OK);
  on_status(NULL, NULL);
}

static void allocate_producer_ids(void* context, oncelog_id_request* request) {
  (void)context;
  oncelog_id_request_reply(request, 40, 10);
}

static int32_t partition_exists(void* context, const oncelog_partition* name) {
  (void)context;
  return name->partition == 0;
}

static void on_identity(void* context, const oncelog_error* error,
                        const oncelog_identity* identity) {
  if (identity != NULL) *(oncelog_identity*)context = *identity;
  on_status(NULL, error);
}

static void note_group(void* context, const oncelog_group* group) {
  (void)context;
  note("%s;", group->id);
}

static void note_type(void* context, const char* group, int32_t type) {
  (void)context;
  note("%s %d;", group, type);
}

/// With the default visibility, the high watermark follows the log, as for a single replica.
static void lead(oncelog_store* store, const char* topic) {
  oncelog_log* log = NULL;
  CHECK_OK(oncelog_store_open_log(store, topic, 0, NULL, &log));
  CHECK_OK(oncelog_log_assign_leader_epoch(log, 3));
  oncelog_log_free(log);
}

static void coordinate_a_transaction(oncelog_store* store) {
  const oncelog_cluster cluster = {.struct_size = sizeof cluster,
                                   .write_marker = write_marker,
                                   .allocate_producer_ids = allocate_producer_ids,
                                   .partition_exists = partition_exists,
                                   .timeout_ms = 600000};
  oncelog_coordinator* coordinator = NULL;
  CHECK_OK(oncelog_coordinator_open_replicated(store, NULL, &cluster, &coordinator));
  lead(store, "__transaction_state");
  CHECK_OK(oncelog_coordinator_load_async(coordinator, 0, 1, 3, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);

  oncelog_identity identity = {.struct_size = sizeof identity};
  CHECK_OK(oncelog_coordinator_init_producer_async(coordinator, "p", 900000, NULL, on_identity,
                                                   &identity));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  const oncelog_partition missing = {"remote", 1};
  CHECK_FAILS(oncelog_coordinator_add_partitions(coordinator, "p", &identity, &missing, 1),
              ONCELOG_ERR_NOT_FOUND);
  CHECK_OK(oncelog_coordinator_set_under_min_isr(coordinator, 0, 1));
  CHECK_FAILS(oncelog_coordinator_add_partitions(coordinator, "p", &identity, &kRemote, 1),
              ONCELOG_ERR_COORDINATOR_NOT_AVAILABLE);
  CHECK_OK(oncelog_coordinator_set_under_min_isr(coordinator, 0, 0));
  CHECK_OK(oncelog_coordinator_add_partitions(coordinator, "p", &identity, &kRemote, 1));
  CHECK_OK(oncelog_coordinator_end(coordinator, "p", &identity, ONCELOG_COMMIT, &identity));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  CHECK_TEXT(take_notes(), "remote 40 1 3");
  CHECK_OK(oncelog_coordinator_force_abort(coordinator, "p"));  // waits for the completion

  CHECK_OK(oncelog_coordinator_unload(coordinator, 0));
  CHECK_FAILS(oncelog_coordinator_force_abort(coordinator, "p"), ONCELOG_ERR_NOT_COORDINATOR);
  CHECK_OK(oncelog_coordinator_close(coordinator));
  oncelog_coordinator_free(coordinator);
}

static void delete_offsets(oncelog_store* store, oncelog_offsets* offsets) {
  CHECK_OK(oncelog_offsets_commit(offsets, "g", "t", 0, 5));
  CHECK_OK(oncelog_offsets_commit(offsets, "g", "u", 0, 5));
  CHECK_OK(oncelog_offsets_expire_async(offsets, NULL, NULL, on_value, NULL));
  CHECK(wait_for_callback(store) == 0);
  CHECK_OK(oncelog_offsets_remove_topic_async(offsets, "t", on_value, NULL));
  CHECK(wait_for_callback(store) == 1);
  CHECK_OK(oncelog_offsets_remove_async(offsets, "g", NULL, 0, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
}

static void note_records(void* context, const oncelog_consumer_group* group) {
  (void)context;
  note("%s %zu %zu", group->id, group->record_count, group->records[0].value.size);
}

static void convert_the_group(oncelog_store* store, oncelog_offsets* offsets) {
  const oncelog_group_record epoch = {.type = 3, .value = {"\0\0\0\0\0\2\0", 7}};
  oncelog_consumer_group group = {sizeof group, "g", &epoch, 1, ONCELOG_GROUP_COMPLETE};
  CHECK_OK(oncelog_offsets_store_consumer_group(offsets, &group));
  group.flags = 0;
  CHECK_OK(oncelog_offsets_store_consumer_group_async(offsets, &group, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  CHECK_OK(oncelog_offsets_list_partition_groups(offsets, 0, note_group, NULL));
  CHECK_OK(oncelog_offsets_list_consumer_groups(offsets, 0, note_records, NULL));
  CHECK_TEXT(take_notes(), "g 1 7");
}

static void coordinate_a_group(oncelog_store* store) {
  oncelog_offsets* offsets = NULL;
  CHECK_OK(oncelog_offsets_open_replicated(store, NULL, 600000, &offsets));
  lead(store, "__consumer_offsets");
  CHECK_OK(oncelog_offsets_load_async(offsets, 0, 1, 3, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  delete_offsets(store, offsets);

  const oncelog_group group = {.struct_size = sizeof group, .id = "g"};
  int32_t type = ONCELOG_GROUP_NONE;
  CHECK_OK(oncelog_offsets_store_group(offsets, &group));
  CHECK_OK(oncelog_offsets_group_type(offsets, "g", &type));
  CHECK(type == ONCELOG_GROUP_CLASSIC);
  CHECK_OK(oncelog_offsets_list_partition_groups(offsets, 0, note_group, NULL));
  CHECK_OK(oncelog_offsets_list_other_groups(offsets, 0, note_type, NULL));
  CHECK_TEXT(take_notes(), "g;");
  convert_the_group(store, offsets);

  CHECK_OK(oncelog_offsets_set_under_min_isr(offsets, 0, 1));
  CHECK_FAILS(oncelog_offsets_commit(offsets, "g", "t", 0, 6),
              ONCELOG_ERR_COORDINATOR_NOT_AVAILABLE);
  CHECK_OK(oncelog_offsets_unload(offsets, 0));
  CHECK_FAILS(oncelog_offsets_commit(offsets, "g", "t", 0, 6), ONCELOG_ERR_NOT_COORDINATOR);
  oncelog_offsets_free(offsets);
}

void use_cluster(void) {
  int32_t partition = -1;
  CHECK_OK(oncelog_coordinator_partition("g", 50, &partition));
  CHECK(partition == 3);
  oncelog_store* store = open_store("cluster");
  coordinate_a_transaction(store);
  coordinate_a_group(store);
  close_store(store);
}
