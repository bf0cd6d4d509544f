// The C function that backs up a running store.
#include "txn/c/arguments.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
extern "C" {

oncelog_error* oncelog_store_back_up(oncelog_store* store, const char* data_dir) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(data_dir);
    return store->owner->store->back_up(data_dir);
  });
}

}  // extern "C"
}  // namespace oncelog::c
