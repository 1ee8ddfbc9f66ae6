actions_sources += files(
  'doctor.c',
  'doctor_auth.c',
  'doctor_clock.c',
  'doctor_codes.c',
  'doctor_drbd.c',
  'doctor_rules.c',
  'doctor_storage.c',
  'doctor_web.c',
  'marzullo.c',
  'remedy.c',
)
