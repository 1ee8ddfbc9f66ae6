node_sources += files(
  'data_folder.c',
  'store.c',
  'store_file.c',
  'store_wal.c',
)
