// A single-node broker for Kafka's clients. docs/guides/building-a-broker.md explains it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <oncelog/oncelog.h>

#include "wire.h"

namespace example {

using oncelog::Result, oncelog::Status, oncelog::TopicPartition;

/// Shared by all connections. The library is thread-safe, and the rest is constant.
struct Broker {
  oncelog::Backend backend;
  std::map<std::string, std::int32_t> partition_counts;
  std::int32_t port = 0;
};

/// One request. Its handler reads every field of the body from `in`, and writes those of the
/// response to `out`. The headers and the final tagged fields are handled for it.
///
/// A handler gets a partition's log from `Store::find_log`. That also finds the internal topics and
/// those of earlier runs, so a handler that must not reach them checks `partition_counts` first.
struct Call {
  const Broker& broker;
  std::shared_ptr<std::vector<std::byte>> memory;  ///< of the request
  Reader in;
  Writer out = {};
  std::int16_t key = 0;
  std::int16_t version = 0;
  bool responds = true;

  /// The error code that the client expects for this request and version.
  std::int16_t code_of(const Status& status) const {
    if (status.ok()) return 0;
    return response_error_of(status.error().code, oncelog::KafkaApi{key}, version);
  }
  /// Writes a throttle time of 0, which the response has from `first_version`.
  Writer& throttle_time(int first_version) { return version >= first_version ? out.int32(0) : out; }
};

/// Reads an array of topics, each with an array of partitions, and writes the same arrays to `out`.
/// `handle` reads and writes the fields that follow a partition's number. In a flexible version it
/// must also read the partition's tagged fields, with `in.tags()`; those of the response are
/// written.
template <class Handle>
void for_each_partition(Reader& in, Writer& out, const Handle& handle) {
  const std::int64_t topics = std::max<std::int64_t>(in.length(), 0);
  out.length(topics);
  for (std::int64_t i = 0; i < topics; ++i) {
    TopicPartition name{in.string(), 0};
    const std::int64_t partitions = std::max<std::int64_t>(in.length(), 0);
    out.string(name.topic).length(partitions);
    for (std::int64_t j = 0; j < partitions; ++j) {
      name.partition = in.int32();
      out.int32(name.partition);
      handle(name);
      out.tags();
    }
    in.tags();
    out.tags();
  }
}

/// The first pass over a request whose response depends on all its partitions. It writes nothing,
/// and returns a reader for the second pass.
template <class Handle>
Reader collect_partitions(Reader& in, const Handle& handle) {
  const Reader start = in;
  Writer unused;
  for_each_partition(in, unused, handle);
  return start;
}

// records.cc
void produce(Call& call);
void fetch(Call& call);
void list_offsets(Call& call);

// coordinators.cc
void init_producer_id(Call& call);
void add_partitions_to_txn(Call& call);
void add_offsets_to_txn(Call& call);
void end_txn(Call& call);
void offset_commit(Call& call);
void txn_offset_commit(Call& call);
void offset_fetch(Call& call);

}  // namespace example
