// Walking the batches of a log file that is in the page cache.
#include <string>
#include <utility>

#include <benchmark/benchmark.h>

#include "oncelog/io.h"
#include "oncelog/record_batch.h"

#include "storage/format/batch_header.h"
#include "storage/segment/segment_scanner.h"
#include "tools/bench/workloads/batch_cycle.h"
#include "tools/common/io_files.h"

namespace oncelog {
namespace {

constexpr std::int64_t kFileBytes = 64 << 20;

Status fill(File& file, std::int64_t batch_bytes) {
  const tools::bench::BatchCycle batches({.record_bytes = batch_bytes});
  const auto size = std::ssize(batches.batch(0));
  for (std::int64_t position = 0; position + size <= kFileBytes; position += size) {
    Buffer batch = Buffer::copy_of(batches.batch(static_cast<std::size_t>(position / size)));
    set_base_offset(batch.mutable_bytes(), position / size);
    ONCELOG_TRY(file.write_at(position, batch.bytes()));
  }
  return {};
}

/// Counts batches. The second argument: headers only.
Status scan(benchmark::State& state) {
  ONCELOG_TRY_ASSIGN(const auto directory, tools::TemporaryDirectory::make("oncelog-micro"));
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, make_system_io());
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     io->files().open(directory.path() + "/log", OpenMode::kCreate));
  ONCELOG_TRY(fill(*file, state.range(0)));
  std::int64_t bytes = 0;
  std::int64_t batches = 0;
  for ([[maybe_unused]] auto step : state) {
    SegmentScanner scanner(*file, {.headers_only = state.range(1) != 0});
    while (true) {
      ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
      if (!batch) break;
      ++batches;
    }
    bytes += scanner.position();
  }
  state.SetBytesProcessed(bytes);
  state.SetItemsProcessed(batches);
  return {};
}

void scanning(benchmark::State& state) {
  const Status status = scan(state);
  if (!status.ok()) state.SkipWithError(to_string(status.error()).c_str());
}
BENCHMARK(scanning)
    ->Name("scan")
    ->ArgNames({"batch", "headers_only"})
    ->ArgsProduct({{1 << 10, 10 << 10, 100 << 10}, {0, 1}})
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace oncelog
