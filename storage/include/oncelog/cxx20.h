// Rejects an older language standard. Each header that needs C++20 includes this before any other
// of oncelog's.
//
// STABILITY  internal
#pragma once

// For -std=c++2a, some compilers report a value between those of C++17 and C++20.
#if __cplusplus <= 201703L
#error "oncelog needs C++20: compile with -std=c++20, or use the C API in <oncelog/c.h>"
// The compiler continues after #error, with dozens of further errors. A missing file stops it.
#include <stopping_because_oncelog_needs_cxx20>
#endif
