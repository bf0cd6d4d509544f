// oncelog.security: its format, its copies in several directories, and Kafka's metadata log.
// `torture sim` covers crashes and I/O errors.
#include "tools/common/metadata/security_storage.h"

#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/sim.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/bytes.h"
#include "tests/tools/broker/security/acls.h"

namespace oncelog::tools {
namespace {

const ScramUser kStoredUser{"u", ScramMechanism::kSha512};

SecurityFile sample_file() {
  return {{allow_on("t")},
          {{kStoredUser, {"s", "k", "K", 4096}}},
          {{TopicId{7}, denying(allow_on("p+"))}},
          {{kStoredUser, {"z", "y", "x", 8192}}},
          true,
          {{"r", 2}}};
}

TEST(SecurityFormat, HasAFixedEncoding) {
  const std::string encoded = encode_security_file(sample_file());
  const auto bytes = std::as_bytes(std::span(encoded));
  EXPECT_EQ(broker::to_hex({bytes.begin(), bytes.end()}),
            broker::to_hex(broker::from_hex(
                "4f4c534543555245"
                "00000006 59d30ce7 010000000101"
                "0000000e 3f28a72f 0200000001720000000000000002"
                "0000001d 743a10bf 030203030300000001740000000a557365723a616c696365000000012a"
                "0000001a 4c16c4ab 04000000017502000010000000000173000000016b000000014b"
                "0000002d 34ce5a0c 05070000000000000000000000000000000204030200000001700000000a"
                "557365723a616c696365000000012a"
                "0000001a 6d617c3f 0600000001750200002000000000017a00000001790000000178"
                "00000001 e82a2353 07")));
  EXPECT_EQ(decode_security_file(encoded, "f").value(), sample_file());
}

TEST(SecurityFormat, ReportsEveryChangedByteAndEveryTruncationWithAPosition) {
  const std::string encoded = encode_security_file(sample_file());
  for (std::size_t at = 0; at < encoded.size(); ++at) {
    std::string changed = encoded;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    for (const std::string& bytes : {changed, encoded.substr(0, at)}) {
      const Result<SecurityFile> decoded = decode_security_file(bytes, "f");
      ASSERT_TRUE(testing::fails_with(ErrorCode::kDamaged, decoded)) << at;
      EXPECT_EQ(decoded.error().path, "f");
      const std::int64_t distance = static_cast<std::int64_t>(at) - decoded.error().position;
      EXPECT_TRUE(distance >= 0 && distance < 64) << at;
    }
  }
  EXPECT_ERROR(ErrorCode::kDamaged, decode_security_file(encoded + '\0', "f"));
}

class SecurityCopies : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const std::string& data_dir : both_)
      ASSERT_OK(files().make_directory(data_dir));
  }
  FileSystem& files() { return io_.files(); }
  Status start(const SecuritySources& sources) {
    storage_ = std::make_unique<SecurityStorage>(files(), std::to_string(++starts_));
    ONCELOG_TRY_ASSIGN(notes_, storage_->load(sources));
    return storage_->repair();
  }
  Status add(const Acl& acl) { return storage_->commit({.acls = {{acl}}}); }
  const std::set<Acl>& acls() const { return storage_->contents().acls; }

  const std::vector<std::string> both_{"/a", "/b"};
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimIo io_{disk_};
  int starts_ = 0;
  std::unique_ptr<SecurityStorage> storage_;
  std::vector<CatalogNote> notes_;
};

TEST_F(SecurityCopies, AreNotCreatedForABrokerWithoutSecurity) {
  ASSERT_OK(start({.online = both_, .is_enforced = false}));
  EXPECT_TRUE(files().list("/a")->empty());
}

TEST_F(SecurityCopies, AreReadButNotChangedWhileADirectoryIsOffline) {
  ASSERT_OK(start({both_}));
  ASSERT_OK(add(allow_on("t")));
  EXPECT_ERROR(ErrorCode::kIo, storage_->commit({.acls = {{allow_on("t"), false}}}, {"/b"}));

  ASSERT_OK(start({{"/b"}, {"/lost"}}));

  EXPECT_EQ(acls(), std::set{allow_on("t")});
  EXPECT_EQ(notes_.at(0).event, "security_read_only");
  EXPECT_ERROR(ErrorCode::kIo, add(allow_on("other")));
  EXPECT_EQ(acls().size(), 1U);
}

