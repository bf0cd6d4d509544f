// C functions for tables.
#include "oncelog/table.h"

#include "txn/c/arguments.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/client/table_borrow.h"

struct oncelog_table {
  std::shared_ptr<oncelog::c::SharedStore> owner;
  std::unique_ptr<oncelog::Table> table;
};

namespace oncelog::c {
extern "C" {

oncelog_error* oncelog_table_open(oncelog_producer* producer, const char* topic,
                                  oncelog_table** table) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(table);
    ONCELOG_REQUIRE(producer);
    ONCELOG_REQUIRE(topic);
    ONCELOG_TRY_ASSIGN(auto opened, Table::open(*producer->producer, topic));
    *table = new oncelog_table{producer->owner, std::move(opened)};
    return {};
  });
}

oncelog_error* oncelog_table_get(oncelog_table* table, oncelog_bytes key, oncelog_bytes* value) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(table);
    ONCELOG_TRY_ASSIGN(const std::string name, import_string("key", key));
    ONCELOG_REQUIRE(value);
    // The copy that Table::get() returns would have no owner.
    ONCELOG_TRY_ASSIGN(const auto found, borrow_value(*table->table, name));
    *value = found ? oncelog_bytes{found->data(), found->size()} : oncelog_bytes{};
    return {};
  });
}

oncelog_error* oncelog_table_put(oncelog_table* table, oncelog_bytes key, oncelog_bytes value) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(table);
    ONCELOG_TRY_ASSIGN(const std::string name, import_string("key", key));
    ONCELOG_TRY_ASSIGN(const std::string bytes, import_string("value", value));
    return table->table->put(name, bytes);
  });
}

oncelog_error* oncelog_table_erase(oncelog_table* table, oncelog_bytes key) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(table);
    ONCELOG_TRY_ASSIGN(const std::string name, import_string("key", key));
    return table->table->erase(name);
  });
}

oncelog_error* oncelog_table_for_each(oncelog_table* table, oncelog_entry_visitor visit,
                                      void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(table);
    ONCELOG_REQUIRE(visit);
    return table->table->for_each([&](std::string_view key, std::string_view value) {
      return visit(context, {key.data(), key.size()}, {value.data(), value.size()}) != 0;
    });
  });
}

void oncelog_table_free(oncelog_table* table) {
  free_handle(table);
}

}  // extern "C"
}  // namespace oncelog::c
