// Opening a backend, and changing single settings, through the C API.
#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

class CBackend : public CApi {
 protected:
  oncelog_error* open(oncelog_topic topic, oncelog_backend_options options = {}) {
    free_handles();
    topic = sized(topic);
    options = sized(options);
    options.topics = &topic;
    options.topic_count = 1;
    return oncelog_backend_open(config({{"log.dirs", temp_.path("data")}, {"reserve.bytes", "0"}}),
                                &options, &store_, &offsets_, &coordinator_);
  }
};

TEST_F(CBackend, HasProducersThatBatch) {
  ONCELOG_EXPECT_OK(open({.name = "t", .partitions = 2}));
  ONCELOG_EXPECT_OK(oncelog_store_find_log(store_, "t", 1, &log_));
  ONCELOG_EXPECT_OK(oncelog_producer_open(coordinator_, offsets_,
                                          config({{"transactional.id", "p"}}), &producer_));
  const auto record = sized<oncelog_record>({.value = bytes_of("v")});

  ONCELOG_EXPECT_OK(oncelog_producer_begin(producer_));
  ONCELOG_EXPECT_OK(oncelog_producer_send(producer_, log_, &record));
  ONCELOG_EXPECT_OK(oncelog_producer_send(producer_, log_, &record));
  ONCELOG_EXPECT_OK(oncelog_producer_commit(producer_));

  EXPECT_EQ(read(), (Values{"v", "v"}));
  EXPECT_EQ(fetched_.batch_count, 2U);  // with the marker
}

TEST_F(CBackend, RefusesInvalidArgumentsWithoutKeepingTheLock) {
  oncelog_config* const unknown = config({{"unknown", "1"}});

  ONCELOG_EXPECT_INVALID(open({}));
  ONCELOG_EXPECT_INVALID(open({.name = "t", .partitions = -1}));
  ONCELOG_EXPECT_INVALID(open({.name = "t"}, {.offsets_config = unknown}));
  ONCELOG_EXPECT_INVALID(open({.name = "t"}, {.coordinator_config = unknown}));
  ONCELOG_EXPECT_INVALID(open({.name = "t", .config = unknown}));

  ONCELOG_EXPECT_OK(open({.name = "t"}));
}

TEST_F(CBackend, RefusesAnEmptyPathAndASecondOne) {
  free_handles();

  ONCELOG_EXPECT_INVALID(
      oncelog_backend_open_at("", nullptr, nullptr, &store_, &offsets_, &coordinator_));
  ONCELOG_EXPECT_INVALID(oncelog_backend_open_at(temp_.path("a").c_str(),
                                                 config({{"log.dirs", temp_.path("b")}}), nullptr,
                                                 &store_, &offsets_, &coordinator_));
}

TEST_F(CApi, OverlappingChangesOfSettingsAreAllKept) {
  for (const char* const name : {"retention.ms", "segment.ms"}) {
    ONCELOG_EXPECT_OK(
        oncelog_log_configure_async(log_, config({{name, "777"}}), Completions::on_status, &done_));
  }
  poll_for_completions(2);

  Settings found;
  const auto note = [](void* all, const char* name, const char* value) {
    static_cast<Settings*>(all)->emplace(name, value);
  };
  ONCELOG_EXPECT_OK(oncelog_log_list_settings(log_, note, &found));
  EXPECT_EQ(found["retention.ms"], "777");
  EXPECT_EQ(found["segment.ms"], "777");
}

}  // namespace
}  // namespace oncelog::test::c
