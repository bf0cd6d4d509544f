// A table under its producer's transactions, fences and crashes, and the size of its changelog.
#include "oncelog/table.h"

#include <optional>
#include <sstream>
#include <string_view>
#include <type_traits>
#include <utility>

#include "tests/txn/client/backend_fixture.h"
#include "txn/store/store_core.h"

namespace oncelog::testing::table_test {
namespace {

class JobTable : public BackendFixture {
 protected:
  void SetUp() override { start(); }
  void start() {
    ASSERT_OK(reopen());
    producer_ = open_producer();
    table_ = oncelog::Table::open(*producer_, "state").value();
  }
  Status begin_and_put(const std::string& value) const {
    ONCELOG_TRY(producer_->begin());
    return table_->put("k", value);
  }
  std::string shown() const { return table_->get("k").value().value_or("none"); }
  ErrorCode failure() const { return table_->get("k").error().code; }
  static Error refusal(Producer& producer, const std::string& topic = "state") {
    return oncelog::Table::open(producer, topic).error();
  }
  std::int64_t changelog_bytes() const {
    const LogState state = log({"state", 0})->state().value();
    std::int64_t bytes = 0;
    for (const SegmentInfo& segment : state.segments)
      bytes += segment.size;
    return bytes;
  }

  std::unique_ptr<oncelog::Table> table_;
};

TEST_F(JobTable, UndoesAnAbortAndRestoresACommit) {
  EXPECT_EQ(table_->put("k", "0").error().code, ErrorCode::kInvalidTxnState);
  ASSERT_OK(begin_and_put("1"));
  ASSERT_OK(table_->put("", ""));
  ASSERT_OK(producer_->commit());
  ASSERT_OK(begin_and_put("2"));
  EXPECT_EQ(shown(), "2");
  EXPECT_FALSE(table_->for_each([&](auto key, auto) { return table_->erase(key).ok(); }).ok());
  ASSERT_OK(producer_->flush());
  ASSERT_OK(producer_->abort());
  EXPECT_EQ(shown(), "1");
  start();
  EXPECT_EQ(shown(), "1");
  EXPECT_EQ(table_->get("").value(), "");
  producer_.reset();
  EXPECT_EQ(failure(), ErrorCode::kNotOpen);
}

using Got = std::remove_cvref_t<decltype(*std::declval<oncelog::Table>().get(""))>;

/// Whether a program can initialise or assign a `View` from any kind of reference to a `Value`.
template <class View, class Value>
constexpr bool kCanView =
    std::is_constructible_v<View, Value> || std::is_constructible_v<View, Value&> ||
    std::is_constructible_v<View, const Value&> || std::is_assignable_v<View&, Value> ||
    std::is_assignable_v<View&, Value&> || std::is_assignable_v<View&, const Value&>;

// An lvalue is no safer than a temporary, because `Result::operator->` makes one of it.
static_assert(kCanView<std::string_view, std::string>);
static_assert(!kCanView<std::optional<std::string_view>, Got>);
static_assert(!kCanView<std::optional<std::string_view>, Got::value_type>);
static_assert(!kCanView<std::string_view, Got::value_type>);
static_assert(!kCanView<std::string_view, decltype(std::declval<Got>().value_or("0"))>);
static_assert(!kCanView<std::string_view, decltype(std::declval<const Got&>().value_or("0"))>);

TEST_F(JobTable, AValueOutlivesChangesAnAbortAndItsTable) {
  for (const std::string& value : {std::string("short"), std::string(100, 'x')}) {
    start();
    ASSERT_OK(begin_and_put(value));
    const Got got = table_->get("k").value();

    ASSERT_OK(table_->put("k", "other"));
    ASSERT_OK(table_->erase("k"));
    ASSERT_OK(producer_->abort());
    table_.reset();

    EXPECT_EQ(got, value);
  }
}

TEST_F(JobTable, AValueCanBeCopiedComparedAndPrinted) {
  ASSERT_OK(begin_and_put("12"));
  const TableValue value = table_->get("k")->value_or("0");
  std::string assigned;
  assigned = table_->get("absent")->value_or(std::string_view("0"));
  std::ostringstream printed;
  printed << value;

  EXPECT_EQ(std::stol(std::string(value)), 12);
  EXPECT_EQ(assigned, "0");
  EXPECT_EQ(printed.str(), value.str());
  EXPECT_TRUE(value == "12" && std::string_view("12") == value && value < std::string("13"));
  EXPECT_TRUE(value.size() == 2 && !value.empty());
}

TEST_F(JobTable, YieldsOnlyOnceItIsFenced) {
  EXPECT_EQ(refusal(*producer_).code, ErrorCode::kAlreadyExists);
  EXPECT_EQ(refusal(*open_producer("other")).code, ErrorCode::kAlreadyExists);
  const auto successor = open_producer();
  EXPECT_EQ(failure(), ErrorCode::kProducerFenced);
  EXPECT_EQ(refusal(*producer_).code, ErrorCode::kProducerFenced);
  EXPECT_OK(oncelog::Table::open(*successor, "state"));
}

TEST_F(JobTable, FailsAfterTheCoordinatorAborts) {
  for (const bool times_out : {false, true}) {
    ASSERT_OK(begin_and_put("1"));
    ASSERT_OK(producer_->flush());
    if (times_out) machine_.io().clock().sleep_ns(61'000'000'000);
    ASSERT_OK(times_out ? backend_.coordinator->abort_timed_out().status()
                        : backend_.coordinator->force_abort("p"));
    EXPECT_EQ(failure(), ErrorCode::kProducerFenced);
    start();
    EXPECT_EQ(shown(), "none");
  }
}

TEST_F(JobTable, FailsUntilTheOutcomeIsKnown) {
  ASSERT_OK(begin_and_put("1"));
  ASSERT_OK(producer_->send_to("out", {}));
  ASSERT_OK(producer_->flush());
  ASSERT_OK(log({"out", 0})->close());
  ASSERT_FALSE(producer_->commit().ok());
  EXPECT_EQ(failure(), ErrorCode::kInvalidTxnState);
  ASSERT_OK(backend_.store->open_log_with({"out", 0}, {}));
  ASSERT_OK(producer_->commit());
  EXPECT_EQ(shown(), "1");
}

TEST_F(JobTable, ExcludesOthersUntilTheChangesOfADestroyedTableHaveEnded) {
  ASSERT_OK(begin_and_put("1"));
  table_.reset();
  const auto other = open_producer("other");
  EXPECT_EQ(refusal(*other).code, ErrorCode::kAlreadyExists);
  ASSERT_OK(producer_->commit());
  table_ = oncelog::Table::open(*other, "state").value();
  EXPECT_EQ(shown(), "1");
}

TEST_F(JobTable, ExcludesOthersUntilItsChangesToAClosedLogHaveEnded) {
  ASSERT_OK(begin_and_put("1"));
  ASSERT_OK(log({"state", 0})->close());
  const auto other = open_producer("other");
  EXPECT_EQ(refusal(*other).code, ErrorCode::kAlreadyExists);
  EXPECT_EQ(failure(), ErrorCode::kNotOpen);
  EXPECT_EQ(refusal(*other).code, ErrorCode::kAlreadyExists);
  ASSERT_OK(producer_->commit());
  table_ = oncelog::Table::open(*other, "state").value();
  EXPECT_EQ(shown(), "1");
}

TEST_F(JobTable, YieldsOnceItsLogIsClosedOrItsProducerIsDestroyed) {
  ASSERT_OK(log({"state", 0})->close());
  auto other = open_producer("other");
  const auto second = oncelog::Table::open(*other, "state");
  ASSERT_OK(second);
  ASSERT_OK(other->begin());
  ASSERT_OK((*second)->put("k", "1"));
  other.reset();
  table_ = oncelog::Table::open(*producer_, "state").value();
  EXPECT_EQ(shown(), "none");
}

TEST_F(JobTable, NamesAPreparedTransactionThatIsInTheWay) {
  const ProducerOptions options{.transactional_id = "p", .two_phase = true};
  producer_ = Producer::open(backend_, options).value();
  table_ = oncelog::Table::open(*producer_, "state").value();
  ASSERT_OK(begin_and_put("1"));
  const PreparedToken token = producer_->prepare().value();
  const auto successor = Producer::open(backend_, options).value();

  EXPECT_EQ(failure(), ErrorCode::kProducerFenced);
  EXPECT_NE(refusal(*successor).message.find("call complete"), std::string::npos);
  EXPECT_NE(refusal(*open_producer("other")).message.find("\"p\" is prepared"), std::string::npos);
  ASSERT_OK(successor->complete(token));
  table_ = oncelog::Table::open(*successor, "state").value();
  EXPECT_EQ(shown(), "1");
}

TEST_F(JobTable, RefusesAnUnsuitableTopic) {
  ASSERT_OK(log({"in", 0})->configure({{"cleanup.policy", "compact,delete"}}));
  EXPECT_EQ(refusal(*producer_, "in").code, ErrorCode::kPolicyViolation);
  EXPECT_TRUE(log({"in", 0})->options().cleanup_delete);
  ASSERT_OK(backend_.store->open_log({"in", 1}));
  EXPECT_EQ(refusal(*producer_, "in").code, ErrorCode::kInvalidArgument);
}

TEST_F(JobTable, KeepsItsChangelogSmallDespiteErasedKeysAndShortRuns) {
  const auto key = [](int number) { return std::to_string(number) + std::string(60'000, 'k'); };
  for (int i = 0; i < 100; ++i) {
    if (i >= 50) start();
    ASSERT_OK(producer_->begin());
    ASSERT_OK(table_->put(key(i), "v"));
    ASSERT_OK(table_->erase(key(i - 1)));
    ASSERT_OK(producer_->commit());
    ASSERT_LT(changelog_bytes(), 3'600'000) << i;
  }
  EXPECT_OK(table_->for_each([&](auto found, auto) {
    EXPECT_TRUE(found == key(99));
    return true;
  }));
  EXPECT_EQ(table_->get(key(99)).value(), "v");
}

TEST_F(JobTable, CompactsWhileACopyOfTheStateStillFits) {
  const std::string value(500'000, 'v');
  machine_.options().journal_bytes_max = 128 << 10;
  start();
  machine_.disk().set_capacity(1 << 30);
  const std::int64_t used = (1 << 30) - machine_.io().files().free_bytes("/data").value();
  machine_.disk().set_capacity(used + 29'000'000);
  for (int i = 0; i < 70; ++i) {
    ASSERT_OK(producer_->begin());
    ASSERT_OK(table_->put(std::to_string(i % 20), value));
    ASSERT_OK(producer_->commit());
    ASSERT_LT(changelog_bytes(), 16'000'000) << i;
  }
}

TEST_F(JobTable, DoesNotRollAChangelogThatABackupHolds) {
  const auto fill = [&] {
    for (int i = 0; i < 8; ++i) {
      ASSERT_OK(begin_and_put(std::string(500'000, 'v')));
      ASSERT_OK(producer_->commit());
    }
  };
  const auto core = StoreCore::of(*backend_.store)->find({"state", 0}).open;
  Admission backup = core->gate().hold(LogOperation::kBackup, {0, 0});
  fill();
  EXPECT_EQ(log({"state", 0})->state().value().segments.size(), 1U);
  backup = {};
  fill();
  EXPECT_LT(changelog_bytes(), 3'700'000);
}

TEST_F(JobTable, DoesNotCompactAtEachOpenForTheMarkersThatMustStay) {
  for (int i = 0; i < 10'000; ++i) {
    ASSERT_OK(producer_->begin());
    ASSERT_OK(table_->put(std::to_string(i), std::string(80, 'v')));
    ASSERT_OK(producer_->commit());
  }
  start();
  ASSERT_GT(changelog_bytes(), 2 << 20);
  ASSERT_OK(begin_and_put("1"));
  ASSERT_OK(producer_->commit());
  start();
  EXPECT_GT(log({"state", 0})->state().value().segments.back().size, 0);
}

TEST_F(JobTable, LetsACallbackReadButNotChangeItDuringAPut) {
  ASSERT_OK(begin_and_put("1"));
  bool was_called = false;
  ASSERT_OK(producer_->send_to("out", {}, [&](const auto&) {
    was_called = true;
    EXPECT_EQ(shown(), "1");
    EXPECT_EQ(table_->erase("k").error().code, ErrorCode::kInvalidArgument);
  }));
  for (int i = 0; i < 200 && !was_called; ++i)
    ASSERT_OK(table_->put("large", std::string(500'000, 'v')));
  EXPECT_TRUE(was_called);
  ASSERT_OK(producer_->commit());
  EXPECT_EQ(shown(), "1");
}

TEST_F(JobTable, ReopensAfterAPutOutsideATransaction) {
  ASSERT_FALSE(table_->put("k", "1").ok());
  table_.reset();
  EXPECT_OK(oncelog::Table::open(*producer_, "state"));
}

TEST_F(JobTable, AgreesWithTheOutputAfterACrashInItsCreationOrCommit) {
  const auto work = [&] {
    table_ = oncelog::Table::open(*producer_, "new").value();
    ASSERT_OK(begin_and_put("1"));
    ASSERT_OK(producer_->send_to("out", {.value = "1"}));
    ASSERT_OK(producer_->commit());
  };
  machine_.for_each_crash_state(work, [](SimMachine& crashed) {
    const Backend backend = Backend::open(options_on(crashed)).value();
    const auto producer = Producer::open(backend, {.transactional_id = "p"}).value();
    const auto table = oncelog::Table::open(*producer, "new");
    ASSERT_OK(table);
    EXPECT_EQ((*table)->get("k").value().value_or(""), committed(backend, "out"));
  });
}

}  // namespace
}  // namespace oncelog::testing::table_test