TEST_F(SecurityCopies, ReplaceAnOlderCopyWhateverTheOrder) {
  ASSERT_OK(start({both_}));
  ASSERT_OK(add(allow_on("revoked")));
  ASSERT_OK(start({{"/b"}}));
  ASSERT_OK(storage_->commit({.acls = {{allow_on("revoked"), false}}}));

  ASSERT_OK(start({both_}));
  EXPECT_TRUE(acls().empty());
  ASSERT_OK(start({{"/a"}}));
  EXPECT_TRUE(acls().empty());
}

TEST_F(SecurityCopies, AreRefusedAfterIndependentChanges) {
  ASSERT_OK(start({both_}));
  for (const std::string& alone : both_) {
    ASSERT_OK(start({{alone}}));
    ASSERT_OK(add(allow_on(alone)));
  }
  EXPECT_ERROR(ErrorCode::kDamaged, start({both_}));
}

TEST_F(SecurityCopies, AreRefusedIfOneIsCorrupt) {
  ASSERT_OK(start({both_}));
  ASSERT_OK(disk_->write_file("/b/oncelog.security", {}));
  EXPECT_ERROR(ErrorCode::kDamaged, start({both_}));
}

TEST_F(SecurityCopies, AreRestoredFromTheLastOneAndMissedWithoutIt) {
  ASSERT_OK(start({both_}));
  ASSERT_OK(add(allow_on("t")));
  ASSERT_OK(files().unlink("/a/oncelog.security"));
  ASSERT_OK(start({both_}));
  EXPECT_EQ(acls().size(), 1U);

  for (const std::string& data_dir : both_)
    ASSERT_OK(files().unlink(data_dir + "/oncelog.security"));
  EXPECT_ERROR(ErrorCode::kNotFound, start({both_}));
}

TEST_F(SecurityCopies, AreNotAssumedToBeEmptyIfTheOnlyOneMayBeOffline) {
  EXPECT_ERROR(ErrorCode::kNotFound, start({{"/a"}, {"/lost"}}));
  EXPECT_OK(start({{"/a"}, {"/lost"}, nullptr, false}));
}

TEST_F(SecurityCopies, TakeKafkasChangesAndKeepTheirOwn) {
  ClusterMetadata kafka;
  kafka.acls = {{TopicId{1}, allow_on("deleted here")}, {TopicId{2}, allow_on("deleted there")}};
  kafka.scram_credentials[kStoredUser] = credential_from("kafka");
  ASSERT_OK(start({both_, {}, &kafka}));
  EXPECT_EQ(storage_->contents().credentials, kafka.scram_credentials);
  EXPECT_TRUE(notes_.empty());
  ASSERT_OK(storage_->commit({{{allow_on("deleted here"), false}, {allow_on("added here")}},
                              {{kStoredUser, credential_from("own")}}}));
  ASSERT_OK(start({both_, {}, &kafka}));
  EXPECT_EQ(storage_->contents().credentials.at(kStoredUser), credential_from("own"));

  kafka.acls.erase(TopicId{2});
  kafka.acls[TopicId{3}] = allow_on("added there");
  kafka.scram_credentials.clear();
  ASSERT_OK(start({both_, {}, &kafka}));

  EXPECT_EQ(acls(), (std::set{allow_on("added here"), allow_on("added there")}));
  EXPECT_TRUE(storage_->contents().credentials.empty());
  EXPECT_EQ(notes_.at(0).event, "security_differs");
}

TEST_F(SecurityCopies, AreRefusedIfKafkasChangesCannotBeKnown) {
  ClusterMetadata kafka;
  ASSERT_OK(start({both_, {}, &kafka}));
  EXPECT_ERROR(ErrorCode::kNotFound, start({{"/b"}, {"/lost"}}));
  kafka.skipped_security_record = "ACCESS_CONTROL_ENTRY_RECORD";
  EXPECT_ERROR(ErrorCode::kUnsupportedFormat, start({both_, {}, &kafka}));
}

}  // namespace
}  // namespace oncelog::tools
