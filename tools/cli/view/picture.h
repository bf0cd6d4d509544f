// What a picture of a partition shows, as a value.
//
// All places are bytes of the log: its segment files laid end to end. One lane holds the batches
// and transactions of one producer; those of many small ones share the last. Of a log with more
// batches than a page should carry, neighbours of a lane are drawn as one.
//
// FORMAT  a lane's batches and transactions are rows of signed varints (storage/base/varint.h), as
// the columns below name them. Those marked + are told as the difference to the row before.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/inspect.h"
#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog::tools {

inline constexpr std::array<std::string_view, 13> kBatchColumns{
    "+begin",      "bytes",     "+offset", "offsets",      "records", "batches",       "kind",
    "+producerId", "+sequence", "+time",   "+leaderEpoch", "codec",   "+producerEpoch"};
inline constexpr std::array<std::string_view, 9> kTxnColumns{
    "+begin", "bytes", "+offset", "offsets", "records", "batches", "state", "count", "+producerId"};

/// What a batch is; the value is the one in its "kind" column.
enum class BatchKind : std::uint8_t {
  kPlain,
  kTransactional,
  kCommit,
  kAbort,
  kControl,
  kSeveral,  ///< neighbours of different kinds, drawn as one
};
/// How a transaction ended; the value is the one in its "state" column.
enum class TxnState : std::uint8_t { kCommitted, kAborted, kOpen };

struct PictureSegment {
  std::string file;
  Offset base_offset = 0;
  Offset next_offset = 0;
  std::int64_t begin = 0;
  std::int64_t bytes = 0;
  std::int64_t batches = 0;
  std::int64_t records = 0;
  std::int64_t batch_end = 0;  ///< behind its last batch, in the file
  TimestampMs largest_timestamp = kNoTimestamp;
};

/// Bytes in which no batch stands: damaged, torn, or never written.
struct PictureHole {
  std::size_t segment = 0;
  std::int64_t begin = 0;
  std::int64_t end = 0;
};

/// An offset that means something: the log start, a snapshot.
struct PictureMark {
  std::string kind;  ///< "logStart", "lastStable", "highWatermark", "snapshot", "epoch", ...
  std::string name;
  Offset offset = 0;
  std::int64_t at = 0;
};

struct PictureLane {
  std::string name;
  ProducerId producer_id = kNoProducerId;  ///< -1: none or several
  std::int64_t producers = 0;
  std::int64_t batches = 0;
  std::int64_t records = 0;
  std::int64_t bytes = 0;
  std::size_t batch_rows = 0;
  std::size_t txn_rows = 0;
  std::vector<std::byte> batch_data;
  std::vector<std::byte> txn_data;
};

/// An open transaction whose batches are there.
struct PictureOpenTxn {
  ProducerId producer_id = kNoProducerId;
  std::size_t lane = 0;
  std::int64_t begin = 0;
};

struct Picture {
  std::vector<PictureSegment> segments;
  std::vector<PictureHole> holes;
  std::vector<PictureMark> marks;  ///< by offset
  std::vector<PictureLane> lanes;
  std::vector<PictureOpenTxn> open;  ///< by place
  std::int64_t bytes = 0;
  std::int64_t batches = 0;
  std::int64_t records = 0;
  std::int64_t producers = 0;
  std::int64_t merged_bytes = 0;  ///< batches nearer than that are drawn as one; 0: each is drawn
};

struct PictureOptions {
  std::size_t lanes_max = 20;
  std::int64_t rows_max = 200'000;  ///< of batches in all lanes, about
};

/// Reads all batches, twice. Errors are those of reading.
Result<Picture> make_picture(FileSystem& files, const PartitionInspector& loaded,
                             const PictureOptions& options = {});

}  // namespace oncelog::tools
