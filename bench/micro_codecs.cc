// Checksums and codecs on their own.
#include <cstdint>
#include <vector>

#include <benchmark/benchmark.h>

#include "storage/base/crc32c.h"
#include "storage/format/codec.h"
#include "tools/bench/workloads/record_values.h"

namespace oncelog {
namespace {

std::vector<std::byte> sample(std::int64_t size) {
  std::vector<std::byte> bytes(static_cast<std::size_t>(size));
  tools::bench::RecordValues::fill(bytes);
  return bytes;
}

void crc_of(benchmark::State& state) {
  const std::vector<std::byte> bytes = sample(state.range(0));
  for ([[maybe_unused]] auto step : state)
    benchmark::DoNotOptimize(crc32c(bytes));
  state.SetBytesProcessed(state.iterations() * state.range(0));
}
BENCHMARK(crc_of)->Name("crc32c")->RangeMultiplier(8)->Range(64, 256 << 10);

void compressing(benchmark::State& state, Codec codec) {
  const std::vector<std::byte> bytes = sample(state.range(0));
  for ([[maybe_unused]] auto step : state)
    benchmark::DoNotOptimize(compress(codec, bytes, 0));
  state.SetBytesProcessed(state.iterations() * state.range(0));
}

void decompressing(benchmark::State& state, Codec codec) {
  const std::vector<std::byte> bytes = compress(codec, sample(state.range(0)), 0);
  for ([[maybe_unused]] auto step : state) {
    const auto plain = decompress(codec, bytes, {.bytes_max = state.range(0)});
    if (!plain.ok()) state.SkipWithError("does not decompress");
    benchmark::DoNotOptimize(plain);
  }
  state.SetBytesProcessed(state.iterations() * state.range(0));
}

#define ONCELOG_BENCH_CODEC(name, codec)                                    \
  BENCHMARK_CAPTURE(compressing, name, codec)->Arg(10 << 10)->Arg(1 << 20); \
  BENCHMARK_CAPTURE(decompressing, name, codec)->Arg(10 << 10)->Arg(1 << 20)
ONCELOG_BENCH_CODEC(gzip, Codec::kGzip);
ONCELOG_BENCH_CODEC(snappy, Codec::kSnappy);
ONCELOG_BENCH_CODEC(lz4, Codec::kLz4);
ONCELOG_BENCH_CODEC(zstd, Codec::kZstd);

}  // namespace
}  // namespace oncelog
