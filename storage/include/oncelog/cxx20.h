// Rejects an older language standard. Each C++ header includes this before any other
// of oncelog's.
//
// STABILITY  stable
#pragma once

// For -std=c++2a, some compilers report a value between those of C++17 and C++20.
#if __cplusplus <= 201703L
// This is not an #error, because many makefiles list dependencies with `c++ -M` and no -std. That
// step only preprocesses, and must succeed.
static_assert(false, "oncelog needs C++20: compile with -std=c++20, or use the C API, oncelog/c.h");

// The compiler would continue with dozens of further errors. Endless instantiation stops it.
template <int kDepth>
struct OncelogNeedsCxx20 : OncelogNeedsCxx20<kDepth + 1> {};
template struct OncelogNeedsCxx20<0>;
#endif
