gossip_sources += files(
  'candidate.c',
  'hand_over.c',
  'lease.c',
  'master.c',
  'slow_disk.c',
  'voter.c',
  'voter_answer.c',
  'voter_disk.c',
  'voters.c',
  'voters_plan.c',
  'voters_terms.c',
  'voters_why.c',
)
