# Block devices and mounts, for torture and the benchmarks.
pkg_check_modules(oncelog_fuse IMPORTED_TARGET GLOBAL fuse3>=3.12)

add_library(oncelog_disk STATIC
  file_system.cc
  fuse_mount.cc
  loop_device.cc
  sandbox.cc)
target_compile_definitions(oncelog_disk PRIVATE ONCELOG_HAS_FUSE=$<BOOL:${oncelog_fuse_FOUND}>)
target_link_libraries(oncelog_disk PUBLIC oncelog_process PRIVATE oncelog_build_flags)
