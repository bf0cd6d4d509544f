// The calls of Log that configure, maintain and inspect it.
#include <cstdint>

#include "tests/previous/driver/calls.h"
#include "tests/previous/driver/options.h"
#include "tests/previous/driver/upgrade.h"

namespace oncelog::driver {
namespace {

void scrub_log(Process& process, Step& step) {
  ScrubOptions options{.from = step.get("from", 0)};
  if (step.flag("on_read")) options.on_read = [](std::int64_t) { return true; };
  process.out.result(process.log(step)->scrub(options));
}

}  // namespace

void add_log_calls(Calls& calls) {
  calls["Log.offsets"] = [](Process& process, Step& step) {
    process.out.add(instance("log", step.partition()), process.log(step)->offsets());
  };
  calls["Log.state"] = [](Process& process, Step& step) {
    process.out.add(instance("log", step.partition()), process.log(step)->state());
  };
  calls["Log.partial_state"] = [](Process& process, Step& step) {
    const LogStateParts parts{step.flag("idle_producers"), step.flag("aborted_txns")};
    process.out.add(instance("log", step.partition()), process.log(step)->partial_state(parts));
  };
  calls["Log.options"] = [](Process& process, Step& step) {
    process.out.add(instance("settings", step.partition()), process.log(step)->options());
  };
  calls["Log.configure"] = [](Process& process, Step& step) {
    process.either_form(step, [&](auto... done) {
      return process.log(step)->configure(upgraded(step.get<Config>("config")), done...);
    });
  };
  calls["Log.set_options"] = [](Process& process, Step& step) {
    const auto log = process.log(step);
    const LogOptions base = step.flag("from_defaults") ? default_log_options() : log->options();
    const LogOptions options = upgraded(options_of(step, base), process.store(), log->name());
    process.either_form(step, [&](auto... done) { return log->set_options(options, done...); });
  };
  calls["Log.assign_leader_epoch"] = [](Process& process, Step& step) {
    process.either_form(step, [&](auto... done) {
      return process.log(step)->assign_leader_epoch(step.get("epoch", 0), done...);
    });
  };
  calls["Log.end_offset_for_epoch"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->end_offset_for_epoch(step.get("epoch", 0)));
  };
  calls["Log.restart_from_remote"] = [](Process& process, Step& step) {
    process.either_form(step, [&](auto... done) {
      return process.log(step)->restart_from_remote(step.get("epoch", kNoLeaderEpoch), done...);
    });
  };
  calls["Log.pause_uploads"] = [](Process& process, Step& step) {
    process.log(step)->pause_uploads(step.flag("is_paused"));
  };
  calls["Log.set_tiering_consent"] = [](Process& process, Step& step) {
    process.log(step)->set_tiering_consent({step.get("log_start", kNoOffset),
                                            step.get("switch_serial", 0),
                                            step.get("awaited_serial", 0)});
  };
  calls["Log.remote_state"] = [](Process& process, Step& step) {
    const RemoteState state = process.log(step)->remote_state();
    process.out.add("needs_restart", state.needs_restart);
    process.out.add("awaits_bucket", state.awaits_bucket);
  };
  calls["Log.remote_owner"] = [](Process& process, Step& step) {
    const RemoteOwner owner = process.log(step)->remote_owner();
    process.out.add("epoch", owner.epoch);
    process.out.add("has_manifest", owner.has_manifest);
  };
  calls["Log.checkpoint_to"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->checkpoint_to(step.text("data_dir", "/copy")));
  };
  calls["Log.scrub"] = scrub_log;
  calls["Log.compact"] = [](Process& process, Step& step) {
    const CompactionOptions options{.only_if_due = step.flag("only_if_due"),
                                    .drop_undecodable = step.flag("drop_undecodable")};
    process.out.result(process.log(step)->compact(options));
  };
  calls["Log.set_high_watermark"] = [](Process& process, Step& step) {
    const Offset offset = process.offset(step, step.partition());
    process.either_form(
        step, [&](auto... done) { return process.log(step)->set_high_watermark(offset, done...); });
  };
  calls["Log.delete_records"] = [](Process& process, Step& step) {
    const Offset offset = process.offset(step, step.partition());
    process.either_form(
        step, [&](auto... done) { return process.log(step)->delete_records(offset, done...); });
  };
  calls["Log.truncate"] = [](Process& process, Step& step) {
    const Offset offset = process.offset(step, step.partition());
    process.either_form(step,
                        [&](auto... done) { return process.log(step)->truncate(offset, done...); });
  };
  calls["Log.truncate_fully"] = [](Process& process, Step& step) {
    const Offset offset = process.offset(step, step.partition());
    process.either_form(
        step, [&](auto... done) { return process.log(step)->truncate_fully(offset, done...); });
  };
  calls["Log.load_remote"] = [](Process& process, Step& step) {
    const Offset offset = process.offset(step, step.partition());
    process.either_form(
        step, [&](auto... done) { return process.log(step)->load_remote(offset, done...); });
  };
  calls["Log.resign_leadership"] = [](Process& process, Step& step) {
    process.either_form(
        step, [&](auto... done) { return process.log(step)->resign_leadership(done...); });
  };
  calls["Log.flush"] = [](Process& process, Step& step) {
    process.either_form(step, [&](auto... done) { return process.log(step)->flush(done...); });
  };
  calls["Log.sync_remote"] = [](Process& process, Step& step) {
    process.either_form(step,
                        [&](auto... done) { return process.log(step)->sync_remote(done...); });
  };
  calls["Log.leader_epoch"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->leader_epoch());
  };
  calls["Log.leader_epoch_start"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->leader_epoch_start());
  };
  calls["Log.roll"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->roll());
  };
  calls["Log.expire_producers"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->expire_producers());
  };
  calls["Log.apply_retention"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->apply_retention());
  };
  calls["Log.intact_start"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->intact_start());
  };
  calls["Log.directory"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->directory());
  };
  calls["Log.integrity"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->integrity());
  };
  calls["Log.close"] = [](Process& process, Step& step) {
    process.out.result(process.log(step)->close());
  };
}

}  // namespace oncelog::driver
