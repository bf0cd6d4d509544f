// The decisions of Kafka's StandardAuthorizer, and ACL filters.
#include "tools/broker/security/acl_set.h"

#include <random>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/security/acls.h"
#include "tools/broker/security/security_state.h"

namespace oncelog::tools::broker {
namespace {

using enum AclOperation;

class Authorizer {
 public:
  explicit Authorizer(const std::vector<Acl>& acls, bool allow_without_acls = false)
      : state_({true, {"User:root"}, allow_without_acls}) {
    for (const Acl& acl : acls)
      state_.apply({.acls = {{acl}}});
  }
  SecurityState& state() { return state_; }
  bool allows(const std::string& topic, AclOperation operation = kRead,
              const std::string& principal = "User:alice") const {
    return state_.allows(principal, "10.0.0.1", operation, ResourceType::kTopic, topic);
  }
  bool allows_any() const {
    return state_.allows_any("User:alice", "10.0.0.1", kRead, ResourceType::kTopic);
  }

 private:
  SecurityState state_;
};

TEST(AclDecisions, CoverLiteralNamesPrefixesAndTheWildcard) {
  const Authorizer authorizer({allow_on("a"), allow_on("b.+"), allow_on("*", kWrite),
                               allow_on("*+", kDelete), allow_on("c", kRead, "User:*")});
  EXPECT_TRUE(authorizer.allows("a"));
  EXPECT_FALSE(authorizer.allows("ab"));
  EXPECT_TRUE(authorizer.allows("b."));
  EXPECT_TRUE(authorizer.allows("b.x"));
  EXPECT_FALSE(authorizer.allows("b"));
  EXPECT_TRUE(authorizer.allows("x", kWrite));
  EXPECT_FALSE(authorizer.allows("x", kDelete));  // "*" as a prefix is not the wildcard
  EXPECT_FALSE(authorizer.allows("a", kRead, "User:bob"));
  EXPECT_TRUE(authorizer.allows("c", kRead, "User:bob"));
}

TEST(AclDecisions, LetDenyWinExceptOverSuperUsers) {
  const Authorizer authorizer(
      {allow_on("secret", kAll), denying(allow_on("sec+", kRead, "User:*"))});
  EXPECT_FALSE(authorizer.allows("secret"));
  EXPECT_TRUE(authorizer.allows("secret", kWrite));
  EXPECT_TRUE(authorizer.allows("secret", kDescribe));  // a denial implies nothing
  EXPECT_TRUE(authorizer.allows("secret", kRead, "User:root"));
}

TEST(AclDecisions, ImplyDescribeAndDescribeConfigs) {
  for (auto code = static_cast<int>(kAll); code <= static_cast<int>(kTwoPhaseCommit); ++code) {
    const auto granted = static_cast<AclOperation>(code);
    const Authorizer authorizer({allow_on("t", granted)});
    EXPECT_EQ(authorizer.allows("t", kDescribe), granted <= kDescribe && granted != kCreate)
        << code;
    EXPECT_EQ(authorizer.allows("t", kDescribeConfigs),
              granted == kAll || granted == kDescribeConfigs || granted == kAlterConfigs)
        << code;
  }
}

TEST(AclDecisions, UseTheDefaultOnlyWhileNoAclCoversTheResource) {
  const Acl others = allow_on("t+", kWrite, "User:bob");
  Authorizer authorizer({others}, true);
  EXPECT_TRUE(authorizer.allows("x"));
  EXPECT_FALSE(authorizer.allows("t1"));
  authorizer.state().apply({.acls = {{others, false}}});
  EXPECT_TRUE(authorizer.allows("t1"));
  EXPECT_FALSE(Authorizer({}).allows("x"));
}

TEST(AclDecisions, MatchHostsByTextOrRange) {
  struct Case {
    const char* pattern;
    const char* client;
    bool matches;
  };
  for (const Case& one : std::vector<Case>{{"10.0.0.1", "10.0.0.1", true},
                                           {"10.0.0.1", "10.0.0.11", false},
                                           {"10.0.0.1", "::ffff:10.0.0.1", true},
                                           {"10.0.0.0/31", "10.0.0.1", true},
                                           {"10.0.0.0/31", "10.0.0.2", false},
                                           {"10.9.9.9/12", "10.15.255.255", true},
                                           {"10.9.9.9/12", "10.16.0.0", false},
                                           {"0.0.0.0/0", "200.1.1.1", true},
                                           {"0.0.0.0/0", "::1", false},
                                           {"0:0:0:0:0:0:0:1", "::1", true},
                                           {"::1", "::1", false},
                                           {"::1/128", "::1", true},
                                           {"::000001/128", "::1", true},
                                           {"fd00::/8", "fdff::5", true},
                                           {"fd00::/8", "fe00::5", false},
                                           {"::/0", "10.0.0.1", false},
                                           {"/", "10.0.0.1", false}}) {
    AclSet acls;
    acls.add(allow_on("t", kRead, "User:alice", one.pattern));
    const AclQuery query{"User:alice", one.client, kRead, ResourceType::kTopic};
    EXPECT_EQ(acls.decide(query, "t") == AclDecision::kAllowed, one.matches)
        << one.pattern << " for " << one.client;
    EXPECT_EQ(acls.grants_any(query), one.matches) << one.pattern << " for " << one.client;
  }
}

TEST(AclDecisions, ByResourceTypeNeedAPatternThatIsNotDeniedEntirely) {
  EXPECT_FALSE(Authorizer({}).allows_any());
  EXPECT_TRUE(Authorizer({}, true).allows_any());
  EXPECT_TRUE(Authorizer({allow_on("ab")}).allows_any());
  EXPECT_FALSE(Authorizer({allow_on("ab", kWrite)}).allows_any());
  EXPECT_FALSE(Authorizer({allow_on("ab"), denying(allow_on("ab"))}).allows_any());
  EXPECT_TRUE(Authorizer({allow_on("ab+"), denying(allow_on("ab"))}).allows_any());
  EXPECT_FALSE(Authorizer({allow_on("ab+"), denying(allow_on("a+", kAll))}).allows_any());
  EXPECT_TRUE(Authorizer({allow_on("a+"), denying(allow_on("ab+"))}).allows_any());
  EXPECT_TRUE(Authorizer({allow_on("*"), denying(allow_on("h+"))}).allows_any());
  EXPECT_FALSE(Authorizer({allow_on("a"), denying(allow_on("*", kRead, "User:*"))}).allows_any());
}

AclDecision decide_by_scan(const std::set<Acl>& acls, const std::string& name) {
  AclDecision decision = AclDecision::kNoAcls;
  for (const Acl& acl : acls) {
    if (acl.pattern_type == PatternType::kPrefixed ? !name.starts_with(acl.resource_name)
                                                   : name != acl.resource_name)
      continue;
    if (acl.permission == AclPermission::kDeny) return AclDecision::kDenied;
    decision = AclDecision::kAllowed;
  }
  return decision;
}

TEST(AclDecisions, EqualThoseOfAScanAfterAdditionsAndRemovals) {
  std::mt19937 random(1);
  const auto draw_name = [&random] {
    std::string name(1 + random() % 4, 'a');
    for (char& letter : name)
      letter = static_cast<char>('a' + random() % 3);
    return name;
  };
  AclSet indexed;
  std::set<Acl> all;
  for (int i = 0; i < 3000; ++i) {
    Acl acl = allow_on(draw_name() + (random() % 2 == 0 ? "+" : ""));
    if (random() % 4 == 0) acl = denying(acl);
    if (all.size() > 12) acl = *std::next(all.begin(), static_cast<int>(random() % 12));
    if (all.erase(acl) > 0) {
      indexed.remove(acl);
    } else {
      all.insert(acl);
      indexed.add(acl);
    }
    const std::string name = draw_name();
    ASSERT_EQ(indexed.decide({"User:alice", "10.0.0.1", kRead, ResourceType::kTopic}, name),
              decide_by_scan(all, name))
        << i;
  }
}

TEST(AclFilters, SelectByPatternType) {
  AclSet acls;
  for (const char* const name : {"ab", "ab+", "a+", "*", "abc"})
    acls.add(allow_on(name));
  const auto find = [&acls](PatternType type) {
    return acls.find({ResourceType::kTopic, "ab", type});
  };
  EXPECT_EQ(find(PatternType::kLiteral), std::vector{allow_on("ab")});
  EXPECT_EQ(find(PatternType::kPrefixed), std::vector{allow_on("ab+")});
  EXPECT_EQ(find(PatternType::kAny), (std::vector{allow_on("ab"), allow_on("ab+")}));
  EXPECT_EQ(find(PatternType::kMatch),
            (std::vector{allow_on("*"), allow_on("a+"), allow_on("ab"), allow_on("ab+")}));
  EXPECT_EQ(acls.find({}).size(), 5U);
  EXPECT_TRUE(acls.find({.principal = "User:*"}).empty());
  EXPECT_TRUE(acls.find({.operation = kDescribe}).empty());
}

}  // namespace
}  // namespace oncelog::tools::broker
