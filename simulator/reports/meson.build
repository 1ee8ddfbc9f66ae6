simulator_sources += files(
)
