// The store options of an application.
#include "oncelog/presets.h"

#include "txn/store/event_sink.h"

namespace oncelog {

StoreOptions application_preset(std::string path) {
  StoreOptions options = broker_preset({std::move(path)});
  options.listener = print_problem;
  return options;
}

}  // namespace oncelog
