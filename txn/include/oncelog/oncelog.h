// The C++ API for a program that embeds a store: logs, batches, clients and transactions.
//
//   Task                            Call                                 Header
//   In a job or application:
//     Open a directory and topics   Backend::open_at                     backend.h
//     Write, also in transactions   Producer::open, send, commit         producer.h
//     Read, and resume later        Consumer::subscribe, poll            consumer.h
//     Keep state                    Table::open, get, put                table.h (include it too)
//   In a broker:
//     Open the data directories     Store::open(broker_preset(dirs))     store.h, presets.h
//     Open or create a log          Store::open_log_with                 store.h
//     Append and read records       Log::append_record, Log::read        log.h, record_read.h
//     Append and fetch batches      Log::append, Log::fetch              log.h, record_batch.h
//     Change a setting              Log::configure                       log.h
//
// These calls keep the stored settings that they do not name. A `LogOptions` argument replaces all
// of them, including the retention. Only its empty `user_data` keeps the stored value.
//
// The offline tools and the simulator have their own headers; see docs/reference/library.md.
//
// STABILITY  stable
#pragma once

// IWYU pragma: begin_exports
#include "oncelog/backend.h"
#include "oncelog/consumer.h"
#include "oncelog/log.h"
#include "oncelog/offset_store.h"
#include "oncelog/presets.h"
#include "oncelog/producer.h"
#include "oncelog/read_only_store.h"
#include "oncelog/record_batch.h"
#include "oncelog/record_read.h"
#include "oncelog/response_error.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"
#include "oncelog/version.h"
// IWYU pragma: end_exports
