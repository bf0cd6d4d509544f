// Starts the example broker, and uses it as Kafka's clients do: client BROKER_PROGRAM
//
// A job copies numbers from the topic "in" to both partitions of "out", each in one transaction
// with its group's offset. The broker is killed during several commits. Afterwards each partition
// must have each number exactly once.
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <arpa/inet.h>
#include <librdkafka/rdkafka.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK(condition) check(condition, #condition, __LINE__)
#define CHECK_TXN(call) check_transaction(call, __LINE__)

enum { kNumbers = 12, kTimeoutMs = 60000, kEndTxnKey = 26 };

static const char* program;
static pid_t broker;
static int port;                        // chosen by the first start
static _Atomic int kill_after_us = -1;  // from the next EndTxn request; -1: do not kill

static void check(int holds, const char* text, int line) {
  if (holds) return;
  fprintf(stderr, "client.c:%d: failed: %s\n", line, text);
  _exit(1);
}

static void check_transaction(rd_kafka_error_t* error, int line) {
  check(error == NULL, error != NULL ? rd_kafka_error_string(error) : "", line);
}

static void start_broker(void) {
  int ends[2];
  char number[16];
  snprintf(number, sizeof number, "%d", port);
  CHECK(pipe(ends) == 0);
  broker = fork();
  if (broker == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(ends[1], STDOUT_FILENO);
    execl(program, program, "data", number, "in", "out:2", NULL);
    _exit(127);
  }
  close(ends[1]);
  FILE* output = fdopen(ends[0], "r");
  CHECK(fscanf(output, "listening on 127.0.0.1:%d", &port) == 1);
  fclose(output);
}

static int wait_for_broker(void) {
  int status = 0;
  CHECK(waitpid(broker, &status, 0) == broker);
  return status;
}

