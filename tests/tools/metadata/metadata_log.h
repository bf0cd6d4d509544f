// Writes a Kafka metadata log and partition directories to a simulated disk.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"
#include "oncelog/sim.h"

#include "tools/broker/protocol/wire.h"
#include "tools/common/text.h"
#include "tools/metadata/metadata_record.h"
#include "tools/metadata/topic_id.h"

namespace oncelog::tools {

inline constexpr const char* kMetadataSegment =
    "/data/__cluster_metadata-0/00000000000000000000.log";

inline void put_text(SimDisk& disk, const std::string& path, const std::string& contents) {
  ASSERT_TRUE(disk.write_file(path, std::as_bytes(std::span(contents))).ok());
}

/// A partition directory with one very old record.
inline void put_partition(SimDisk& disk, const std::string& name, const TopicId& id) {
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = 1, .key = "k", .value = "v"});
  const Buffer bytes = std::move(batch).finish();
  ASSERT_TRUE(disk.write_file(text("/data/{}/{:020}.log", name, 0), bytes.bytes()).ok());
  put_text(disk, text("/data/{}/partition.metadata", name),
           text("version: 0\ntopic_id: {}", format_topic_id(id)));
}

/// Each record is a batch of its own, and is on the disk at once.
struct MetadataLog {
  std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>();
  std::vector<std::byte> bytes = {};
  Offset end = 0;

  void add(MetadataType type, broker::Wire fields = writer(), const std::string& tags = {'\0'}) {
    std::string value{'\1', static_cast<char>(type), '\0'};
    const broker::Encoded encoded = std::move(fields).take();
    for (const std::byte byte : encoded.bytes)
      value += static_cast<char>(byte);
    value += tags;
    RecordBatchBuilder builder({.base_offset = end++});
    builder.add({.timestamp_ms = 1, .value = value});
    const Buffer batch = std::move(builder).finish();
    bytes.insert(bytes.end(), batch.bytes().begin(), batch.bytes().end());
    save();
  }
  void save() const { ASSERT_TRUE(disk->write_file(kMetadataSegment, bytes).ok()); }

  void create(std::string name, TopicId id, std::int32_t partitions = 1) {
    broker::Wire topic = writer();
    topic.string(name);
    topic.uuid(id);
    add(MetadataType::kTopic, topic);
    for (std::int32_t i = 0; i < partitions; ++i) {
      broker::Wire partition = about(id, i);
      for (std::vector<std::int32_t> nodes : {std::vector{1, 2}, {1, 2}, {}, {}})
        partition.array(nodes);
      for (std::int32_t leader_and_epochs : {1, 5, 0})
        partition.int32(leader_and_epochs);
      add(MetadataType::kPartition, partition);
    }
  }
  void remove(TopicId id) {
    broker::Wire fields = writer();
    fields.uuid(id);
    add(MetadataType::kRemoveTopic, fields);
  }
  void configure(std::string resource, std::string key, std::optional<std::string> value,
                 std::int8_t type = 2) {
    broker::Wire fields = writer();
    fields.int8(type);
    fields.string(resource);
    fields.string(key);
    fields.nullable_string(value);
    add(MetadataType::kConfig, fields);
  }

  static broker::Wire writer() { return broker::Wire({.flexible = true}); }
  static broker::Wire about(TopicId id, std::int32_t partition) {
    broker::Wire fields = writer();
    fields.int32(partition);
    fields.uuid(id);
    return fields;
  }
};

}  // namespace oncelog::tools
