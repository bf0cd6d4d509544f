# `oncelog torture full`: a small file system, filled to the last byte under load.
target_sources(oncelog_torture PRIVATE
  ballast.cc
  rounds.cc
  writer_process.cc)
