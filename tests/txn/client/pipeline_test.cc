// A producer that has many batches in flight.
#include "oncelog/producer.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/client/clients_support.h"

namespace oncelog::testing::pipeline_test {
namespace {

/// Each record fills a batch.
class PipelinedJob {
 public:
  ClientMachine& clients() { return clients_; }
  Producer& producer() { return *producer_; }
  void open(ProducerOptions options) {
    options.batch_bytes = 1;
    options.linger_ms = 60'000;
    producer_ = Producer::open(clients_.backend(), std::move(options)).value();
  }
  void close() { producer_.reset(); }
  Status send(int count, bool has_callbacks = false) {
    std::function<void(Result<Offset>)> done;
    if (has_callbacks)
      done = [this](const Result<Offset>& at) { offsets_.push_back(at.ok() ? *at : -1); };
    for (int i = 0; i < count; ++i) {
      sent_.push_back(std::to_string(sent_.size()));
      ONCELOG_TRY(producer_->send(kA, {.value = sent_.back()}, done));
    }
    return {};
  }
  const Offsets& offsets() const { return offsets_; }
  void expect_exact() {
    EXPECT_EQ(clients_.machine().values("a"), sent_);
    for (std::size_t i = 0; i < offsets_.size(); ++i)
      EXPECT_EQ(offsets_[i], static_cast<Offset>(i));
  }

 private:
  ClientMachine clients_;
  Values sent_;
  Offsets offsets_;
  std::unique_ptr<Producer> producer_;
};

TEST(PipelinedProducer, SharesOneSyncAmongItsBatches) {
  int syncs = 0;
  PipelinedJob job;
  job.open({});
  ASSERT_OK(job.send(1));
  job.clients().machine().sim().io().on_operation([&syncs](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kSync) ++syncs;
  });

  ASSERT_OK(job.send(30));
  ASSERT_OK(job.producer().flush());

  EXPECT_EQ(syncs, 1);
  job.expect_exact();
}

TEST(PipelinedProducer, WaitsWhenItsMemoryIsFull) {
  PipelinedJob job;
  job.open({});
  const std::string value(512 << 10, 'x');
  for (Offset sent = 1; sent <= 10; ++sent) {
    ASSERT_OK(job.producer().send(kA, {.value = value}));
    EXPECT_LT(sent - job.clients().machine().log("a").offsets().durable_end, 8);
  }
}

TEST(PipelinedProducer, RunsCallbacksOnceTheyHaveLingered) {
  PipelinedJob job;
  job.open({});
  ASSERT_OK(job.send(3, true));
  job.clients().machine().advance_ms(60'000);

  ASSERT_OK(job.send(1));

  EXPECT_EQ(job.offsets(), (Offsets{0, 1, 2}));
}

TEST(PipelinedProducer, StoresItsSubmittedBatchesWhenItIsDestroyed) {
  PipelinedJob job;
  job.open({});
  ASSERT_OK(job.send(10));

  job.close();

  job.expect_exact();
}

TEST(PipelinedProducer, ContinuesAfterAnInvalidBatch) {
  PipelinedJob job;
  job.open({});
  const std::string too_large(2 << 20, 'x');
  ASSERT_OK(job.send(3));

  EXPECT_ERROR(ErrorCode::kMessageTooLarge, job.producer().send(kA, {.value = too_large}));

  ASSERT_OK(job.send(3));
  ASSERT_OK(job.producer().flush());
  job.expect_exact();
}

TEST(PipelinedProducer, FailsTheBatchesAfterOneThatItGivesUp) {
  PipelinedJob job;
  job.open({});
  ASSERT_OK(job.send(3, true));
  ASSERT_OK(job.clients().machine().sim().faults().add({.times = -1}));

  EXPECT_FALSE(job.producer().flush().ok());

  EXPECT_EQ(job.offsets(), (Offsets{0, -1, -1}));
}

/// Returns whether the fault occurred. More batches are in flight than a log remembers.
bool run_with_fault(const FaultRule& fault, const std::string& id, bool has_callbacks) {
  PipelinedJob job;
  job.open({.transactional_id = id, .reopen = [&job](const Error&) {
              job.clients().kill_and_reopen();
              return job.clients().backend();
            }});
  const auto run = [&]() -> Status {
    if (!id.empty()) ONCELOG_TRY(job.producer().begin());
    ONCELOG_TRY(job.send(1, has_callbacks));
    ONCELOG_TRY(job.clients().machine().sim().faults().add(fault));
    ONCELOG_TRY(job.send(20, has_callbacks));
    return id.empty() ? job.producer().flush() : job.producer().commit();
  };
  EXPECT_OK(run());
  job.expect_exact();
  EXPECT_EQ(job.offsets().size(), has_callbacks ? 21U : 0U);
  return job.clients().machine().sim().faults().hits() > 0;
}

TEST(PipelinedProducer, StoresEachRecordOnceAndInOrderWhateverFails) {
  for (const FaultRule& kind :
       {FaultRule{}, FaultRule{.sys_errno = ENOSPC}, FaultRule{.on = FaultPoint::kFsync}}) {
    for (const int mode : {0, 1, 2}) {
      SCOPED_TRACE(mode);
      FaultRule fault = kind;
      while (run_with_fault(fault, mode == 0 ? "" : "tx", mode < 2))
        ++fault.nth;
      EXPECT_GT(fault.nth, 1);
    }
  }
}

}  // namespace
}  // namespace oncelog::testing::pipeline_test
