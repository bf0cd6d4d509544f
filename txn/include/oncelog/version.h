// The release of these headers, for C and C++. oncelog/c.h, oncelog/store.h and oncelog/oncelog.h
// include this file.
//
// The macros are undefined before 0.1.9. In C, `oncelog_version` returns the release of the library
// that is loaded, which can be a later one.
//
// STABILITY  stable
#pragma once

#define ONCELOG_VERSION_MAJOR 0
#define ONCELOG_VERSION_MINOR 1
#define ONCELOG_VERSION_PATCH 9
