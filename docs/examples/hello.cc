#include <iostream>

#include <oncelog/oncelog.h>

int main() {
  const auto store = oncelog::Store::open({.data_dirs = {"data"}}).value();
  const auto log = store->open_log({.topic = "greetings", .partition = 0}).value();
  log->append_record({.value = "hello"}).value();
  log->read({}, [](const auto& r) { return bool(std::cout << r.value_string() << '\n'); }).value();
}
