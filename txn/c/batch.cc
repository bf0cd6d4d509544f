// C functions for buffers, and for building and reading batches.
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "oncelog/message_set.h"

#include "txn/c/arguments.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/records.h"

struct oncelog_builder {
  oncelog::RecordBatchOptions options;
  oncelog::RecordBatchBuilder batch;
};

struct oncelog_reader {
  oncelog::Buffer bytes;
  oncelog::RecordReader records;  ///< borrows `bytes`
  std::vector<oncelog_header> headers = {};
};

namespace oncelog::c {
namespace {

Result<RecordBatchOptions> import_batch_options(const oncelog_batch_options* options) {
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("options", options));
  ONCELOG_TRY(check_flags(given.flags, ONCELOG_BATCH_IDEMPOTENT | ONCELOG_BATCH_TRANSACTIONAL));
  ONCELOG_TRY(check_range("compression_level", given.compression_level, INT32_MIN, INT32_MAX));
  RecordBatchOptions result{.compression_level = static_cast<int>(given.compression_level)};
  ONCELOG_TRY_ASSIGN(result.codec, import_enum("codec", given.codec, Codec::kZstd));
  if (given.flags == 0) {
    if (given.producer_id == 0 && given.producer_epoch == 0 && given.base_sequence == 0)
      return result;
    return invalid("options", "has producer fields, but not ONCELOG_BATCH_IDEMPOTENT");
  }
  ONCELOG_TRY_ASSIGN(result.producer, import_producer(given.producer_id, given.producer_epoch));
  ONCELOG_TRY(check_range("base_sequence", given.base_sequence, 0));
  result.base_sequence = given.base_sequence;
  result.transactional = (given.flags & ONCELOG_BATCH_TRANSACTIONAL) != 0;
  return result;
}

Result<RecordBatchView> import_batch(const void* data, std::size_t size) {
  ONCELOG_REQUIRE(data);
  ONCELOG_TRY_ASSIGN(const auto bytes, import_bytes("data", data, size));
  return RecordBatchView::parse(bytes);
}

}  // namespace

oncelog_buffer* export_text(std::string_view text) {
  return new oncelog_buffer{Buffer::copy_of(std::as_bytes(std::span(text)))};
}

extern "C" {

oncelog_error* oncelog_buffer_copy(const void* data, size_t size, oncelog_buffer** buffer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(buffer);
    ONCELOG_TRY_ASSIGN(const auto bytes, import_bytes("data", data, size));
    *buffer = new oncelog_buffer{Buffer::copy_of(bytes)};
    return {};
  });
}

oncelog_error* oncelog_buffer_adopt(void* data, size_t size, void (*release)(void* context),
                                    void* context, oncelog_buffer** buffer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(buffer);
    ONCELOG_REQUIRE(data);
    ONCELOG_REQUIRE(release);
    ONCELOG_TRY(import_bytes("data", data, size));
    // The handle is allocated before the Buffer exists, so a failure does not release the memory.
    *buffer = new oncelog_buffer{
        Buffer({static_cast<std::byte*>(data), size}, [release, context] { release(context); })};
    return {};
  });
}

oncelog_error* oncelog_buffer_from_message_set(const void* data, size_t size,
                                               oncelog_buffer** buffer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(buffer);
    ONCELOG_TRY_ASSIGN(const auto messages, import_bytes("data", data, size));
    ONCELOG_TRY_ASSIGN(Buffer batch, convert_message_set(messages));
    *buffer = new oncelog_buffer{std::move(batch)};
    return {};
  });
}

oncelog_error* oncelog_buffer_bytes(const oncelog_buffer* buffer, oncelog_bytes* bytes) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(buffer);
    ONCELOG_REQUIRE(bytes);
    *bytes = {buffer->bytes.bytes().data(), buffer->bytes.size()};
    return {};
  });
}

void oncelog_buffer_free(oncelog_buffer* buffer) {
  delete buffer;
}

oncelog_error* oncelog_builder_new(const oncelog_batch_options* options,
                                   oncelog_builder** builder) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(builder);
    ONCELOG_TRY_ASSIGN(const RecordBatchOptions checked, import_batch_options(options));
    *builder = new oncelog_builder{checked, RecordBatchBuilder(checked)};
    return {};
  });
}

oncelog_error* oncelog_builder_add(oncelog_builder* builder, const oncelog_record* record) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(builder);
    ONCELOG_TRY_ASSIGN(const RecordInput input, import_record(record, builder->batch.size_bytes()));
    builder->batch.add(input);
    return {};
  });
}

oncelog_error* oncelog_builder_finish(oncelog_builder* builder, oncelog_buffer** buffer) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(buffer);
    ONCELOG_REQUIRE(builder);
    const std::int64_t count = builder->batch.record_count();
    if (count == 0) return invalid("builder", "has no records");
    *buffer = new oncelog_buffer{std::move(builder->batch).finish()};
    Sequence& sequence = builder->options.base_sequence;
    if (sequence != kNoSequence) sequence = static_cast<Sequence>((sequence + count) & INT32_MAX);
    builder->batch = RecordBatchBuilder(builder->options);
    return {};
  });
}

void oncelog_builder_free(oncelog_builder* builder) {
  delete builder;
}

oncelog_error* oncelog_batch_parse(const void* data, size_t size, oncelog_batch* batch) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(batch);
    ONCELOG_TRY(check_struct("batch", batch));
    ONCELOG_TRY_ASSIGN(const RecordBatchView view, import_batch(data, size));
    export_struct(export_batch(view), batch);
    return {};
  });
}

oncelog_error* oncelog_reader_new(const void* data, size_t size, oncelog_reader** reader) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(reader);
    ONCELOG_TRY_ASSIGN(const RecordBatchView given, import_batch(data, size));
    if (!given.crc_matches()) {
      return make_error(ErrorCode::kCorruptBatch, "the CRC of the batch does not match")
          .with_offset(given.header().base_offset);
    }
    Buffer bytes = Buffer::copy_of(given.bytes());
    ONCELOG_TRY_ASSIGN(const RecordBatchView copy, RecordBatchView::parse(bytes.bytes()));
    ONCELOG_TRY_ASSIGN(RecordReader records, RecordReader::open(copy));
    *reader = new oncelog_reader{std::move(bytes), std::move(records)};
    return {};
  });
}

oncelog_error* oncelog_reader_next(oncelog_reader* reader, oncelog_record* record, int32_t* found) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(reader);
    ONCELOG_REQUIRE(record);
    ONCELOG_REQUIRE(found);
    ONCELOG_TRY(check_struct("record", record));
    ONCELOG_TRY_ASSIGN(const auto next, reader->records.next());
    if (next) export_struct(export_record(*next, reader->headers), record);
    *found = next ? 1 : 0;
    return {};
  });
}

void oncelog_reader_free(oncelog_reader* reader) {
  delete reader;
}

}  // extern "C"
}  // namespace oncelog::c
