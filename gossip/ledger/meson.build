gossip_sources += files(
  'admit.c',
  'apply.c',
  'capacity.c',
  'inquiry.c',
  'learner.c',
  'ledger.c',
  'permit.c',
  'rekey.c',
  'route.c',
  'transaction.c',
  'writes.c',
)
