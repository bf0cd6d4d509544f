// Consumers that come, go, hang and lose their connections at random: in the end they agree.
#include <cstdlib>
#include <iostream>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/groups/manual_loop.h"
#include "tools/broker/groups/group.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int32_t kChaosSessionMs = 10'000;
constexpr std::int32_t kBeatMs = 3'000;

/// Follows the protocol as clients do, on the test's clock.
class Client : public std::enable_shared_from_this<Client> {
 public:
  Client(Loop& loop, Group& group, std::int16_t version)
      : loop_(loop), group_(&group), version_(version) {}

  void join() {
    generation_ = -1;
    assignment_.clear();
    const std::uint64_t request = ++request_;
    RequestContext context;
    context.version = version_;
    context.caller = caller_;
    context.number = request;
    group_->join(context,
                 {.group = "g",
                  .session_timeout_ms = kChaosSessionMs,
                  .rebalance_timeout_ms = 30'000,
                  .member = id_,
                  .protocol_type = "consumer",
                  .protocols = {{"range", ""}}},
                 [self = shared_from_this(), request](const JoinGroupResponse& response) {
                   if (self->request_ == request) self->joined(response);
                 });
  }
  void stop() {
    stopped_ = true;
    ++request_;
    caller_->break_off();
  }
  void leave() {
    stop();
    group_->leave({id_, {}});
  }
  /// The answers that are on their way are lost, and it asks again.
  void lose_connection() {
    caller_->break_off();
    caller_ = std::make_shared<FakeCaller>();
    join();
  }
  void restart_of(Group& group) {
    group_ = &group;
    if (assignment_.empty()) join();  // whoever was to answer it is gone
  }

  std::int32_t generation() const { return generation_; }
  const std::string& assignment() const { return assignment_; }
  const std::string& id() const { return id_; }

 private:
  void joined(const JoinGroupResponse& response) {
    if (response.error == KafkaError::kUnknownMemberId) id_.clear();
    if (response.error == KafkaError::kNone || response.error == KafkaError::kMemberIdRequired)
      id_ = response.member;
    if (response.error != KafkaError::kNone) return join();
    generation_ = response.generation;
    SyncGroupRequest sync{.group = "g", .generation = generation_, .member = id_};
    for (const JoinGroupResponse::Member& member : response.members)
      sync.assignments.push_back({member.id, member.id});
    group_->sync(sync, [self = shared_from_this(), request = request_](const auto& synced) {
      if (self->request_ == request) self->synced(synced);
    });
  }
  void synced(const SyncGroupResponse& response) {
    if (response.error != KafkaError::kNone) return follow(response.error);
    assignment_ = response.assignment;
    beat_later();
  }
  void beat_later() {
    loop_.after(kBeatMs, [self = shared_from_this(), request = request_] {
      if (self->request_ != request) return;
      const KafkaError error =
          self->group_->heartbeat({"g", self->generation_, self->id_, std::nullopt});
      if (error == KafkaError::kNone) return self->beat_later();
      self->follow(error);
    });
  }
  void follow(KafkaError error) {
    if (stopped_) return;
    if (error == KafkaError::kUnknownMemberId) id_.clear();
    join();
  }

  Loop& loop_;
  Group* group_;
  const std::int16_t version_;
  std::shared_ptr<FakeCaller> caller_ = std::make_shared<FakeCaller>();
  std::uint64_t request_ = 0;
  std::string id_;
  std::int32_t generation_ = -1;
  std::string assignment_;
  bool stopped_ = false;
};

void run_chaos(std::uint64_t seed) {
  std::mt19937_64 random(seed);
  const auto below = [&](std::uint64_t end) { return random() % end; };
  ManualLoop loop;
  GroupMetadata stored{.group = "g"};
  GroupWorld world{loop,
                   {.initial_delay_ms = below(2) == 0 ? 0 : 3000},
                   [&](const GroupMetadata& group, std::function<void(Status)> done) {
                     const bool full = below(20) == 0;
                     if (!full) stored = group;
                     loop.after(5, [done = std::move(done), full] {
                       done(full ? Status(make_error(ErrorCode::kDiskFull, "full")) : Status());
                     });
                   }};
  auto group = std::make_shared<Group>(world, "g");
  std::vector<std::shared_ptr<Client>> clients;
  std::int32_t generation = 0;

  for (int step = 0; step < 60; ++step) {
    const std::uint64_t what = below(10);
    if (clients.empty() || what < 3) {
      clients.push_back(
          std::make_shared<Client>(loop, *group, static_cast<std::int16_t>(3 + below(3))));
      clients.back()->join();
    } else if (what < 9) {
      const auto client = clients.begin() + static_cast<std::ptrdiff_t>(below(clients.size()));
      if (what < 5) {
        (*client)->lose_connection();
      } else {
        what < 7 ? (*client)->stop() : (*client)->leave();
        clients.erase(client);
      }
    } else {
      group = std::make_shared<Group>(world, GroupMetadata(stored));
      generation = 0;  // one that nobody was assigned work in may come again
      for (const auto& client : clients)
        client->restart_of(*group);
    }
    loop.advance(static_cast<std::int64_t>(below(static_cast<std::uint64_t>(kChaosSessionMs) * 2)));
    ASSERT_GE(group->metadata().generation, generation);
    generation = group->metadata().generation;
  }
  loop.advance(300'000);

  std::set<std::string> ids;
  for (const auto& client : clients) {
    EXPECT_EQ(client->generation(), group->metadata().generation);
    EXPECT_EQ(client->assignment(), client->id());
    ids.insert(client->id());
  }
  EXPECT_EQ(ids.size(), clients.size());
  EXPECT_EQ(group->metadata().members.size(), clients.size());
  EXPECT_EQ(group->state(), clients.empty() ? GroupState::kEmpty : GroupState::kStable);
}

TEST(GroupChaos, EndsWithEveryMemberInOneGeneration) {
  const char* const given = std::getenv("ONCELOG_SEED");
  const std::uint64_t first = given != nullptr ? std::stoull(given) : std::random_device{}();
  const std::uint64_t runs = given != nullptr ? 1 : 300;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    run_chaos(seed);
    if (HasFailure()) {
      std::cerr << "ONCELOG_SEED=" << seed << '\n';
      return;
    }
  }
}

}  // namespace
}  // namespace oncelog::tools::broker
