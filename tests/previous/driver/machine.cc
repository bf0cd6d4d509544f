// Starts processes on the simulator, and saves and loads its state.
#include "tests/previous/driver/machine.h"

#include <cerrno>
#include <cstdio>
#include <fstream>
#include <stdexcept>
#include <vector>

#include <oncelog/forwarding_io.h>

namespace oncelog::driver {
namespace {

class SteppedClock final : public Clock {
 public:
  SteppedClock(Clock& timers, const TimestampMs& now) : timers_(timers), now_(now) {}
  std::int64_t wall_ms() override { return now_; }
  std::int64_t monotonic_ns() override { return timers_.monotonic_ns(); }
  void sleep_ns(std::int64_t duration_ns) override { timers_.sleep_ns(duration_ns); }

 private:
  Clock& timers_;
  const TimestampMs& now_;
};

class SteppedIo final : public ForwardingIo {
 public:
  SteppedIo(const std::shared_ptr<Io>& inner, const TimestampMs& now)
      : ForwardingIo(inner), clock_(inner->clock(), now) {}
  Clock& clock() override { return clock_; }

 private:
  SteppedClock clock_;
};

void save_entry(std::ostream& out, const char* type, const std::string& name,
                TimestampMs modified_ms, const std::vector<std::byte>& bytes) {
  out << type << ' ' << name << ' ' << modified_ms << ' ' << bytes.size() << '\n';
  out.write(reinterpret_cast<const char*>(bytes.data()), std::ssize(bytes));
}

}  // namespace

void require(const Status& status) {
  if (!status.ok()) throw std::runtime_error(to_string(status.error()));
}

std::shared_ptr<Io> Machine::start_process() {
  clock_ = std::make_shared<SimClock>(now_);
  const auto io = std::make_shared<SimIo>(disk_, SimOptions{schedule_, clock_});
  const auto operation_ns = static_cast<std::int64_t>(schedule_ / 4 % 10 * 5'000);
  io->on_operation([this, operation_ns](const SimOperation&) {
    clock_->advance_ns(operation_ns);
    clock_->set_wall_ms(now_);  // for the modification times of files
  });
  return std::make_shared<SteppedIo>(std::make_shared<FaultIo>(io, faults_), now_);
}

void Machine::advance(std::int64_t ms) {
  now_ += ms;
  advance_timers(ms);
}

void Machine::set_full(bool is_full) {
  is_full_ = is_full;
  faults_->clear();
  if (!is_full) return;
  for (const FaultPoint point : {FaultPoint::kWrite, FaultPoint::kAllocate, FaultPoint::kCreate})
    require(faults_->add({.on = point, .times = -1, .sys_errno = ENOSPC}));
}

void Machine::save(const std::string& image) {
  std::remove(image.c_str());  // ext4 flushes a file that is truncated and rewritten
  std::ofstream out(image, std::ios::binary);
  out << now_ << '\n';
  SimIo io(disk_);
  for (const std::string& relative : disk_->paths()) {
    const std::string path = '/' + relative;
    if (path.ends_with('/')) {
      save_entry(out, "directory", path.substr(0, path.size() - 1), 0, {});
    } else {
      save_entry(out, "file", path, io.files().stat(path)->modified_ms, *disk_->read_file(path));
    }
  }
  for (const std::string& key : bucket_->keys())
    save_entry(out, "object", key, 0, bucket_->read(key).value());
  if (!out.flush()) throw std::runtime_error("cannot write " + image);
}

void Machine::load(const std::string& image) {
  std::ifstream in(image, std::ios::binary);
  if (!(in >> now_)) throw std::runtime_error("cannot read " + image);
  SimIo io(disk_);
  std::string type;
  std::string name;
  TimestampMs modified_ms = 0;
  for (std::size_t size = 0; in >> type >> name >> modified_ms >> size;) {
    std::vector<std::byte> bytes(size);
    if (!in.ignore().read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes)))
      throw std::runtime_error(image + " ends within " + name);
    if (type == "directory") {
      require(io.files().make_directory(name));
    } else if (type == "object") {
      bucket_->write(name, bytes);
    } else {
      require(disk_->write_file(name, bytes));
      require(io.files().open(name, OpenMode::kReadWrite).value()->set_modified_ms(modified_ms));
    }
  }
}

}  // namespace oncelog::driver