static rd_kafka_resp_err_t on_sent(rd_kafka_t* client, int socket, const char* name, int32_t node,
                                   int16_t key, int16_t version, int32_t id, size_t size,
                                   void* context) {
  (void)client, (void)socket, (void)name, (void)node, (void)version, (void)id, (void)size,
      (void)context;
  const int delay_us = kill_after_us;
  if (key == kEndTxnKey && delay_us >= 0) {
    kill_after_us = -1;
    usleep((useconds_t)delay_us);
    kill(broker, SIGKILL);
  }
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

static rd_kafka_resp_err_t on_new(rd_kafka_t* client, const rd_kafka_conf_t* conf, void* context,
                                  char* error, size_t size) {
  (void)conf, (void)error, (void)size;
  return rd_kafka_interceptor_add_on_request_sent(client, "killer", on_sent, context);
}

/// `settings` has names and values, and ends with NULL.
static rd_kafka_t* open_client(rd_kafka_type_t type, const char* const* settings) {
  char text[256];
  snprintf(text, sizeof text, "127.0.0.1:%d", port);
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  CHECK(rd_kafka_conf_set(conf, "bootstrap.servers", text, NULL, 0) == RD_KAFKA_CONF_OK);
  CHECK(rd_kafka_conf_set(conf, "log_level", "2", NULL, 0) == RD_KAFKA_CONF_OK);
  for (; *settings != NULL; settings += 2)
    CHECK(rd_kafka_conf_set(conf, settings[0], settings[1], NULL, 0) == RD_KAFKA_CONF_OK);
  CHECK(rd_kafka_conf_interceptor_add_on_new(conf, "killer", on_new, NULL) == 0);
  rd_kafka_t* client = rd_kafka_new(type, conf, text, sizeof text);
  check(client != NULL, text, __LINE__);
  // Otherwise librdkafka looks up the topics and the coordinator only after a pause.
  const struct rd_kafka_metadata* metadata = NULL;
  CHECK(rd_kafka_metadata(client, 1, NULL, &metadata, kTimeoutMs) == 0 && metadata->topic_cnt == 2);
  rd_kafka_metadata_destroy(metadata);
  return client;
}

static rd_kafka_t* open_consumer(const char* isolation) {
  return open_client(
      RD_KAFKA_CONSUMER,
      (const char*[]){"group.id", "job", "isolation.level", isolation, "enable.auto.commit",
                      "false", "enable.partition.eof", "true", "fetch.wait.max.ms", "20", NULL});
}

static rd_kafka_topic_partition_list_t* position(const char* topic, int partition, int64_t offset) {
  rd_kafka_topic_partition_list_t* list = rd_kafka_topic_partition_list_new(1);
  rd_kafka_topic_partition_list_add(list, topic, partition)->offset = offset;
  return list;
}

static void send_number(rd_kafka_t* producer, const char* topic, int partition, int number) {
  CHECK(rd_kafka_producev(producer, RD_KAFKA_V_TOPIC(topic), RD_KAFKA_V_PARTITION(partition),
                          RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
                          RD_KAFKA_V_TIMESTAMP(1000 + number),
                          RD_KAFKA_V_VALUE(&number, sizeof number), RD_KAFKA_V_END) == 0);
}

/// Reads a partition to its end, and returns the count.
static int read_numbers(const char* isolation, const char* topic, int partition, int* numbers,
                        int room) {
  rd_kafka_t* consumer = open_consumer(isolation);
  rd_kafka_topic_partition_list_t* start = position(topic, partition, RD_KAFKA_OFFSET_BEGINNING);
  CHECK(rd_kafka_assign(consumer, start) == 0);
  int count = 0;
  for (int has_ended = 0; !has_ended;) {
    rd_kafka_message_t* message = rd_kafka_consumer_poll(consumer, kTimeoutMs);
    CHECK(message != NULL);
    has_ended = message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF;
    CHECK(has_ended || (message->err == 0 && count < room && message->len == sizeof(int)));
    if (!has_ended) memcpy(&numbers[count++], message->payload, sizeof(int));
    rd_kafka_message_destroy(message);
  }
  rd_kafka_topic_partition_list_destroy(start);
  rd_kafka_destroy(consumer);
  return count;
}

static void expect_each_number_once(const char* topic, int partition) {
  int numbers[kNumbers];
  CHECK(read_numbers("read_committed", topic, partition, numbers, kNumbers) == kNumbers);
  for (int i = 0; i < kNumbers; ++i)
    CHECK(numbers[i] == i);
}

static int committed_offset(rd_kafka_t* consumer) {
  rd_kafka_topic_partition_list_t* list = position("in", 0, 0);
  CHECK(rd_kafka_committed(consumer, list, kTimeoutMs) == 0 && list->elems[0].err == 0);
  const int offset = (int)list->elems[0].offset;
  rd_kafka_topic_partition_list_destroy(list);
  return offset;
}

static void write_input(void) {
  rd_kafka_t* producer =
      open_client(RD_KAFKA_PRODUCER,
                  (const char*[]){"enable.idempotence", "true", "compression.type", "gzip", NULL});
  for (int number = 0; number < kNumbers; ++number)
    send_number(producer, "in", 0, number);
  CHECK(rd_kafka_flush(producer, kTimeoutMs) == 0);
  rd_kafka_destroy(producer);
  expect_each_number_once("in", 0);

  rd_kafka_t* consumer = open_consumer("read_committed");
  rd_kafka_topic_partition_list_t* list = position("in", 0, 1005);
  CHECK(rd_kafka_offsets_for_times(consumer, list, kTimeoutMs) == 0 && list->elems[0].offset == 5);
  CHECK(committed_offset(consumer) < 0);
  list->elems[0].offset = 0;
  CHECK(rd_kafka_commit(consumer, list, 0) == 0);
  CHECK(committed_offset(consumer) == 0);
  rd_kafka_topic_partition_list_destroy(list);
  rd_kafka_destroy(consumer);
}

static void begin_copy(rd_kafka_t* producer, rd_kafka_t* consumer, int number) {
  rd_kafka_topic_partition_list_t* next = position("in", 0, number + 1);
  rd_kafka_consumer_group_metadata_t* group = rd_kafka_consumer_group_metadata(consumer);
  CHECK_TXN(rd_kafka_begin_transaction(producer));
  send_number(producer, "out", 0, number);
  send_number(producer, "out", 1, number);
  CHECK_TXN(rd_kafka_send_offsets_to_transaction(producer, next, group, kTimeoutMs));
  CHECK(rd_kafka_flush(producer, kTimeoutMs) == 0);
  rd_kafka_consumer_group_metadata_destroy(group);
  rd_kafka_topic_partition_list_destroy(next);
}

/// Continues at the group's offset, aborts once, and copies the numbers below `end`. Unless
/// `delay_us` is -1, the broker is killed during the last commit, and the job ends without its
/// outcome.
static void run_job(int end, int delay_us) {
  rd_kafka_t* producer =
      open_client(RD_KAFKA_PRODUCER,
                  (const char*[]){"transactional.id", "job", "retry.backoff.ms", "10", NULL});
  CHECK_TXN(rd_kafka_init_transactions(producer, kTimeoutMs));
  rd_kafka_t* consumer = open_consumer("read_committed");
  int number = committed_offset(consumer);
  printf("the job continues at %d\n", number);
  begin_copy(producer, consumer, number);
  CHECK_TXN(rd_kafka_abort_transaction(producer, kTimeoutMs));
  for (; number < end; ++number) {
    begin_copy(producer, consumer, number);
    if (number + 1 < end || delay_us < 0) {
      CHECK_TXN(rd_kafka_commit_transaction(producer, kTimeoutMs));
      continue;
    }
    kill_after_us = delay_us;
    while (kill_after_us >= 0)
      rd_kafka_error_destroy(rd_kafka_commit_transaction(producer, 100));
    CHECK(WTERMSIG(wait_for_broker()) == SIGKILL);
  }
  if (delay_us < 0) CHECK(committed_offset(consumer) == end);
  rd_kafka_destroy(producer);
  rd_kafka_destroy_flags(consumer, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
  if (delay_us >= 0) start_broker();
}

static void expect_disconnection(const char* request, size_t size) {
  const struct sockaddr_in address = {.sin_family = AF_INET,
                                      .sin_port = htons((uint16_t)port),
                                      .sin_addr = {htonl(INADDR_LOOPBACK)}};
  const int connection = socket(AF_INET, SOCK_STREAM, 0);
  char response = 0;
  CHECK(connect(connection, (const struct sockaddr*)&address, sizeof address) == 0);
  CHECK(send(connection, request, size, 0) == (ssize_t)size);
  CHECK(recv(connection, &response, 1, 0) <= 0);
  close(connection);
}

static void send_bad_requests(void) {
  expect_disconnection("\x7f\xff\xff\xff", 4);                            // oversized
  expect_disconnection("\0\0\0\1\0", 5);                                  // half a header
  expect_disconnection("\0\0\0\12\0\143\0\0\0\0\0\1\0\0", 14);            // an unknown API
  expect_disconnection("\0\0\0\12\0\1\0\143\0\0\0\1\0\0", 14);            // an unknown version
  expect_disconnection("\0\0\0\16\0\3\0\4\0\0\0\1\0\0\x7f\0\0\0", 18);    // too many topics
  expect_disconnection("\0\0\0\20\0\3\0\4\0\0\0\1\0\0\0\0\0\0\0\0", 20);  // a surplus byte
}

int main(int count, char** arguments) {
  CHECK(count == 2);
  program = arguments[1];
  start_broker();
  send_bad_requests();
  write_input();
  run_job(3, 0);
  run_job(6, 300);
  run_job(9, 5000);
  run_job(kNumbers, -1);

  expect_each_number_once("out", 0);
  expect_each_number_once("out", 1);
  int numbers[2 * kNumbers];
  CHECK(read_numbers("read_uncommitted", "out", 0, numbers, 2 * kNumbers) >= kNumbers + 4);
  kill(broker, SIGTERM);
  CHECK(wait_for_broker() == 0);
  CHECK(access("data/.kafka_cleanshutdown", F_OK) == 0);
  puts("ok  each committed record was read once");
  return 0;
}
