// The C++ API for a program that embeds a store: logs, batches, clients and transactions.
// The offline tools and the simulator have their own headers; see docs/reference/library.md.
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
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"
// IWYU pragma: end_exports
