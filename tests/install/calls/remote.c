// A log that is uploaded to a directory, restored from it, and deleted there.
#include <sys/stat.h>
#include <unistd.h>

#include <stdio.h>

#include "calls.h"

static char topic_id[23];

static oncelog_store* open_tiered(const char* directory) {
  char url[4096] = "file://";
  oncelog_store* store = NULL;
  CHECK(chdir("bucket") == 0 && getcwd(url + 7, sizeof url - 7) != NULL && chdir("..") == 0);
  CHECK_OK(oncelog_store_open(CONFIG("log.dirs", directory, "driver", "caller", "background",
                                     "false", "remote.storage.url", url),
                              NULL, NULL, &store));
  return store;
}

static int has_offsets(oncelog_log* log, int64_t local_start, int64_t remote_end, int64_t end) {
  oncelog_watermarks found = {.struct_size = sizeof found};
  CHECK_OK(oncelog_log_watermarks(log, &found));
  return found.log_start == 0 && found.local_start == local_start &&
         found.remote_end == remote_end && found.log_end == end;
}

static void upload(void) {
  oncelog_store* store = open_tiered("tiered");
  oncelog_log* log = NULL;
  CHECK_OK(oncelog_store_open_log(
      store, "t", 0,
      CONFIG("remote.storage.enable", "true", "retention.ms", "-1", "local.retention.bytes", "0"),
      &log));
  append(log, "k", "a");
  append(log, "k", "b");
  CHECK_OK(oncelog_log_roll(log, NULL));
  CHECK_OK(oncelog_log_sync_remote(log));
  CHECK(has_offsets(log, 0, 2, 2));
  append(log, "k", "c");
  CHECK_OK(oncelog_log_roll(log, NULL));
  CHECK_OK(oncelog_log_sync_remote_async(log, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  CHECK_OK(oncelog_log_apply_retention(log, NULL));
  CHECK(has_offsets(log, 3, 3, 3));

  CHECK_OK(oncelog_log_load_remote(log, 0));
  CHECK_OK(oncelog_log_load_remote_async(log, 2, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  oncelog_log_free(log);
  close_store(store);
}

static void restore(void* store, const oncelog_remote_log* remote) {
  const oncelog_new_log wanted = {sizeof wanted, remote->name, remote->settings, remote->topic_id};
  oncelog_log* log = NULL;
  int32_t needs_restart = -1;
  CHECK(remote->error == NULL && remote->bytes > 0);
  note("%s %d %d %d;", remote->name.topic, (int)remote->log_start, (int)remote->log_end,
       (int)remote->segments);
  snprintf(topic_id, sizeof topic_id, "%s", remote->topic_id);
  CHECK_OK(oncelog_store_create_logs(store, &wanted, 1, NULL, NULL));
  CHECK_OK(oncelog_store_find_log(store, "t", 0, &log));
  CHECK_OK(oncelog_log_restart_from_remote_async(log, -1, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK && has_offsets(log, 3, 3, 3));
  CHECK_OK(oncelog_log_restart_from_remote(log, (int32_t)remote->writer_epoch + 1));
  CHECK_OK(oncelog_log_remote_state(log, &needs_restart, NULL));
  append(log, "k", "d");
  CHECK(needs_restart == 0 && has_offsets(log, 3, 3, 4));
  oncelog_log_free(log);
}

void use_remote(void) {
  oncelog_store* store = NULL;
  CHECK(mkdir("bucket", 0777) == 0);
  upload();

  store = open_tiered("restored-from-bucket");
  CHECK_OK(oncelog_store_list_remote(store, restore, store));
  CHECK_TEXT(take_notes(), "t 0 3 2;");
  CHECK_FAILS(oncelog_store_delete_remote(store, "t", 0, topic_id), ONCELOG_ERR_BUSY);
  CHECK_OK(oncelog_store_delete_log(store, "t", 0));
  CHECK_OK(oncelog_store_delete_remote_async(store, "t", 0, topic_id, on_status, NULL));
  CHECK(wait_for_callback(store) == ONCELOG_OK);
  CHECK_OK(oncelog_store_list_remote(store, restore, store));
  CHECK_TEXT(take_notes(), "");
  close_store(store);
}
