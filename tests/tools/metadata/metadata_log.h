// Writes a Kafka metadata log and partition directories to a simulated disk.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"
#include "oncelog/sim.h"

#include "tools/broker/protocol/wire.h"
#include "tools/common/metadata/metadata_record.h"
#include "tools/common/metadata/topic_id.h"
#include "tools/common/text.h"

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
    add_value(value + tags);
  }
  void add_value(const std::string& value) {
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

  void set_feature(std::string name, std::int16_t level) {
    broker::Wire fields = writer();
    fields.string(name);
    fields.int16(level);
    add(MetadataType::kFeatureLevel, fields);
  }
  /// The broker listens on PLAINTEXT://broker:40000. Its epoch is the record's offset.
  void register_broker(std::int32_t node, TopicId incarnation) {
    broker::Wire fields = writer();
    std::optional<std::string> rack = "r";
    bool is_fenced = true;
    fields.int32(node);
    fields.uuid(incarnation);
    fields.int64(end);
    add_listener(fields, "PLAINTEXT", "broker");
    fields.nullable_string(rack);
    fields.boolean(is_fenced);
    add(MetadataType::kRegisterBroker, fields);
  }
  /// The controller listens on CONTROLLER://`host`:40000.
  void register_controller(std::int32_t node, std::string host) {
    broker::Wire fields = writer();
    TopicId incarnation{};
    bool is_migrating = false;
    fields.int32(node);
    fields.uuid(incarnation);
    fields.boolean(is_migrating);
    add_listener(fields, "CONTROLLER", std::move(host));
    add(MetadataType::kRegisterController, fields);
  }

  /// Writes the arrays of endpoints and features.
  static void add_listener(broker::Wire& fields, std::string name, std::string host) {
    std::vector<std::uint16_t> ports{40'000};
    fields.array(ports, [&](broker::Wire& endpoint, std::uint16_t& port) {
      std::int16_t plaintext = 0;
      endpoint.string(name);
      endpoint.string(host);
      endpoint.uint16(port);
      endpoint.int16(plaintext);
      endpoint.tags();
    });
    std::vector<std::int32_t> features;
    fields.array(features);
  }
  static broker::Wire about_broker(std::int32_t node) {
    broker::Wire fields = writer();
    std::int64_t epoch = 0;
    fields.int32(node);
    fields.int64(epoch);
    return fields;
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
