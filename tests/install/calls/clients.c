// Producers, consumers, and the offsets and metadata of groups.
#include "calls.h"

static void note_offset(void* context, const oncelog_group_offset* offset) {
  (void)context;
  note("%s-%d %d '%.*s' flags=%u;", offset->name.topic, (int)offset->name.partition,
       (int)offset->offset, (int)offset->metadata.size, (const char*)offset->metadata.data,
       offset->flags);
}

static void note_group(void* context, const oncelog_group* group) {
  (void)context;
  note("%s %d", group->id, (int)group->generation);
  for (size_t i = 0; i < group->member_count; ++i) {
    const oncelog_group_member* member = &group->members[i];
    note(" %s=%.*s", member->id, (int)member->assignment.size,
         (const char*)member->assignment.data);
  }
  note(";");
}

static int32_t is_kept(void* context, const char* group, const char* topic) {
  (void)context;
  (void)group;
  return topic[0] == 'k';
}

static const char* poll_values(oncelog_consumer* consumer, int64_t timeout_ms) {
  size_t count = 0;
  CHECK_OK(oncelog_consumer_poll(consumer, timeout_ms, &count));
  for (size_t i = 0; i < count; ++i) {
    oncelog_record record = {.struct_size = sizeof record};
    oncelog_partition name;
    CHECK_OK(oncelog_consumer_record(consumer, i, &record, &name));
    note("%s@%d %.*s;", name.topic, (int)record.offset, (int)record.value.size,
         (const char*)record.value.data);
  }
  return take_notes();
}

static void use_producer_and_consumer(void) {
  const struct engine engine = open_engine("clients");
  const oncelog_partition name = {"t", 0};
  const oncelog_record first = record_of("k", "a");
  const oncelog_record second = record_of("k", "b");
  oncelog_consumer* consumer = NULL;
  int64_t offset = -1;
  CHECK_OK(oncelog_consumer_open(engine.store, engine.offsets, &name, 1, CONFIG("group.id", "g"),
                                 &consumer));
  CHECK_OK(oncelog_producer_begin(engine.producer));
  CHECK_OK(
      oncelog_producer_send_with_callback(engine.producer, engine.log, &first, on_value, NULL));
  CHECK(wait_for_callback(engine.store) == 0);
  CHECK_OK(oncelog_producer_send_and_wait(engine.producer, engine.log, &second, &offset));
  CHECK(offset == 1);
  CHECK_OK(oncelog_consumer_wake_up(consumer));
  CHECK_TEXT(poll_values(consumer, -1), "");
  CHECK_OK(oncelog_producer_commit(engine.producer));
  CHECK_TEXT(poll_values(consumer, -1), "t@0 a;t@1 b;");
  CHECK_OK(oncelog_consumer_position(consumer, "t", 0, &offset));
  CHECK(offset == 3);

  const oncelog_group_offset other = {
      .struct_size = sizeof other, .name = {"u", 0}, .offset = 9, .metadata = {"m", 1}};
  CHECK_OK(oncelog_producer_begin(engine.producer));
  CHECK_OK(oncelog_producer_send_positions(engine.producer, consumer));
  CHECK_OK(oncelog_producer_send_offsets(engine.producer, "g", &other, 1));
  CHECK_OK(oncelog_producer_commit(engine.producer));
  CHECK_OK(oncelog_offsets_list(engine.offsets, "g", ONCELOG_LIST_STABLE, note_offset, NULL));
  CHECK_TEXT(take_notes(), "t-0 3 '' flags=0;u-0 9 'm' flags=0;");

  CHECK_OK(oncelog_consumer_seek(consumer, "t", 0, 1));
  CHECK_TEXT(poll_values(consumer, 0), "t@1 b;");
  CHECK_OK(oncelog_consumer_seek(consumer, "t", 0, ONCELOG_SEEK_EARLIEST));
  CHECK_OK(oncelog_consumer_commit(consumer));
  CHECK_OK(oncelog_offsets_get(engine.offsets, "g", "t", 0, &offset));
  CHECK(offset == 0);
  oncelog_consumer_free(consumer);
  close_engine(engine);
}

