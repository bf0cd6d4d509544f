// Completion queues, and the calls for event loops.
#include <poll.h>

#include "calls.h"

static void note_done(void* context, const oncelog_error* error) {
  CHECK(error == NULL);
  note_text(NULL, context);
}

static void on_fetched(void* context, const oncelog_error* error,
                       const oncelog_fetch_result* result) {
  CHECK(error == NULL && result != NULL);
  *(int*)context = 1;
}

static void run_queue(oncelog_queue* queue) {
  struct pollfd watched = {.events = POLLIN};
  CHECK_OK(oncelog_queue_fd(queue, &watched.fd));
  CHECK(poll(&watched, 1, 60000) == 1);
  CHECK_OK(oncelog_queue_poll(queue, 0, NULL));
}

static void fetch_range(oncelog_log* log, oncelog_queue* queue) {
  const oncelog_fetch_request request = {.struct_size = sizeof request,
                                         .flags = ONCELOG_FETCH_FILE_RANGES};
  oncelog_log* bound = NULL;
  oncelog_page* page = NULL;
  int is_fetched = 0;
  CHECK_OK(oncelog_log_on_queue(log, queue, &bound));
  CHECK_OK(oncelog_page_new(&page));
  CHECK_OK(oncelog_log_fetch_async(bound, &request, page, on_fetched, &is_fetched));
  if (!is_fetched) run_queue(queue);
  int fd = -1;
  int64_t position = -1;
  int64_t bytes = 0;
  CHECK_OK(oncelog_page_range(page, 0, &fd, &position, &bytes));
  CHECK(is_fetched && fd >= 0 && position >= 0 && bytes > 0);
  oncelog_page_free(page);
  oncelog_log_free(bound);
}

void use_queues(void) {
  oncelog_store* store = NULL;
  oncelog_store* bound = NULL;
  oncelog_queue* queue = NULL;
  CHECK_OK(oncelog_store_open(CONFIG("log.dirs", "queue1,queue2"), NULL, NULL, &store));
  CHECK_OK(oncelog_queue_new(&queue));
  CHECK_OK(oncelog_store_on_queue(store, queue, &bound));
  const oncelog_new_log wanted = {sizeof wanted, {"a", 0}, CONFIG("log.dirs", "queue2"), NULL};
  CHECK_OK(oncelog_store_create_logs_async(bound, &wanted, 1, NULL, note_done, "created"));
  run_queue(queue);
  CHECK_TEXT(take_notes(), "created;");

  oncelog_log* log = NULL;
  oncelog_buffer* directory = NULL;
  CHECK_OK(oncelog_store_find_log(store, "a", 0, &log));
  CHECK_OK(oncelog_log_directory(log, &directory));
  CHECK_TEXT(take_text(directory), "queue2/a-0");
  append(log, "k", "v");
  fetch_range(log, queue);
  oncelog_log_free(log);

  CHECK_OK(oncelog_store_delete_logs_async(bound, &wanted.name, 1, NULL, note_done, "deleted"));
  run_queue(queue);
  CHECK_TEXT(take_notes(), "deleted;");
  oncelog_store_free(bound);
  close_store(store);
  oncelog_queue_free(queue);
}
