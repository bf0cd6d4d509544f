// Runs an I/O request as a background task.
#include "txn/log/append/linked_io.h"

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog {

void submit_linked(Shard& shard, Executor& executor, IoRequest request, std::shared_ptr<void> owner,
                   Shard::IoDone done) {
  ONCELOG_ASSERT(request.kind != IoRequest::Kind::kRead);
  const auto result = std::make_shared<IoCompletion>();
  result->kind = request.kind;
  result->buffers = std::move(request.buffers);
  result->path = IoPath::kWorker;
  shard.background(
      [result, file = std::move(request.file), position = request.position] {
        std::vector<std::span<const std::byte>> parts;
        parts.reserve(result->buffers.size());
        for (const Buffer& buffer : result->buffers)
          parts.emplace_back(buffer.bytes());
        const bool is_sync = result->kind == IoRequest::Kind::kSync;
        result->status = is_sync ? file->sync() : file->write_parts_at(position, parts);
      },
      [&metrics = shard.metrics(), result, begun_ns = shard.metrics().now_ns(),
       self = std::move(owner), then = std::move(done)] {
        metrics.count_io(*result, begun_ns, metrics.now_ns());
        then(std::move(*result));
      },
      &executor);
}

}  // namespace oncelog
