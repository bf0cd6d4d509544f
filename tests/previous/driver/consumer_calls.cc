// The calls of Consumer.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/previous/driver/calls.h"
#include "tests/previous/driver/options.h"
#include "tests/previous/driver/upgrade.h"

namespace oncelog::driver {
namespace {

void adopt_consumer(Process& process, Step& step, Result<std::unique_ptr<Consumer>> opened) {
  const int slot = step.get("consumer", 0);
  process.out.result(opened.status());
  if (!opened.ok()) return;
  process.out.add("position", (*opened)->positions());
  process.readers[slot] = {std::move(*opened), step.text("group")};
}

/// Keeps a reduction from turning a wrong refusal after a rewind into the right one without it.
std::string name_of_read(const Reader& reader) {
  return reader.is_rewound ? "after_rewind" : "result";
}

void poll_records(Process& process, Step& step) {
  Reader& reader = process.reader(step);
  const auto records = reader.consumer->poll(step.get("timeout_ms", 0));
  process.out.add(name_of_read(reader), records.status());
  if (!records.ok()) return;
  for (const ConsumedRecord& one : *records) {
    process.out.add(instance("records", *one.partition), describe(one.record));
    reader.returned_end[*one.partition] = one.record.offset + 1;
  }
}

void seek_consumer(Process& process, Step& step) {
  Consumer& consumer = *process.reader(step).consumer;
  const TopicPartition partition = step.partition();
  const Offset offset = process.offset(step, partition);
  const auto where = step.get<std::optional<OffsetReset>>("where");
  process.out.result(where ? consumer.seek(partition, *where) : consumer.seek(partition, offset));
}

void commit_consumer(Process& process, Step& step) {
  Consumer& consumer = *process.reader(step).consumer;
  const TopicPartition partition = step.partition();
  const Offset offset = process.offset(step, partition);
  const bool commits_all = step.text("offset").empty();
  process.either_form(step, [&](auto... done) {
    return commits_all ? consumer.commit(done...) : consumer.commit(partition, offset, done...);
  });
}

}  // namespace

void add_consumer_calls(Calls& calls) {
  calls["Consumer.open"] = [](Process& process, Step& step) {
    const auto partitions = step.get<std::vector<TopicPartition>>("partitions", {{"a", 0}});
    const ConsumerOptions options = options_of(step, default_consumer_options());
    adopt_consumer(process, step, Consumer::open(process.backend, partitions, options));
  };
  calls["Consumer.subscribe"] = [](Process& process, Step& step) {
    const auto topics = step.get<std::vector<std::string>>("topics", {"a"});
    adopt_consumer(
        process, step,
        Consumer::subscribe(process.backend, topics, options_of<SubscribeOptions>(step)));
  };
  calls["Consumer.destroy"] = [](Process& process, Step& step) {
    process.readers.erase(step.get("consumer", 0));
  };
  calls["Consumer.poll"] = poll_records;
  calls["Consumer.seek"] = seek_consumer;
  calls["Consumer.commit"] = commit_consumer;
  calls["Consumer.wake_up"] = [](Process& process, Step& step) {
    process.reader(step).consumer->wake_up();
  };
  calls["Consumer.prefetch"] = [](Process& process, Step& step) {
    const Reader& reader = process.reader(step);
    process.out.add(name_of_read(reader), reader.consumer->prefetch());
  };
  calls["Consumer.when"] = [](Process& process, Step& step) {
    process.reader(step).consumer->when(
        [&process](const Status& status) { process.out.add("consumer_ready", status); });
  };
  calls["Consumer.positions"] = [](Process& process, Step& step) {
    process.out.add("position", process.reader(step).consumer->positions());
  };
  calls["Consumer.position_at"] = [](Process& process, Step& step) {
    process.out.result(process.reader(step).consumer->position_at(
        step.partition(), process.offset(step, step.partition())));
  };
  calls["Consumer.rewind"] = [](Process& process, Step& step) {
    Reader& reader = process.reader(step);
    const Status rewound = reader.consumer->rewind();
    process.out.result(rewound);
    if (rewound.ok()) reader.is_rewound = true;
  };
}

}  // namespace oncelog::driver
