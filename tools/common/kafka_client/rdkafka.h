// librdkafka's functions, loaded at run time so that only its users need the library.
#pragma once

#include <memory>

#include <librdkafka/rdkafka.h>

#include "oncelog/result.h"

#define ONCELOG_RDKAFKA_FUNCTIONS(X)                  \
  X(rd_kafka_AdminOptions_destroy)                    \
  X(rd_kafka_AdminOptions_new)                        \
  X(rd_kafka_AdminOptions_set_broker)                 \
  X(rd_kafka_AdminOptions_set_operation_timeout)      \
  X(rd_kafka_AdminOptions_set_request_timeout)        \
  X(rd_kafka_AdminOptions_set_validate_only)          \
  X(rd_kafka_AlterConfigs)                            \
  X(rd_kafka_AlterConfigs_result_resources)           \
  X(rd_kafka_AlterConsumerGroupOffsets)               \
  X(rd_kafka_AlterConsumerGroupOffsets_destroy)       \
  X(rd_kafka_AlterConsumerGroupOffsets_new)           \
  X(rd_kafka_AlterConsumerGroupOffsets_result_groups) \
  X(rd_kafka_ConfigEntry_name)                        \
  X(rd_kafka_ConfigEntry_source)                      \
  X(rd_kafka_ConfigEntry_value)                       \
  X(rd_kafka_ConfigResource_configs)                  \
  X(rd_kafka_ConfigResource_destroy)                  \
  X(rd_kafka_ConfigResource_error)                    \
  X(rd_kafka_ConfigResource_error_string)             \
  X(rd_kafka_ConfigResource_new)                      \
  X(rd_kafka_ConfigResource_set_config)               \
  X(rd_kafka_ConsumerGroupDescription_member_count)   \
  X(rd_kafka_CreateTopics)                            \
  X(rd_kafka_CreateTopics_result_topics)              \
  X(rd_kafka_DeleteTopic_destroy)                     \
  X(rd_kafka_DeleteTopic_new)                         \
  X(rd_kafka_DeleteTopics)                            \
  X(rd_kafka_DeleteTopics_result_topics)              \
  X(rd_kafka_DescribeConfigs)                         \
  X(rd_kafka_DescribeConfigs_result_resources)        \
  X(rd_kafka_DescribeConsumerGroups)                  \
  X(rd_kafka_DescribeConsumerGroups_result_groups)    \
  X(rd_kafka_ListConsumerGroupOffsets)                \
  X(rd_kafka_ListConsumerGroupOffsets_destroy)        \
  X(rd_kafka_ListConsumerGroupOffsets_new)            \
  X(rd_kafka_ListConsumerGroupOffsets_result_groups)  \
  X(rd_kafka_NewTopic_destroy)                        \
  X(rd_kafka_NewTopic_new)                            \
  X(rd_kafka_NewTopic_set_config)                     \
  X(rd_kafka_abort_transaction)                       \
  X(rd_kafka_begin_transaction)                       \
  X(rd_kafka_commit_transaction)                      \
  X(rd_kafka_committed)                               \
  X(rd_kafka_conf_destroy)                            \
  X(rd_kafka_conf_new)                                \
  X(rd_kafka_conf_set)                                \
  X(rd_kafka_conf_set_dr_msg_cb)                      \
  X(rd_kafka_conf_set_log_cb)                         \
  X(rd_kafka_conf_set_opaque)                         \
  X(rd_kafka_conf_set_throttle_cb)                    \
  X(rd_kafka_consume_callback)                        \
  X(rd_kafka_consume_callback_queue)                  \
  X(rd_kafka_consume_start)                           \
  X(rd_kafka_consume_start_queue)                     \
  X(rd_kafka_consume_stop)                            \
  X(rd_kafka_consumer_group_metadata_destroy)         \
  X(rd_kafka_consumer_group_metadata_new)             \
  X(rd_kafka_default_topic_conf_dup)                  \
  X(rd_kafka_destroy_flags)                           \
  X(rd_kafka_err2str)                                 \
  X(rd_kafka_error_code)                              \
  X(rd_kafka_error_destroy)                           \
  X(rd_kafka_error_is_retriable)                      \
  X(rd_kafka_error_string)                            \
  X(rd_kafka_error_txn_requires_abort)                \
  X(rd_kafka_event_destroy)                           \
  X(rd_kafka_event_error)                             \
  X(rd_kafka_event_error_string)                      \
  X(rd_kafka_fatal_error)                             \
  X(rd_kafka_flush)                                   \
  X(rd_kafka_group_result_error)                      \
  X(rd_kafka_group_result_partitions)                 \
  X(rd_kafka_header_add)                              \
  X(rd_kafka_header_cnt)                              \
  X(rd_kafka_header_get_all)                          \
  X(rd_kafka_headers_destroy)                         \
  X(rd_kafka_headers_new)                             \
  X(rd_kafka_init_transactions)                       \
  X(rd_kafka_last_error)                              \
  X(rd_kafka_mem_malloc)                              \
  X(rd_kafka_message_headers)                         \
  X(rd_kafka_message_timestamp)                       \
  X(rd_kafka_metadata)                                \
  X(rd_kafka_metadata_destroy)                        \
  X(rd_kafka_new)                                     \
  X(rd_kafka_opaque)                                  \
  X(rd_kafka_poll)                                    \
  X(rd_kafka_produceva)                               \
  X(rd_kafka_purge)                                   \
  X(rd_kafka_query_watermark_offsets)                 \
  X(rd_kafka_queue_destroy)                           \
  X(rd_kafka_queue_new)                               \
  X(rd_kafka_queue_poll)                              \
  X(rd_kafka_send_offsets_to_transaction)             \
  X(rd_kafka_topic_conf_set)                          \
  X(rd_kafka_topic_destroy)                           \
  X(rd_kafka_topic_new)                               \
  X(rd_kafka_topic_partition_list_add)                \
  X(rd_kafka_topic_partition_list_destroy)            \
  X(rd_kafka_topic_partition_list_new)                \
  X(rd_kafka_topic_result_error)                      \
  X(rd_kafka_topic_result_error_string)               \
  X(rd_kafka_version)

namespace oncelog::tools::kafka_client {

struct Rdkafka {
#define ONCELOG_RDKAFKA_MEMBER(name) decltype(&::name) name = nullptr;
  ONCELOG_RDKAFKA_FUNCTIONS(ONCELOG_RDKAFKA_MEMBER)  // NOLINT(readability-identifier-naming)
#undef ONCELOG_RDKAFKA_MEMBER
};

/// Loads librdkafka.so.1, or the file that $ONCELOG_LIBRDKAFKA names.
/// Errors: kUnsupported if it is missing or too old.
Status load_rdkafka();
/// REQUIRES: `load_rdkafka` succeeds.
const Rdkafka& rd();

/// A librdkafka object with its destroy function.
template <class T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

}  // namespace oncelog::tools::kafka_client
