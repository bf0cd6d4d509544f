// Null and invalid arguments of the C API.
#include <cstddef>
#include <new>
#include <set>
#include <stdexcept>
#include <tuple>
#include <type_traits>
#include <utility>

#include "tests/docs/pages.h"
#include "tests/txn/c/fixture.h"
#include "tests/txn/c/headers.h"

namespace oncelog::test::c {
namespace {

void expect_invalid(oncelog_error* error, const std::string& reason) {
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, reason, oncelog_error_message(error));
  ONCELOG_EXPECT_INVALID(error);
}

template <class Argument>
concept SizedStruct = requires(Argument argument) {
  argument->struct_size;
};

/// The size of a struct in the release that introduced it.
template <class Struct>
constexpr std::size_t kFirstBytes = sizeof(Struct);
template <>
constexpr std::size_t kFirstBytes<oncelog_watermarks> = 48;
template <>
constexpr std::size_t kFirstBytes<oncelog_append_options> = 32;
template <>
constexpr std::size_t kFirstBytes<oncelog_fetch_request> = 32;

/// Calls `function` with argument number `kIndex` broken in each way that its type allows.
/// Then continues with the next argument.
template <std::size_t kIndex, class... Parameter, class Make>
void break_argument(oncelog_error* (*function)(Parameter...), const Make& make) {
  using Arguments = std::tuple<Parameter...>;
  using Argument = std::tuple_element_t<kIndex, Arguments>;
  using Given = std::tuple_element_t<kIndex, decltype(make())>;
  [[maybe_unused]] const auto expect_rejected = [&](Argument broken, const char* reason) {
    Arguments arguments = make();
    if constexpr (std::is_same_v<Argument, oncelog_buffer*>)
      oncelog_buffer_free(std::get<kIndex>(arguments));
    std::get<kIndex>(arguments) = broken;
    expect_invalid(std::apply(function, arguments), reason);
  };
  if constexpr (std::is_pointer_v<Argument> && !std::is_null_pointer_v<Given>) {
    expect_rejected(nullptr, "is null");
  }
  if constexpr (SizedStruct<Argument>) {
    std::remove_cvref_t<decltype(*Argument())> value{};
    const std::size_t too_small = kFirstBytes<decltype(value)> - 8;
    for (const std::size_t size : {std::size_t{0}, too_small, SIZE_MAX - 7}) {
      value.struct_size = size;
      expect_rejected(&value, "struct_size");
    }
  }
  if constexpr (kIndex + 1 < sizeof...(Parameter)) break_argument<kIndex + 1>(function, make);
}

#define ONCELOG_BREAK_EACH(name, ...)                                                \
  do {                                                                               \
    SCOPED_TRACE(#name);                                                             \
    covered.insert(#name);                                                           \
    break_argument<0>(oncelog_##name, [&] { return std::make_tuple(__VA_ARGS__); }); \
  } while (false)

TEST_F(CApi, EveryFunctionRejectsEachNullPointerAndWrongStructSize) {
  open_producer();
  open_consumer({{"group.id", "g"}});
  std::set<std::string> covered;
  std::string memory(100, 'x');
  std::int32_t int32 = 0;
  std::int64_t int64 = 0;
  oncelog_bytes bytes{};
  auto record = sized<oncelog_record>();
  auto batch = sized<oncelog_batch>();
  auto watermarks = sized<oncelog_watermarks>();
  auto request = sized<oncelog_fetch_request>();
  auto identity = sized<oncelog_identity>();
  auto verified = sized<oncelog_verify_result>();
  auto summary = sized<oncelog_state_summary>();
  auto producer_state = sized<oncelog_producer_state>();
  auto range = sized<oncelog_transaction_range>();
  auto segment = sized<oncelog_segment>();
  auto recovery = sized<oncelog_recovery_result>();
  auto scrubbed = sized<oncelog_scrub_result>();
  auto new_log = sized<oncelog_new_log>();
  auto position = sized<oncelog_group_offset>();
  auto commit = sized<oncelog_offset_commit>({.group = "t"});
  auto group = sized<oncelog_group>({.id = "t"});
  oncelog_partition name{"t", 0};
  std::size_t count = 0;
  struct {
    oncelog_read_only_store* read_only_store;
    oncelog_read_only_log* read_only_log;
    oncelog_state* state;
    oncelog_consumer* consumer;
    oncelog_config* config;
    oncelog_buffer* buffer;
    oncelog_builder* builder;
    oncelog_reader* reader;
    oncelog_store* store;
    oncelog_log* log;
    oncelog_page* page;
    oncelog_coordinator* coordinator;
    oncelog_offsets* offsets;
    oncelog_producer* producer;
    oncelog_table* table;
  } out{};
  oncelog_buffer* const buffer = batch_of({"a"});
  oncelog_builder* builder = nullptr;
  oncelog_reader* reader = nullptr;
  ONCELOG_EXPECT_OK(oncelog_buffer_bytes(buffer, &bytes));
  ONCELOG_EXPECT_OK(oncelog_builder_new(nullptr, &builder));
  ONCELOG_EXPECT_OK(oncelog_reader_new(bytes.data, bytes.size, &reader));
  oncelog_state* state = nullptr;
  ONCELOG_EXPECT_OK(oncelog_log_state(log_, &state, &summary));
  oncelog_read_only_store* viewer = nullptr;
  oncelog_read_only_log* view = nullptr;
  ONCELOG_EXPECT_OK(
      oncelog_read_only_store_open(config({{"log.dirs", temp_.path("data")}}), &viewer));
  ONCELOG_EXPECT_OK(oncelog_read_only_store_open_log(viewer, "t", 0, &view));
  const auto stop = +[](void*, const oncelog_record*) { return 0; };
  const auto on_status = Completions::on_status;
  const auto ignore = [](auto...) {};  // converts to any visitor
  const auto release = +[](void*) { ADD_FAILURE() << "released after an error"; };
  const auto visit = +[](void*, const char*, std::int32_t) {};

  // Optional arguments are nullptr. A callback that ran would crash on its null context.
  ONCELOG_BREAK_EACH(config_new, &out.config);
  ONCELOG_BREAK_EACH(config_set, config(), "t", "t");
  ONCELOG_BREAK_EACH(buffer_copy, memory.data(), memory.size(), &out.buffer);
  ONCELOG_BREAK_EACH(buffer_adopt, memory.data(), memory.size(), release, nullptr, &out.buffer);
  ONCELOG_BREAK_EACH(buffer_bytes, buffer, &bytes);
  ONCELOG_BREAK_EACH(builder_new, nullptr, &out.builder);
  ONCELOG_BREAK_EACH(builder_add, builder, &record);
  ONCELOG_BREAK_EACH(builder_finish, builder, &out.buffer);
  ONCELOG_BREAK_EACH(batch_parse, memory.data(), memory.size(), &batch);
  ONCELOG_BREAK_EACH(reader_new, memory.data(), memory.size(), &out.reader);
  ONCELOG_BREAK_EACH(reader_next, reader, &record, &int32);
  ONCELOG_BREAK_EACH(store_open, config(), nullptr, nullptr, &out.store);
  ONCELOG_BREAK_EACH(store_open_log, store_, "t", 0, nullptr, &out.log);
  ONCELOG_BREAK_EACH(store_find_log, store_, "t", 0, &out.log);
  ONCELOG_BREAK_EACH(store_list_logs, store_, visit, nullptr);
  ONCELOG_BREAK_EACH(store_delete_log, store_, "t", 0);
  ONCELOG_BREAK_EACH(store_fd, store_, &int32);
  ONCELOG_BREAK_EACH(store_poll, store_, 0);
  ONCELOG_BREAK_EACH(store_metrics, store_, &out.buffer);
  ONCELOG_BREAK_EACH(store_close, store_);
  ONCELOG_BREAK_EACH(log_append, log_, batch_of({"a"}), nullptr, nullptr);
  ONCELOG_BREAK_EACH(log_append_async, log_, batch_of({"a"}), nullptr, Completions::on_append,
                     nullptr);
  ONCELOG_BREAK_EACH(log_append_records, log_, &record, 1U, nullptr, nullptr);
  ONCELOG_BREAK_EACH(log_append_records_async, log_, &record, 1U, nullptr, Completions::on_append,
                     nullptr);
  ONCELOG_BREAK_EACH(log_read, log_, nullptr, 0, stop, nullptr, nullptr);
  ONCELOG_BREAK_EACH(read_only_log_read_with, view, nullptr, 0, stop, nullptr, nullptr);
  auto atomic = sized<oncelog_atomic_append>({.log = log_, .records = &record, .record_count = 1});
  ONCELOG_BREAK_EACH(coordinator_append_atomically, coordinator_, &atomic, 1U, nullptr);
  ONCELOG_BREAK_EACH(coordinator_append_atomically_async, coordinator_, &atomic, 1U, ignore,
                     nullptr);
  ONCELOG_BREAK_EACH(config_set_user_data, config(), memory.data(), memory.size());
  ONCELOG_BREAK_EACH(log_user_data, log_, &out.buffer);
  ONCELOG_BREAK_EACH(read_only_log_user_data, view, &out.buffer);
  ONCELOG_BREAK_EACH(log_flush, log_);
  ONCELOG_BREAK_EACH(log_watermarks, log_, &watermarks);
  ONCELOG_BREAK_EACH(log_configure, log_, config());
  ONCELOG_BREAK_EACH(log_delete_records, log_, 0, nullptr);
  ONCELOG_BREAK_EACH(log_close, log_);
  ONCELOG_BREAK_EACH(page_new, &out.page);
  ONCELOG_BREAK_EACH(log_fetch, log_, &request, page_, nullptr);
  ONCELOG_BREAK_EACH(page_next_record, page_, &record, &int32);
  ONCELOG_BREAK_EACH(page_batch, page_, 0U, &batch);
  ONCELOG_BREAK_EACH(page_aborted, page_, 0U, &int64, &int64);
  ONCELOG_BREAK_EACH(log_wait_async, log_, 0, 0, Completions::on_status, nullptr);
  ONCELOG_BREAK_EACH(log_offset_for_timestamp, log_, 0, 0, &int64, nullptr);
  ONCELOG_BREAK_EACH(log_assign_leader_epoch, log_, 0);
  ONCELOG_BREAK_EACH(log_leader_epoch, log_, &int32);
  ONCELOG_BREAK_EACH(log_end_offset_for_epoch, log_, 0, &int32, &int64);
  ONCELOG_BREAK_EACH(log_set_high_watermark, log_, 0, nullptr);
  ONCELOG_BREAK_EACH(log_set_high_watermark_async, log_, 0, Completions::on_value, nullptr);
  ONCELOG_BREAK_EACH(log_truncate, log_, 0);
  ONCELOG_BREAK_EACH(log_truncate_fully, log_, 0);
  ONCELOG_BREAK_EACH(log_truncate_async, log_, 0, Completions::on_status, nullptr);
  ONCELOG_BREAK_EACH(log_truncate_fully_async, log_, 0, Completions::on_status, nullptr);
  ONCELOG_BREAK_EACH(log_flush_async, log_, Completions::on_status, nullptr);
  ONCELOG_BREAK_EACH(log_configure_async, log_, config(), Completions::on_status, nullptr);
  ONCELOG_BREAK_EACH(log_delete_records_async, log_, 0, Completions::on_value, nullptr);
  ONCELOG_BREAK_EACH(log_assign_leader_epoch_async, log_, 0, Completions::on_status, nullptr);
  ONCELOG_BREAK_EACH(log_integrity, log_);
  ONCELOG_BREAK_EACH(log_resign_leadership, log_);
  ONCELOG_BREAK_EACH(log_resign_leadership_async, log_, Completions::on_status, nullptr);
  ONCELOG_BREAK_EACH(log_leader_epoch_start, log_, &int64);
  ONCELOG_BREAK_EACH(log_wait_replicated_async, log_, 0, 0, 0, Completions::on_value, nullptr,
                     nullptr);
  ONCELOG_BREAK_EACH(
      store_identity, store_, +[](void*, const oncelog_store_ids*) {}, nullptr);
  ONCELOG_BREAK_EACH(store_directory_id, store_, "t", 0, &out.buffer);
  ONCELOG_BREAK_EACH(store_close_with_epoch, store_, 0);
  ONCELOG_BREAK_EACH(coordinator_open, store_, nullptr, &out.coordinator);
  ONCELOG_BREAK_EACH(coordinator_init_producer, coordinator_, nullptr, 0, nullptr, &identity);
  ONCELOG_BREAK_EACH(coordinator_init_producer_async, coordinator_, nullptr, 0, nullptr,
                     Completions::on_identity, nullptr);
  ONCELOG_BREAK_EACH(coordinator_add_partition, coordinator_, "t", &identity, log_);
  ONCELOG_BREAK_EACH(coordinator_add_partition_async, coordinator_, "t", &identity, log_,
                     Completions::on_status, nullptr);
  ONCELOG_BREAK_EACH(coordinator_begin_write, coordinator_, "t", &identity, log_, 0, &int64);
  ONCELOG_BREAK_EACH(coordinator_begin_write_async, coordinator_, "t", &identity, log_, 0,
                     Completions::on_value, nullptr);
  ONCELOG_BREAK_EACH(coordinator_end, coordinator_, "t", &identity, ONCELOG_COMMIT, &identity);
  ONCELOG_BREAK_EACH(coordinator_end_async, coordinator_, "t", &identity, ONCELOG_COMMIT,
                     Completions::on_identity, nullptr);
  ONCELOG_BREAK_EACH(coordinator_close, coordinator_);
  ONCELOG_BREAK_EACH(log_note_refusal, log_, &identity, 0);
  ONCELOG_BREAK_EACH(log_start_verification, log_, &identity, 0, &int64);
  ONCELOG_BREAK_EACH(log_start_verification_async, log_, &identity, 0, Completions::on_value,
                     nullptr);
  ONCELOG_BREAK_EACH(buffer_marker, &identity, ONCELOG_COMMIT, 0, &out.buffer);
  ONCELOG_BREAK_EACH(offsets_open, store_, nullptr, &out.offsets);
  ONCELOG_BREAK_EACH(offsets_commit, offsets_, "t", "t", 0, 0);
  ONCELOG_BREAK_EACH(offsets_get, offsets_, "t", "t", 0, &int64);
  ONCELOG_BREAK_EACH(offsets_delete_consumed, offsets_, "t", &name.topic, 1U);
  ONCELOG_BREAK_EACH(producer_open, coordinator_, nullptr, nullptr, &out.producer);
  ONCELOG_BREAK_EACH(producer_begin, producer_);
  ONCELOG_BREAK_EACH(producer_begin_with, producer_, consumer_);
  ONCELOG_BREAK_EACH(backend_open, config(), nullptr, &out.store, &out.offsets, &out.coordinator);
  ONCELOG_BREAK_EACH(backend_open_at, "t", nullptr, nullptr, &out.store, &out.offsets,
                     &out.coordinator);
  ONCELOG_BREAK_EACH(consumer_subscribe, store_, nullptr, &name.topic, 1U, nullptr, &out.consumer);
  ONCELOG_BREAK_EACH(producer_send_to, producer_, "t", &record);
  ONCELOG_BREAK_EACH(producer_send, producer_, log_, &record);
  ONCELOG_BREAK_EACH(producer_try_send, producer_, log_, &record, &int32);
  ONCELOG_BREAK_EACH(producer_try_send_to, producer_, "t", &record, &int32);
  ONCELOG_BREAK_EACH(producer_send_offset, producer_, "t", "t", 0, 0);
  ONCELOG_BREAK_EACH(producer_flush, producer_);
  ONCELOG_BREAK_EACH(producer_commit, producer_);
  ONCELOG_BREAK_EACH(producer_abort, producer_);
  ONCELOG_BREAK_EACH(producer_prepare, producer_, &int64, &int32);
  ONCELOG_BREAK_EACH(producer_complete, producer_, -1, -1);
  ONCELOG_BREAK_EACH(table_open, producer_, "state", &out.table);
  ONCELOG_EXPECT_OK(oncelog_table_open(producer_, "state", &out.table));
  ONCELOG_BREAK_EACH(table_get, out.table, bytes, &bytes);
  ONCELOG_BREAK_EACH(table_put, out.table, bytes, bytes);
  ONCELOG_BREAK_EACH(table_erase, out.table, bytes);
  const auto skip_entries = +[](void*, oncelog_bytes, oncelog_bytes) { return 0; };
  ONCELOG_BREAK_EACH(table_for_each, out.table, skip_entries, nullptr);
  oncelog_table_free(out.table);
  ONCELOG_BREAK_EACH(verify, "t", nullptr, nullptr, nullptr, &verified);
  ONCELOG_BREAK_EACH(buffer_from_message_set, memory.data(), memory.size(), &out.buffer);
  ONCELOG_BREAK_EACH(store_open_logs, store_, nullptr, nullptr, nullptr);
  ONCELOG_BREAK_EACH(store_create_logs, store_, &new_log, 1U, nullptr, nullptr);
  ONCELOG_BREAK_EACH(store_describe_logs, store_, ignore, nullptr);
  ONCELOG_BREAK_EACH(store_delete_logs, store_, &name, 1U, nullptr, nullptr);
  ONCELOG_BREAK_EACH(store_move_log, store_, "t", 0, "t");
  ONCELOG_BREAK_EACH(store_list_data_dirs, store_, ignore, nullptr);
  ONCELOG_BREAK_EACH(store_retire_data_dir, store_, "t");
  ONCELOG_BREAK_EACH(store_back_up, store_, "t");
  ONCELOG_BREAK_EACH(store_checkpoint, store_);
  ONCELOG_BREAK_EACH(log_sync_remote, log_);
  ONCELOG_BREAK_EACH(log_sync_remote_async, log_, on_status, nullptr);
  ONCELOG_BREAK_EACH(log_pause_uploads, log_, 0);
  ONCELOG_BREAK_EACH(log_load_remote, log_, 0);
  ONCELOG_BREAK_EACH(log_load_remote_async, log_, 0, on_status, nullptr);
  ONCELOG_BREAK_EACH(log_restart_from_remote, log_, -1);
  ONCELOG_BREAK_EACH(log_restart_from_remote_async, log_, -1, on_status, nullptr);
  ONCELOG_BREAK_EACH(log_remote_state, log_, &int32, nullptr);
  ONCELOG_BREAK_EACH(log_set_tiering_consent, log_, -1, 0, 0);
  ONCELOG_BREAK_EACH(log_tiering_switch, log_, &int32, &int64);
  ONCELOG_BREAK_EACH(store_list_remote, store_, ignore, nullptr);
  ONCELOG_BREAK_EACH(store_delete_remote, store_, "t", 0, "id");
  ONCELOG_BREAK_EACH(store_delete_remote_async, store_, "t", 0, "id", on_status, nullptr);
  ONCELOG_BREAK_EACH(store_list_notes, store_, ignore, nullptr);
  ONCELOG_BREAK_EACH(store_io_description, store_, &out.buffer);
  ONCELOG_BREAK_EACH(log_name, log_, &name);
  ONCELOG_BREAK_EACH(log_directory, log_, &out.buffer);
  ONCELOG_BREAK_EACH(log_topic_id, log_, &out.buffer);
  ONCELOG_BREAK_EACH(page_verdict, page_, 0U, &int32);
  ONCELOG_BREAK_EACH(log_roll, log_, nullptr);
  ONCELOG_BREAK_EACH(log_apply_retention, log_, nullptr);
  ONCELOG_BREAK_EACH(log_expire_producers, log_, nullptr);
  ONCELOG_BREAK_EACH(log_backup, log_, "t", nullptr);
  ONCELOG_BREAK_EACH(log_compact, log_, 0U, nullptr, nullptr, nullptr);
  ONCELOG_BREAK_EACH(log_scrub, log_, nullptr, nullptr, nullptr, &scrubbed);
  ONCELOG_BREAK_EACH(log_state, log_, &out.state, &summary);
  ONCELOG_BREAK_EACH(state_producer, state, 0U, &producer_state);
  ONCELOG_BREAK_EACH(state_open_transaction, state, 0U, &range);
  ONCELOG_BREAK_EACH(state_aborted_transaction, state, 0U, &range);
  ONCELOG_BREAK_EACH(state_leader_epoch, state, 0U, &int32, &int64);
  ONCELOG_BREAK_EACH(state_segment, state, 0U, &segment);
  ONCELOG_BREAK_EACH(log_recovery_report, log_, nullptr, nullptr, &recovery);
  ONCELOG_BREAK_EACH(coordinator_add_partitions, coordinator_, "t", &identity, &name, 1U);
  ONCELOG_BREAK_EACH(coordinator_add_partitions_async, coordinator_, "t", &identity, &name, 1U,
                     on_status, nullptr);
  ONCELOG_BREAK_EACH(coordinator_add_offsets, coordinator_, "t", &identity, "t");
  ONCELOG_BREAK_EACH(coordinator_add_offsets_async, coordinator_, "t", &identity, "t", on_status,
                     nullptr);
  ONCELOG_BREAK_EACH(coordinator_verify, coordinator_, "t", &identity, &name, 1U);
  ONCELOG_BREAK_EACH(coordinator_verify_async, coordinator_, "t", &identity, &name, 1U, on_status,
                     nullptr);
  ONCELOG_BREAK_EACH(coordinator_end_and_wait, coordinator_, "t", &identity, ONCELOG_COMMIT,
                     &identity, &int32);
  ONCELOG_BREAK_EACH(coordinator_force_abort, coordinator_, "t");
  ONCELOG_BREAK_EACH(coordinator_force_abort_async, coordinator_, "t", on_status, nullptr);
  ONCELOG_BREAK_EACH(coordinator_describe, coordinator_, nullptr, ignore, nullptr);
  ONCELOG_BREAK_EACH(coordinator_describe_async, coordinator_, nullptr, ignore, on_status, nullptr);
  ONCELOG_BREAK_EACH(coordinator_abort_timed_out, coordinator_, nullptr);
  ONCELOG_BREAK_EACH(coordinator_expire_idle, coordinator_, nullptr);
  ONCELOG_BREAK_EACH(coordinator_forget_absent, coordinator_, "t");
  ONCELOG_BREAK_EACH(marker_parse, &record, &int32, &int32);
  ONCELOG_BREAK_EACH(offsets_commit_many, offsets_, &commit);
  ONCELOG_BREAK_EACH(offsets_commit_many_async, offsets_, &commit, on_status, nullptr);
  ONCELOG_BREAK_EACH(offsets_start_verification, offsets_, "t", &identity, &int64);
  ONCELOG_BREAK_EACH(offsets_list, offsets_, "t", 0U, ignore, nullptr);
  ONCELOG_BREAK_EACH(offsets_list_groups, offsets_, ignore, nullptr);
  ONCELOG_BREAK_EACH(offsets_partition_of, offsets_, "t", &int32);
  ONCELOG_BREAK_EACH(offsets_remove, offsets_, "t", &name, 1U);
  ONCELOG_BREAK_EACH(offsets_remove_topic, offsets_, "t", nullptr);
  ONCELOG_BREAK_EACH(offsets_expire, offsets_, nullptr, nullptr, nullptr);
  ONCELOG_BREAK_EACH(offsets_store_group, offsets_, &group);
  ONCELOG_BREAK_EACH(offsets_store_group_async, offsets_, &group, on_status, nullptr);
  ONCELOG_BREAK_EACH(offsets_forget_group, offsets_, "t");
  ONCELOG_BREAK_EACH(offsets_forget_group_async, offsets_, "t", on_status, nullptr);
  ONCELOG_BREAK_EACH(offsets_list_stored_groups, offsets_, ignore, nullptr);
  const auto on_value = Completions::on_value;
  auto cluster = sized<oncelog_cluster>();
  ONCELOG_BREAK_EACH(offsets_list_partition_groups, offsets_, 0, ignore, nullptr);
  ONCELOG_BREAK_EACH(offsets_list_other_groups, offsets_, 0, ignore, nullptr);
  ONCELOG_BREAK_EACH(offsets_group_type, offsets_, "t", &int32);
  auto records = sized<oncelog_consumer_group>();
  ONCELOG_BREAK_EACH(offsets_store_consumer_group, offsets_, &records);
  ONCELOG_BREAK_EACH(offsets_store_consumer_group_async, offsets_, &records, on_status, nullptr);
  ONCELOG_BREAK_EACH(offsets_list_consumer_groups, offsets_, 0, ignore, nullptr);
  ONCELOG_BREAK_EACH(offsets_remove_async, offsets_, "t", &name, 1U, on_status, nullptr);
  ONCELOG_BREAK_EACH(offsets_remove_topic_async, offsets_, "t", on_value, nullptr);
  ONCELOG_BREAK_EACH(offsets_expire_async, offsets_, nullptr, nullptr, on_value, nullptr);
  ONCELOG_BREAK_EACH(offsets_open_replicated, store_, nullptr, 0, &out.offsets);
  ONCELOG_BREAK_EACH(offsets_load_async, offsets_, 0, 1, 0, on_status, nullptr);
  ONCELOG_BREAK_EACH(offsets_unload, offsets_, 0);
  ONCELOG_BREAK_EACH(offsets_set_under_min_isr, offsets_, 0, 0);
  ONCELOG_BREAK_EACH(coordinator_partition, "t", 1, &int32);
  ONCELOG_BREAK_EACH(coordinator_open_replicated, store_, nullptr, &cluster, &out.coordinator);
  ONCELOG_BREAK_EACH(coordinator_load_async, coordinator_, 0, 1, 0, on_status, nullptr);
  ONCELOG_BREAK_EACH(coordinator_unload, coordinator_, 0);
  ONCELOG_BREAK_EACH(coordinator_set_under_min_isr, coordinator_, 0, 0);
  ONCELOG_BREAK_EACH(producer_send_with_callback, producer_, log_, &record, ignore, nullptr);
  ONCELOG_BREAK_EACH(producer_send_and_wait, producer_, log_, &record, &int64);
  ONCELOG_BREAK_EACH(producer_send_offsets, producer_, "t", &position, 1U);
  ONCELOG_BREAK_EACH(producer_send_positions, producer_, consumer_);
  ONCELOG_BREAK_EACH(producer_send_position_at, producer_, consumer_, "t", 0, 0);
  ONCELOG_BREAK_EACH(producer_identity, producer_, &identity);
  ONCELOG_BREAK_EACH(consumer_open, store_, nullptr, &name, 1U, nullptr, &out.consumer);
  ONCELOG_BREAK_EACH(consumer_poll, consumer_, 0, &count);
  ONCELOG_BREAK_EACH(consumer_record, consumer_, 0U, &record, nullptr);
  ONCELOG_BREAK_EACH(consumer_position, consumer_, "t", 0, &int64);
  ONCELOG_BREAK_EACH(consumer_seek, consumer_, "t", 0, 0);
  ONCELOG_BREAK_EACH(consumer_commit, consumer_);
  ONCELOG_BREAK_EACH(consumer_commit_offset, consumer_, "t", 0, 0);
  ONCELOG_BREAK_EACH(consumer_rewind, consumer_);
  ONCELOG_BREAK_EACH(consumer_wake_up, consumer_);
  ONCELOG_BREAK_EACH(store_list_log_settings, store_, "t", 0, ignore, nullptr);
  ONCELOG_BREAK_EACH(store_metrics_with_flags, store_, 0U, &out.buffer);
  ONCELOG_BREAK_EACH(log_list_settings, log_, ignore, nullptr);
  ONCELOG_BREAK_EACH(log_timed_wait, log_, 0, 0, 0, &int32);
  ONCELOG_BREAK_EACH(log_timed_wait_async, log_, 0, 0, 0, Completions::on_value, nullptr, nullptr);
  ONCELOG_BREAK_EACH(log_cancel_wait, log_, 1U);
  ONCELOG_BREAK_EACH(log_cancel_waits, log_);
  ONCELOG_BREAK_EACH(read_only_store_open, config(), &out.read_only_store);
  ONCELOG_BREAK_EACH(read_only_store_list_logs, viewer, visit, nullptr);
  ONCELOG_BREAK_EACH(read_only_store_open_log, viewer, "t", 0, &out.read_only_log);
  ONCELOG_BREAK_EACH(read_only_log_name, view, &name);
  ONCELOG_BREAK_EACH(read_only_log_watermarks, view, &watermarks);
  ONCELOG_BREAK_EACH(read_only_log_refresh, view);
  ONCELOG_BREAK_EACH(read_only_log_read, view, 0, 0, stop, nullptr, nullptr);
  ONCELOG_BREAK_EACH(read_only_log_offset_for_timestamp, view, 0, &int64);
  ONCELOG_BREAK_EACH(read_only_log_state, view, &out.state, &summary);
  ONCELOG_BREAK_EACH(read_only_log_list_settings, view, ignore, nullptr);
  ONCELOG_BREAK_EACH(list_partitions, "t", ignore, nullptr);
  ONCELOG_BREAK_EACH(repair, "t", nullptr, nullptr, nullptr, &int64);
  ONCELOG_BREAK_EACH(copy_partition, "t", "t", 0U, nullptr, nullptr);
  ONCELOG_BREAK_EACH(copy_data_dir, "t", "t", 0U, nullptr, nullptr);
  ONCELOG_BREAK_EACH(list_losses, "t", ignore, nullptr);
  ONCELOG_BREAK_EACH(accept_losses, "t", nullptr, nullptr);
  oncelog_queue* queue = nullptr;
  ONCELOG_BREAK_EACH(queue_new, &queue);
  ONCELOG_EXPECT_OK(oncelog_queue_new(&queue));
  ONCELOG_BREAK_EACH(queue_fd, queue, &int32);
  ONCELOG_BREAK_EACH(queue_poll, queue, 0, nullptr);
  ONCELOG_BREAK_EACH(log_on_queue, log_, queue, &out.log);
  ONCELOG_BREAK_EACH(store_on_queue, store_, queue, &out.store);
  ONCELOG_BREAK_EACH(coordinator_on_queue, coordinator_, queue, &out.coordinator);
  ONCELOG_BREAK_EACH(offsets_on_queue, offsets_, queue, &out.offsets);
  ONCELOG_BREAK_EACH(store_open_on_queue, config(), nullptr, nullptr, queue, &out.store);
  ONCELOG_BREAK_EACH(config_add_data_dir, config(), "t");
  ONCELOG_BREAK_EACH(consumer_prefetch, consumer_, &int32);
  ONCELOG_BREAK_EACH(consumer_wait_async, consumer_, ignore, nullptr);
  ONCELOG_BREAK_EACH(consumer_commit_async, consumer_, ignore, nullptr);
  ONCELOG_BREAK_EACH(consumer_commit_offset_async, consumer_, "t", 0, 0, ignore, nullptr);
  oncelog_queue_free(queue);
  ONCELOG_BREAK_EACH(log_fetch_async, log_, &request, page_, ignore, nullptr);
  ONCELOG_BREAK_EACH(page_range, page_, 0U, &int32, &int64, &int64);
  ONCELOG_BREAK_EACH(store_create_logs_async, store_, &new_log, 1U, nullptr, ignore, nullptr);
  ONCELOG_BREAK_EACH(store_delete_logs_async, store_, &name, 1U, nullptr, ignore, nullptr);
  auto produce = sized<oncelog_produce_options>({.api_version = 7});
  ONCELOG_BREAK_EACH(coordinator_produce, coordinator_, log_, batch_of({"a"}), &produce, nullptr);
  ONCELOG_BREAK_EACH(coordinator_produce_async, coordinator_, log_, batch_of({"a"}), &produce,
                     ignore, nullptr);
  const auto visit_result =
      +[](void*, std::size_t, const oncelog_error*, const oncelog_append_result*) {};
  // Each call consumes the buffer, unless the array itself was replaced by a broken one.
  bool is_consumed = true;
  auto part = sized<oncelog_partition_batch>({.log = log_});
  const auto next_part = [&] {
    const auto mark = +[](void* flag) { *static_cast<bool*>(flag) = true; };
    if (std::exchange(is_consumed, false)) {
      ONCELOG_EXPECT_OK(
          oncelog_buffer_adopt(memory.data(), memory.size(), mark, &is_consumed, &part.buffer));
    }
    return &part;
  };
  ONCELOG_BREAK_EACH(coordinator_produce_all, coordinator_, next_part(), 1U, &produce, visit_result,
                     nullptr);
  ONCELOG_BREAK_EACH(coordinator_produce_all_async, coordinator_, next_part(), 1U, &produce,
                     visit_result, ignore, nullptr);
  EXPECT_TRUE(is_consumed);
  const auto awaited = sized<oncelog_wait_position>({.log = log_});
  auto wait = sized<oncelog_wait_request>({.positions = &awaited, .position_count = 1});
  ONCELOG_BREAK_EACH(store_wait_any, store_, &wait, &int32);
  ONCELOG_BREAK_EACH(store_wait_any_async, store_, &wait, ignore, nullptr, nullptr);

  const auto declared = docs::all_between(c_headers(), "\noncelog_error* oncelog_", "(");
  EXPECT_EQ(covered, std::set(declared.begin(), declared.end()));
  EXPECT_EQ(read(ONCELOG_READ_LOG_END), Values{});
  oncelog_buffer_free(buffer);
  oncelog_builder_free(builder);
  oncelog_reader_free(reader);
  oncelog_state_free(state);
  oncelog_read_only_store_free(viewer);
  oncelog_read_only_log_free(view);
}

TEST(CErrors, NullIsSuccessAndCanBeFreed) {
  EXPECT_EQ(oncelog_error_code(nullptr), ONCELOG_OK);
  EXPECT_EQ(oncelog_error_kafka_code(nullptr), 0);
  EXPECT_EQ(oncelog_error_errno(nullptr), 0);
  EXPECT_EQ(oncelog_error_offset(nullptr), -1);
  EXPECT_STREQ(oncelog_error_message(nullptr), "");
  EXPECT_STREQ(oncelog_error_path(nullptr), "");
  EXPECT_EQ(oncelog_error_position(nullptr), -1);
  oncelog_error_free(nullptr);
  oncelog_config_free(nullptr);
  oncelog_buffer_free(nullptr);
  oncelog_builder_free(nullptr);
  oncelog_reader_free(nullptr);
  oncelog_store_free(nullptr);
  oncelog_log_free(nullptr);
  oncelog_page_free(nullptr);
  oncelog_coordinator_free(nullptr);
  oncelog_offsets_free(nullptr);
  oncelog_producer_free(nullptr);
  oncelog_consumer_free(nullptr);
  oncelog_state_free(nullptr);
  oncelog_read_only_store_free(nullptr);
  oncelog_read_only_log_free(nullptr);
}

TEST_F(CApi, ErrorsCarryKafkasCodeAndClearHandleOutputs) {
  const auto request = sized<oncelog_fetch_request>({.offset = 7});
  oncelog_error* const error = oncelog_log_fetch(log_, &request, page_, nullptr);
  EXPECT_EQ(oncelog_error_kafka_code(error), 1);
  EXPECT_EQ(code_of(error), ONCELOG_ERR_OFFSET_OUT_OF_RANGE);

  oncelog_store* second = store_;
  EXPECT_EQ(code_of(oncelog_store_open(config({{"log.dirs", temp_.path("data")}}), nullptr, nullptr,
                                       &second)),
            ONCELOG_ERR_LOCKED);
  EXPECT_EQ(second, nullptr);
}

TEST_F(CApi, ExceptionsBecomeErrors) {
  const auto no_memory = [](void*, const char*, std::int32_t) { throw std::bad_alloc(); };
  const auto other = [](void*, const char*, std::int32_t) { throw std::runtime_error("why"); };

  EXPECT_EQ(code_of(oncelog_store_list_logs(store_, no_memory, nullptr)), ONCELOG_ERR_NO_MEMORY);
  EXPECT_EQ(message_of(oncelog_store_list_logs(store_, no_memory, nullptr)), "out of memory");
  EXPECT_EQ(message_of(oncelog_store_list_logs(store_, other, nullptr)),
            "unexpected exception: why");
}

TEST_F(CApi, SettingsAreRejectedByName) {
  oncelog_store* store = nullptr;
  for (const auto& [name, value] : Settings{{"log.dirs", "a,,b"},
                                            {"node.id", "4294967296"},
                                            {"driver", "Caller"},
                                            {"background", "1"},
                                            {"reserve.bytes", "1 MB"},
                                            {"broker.epoch", ""},
                                            {"shards.per.directory", "0"},
                                            {"segment.bytes", "100"}}) {
    const Settings settings{{name, value}, {"log.dirs", temp_.path("other")}};
    expect_invalid(oncelog_store_open(config(settings), nullptr, nullptr, &store), name);
  }
  expect_invalid(oncelog_store_open(config(), nullptr, nullptr, &store), "log.dirs is not set");
  for (const auto& [name, value] :
       Settings{{"durability", "x"}, {"segment.bytes", "1"}, {"typo", "1"}})
    expect_invalid(oncelog_log_configure(log_, config({{name, value}})), name);
  open_producer();
  const oncelog_config* const typo = config({{"typo", "1"}});
  oncelog_offsets* offsets = nullptr;
  oncelog_coordinator* coordinator = nullptr;
  oncelog_producer* producer = nullptr;
  auto verified = sized<oncelog_verify_result>();
  expect_invalid(oncelog_offsets_open(store_, typo, &offsets), "typo");
  expect_invalid(oncelog_coordinator_open(store_, typo, &coordinator), "typo");
  expect_invalid(oncelog_producer_open(coordinator_, nullptr, typo, &producer), "typo");
  expect_invalid(oncelog_verify("t-0", typo, nullptr, nullptr, &verified), "typo");
  std::int64_t errors = 0;
  expect_invalid(oncelog_repair("t-0", typo, nullptr, nullptr, &errors), "typo");
  expect_invalid(oncelog_consumer_open(store_, nullptr, nullptr, 0, typo, &consumer_), "typo");
  expect_invalid(
      oncelog_coordinator_open(store_, config({{"absent.partitions", "t-0, t"}}), &coordinator),
      "has \"t\"");
}

TEST(CSettings, AreAllDocumented) {
  const std::string page = docs::text_of("docs/reference/c-api.md");
  const auto calls = docs::all_between(docs::text_of("txn/c/config.cc"), "\n  settings.", ",");
  ASSERT_FALSE(calls.empty());
  for (const std::string& call : calls) {
    EXPECT_NE(page.find('`' + docs::between(call, "\"", "\"") + '`'), std::string::npos) << call;
  }
}

TEST(CBuilder, RejectsInvalidOptionsAndRecords) {
  oncelog_builder* builder = nullptr;
  for (auto options : std::vector<oncelog_batch_options>{{.flags = ONCELOG_BATCH_CONTROL},
                                                         {.codec = 5},
                                                         {.codec = 256},
                                                         {.producer_id = 7},
                                                         {.flags = 1, .producer_id = -1},
                                                         {.flags = 1, .producer_epoch = 32768},
                                                         {.flags = 1, .base_sequence = -1},
                                                         {.compression_level = INT64_MAX}}) {
    options = sized(options);
    ONCELOG_EXPECT_INVALID(oncelog_builder_new(&options, &builder));
  }
  ONCELOG_EXPECT_OK(oncelog_builder_new(nullptr, &builder));
  const oncelog_header without_key{};
  for (auto record :
       std::vector<oncelog_record>{{.timestamp_ms = -2},
                                   {.key = {nullptr, 1}},
                                   {.value = {"", SIZE_MAX}},
                                   {.header_count = 1},
                                   {.headers = &without_key, .header_count = 1},
                                   {.headers = &without_key, .header_count = SIZE_MAX}}) {
    record = sized(record);
    ONCELOG_EXPECT_INVALID(oncelog_builder_add(builder, &record));
  }
  const auto huge = sized<oncelog_record>({.key = {"", INT32_MAX}, .value = {"", INT32_MAX}});
  EXPECT_EQ(code_of(oncelog_builder_add(builder, &huge)), ONCELOG_ERR_MESSAGE_TOO_LARGE);
  oncelog_buffer* buffer = nullptr;
  expect_invalid(oncelog_builder_finish(builder, &buffer), "no records");
  ONCELOG_EXPECT_INVALID(oncelog_buffer_copy("", SIZE_MAX, &buffer));
  oncelog_builder_free(builder);
}

TEST_F(CApi, LogFunctionsRejectValuesOutOfRange) {
  for (const auto& options : std::vector<oncelog_append_options>{{.flags = 1U << 30},
                                                                 {.origin = 3},
                                                                 {.leader_epoch = 1},
                                                                 {.transaction_version = 3},
                                                                 {.guard = -1}}) {
    EXPECT_EQ(append(batch_of({"a"}), options), ONCELOG_ERR_INVALID_ARGUMENT);
  }
  for (const auto& request : std::vector<oncelog_fetch_request>{
           {.bytes_max = -1}, {.isolation = 257}, {.flags = 1U << 30}}) {
    EXPECT_EQ(fetch(request), ONCELOG_ERR_INVALID_ARGUMENT);
  }
  oncelog_log* log = nullptr;
  oncelog_buffer* empty = nullptr;
  auto batch = sized<oncelog_batch>();
  std::int64_t value = 0;
  ONCELOG_EXPECT_OK(oncelog_buffer_copy(nullptr, 0, &empty));
  EXPECT_NE(append(empty), ONCELOG_OK);
  ONCELOG_EXPECT_INVALID(oncelog_store_open_log(store_, "../t", 0, nullptr, &log));
  ONCELOG_EXPECT_INVALID(oncelog_store_find_log(store_, "t", -1, &log));
  ONCELOG_EXPECT_INVALID(oncelog_store_delete_log(store_, "t", -1));
  ONCELOG_EXPECT_INVALID(oncelog_store_poll(store_, -2));
  ONCELOG_EXPECT_INVALID(oncelog_page_batch(page_, 0, &batch));
  ONCELOG_EXPECT_INVALID(oncelog_page_aborted(page_, SIZE_MAX, &value, &value));
  ONCELOG_EXPECT_INVALID(oncelog_log_wait_async(log_, 0, 5, Completions::on_status, nullptr));
  ONCELOG_EXPECT_INVALID(oncelog_log_offset_for_timestamp(log_, -9, 0, &value, nullptr));
  ONCELOG_EXPECT_INVALID(oncelog_log_assign_leader_epoch(log_, -1));
  ONCELOG_EXPECT_INVALID(oncelog_log_set_high_watermark(log_, -1, nullptr));
  ONCELOG_EXPECT_INVALID(
      oncelog_log_set_high_watermark_async(log_, -1, Completions::on_value, nullptr));
  EXPECT_EQ(code_of(oncelog_log_truncate(log_, INT64_MIN)), ONCELOG_ERR_OFFSET_OUT_OF_RANGE);
  EXPECT_EQ(code_of(oncelog_log_truncate_fully(log_, -1)), ONCELOG_ERR_OFFSET_OUT_OF_RANGE);
  EXPECT_EQ(code_of(oncelog_log_delete_records(log_, INT64_MAX, nullptr)),
            ONCELOG_ERR_OFFSET_OUT_OF_RANGE);
}

TEST_F(CApi, TransactionFunctionsRejectValuesOutOfRange) {
  open_producer();
  auto valid = sized<oncelog_identity>();
  oncelog_buffer* marker = nullptr;
  std::int64_t value = 0;
  for (auto identity : std::vector<oncelog_identity>{
           {.producer_id = -1}, {.producer_epoch = 65536}, {.transaction_version = 3}}) {
    identity = sized(identity);
    ONCELOG_EXPECT_INVALID(oncelog_coordinator_add_partition(coordinator_, "p", &identity, log_));
    ONCELOG_EXPECT_INVALID(oncelog_buffer_marker(&identity, ONCELOG_ABORT, 0, &marker));
  }
  ONCELOG_EXPECT_INVALID(
      oncelog_coordinator_init_producer(coordinator_, "", 1000, nullptr, &valid));
  EXPECT_EQ(code_of(oncelog_coordinator_init_producer(coordinator_, "q", -1, nullptr, &valid)),
            ONCELOG_ERR_INVALID_TRANSACTION_TIMEOUT);
  ONCELOG_EXPECT_INVALID(
      oncelog_coordinator_begin_write(coordinator_, "p", &valid, log_, -1, &value));
  ONCELOG_EXPECT_INVALID(oncelog_coordinator_end(coordinator_, "p", &valid, 0, &valid));
  ONCELOG_EXPECT_INVALID(oncelog_log_start_verification(log_, &valid, -1, &value));
  ONCELOG_EXPECT_INVALID(oncelog_buffer_marker(&valid, ONCELOG_ABORT, -1, &marker));
  ONCELOG_EXPECT_INVALID(oncelog_offsets_commit(offsets_, "g", "t", 0, -1));
  ONCELOG_EXPECT_INVALID(oncelog_offsets_get(offsets_, "\xff", "t", 0, &value));
  ONCELOG_EXPECT_INVALID(oncelog_producer_send_offset(producer_, "g", "t", 0, -1));
  EXPECT_EQ(code_of(oncelog_producer_commit(producer_)), ONCELOG_ERR_INVALID_TXN_STATE);
}

TEST_F(CApi, HandlesOfAnotherStoreAreRejected) {
  open_producer();
  oncelog_log* const log = std::exchange(log_, nullptr);
  oncelog_offsets* const offsets = std::exchange(offsets_, nullptr);
  reopen({{"log.dirs", temp_.path("other")}});
  open_producer();
  const auto record = sized<oncelog_record>();
  oncelog_producer* producer = nullptr;

  expect_invalid(oncelog_producer_send(producer_, log, &record), "another store");
  expect_invalid(oncelog_producer_open(coordinator_, offsets, nullptr, &producer), "another store");
  expect_invalid(oncelog_consumer_open(store_, offsets, nullptr, 0, nullptr, &consumer_),
                 "another store");
  oncelog_log_free(log);
  oncelog_offsets_free(offsets);
}

}  // namespace
}  // namespace oncelog::test::c
