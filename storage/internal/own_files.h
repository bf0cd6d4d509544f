// The names of oncelog's own files, with the owner of each and whether a backup keeps it.
//
// FORMAT  docs/internals/file-formats.md#oncelogs-files
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace oncelog {

inline constexpr std::string_view kFormatFile = "oncelog.format";
/// A shard's number can follow this name and the next.
inline constexpr std::string_view kJournalFile = "oncelog.journal";
/// An empty directory next to each journal. Kafka refuses to start on a data directory that has a
/// subdirectory which is not a partition, and prints its name.
inline constexpr std::string_view kJournalGuard = "run_oncelog_recover_first";
/// It starts with `kJournalGuard`, so that a store skips it without a note. It lacks the suffix of
/// a shard, so that none takes it for the guard of a lost journal.
inline constexpr std::string_view kTransactionGuard = "run_oncelog_recover_first.transactions";
inline constexpr std::string_view kJournalLossPrefix = "oncelog-lost-journal-";
inline constexpr std::string_view kCatalogFile = "oncelog.catalog";
/// The prefix of all names, and the name of the single file of the old layout.
inline constexpr std::string_view kReserveFile = "oncelog.reserve";
/// Exists while a backup or `oncelog remote restore` fills a data directory.
inline constexpr std::string_view kUnfinishedCopyFile = "oncelog.restore";
inline constexpr std::string_view kLogStartsCopyFile = "oncelog.log-starts";
inline constexpr std::string_view kHighWatermarksCopyFile = "oncelog.high-watermarks";
inline constexpr std::string_view kCleanerOffsetsCopyFile = "oncelog.cleaner-offsets";
/// For the partitions of a topic that were offline.
inline constexpr std::string_view kPendingSettingsPrefix = "oncelog.pending.";
inline constexpr std::string_view kBucketFileName = "oncelog.bucket";
inline constexpr std::string_view kBucketUrlFileName = "oncelog.bucket-url";
inline constexpr std::string_view kRunFileName = "oncelog.run";
/// Users have it as `kBarredFile`.
inline constexpr std::string_view kBarredFileName = "oncelog.barred";
inline constexpr std::string_view kTempPrefix = "oncelog.tmp.";
inline constexpr std::string_view kDamagedPrefix = "oncelog-damaged-";

inline constexpr std::string_view kSettingsFile = "oncelog.settings";
inline constexpr std::string_view kSidecarFile = "oncelog.sidecar";
/// The local copy of a tiered log's manifest.
inline constexpr std::string_view kManifestCopyFile = "oncelog.manifest";
/// An empty file that makes `RemoteState::awaits_bucket` durable.
inline constexpr std::string_view kUnconfirmedFile = "oncelog.unconfirmed";
inline constexpr std::string_view kLossFilePrefix = "oncelog-lost-";
inline constexpr std::string_view kTableStartPrefix = "oncelog-table-start-";
inline constexpr std::string_view kRecreatedFile = "oncelog-recreated";
/// No longer written. Marks the destination of a move until the source has lost its name.
inline constexpr std::string_view kMovedFile = "oncelog.moved";
/// No longer written. Marks a source whose move may have been committed. It holds the destination
/// data directory.
inline constexpr std::string_view kMovingFile = "oncelog.moving";

inline constexpr std::string_view kTopicsFileName = "oncelog.topics";
inline constexpr std::string_view kDeletedTopicPrefix = "oncelog.deleted.";
inline constexpr std::string_view kDeletionNotePrefix = "oncelog.remote-deletion.";
inline constexpr std::string_view kSecurityFileName = "oncelog.security";
/// An empty file that is created after the first `oncelog.security`, so that its loss is noticed.
inline constexpr std::string_view kSecurityMarkerName = "oncelog.secured";
inline constexpr std::string_view kMemberFile = "oncelog.member";
inline constexpr std::string_view kInSyncTimesFileName = "oncelog.in-sync-times";
inline constexpr std::string_view kRepairsFileName = "oncelog.repairs";
inline constexpr std::string_view kMovesFileName = "oncelog.moves";

struct OwnFile {
  enum class Match : std::uint8_t { kName, kPrefix };
  /// A log's files are in its partition directory, and the others in the data directory.
  enum class Owner : std::uint8_t { kStore, kLog, kBroker };
  enum class Content : std::uint8_t {
    kState,       ///< a `StateFile`
    kLossRecord,  ///< it records lost records, or can reveal them
    kOther,
  };
  enum class Backup : std::uint8_t { kCopies, kOmits };

  std::string_view name;
  Match match;
  Owner owner;
  Content content;
  Backup backup;
};

/// The first match applies.
inline constexpr auto kOwnFiles = [] {
  using enum OwnFile::Match;
  using enum OwnFile::Owner;
  using enum OwnFile::Content;
  using enum OwnFile::Backup;
  return std::to_array<OwnFile>({
      {kFormatFile, kName, kStore, kOther, kOmits},  // a backup gets the version of its writer
      {kJournalFile, kPrefix, kStore, kOther, kOmits},
      {kTransactionGuard, kName, kStore, kOther, kCopies},
      {kJournalGuard, kPrefix, kStore, kOther, kOmits},
      {kJournalLossPrefix, kPrefix, kStore, kLossRecord, kCopies},
      {kCatalogFile, kName, kStore, kOther, kOmits},  // it describes the other data directories
      {kReserveFile, kPrefix, kStore, kOther, kOmits},
      {kUnfinishedCopyFile, kName, kStore, kOther, kOmits},
      {kLogStartsCopyFile, kName, kStore, kState, kOmits},
      {kHighWatermarksCopyFile, kName, kStore, kState, kOmits},
      {kCleanerOffsetsCopyFile, kName, kStore, kState, kOmits},
      {kPendingSettingsPrefix, kPrefix, kStore, kOther, kCopies},  // it has two versions
      {kBucketFileName, kName, kStore, kState, kCopies},
      {kBucketUrlFileName, kName, kStore, kState, kOmits},
      {kRunFileName, kName, kStore, kState, kOmits},
      {kBarredFileName, kName, kStore, kOther, kCopies},
      {kTempPrefix, kPrefix, kStore, kOther, kOmits},     // in both kinds of directory
      {kDamagedPrefix, kPrefix, kStore, kOther, kOmits},  // in both kinds of directory

      {kSettingsFile, kName, kLog, kState, kCopies},
      {kSidecarFile, kName, kLog, kOther, kOmits},  // the copy gets its own
      {kManifestCopyFile, kName, kLog, kOther, kCopies},
      {kUnconfirmedFile, kName, kLog, kOther, kOmits},  // every tiered copy gets one
      {kLossFilePrefix, kPrefix, kLog, kLossRecord, kCopies},
      {kTableStartPrefix, kPrefix, kLog, kLossRecord, kCopies},
      {kRecreatedFile, kName, kLog, kLossRecord, kCopies},
      {kMovedFile, kName, kLog, kOther, kOmits},
      {kMovingFile, kName, kLog, kOther, kOmits},

      {kTopicsFileName, kName, kBroker, kState, kCopies},
      {kDeletedTopicPrefix, kPrefix, kBroker, kOther, kOmits},
      {kDeletionNotePrefix, kPrefix, kBroker, kState, kOmits},
      {kSecurityFileName, kName, kBroker, kOther, kCopies},  // with mode 0600
      {kSecurityMarkerName, kName, kBroker, kOther, kCopies},
      {kMemberFile, kName, kBroker, kState, kOmits},
      {kInSyncTimesFileName, kName, kBroker, kState, kOmits},
      {kRepairsFileName, kName, kBroker, kState, kOmits},
      {kMovesFileName, kName, kBroker, kState, kOmits},
  });
}();

/// Null for the files of Kafka, of other programs and of later releases.
inline const OwnFile* find_own_file(std::string_view name) {
  for (const OwnFile& file : kOwnFiles) {
    if (file.match == OwnFile::Match::kPrefix ? name.starts_with(file.name) : name == file.name)
      return &file;
  }
  return nullptr;
}

}  // namespace oncelog
