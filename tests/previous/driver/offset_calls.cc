// The calls of OffsetStore.
#include <string>
#include <vector>

#include "tests/previous/driver/calls.h"
#include "tests/previous/driver/options.h"

namespace oncelog::driver {
namespace {

std::string group_of(Step& step) {
  return step.text("group", "g");
}

void commit_offsets(Process& process, Step& step) {
  const std::string group = group_of(step);
  const std::vector<GroupOffset> offsets = group_offsets_of(process, step);
  OffsetCommit how{.allow_negative = step.flag("allow_negative")};
  if (!step.text("producer").empty()) how.producer = process.producer(step).identity();
  if (step.flag("guard")) {
    const auto guard = process.offsets().start_verification(group, how.producer);
    process.out.add("guard", guard.status());
    if (guard.ok()) how.guard = *guard;
  }
  process.either_form(
      step, [&](auto... done) { return process.offsets().commit(group, offsets, how, done...); });
}

void store_classic_group(Process& process, Step& step) {
  GroupMetadata group = options_of(step, GroupMetadata{"g"});
  group.members.assign(step.get("members", 0U), options_of(step, GroupMember{"m"}));
  process.either_form(step,
                      [&](auto... done) { return process.offsets().store_group(group, done...); });
}

void store_consumer_group(Process& process, Step& step) {
  GroupRecord record{.value = ""};
  step.read("type", record.type);
  step.read("name", record.name);
  step.read("value", record.value);
  if (record.value) record.value->insert(0, 7, '\0');  // version 0, epoch 0, no tagged fields
  const ConsumerGroupRecords change{group_of(step), std::vector(step.get("records", 1U), record),
                                    step.flag("is_complete")};
  process.either_form(
      step, [&](auto... done) { return process.offsets().store_consumer_group(change, done...); });
}

/// In a release without `expire_by_topic`, `expire` can also decide for each topic.
template <class AnyOffsetStore, class... Arguments>
auto expire_by_topic(AnyOffsetStore& offsets, const Arguments&... arguments) {
  if constexpr (requires { offsets.expire_by_topic(arguments...); }) {
    return offsets.expire_by_topic(arguments...);
  } else {
    return offsets.expire(arguments...);
  }
}

void list_other_groups(Process& process, Step& step) {
  const auto groups = process.offsets().other_groups(step.get("index", 0));
  process.out.result(groups.status());
  if (!groups.ok()) return;
  for (const auto& [group, type] : *groups)
    process.out.add("type[" + group + ']', type);
}

}  // namespace

void add_offset_calls(Calls& calls) {
  calls["OffsetStore.open"] = [](Process& process, Step& step) {
    if (process.backend.offsets) throw Skipped();
    const auto opened =
        OffsetStore::open(process.backend.store, options_of<OffsetStoreOptions>(step));
    process.out.result(opened.status());
    if (opened.ok()) process.backend.offsets = *opened;
  };
  calls["OffsetStore.commit"] = commit_offsets;
  calls["OffsetStore.start_verification"] = [](Process& process, Step& step) {
    const auto guard = process.offsets().start_verification(
        group_of(step), process.producer(step).identity(), step.get("transaction_version", 2));
    process.out.result(guard.status());
  };
  calls["OffsetStore.offsets"] = [](Process& process, Step& step) {
    process.out.add("stored[" + group_of(step) + ']', process.offsets().offsets(group_of(step)));
  };
  calls["OffsetStore.stable_offsets"] = [](Process& process, Step& step) {
    process.out.add("stored[" + group_of(step) + ']',
                    process.offsets().stable_offsets(group_of(step)));
  };
  calls["OffsetStore.groups"] = [](Process& process, Step&) {
    process.out.result(process.offsets().groups());
  };
  calls["OffsetStore.remove"] = [](Process& process, Step& step) {
    const auto partitions = step.get<std::vector<TopicPartition>>("partitions");
    process.either_form(step, [&](auto... done) {
      return process.offsets().remove(group_of(step), partitions, done...);
    });
  };
  calls["OffsetStore.remove_topic"] = [](Process& process, Step& step) {
    process.either_form(step, [&](auto... done) {
      return process.offsets().remove_topic(step.text("topic", "a"), done...);
    });
  };
  calls["OffsetStore.expire"] = [](Process& process, Step& step) {
    const std::string used = step.text("in_use");
    const auto in_use = [&](const std::string& group) { return group == used; };
    process.out.result(process.offsets().expire(in_use));
  };
  calls["OffsetStore.expire_by_topic"] = [](Process& process, Step& step) {
    const auto in_use = [used = step.text("in_use")](const std::string&, const std::string& topic) {
      return topic == used;
    };
    process.either_form(
        step, [&](auto... done) { return expire_by_topic(process.offsets(), in_use, done...); });
  };
  calls["OffsetStore.store_group"] = store_classic_group;
  calls["OffsetStore.store_consumer_group"] = store_consumer_group;
  calls["OffsetStore.consumer_groups"] = [](Process& process, Step& step) {
    process.out.result(process.offsets().consumer_groups(step.get("index", 0)));
  };
  calls["OffsetStore.forget_group"] = [](Process& process, Step& step) {
    process.either_form(step, [&](auto... done) {
      return process.offsets().forget_group(group_of(step), done...);
    });
  };
  calls["OffsetStore.stored_groups"] = [](Process& process, Step& step) {
    const auto index = step.get<std::optional<int>>("index");
    process.out.result(index ? process.offsets().stored_groups(*index)
                             : process.offsets().stored_groups());
  };
  calls["OffsetStore.group_type"] = [](Process& process, Step& step) {
    process.out.result(process.offsets().group_type(group_of(step)));
  };
  calls["OffsetStore.other_groups"] = list_other_groups;
  calls["OffsetStore.log_of"] = [](Process& process, Step& step) {
    process.out.result(process.offsets().log_of(group_of(step)));
  };
}

}  // namespace oncelog::driver
