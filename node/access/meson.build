node_sources += files(
  'access.c',
  'account_requests.c',
  'accounts.c',
  'guest_scope.c',
  'password_worker.c',
  'session_file.c',
  'session_requests.c',
  'session_store.c',
  'sessions.c',
  'totp.c',
  'totp_requests.c',
  'web_requests.c',
)