static void use_offsets(struct engine engine) {
  const size_t size = sizeof(oncelog_group_offset);
  const oncelog_group_offset positions[] = {
      {.struct_size = size, .name = {"expired", 0}, .offset = 1, .commit_ms = 1},
      {.struct_size = size, .name = {"kept", 0}, .offset = 2, .commit_ms = 1},
      {.struct_size = size, .name = {"t", 0}, .offset = 3}};
  oncelog_offset_commit commit = {
      .struct_size = sizeof commit, .group = "g", .offsets = positions, .offset_count = 3};
  int64_t count = 0;
  int32_t partition = -1;
  CHECK_OK(oncelog_offsets_commit_many(engine.offsets, &commit));
  commit.group = "h";
  CHECK_OK(oncelog_offsets_commit_many_async(engine.offsets, &commit, on_status, NULL));
  CHECK(wait_for_callback(engine.store) == ONCELOG_OK);
  CHECK_OK(oncelog_offsets_list_groups(engine.offsets, note_text, NULL));
  CHECK_TEXT(take_notes(), "g;h;");
  CHECK_OK(oncelog_offsets_partition_of(engine.offsets, "g", &partition));
  CHECK(partition == 0);

  CHECK_OK(oncelog_offsets_remove(engine.offsets, "h", NULL, 0));
  CHECK_OK(oncelog_offsets_remove_topic(engine.offsets, "t", &count));
  CHECK(count == 1);
  CHECK_OK(oncelog_offsets_expire(engine.offsets, is_kept, NULL, &count));
  CHECK(count == 1);
  CHECK_OK(oncelog_offsets_list(engine.offsets, "g", 0, note_offset, NULL));
  CHECK_TEXT(take_notes(), "kept-0 2 '' flags=0;");
}

static void use_groups(struct engine engine) {
  const oncelog_group_member member = {.id = "m", .assignment = {"t-0", 3}};
  oncelog_group group = {.struct_size = sizeof group,
                         .id = "g",
                         .generation = 4,
                         .members = &member,
                         .member_count = 1};
  CHECK_OK(oncelog_offsets_store_group(engine.offsets, &group));
  group.id = "h";
  CHECK_OK(oncelog_offsets_store_group_async(engine.offsets, &group, on_status, NULL));
  CHECK(wait_for_callback(engine.store) == ONCELOG_OK);
  CHECK_OK(oncelog_offsets_list_stored_groups(engine.offsets, note_group, NULL));
  CHECK_TEXT(take_notes(), "g 4 m=t-0;h 4 m=t-0;");

  CHECK_OK(oncelog_offsets_forget_group(engine.offsets, "g"));
  CHECK_OK(oncelog_offsets_forget_group_async(engine.offsets, "h", on_status, NULL));
  CHECK(wait_for_callback(engine.store) == ONCELOG_OK);
  CHECK_OK(oncelog_offsets_list_stored_groups(engine.offsets, note_group, NULL));
  CHECK_TEXT(take_notes(), "");
}

static void use_two_phases(void) {
  const struct engine engine = open_engine("prepared");
  const oncelog_record record = record_of("k", "v");
  oncelog_producer* producer = NULL;
  int64_t id = -1;
  int32_t epoch = -1;
  CHECK_OK(oncelog_producer_open(
      engine.coordinator, NULL,
      CONFIG("transactional.id", "two", "transaction.two.phase.commit.enable", "true"), &producer));
  CHECK_OK(oncelog_producer_complete(producer, id, epoch));
  CHECK_OK(oncelog_producer_begin(producer));
  CHECK_OK(oncelog_producer_send(producer, engine.log, &record));
  CHECK_OK(oncelog_producer_prepare(producer, &id, &epoch));
  CHECK(id >= 0 && epoch >= 0);
  CHECK_OK(oncelog_producer_complete(producer, id, epoch));
  oncelog_producer_free(producer);
  close_engine(engine);
}

void use_clients(void) {
  use_two_phases();
  use_producer_and_consumer();
  const struct engine engine = open_engine("groups");
  use_offsets(engine);
  use_groups(engine);
  close_engine(engine);
}
