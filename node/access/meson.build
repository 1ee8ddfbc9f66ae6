node_sources += files(
  'access.c',
  'account_requests.c',
  'accounts.c',
  'guest_scope.c',
  'password_worker.c',
  'session_requests.c',
  'sessions.c',
  'web_requests.c',
)
