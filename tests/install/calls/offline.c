// Copies, repairs and recorded losses of a store that is not open.
#include <stdio.h>
#include <string.h>

#include "calls.h"

static void note_copy(void* context, const oncelog_partition_copy* copy,
                      const oncelog_error* corruption) {
  (void)context;
  note("%s end=%d%s;", strrchr(copy->path, '/') + 1, (int)copy->log_end,
       corruption != NULL ? " corrupt" : "");
}

static void note_repair(void* context, const oncelog_partition_repair* repair) {
  (void)context;
  note("applied=%d needs_truncation=%d to=%d;", repair->applied, repair->needs_truncation,
       (int)repair->truncated_to);
}

static void note_loss(void* context, int64_t first_offset, int64_t last_offset, const char* text) {
  (void)context;
  (void)text;
  note("%d..%d;", (int)first_offset, (int)last_offset);
}

static void write_two_segments(const char* directory) {
  oncelog_store* store = open_store(directory);
  oncelog_log* log = NULL;
  CHECK_OK(oncelog_store_open_log(store, "t", 0, NULL, &log));
  append(log, "k", "a");
  CHECK_OK(oncelog_log_roll(log, NULL));
  append(log, "k", "b");
  oncelog_log_free(log);
  close_store(store);
}

static void use_copies(void) {
  write_two_segments("source");
  CHECK_OK(oncelog_copy_data_dir("source", "whole", 0, note_copy, NULL));
  CHECK_TEXT(take_notes(), "t-0 end=2;");
  CHECK_OK(
      oncelog_copy_partition("whole/t-0", "restored", ONCELOG_COPY_HARD_LINKS, note_copy, NULL));
  CHECK_TEXT(take_notes(), "t-0 end=2;");
  CHECK_OK(oncelog_list_partitions("restored", note_text, NULL));
  CHECK(strstr(take_notes(), "restored/t-0;") != NULL);
}

static void use_repair(void) {
  write_two_segments("corrupt");
  FILE* segment = fopen("corrupt/t-0/00000000000000000000.log", "r+");
  CHECK(segment != NULL && fseek(segment, -2, SEEK_END) == 0);
  CHECK(fputc('x', segment) == 'x' && fclose(segment) == 0);

  oncelog_error* error = oncelog_copy_partition("corrupt/t-0", "copied", 0, note_copy, NULL);
  CHECK(strstr(oncelog_error_path(error), "00000000000000000000.log") != NULL);
  CHECK(oncelog_error_position(error) == 0);
  CHECK_FAILS(error, ONCELOG_ERR_DAMAGED);
  CHECK_TEXT(take_notes(), "t-0 end=2 corrupt;");

  int64_t errors = 0;
  CHECK_OK(oncelog_repair("corrupt", NULL, note_repair, NULL, &errors));
  CHECK_TEXT(take_notes(), "applied=0 needs_truncation=1 to=-1;");
  CHECK(errors > 0);
  CHECK_OK(oncelog_repair("corrupt", CONFIG("truncate", "true", "dry.run", "true"), note_repair,
                          NULL, &errors));
  CHECK_TEXT(take_notes(), "applied=0 needs_truncation=0 to=0;");
  CHECK_OK(oncelog_repair("corrupt", CONFIG("truncate", "true"), note_repair, NULL, &errors));
  CHECK_TEXT(take_notes(), "applied=1 needs_truncation=0 to=0;");
  CHECK(errors == 0);
}

static void use_losses(void) {
  write_two_segments("short");
  FILE* checkpoint = fopen("short/replication-offset-checkpoint", "w");
  CHECK(checkpoint != NULL && fputs("0\n1\nt 0 5\n", checkpoint) >= 0 && fclose(checkpoint) == 0);
  oncelog_store* store = open_store("short");
  CHECK_FAILS(oncelog_store_open_logs(store, NULL, NULL, NULL), ONCELOG_ERR_DAMAGED);
  close_store(store);

  CHECK_OK(oncelog_list_losses("short/t-0", note_loss, NULL));
  CHECK_TEXT(take_notes(), "2..4;");
  CHECK_OK(oncelog_accept_losses("short/t-0", NULL, NULL));
  CHECK_OK(oncelog_list_losses("short/t-0", note_loss, NULL));
  CHECK_TEXT(take_notes(), "");
}

void use_offline_calls(void) {
  use_copies();
  use_repair();
  use_losses();
}
