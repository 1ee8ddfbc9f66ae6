# The schemas that the rows of the table name. `essaim help --openapi` includes them in its output.
# tests/net/fixtures/api_schema.py fails if an answer has a field that is not listed here.

# ---- errors and common parts ----
Error:
  type: object
  required: [code, error]
  properties:
    code: {type: integer, description: The exit code of the command line.}
    error:
      type: object
      required: [code, what, why]
      properties:
        code:
          type: string
          enum: [failed, invalid_request, no_master, outcome_unknown, too_large, route_not_found, method_not_allowed,
                 permission_denied, daemon_unavailable, not_member, upgrade_required, limit_reached, ledger_full,
                 node_not_found, key_not_found, version_mismatch, history_lost, too_slow, lock_held, lock_lost,
                 check_failed, vm_not_found, storage_not_found, volume_not_found, operation_not_found, job_not_found,
                 not_found, already_exists, operation_conflict, state_conflict, no_space, node_unreachable,
                 precondition_failed, unauthenticated, console_in_use, length_required]
        cause: {$ref: '#/components/schemas/Cause'}
        what: {type: string}
        why: {type: string}
        hint: {type: string}
        reasons:
          type: array
          items: {$ref: '#/components/schemas/Reason'}
          description: 'The parts of `why`, if it is a list.'
Cause:
  type: string
  description: 'The most precise reason that is known: an error code, or one of running, not_running, in_use, missing, changed,
    timed_out, has_cluster, not_confirmed, unknown_command and code_required. Later releases may add values.'
Reason:
  type: object
  required: [why, command]
  properties: {why: {type: string}, command: {type: string, description: What would help; may be empty.}}
Done: {type: object, additionalProperties: false}
Role: {type: string, enum: [node, witness]}
Severity: {type: string, enum: [info, warning, error]}
Tags: {type: object, additionalProperties: {type: string}}

# ---- this node ----
Standing:
  type: string
  enum: [uninitialised, starting, joining, member, leaving, left, removed, diverged, outdated, restarting, copy,
         old generation, stopped, key changed]
Status:
  type: object
  required: [node, cluster, standing, generation, profile, master, self_master, lease_remaining_ms, members, voters,
             position, version, votes, disk_failed, health, commit, applied, quarantine_ms, uptime_s, hand, dropped]
  properties:
    node: {type: string}
    cluster: {type: string, nullable: true}
    standing: {$ref: '#/components/schemas/Standing'}
    generation: {type: integer}
    profile: {type: string, enum: [default, lan, null], nullable: true}
    master:
      type: object
      required: [name, epoch]
      properties: {name: {type: string}, epoch: {type: integer}}
      nullable: true
    self_master: {type: boolean}
    lease_remaining_ms: {type: integer}
    members:
      type: object
      required: [total, reachable]
      properties: {total: {type: integer}, reachable: {type: integer}}
    voters:
      type: object
      required: [total, reachable, needed]
      properties: {total: {type: integer}, reachable: {type: integer}, needed: {type: integer}}
    position: {type: integer, description: How far this node has applied the ledger.}
    version: {type: string}
    votes: {type: boolean}
    disk_failed: {type: boolean}
    health: {type: integer, description: '0 is best.'}
    commit: {type: integer}
    applied: {type: integer}
    quarantine_ms: {type: integer, description: Time until it may vote again.}
    uptime_s: {type: integer}
    hand:
      type: object
      required: [state, lvm_stuck_ms, running, waiting]
      properties: {
        state: {type: string, enum: [none, joined, gone]}, lvm_stuck_ms: {type: integer}, running: {type: integer},
        waiting: {type: integer}}
      description: The helper that runs as root.
    dropped: {type: object, additionalProperties: {type: integer}, description: Packets by reason.}
    join_problem: {type: string, description: Why the last unattended join failed.}
    seizing: {type: string, enum: [surveying, waiting, founding, null], nullable: true}
    consented_to: {type: string, nullable: true}
    superseded_by: {type: string, nullable: true}
    rival: {type: boolean}
    voters_usable: {type: integer}
    voters_wanted: {type: integer}
    voters_why: {type: string}
    voters_impaired:
      type: array
      items:
        type: object
        required: [name, code, why]
        properties: {name: {type: string}, code: {type: string}, why: {type: string}}
    cut_from: {type: array, items: {type: string}}
    cut_elsewhere:
      type: array
      items: {type: object, required: [from, to], properties: {from: {type: string}, to: {type: string}}}
    relay: {type: string, nullable: true}
    moved_from: {type: string, nullable: true, description: Its former address.}
    configured_name: {type: string}
    ledger:
      type: object
      required: [used_bytes, user_limit_bytes, capacity_bytes, rows, user_limit_rows, members, members_max, smallest]
      properties: {
        used_bytes: {type: integer}, user_limit_bytes: {type: integer}, capacity_bytes: {type: integer},
        rows: {type: integer}, user_limit_rows: {type: integer}, members: {type: integer}, members_max: {type: integer},
        smallest: {type: string, nullable: true}}
    level: {type: integer, description: The wire version that all members have.}
    versions: {type: object, additionalProperties: {type: integer}, description: Members by release.}
    clones: {type: array, items: {type: string}}
Version:
  type: object
  required: [version, wire_min, wire_max]
  properties: {version: {type: string}, wire_min: {type: integer}, wire_max: {type: integer}}
Position: {type: object, required: [applied], properties: {applied: {type: integer}}}
StopCheck:
  type: object
  required: [node, ok, reasons]
  properties:
    node: {type: string}
    ok: {type: boolean, description: Whether the node can be stopped now.}
    reasons:
      type: array
      items:
        type: object
        required: [kind, why, command]
        properties:
          kind: {type: string, enum: [no_master, majority, guest, operation, copy, unknown]}
          why: {type: string}
          command: {type: string, description: What would help.}
LogEntry:
  type: object
  required: [time, rule, level, subject, other, text]
  properties: {
    time: {type: string, format: date-time}, rule: {type: string},
    level: {type: string, enum: [debug, info, notice, warning, error]}, subject: {type: string, nullable: true},
    other: {type: string, nullable: true}, text: {type: string}}
Joined:
  type: object
  required: [cluster, node, changed, configured_name]
  properties: {
    cluster: {type: string}, node: {type: string}, changed: {type: boolean}, configured_name: {type: string},
    found: {type: array, items: {type: string}, description: The members at the given addresses.}}
JoinCheck:
  type: object
  required: [verdict, checks]
  properties:
    verdict: {type: string}
    checks:
      type: array
      items:
        type: object
        required: [check, state, what, command]
        properties: {
          check: {type: string}, state: {type: string, enum: [ok, warning, wrong, unknown]}, what: {type: string},
          command: {type: string}}
Rekeyed: {type: object, required: [old_id, new_id], properties: {old_id: {type: string}, new_id: {type: string}}}
NodeRestart: {type: object, required: [dry_run], properties: {dry_run: {type: boolean}}}
NodeReset: {type: object, additionalProperties: false}

# ---- members ----
State: {type: string, enum: [unknown, reachable, suspect, unreachable, left, removed]}
Identity:
  type: object
  required: [name, id, address, role, tags]
  properties: {
    name: {type: string}, id: {type: string}, address: {type: string, description: With its port.},
    role: {$ref: '#/components/schemas/Role'}, tags: {$ref: '#/components/schemas/Tags'}}
Member:
  type: object
  required: [name, id, address, role, tags, state, since_ms, heard_ms, voter, master, self, incarnation, wire, accusers,
             clone, successor, mark, host]
  properties:
    name: {type: string}
    id: {type: string}
    address: {type: string, description: 'The address in use, with its port.'}
    advertised_address: {type: string, description: The first address that it advertises.}
    guests: {$ref: '#/components/schemas/Usage'}
    role: {$ref: '#/components/schemas/Role'}
    tags: {$ref: '#/components/schemas/Tags'}
    state: {$ref: '#/components/schemas/State'}
    since_ms: {type: integer, description: Time in this state.}
    heard_ms: {type: integer, nullable: true}
    voter: {type: boolean}
    master: {type: boolean}
    self: {type: boolean}
    incarnation: {type: integer}
    wire: {type: array, items: {type: integer}, description: Its lowest and highest wire version.}
    accusers:
      type: array
      items:
        type: object
        required: [name, health, outcome]
        properties: {
          name: {type: string}, health: {type: integer},
          outcome: {type: string, enum: [alive, silent, refused, 'host up, daemon silent', unknown]}}
    clone:
      type: object
      required: [address, ago_ms]
      properties: {address: {type: string}, ago_ms: {type: integer}}
      nullable: true
      description: Another host that uses its key.
    successor: {type: string, nullable: true}
    mark: {type: string, enum: ['', dead, evacuated], description: Whether it was declared dead or is evacuated.}
    host:
      anyOf: [{type: string, enum: ['', dead, evacuated]}, {$ref: '#/components/schemas/Host'}]
      description: 'The same as mark. In a wide list and for one member, it is Host once that is known.'
    usage:
      type: object
      required: [unknown, unknown_since]
      properties: {
        unknown: {type: boolean}, unknown_since: {type: string, format: date-time, nullable: true},
        load_percent: {type: integer}, memory_percent: {type: integer}, root_percent: {type: integer},
        data_percent: {type: integer}}
    time:
      type: object
      required: [unknown, unknown_since]
      properties: {
        unknown: {type: boolean}, unknown_since: {type: string, format: date-time, nullable: true},
        synchronised: {type: boolean}, service: {type: string}}
    clock:
      type: object
      required: [offset_ms, error_ms, round_trip_ms]
      properties: {offset_ms: {type: number}, error_ms: {type: number}, round_trip_ms: {type: number}}
      nullable: true
    dns:
      type: object
      required: [unknown, unknown_since]
      properties: {
        unknown: {type: boolean}, unknown_since: {type: string, format: date-time, nullable: true},
        verdict: {$ref: '#/components/schemas/DnsVerdict'}}
    checks:
      type: object
      additionalProperties: {$ref: '#/components/schemas/CheckState'}
      description: States by name; only in the list.
    version: {type: string, nullable: true, description: Only in the list.}
    key: {type: string}
    paths:
      type: array
      items:
        type: object
        required: [local, remote, state, used, round_trip_ms, heard_ms]
        properties: {
          local: {type: string}, remote: {type: string}, state: {type: string, enum: [unknown, up, down]},
          used: {type: boolean}, round_trip_ms: {type: number, nullable: true},
          heard_ms: {type: integer, nullable: true}}
    facts:
      type: object
      additionalProperties:
        type: object
        required: [version, age_ms]
        properties: {
          version: {type: integer}, age_ms: {type: integer}, value: {type: string, nullable: true},
          value_base64: {type: string}}
Host:
  type: object
  required: [uname, kernel, version, virtualisation, distribution, cpus, memory_mib, booted, up_s, ssh_key]
  properties: {
    uname: {type: string}, kernel: {type: string}, version: {type: string}, virtualisation: {type: string},
    distribution: {type: string}, cpus: {type: integer}, memory_mib: {type: integer},
    booted: {type: string, format: date-time, nullable: true}, up_s: {type: integer, nullable: true},
    ssh_key: {type: string, nullable: true}}
Tagged:
  type: object
  required: [node, tags]
  properties: {node: {type: string}, tags: {$ref: '#/components/schemas/Tags'}}
NodeRenamed:
  type: object
  required: [old_name, node, changed]
  properties: {old_name: {type: string}, node: {type: string}, changed: {type: boolean}}
NewToken:
  type: object
  required: [token, expires]
  properties: {token: {type: string}, expires: {type: string, format: date-time}}
Token:
  type: object
  required: [id, role, expires, uses_left, revoked]
  properties: {
    id: {type: string}, role: {$ref: '#/components/schemas/Role'}, expires: {type: string, format: date-time},
    uses_left: {type: integer}, revoked: {type: boolean}}

# ---- the cluster ----
Master:
  type: object
  required: [name, epoch, lease_remaining_ms]
  properties: {name: {type: string}, epoch: {type: integer}, lease_remaining_ms: {type: integer}}
Transferred:
  type: object
  required: [name, epoch, gap_ms]
  properties: {
    name: {type: string}, epoch: {type: integer},
    gap_ms: {type: number, nullable: true, description: Time without a master.}}
Seizure: {anyOf: [{$ref: '#/components/schemas/SeizurePlan'}, {$ref: '#/components/schemas/Seized'}]}
SeizurePlan:
  type: object
  required: [plan, cluster, generation, node, commit, wait_ms, follow, dead]
  properties:
    plan: {type: boolean}
    cluster: {type: string}
    generation: {type: integer}
    node: {type: string}
    commit: {type: integer}
    wait_ms: {type: integer}
    follow: {type: array, items: {type: string}}
    dead:
      type: array
      items:
        type: object
        required: [name, voter, state, heard_ms]
        properties: {
          name: {type: string}, voter: {type: boolean}, state: {$ref: '#/components/schemas/State'},
          heard_ms: {type: integer, description: '-1 if never.'}}
Seized:
  type: object
  required: [generation, hash, followed, removed]
  properties: {
    generation: {type: integer}, hash: {type: string}, followed: {type: array, items: {type: string}},
    removed: {type: array, items: {type: string}}}
Cluster:
  type: object
  required: [cluster, generation, hash, level, profile, settings, voters, voters_wanted, voters_why, generations]
  properties:
    cluster: {type: string}
    generation: {type: integer}
    hash: {type: string}
    level: {type: integer}
    profile: {type: string, enum: [default, lan]}
    settings:
      type: object
      additionalProperties:
        type: object
        required: [value, set, legal]
        properties: {
          value: {type: string}, set: {type: boolean}, legal: {type: string, description: The values that it takes.}}
    voters:
      type: array
      items:
        type: object
        required: [name, witness, reachable, master, health]
        properties: {
          name: {type: string}, witness: {type: boolean}, reachable: {type: boolean}, master: {type: boolean},
          health: {type: integer, nullable: true}}
    voters_wanted: {type: integer}
    voters_why: {type: string}
    generations:
      type: array
      items:
        type: object
        required: [number, hash, how, by, when, index, dead, followed]
        properties: {
          number: {type: integer}, hash: {type: string}, how: {type: string, enum: [restored, seized]},
          by: {type: string}, when: {type: string, format: date-time}, index: {type: integer},
          dead: {type: array, items: {type: string}}, followed: {type: array, items: {type: string}}}
SettingChanged:
  type: object
  required: [name, value]
  properties:
    name: {type: string}
    value: {type: string}
    unreachable: {type: array, items: {type: string}, description: The hosts that could not confirm ha-maintenance.}
Topology:
  type: object
  required: [fence, settings, nodes, drbd, machines]
  properties:
    fence: {type: boolean, description: This node has a fence command.}
    settings: {type: object, additionalProperties: {type: string}}
    nodes:
      type: array
      items:
        type: object
        required: [name, room, witness, voter, master, self, reachable, round_trip_us]
        properties: {
          name: {type: string}, room: {type: string, nullable: true}, witness: {type: boolean}, voter: {type: boolean},
          master: {type: boolean}, self: {type: boolean}, reachable: {type: boolean},
          round_trip_us: {type: integer, nullable: true}}
    drbd:
      type: array
      items:
        type: object
        required: [name, type, nodes]
        properties: {
          name: {type: string}, type: {type: string, enum: [managed, classic]},
          nodes: {type: array, items: {type: string}}}
    machines:
      type: array
      items:
        type: object
        required: [name, host, ha, armed, drbd]
        properties: {
          name: {type: string}, host: {type: string, nullable: true}, ha: {type: boolean}, armed: {type: boolean},
          fast: {type: boolean},
          drbd: {type: string, nullable: true}, nodes: {type: array, items: {type: string}}, apart: {type: string}}
BackupLine:
  anyOf:
    - {$ref: '#/components/schemas/BackupHead'}
    - {$ref: '#/components/schemas/BackupRow'}
    - {$ref: '#/components/schemas/BackupFoot'}
  description: The checksum covers the exact bytes of the lines.
BackupHead:
  type: object
  required: [essaim_backup, cluster, generation, hash, index, made, node]
  properties: {
    essaim_backup: {type: integer, description: The format.}, cluster: {type: string}, generation: {type: integer},
    hash: {type: string}, index: {type: integer}, made: {type: string, format: date-time}, node: {type: string}}
BackupRow:
  type: object
  required: [table, key]
  properties: {
    table: {type: string}, key: {type: string}, value: {type: string},
    value_base64: {type: string, description: For a value that is not UTF-8 text.}, version: {type: integer},
    changed_ns: {type: integer}, expires_ns: {type: integer}, ttl_left_ns: {type: integer}, id: {type: string},
    address: {type: string}, role: {$ref: '#/components/schemas/Role'}, tags: {type: string}}
BackupFoot: {type: object, required: [rows, checksum], properties: {rows: {type: integer}, checksum: {type: string}}}
Restored:
  type: object
  required: [cluster, generation]
  properties: {cluster: {type: string}, generation: {type: integer}}

# ---- operations and jobs ----
Outcome:
  type: object
  required: [operation, result, text]
  properties:
    operation: {type: integer, description: '0 if none was started.'}
    result: {type: string, enum: [done, started, refused, locked, failed, undone, unknown, not found, unavailable]}
    text: {type: string}
    cause: {$ref: '#/components/schemas/Cause'}
    id: {type: string}
    backup: {type: string, description: 'In the dry run of a restore, the ID of the chosen backup.'}
    confirm: {type: string, description: 'In a dry run, a value for `confirm` that no other guest of that name accepts.'}
    affected: {type: array, items: {type: string}, description: 'In a dry run, the backups that would expire or be adopted.'}
    what: {type: string}
    state: {type: string, enum: ['', queued, running, cancelling, done, failed, undone, unknown]}
    demand:
      type: object
      required: [memory, space]
      properties: {memory: {type: integer}, space: {type: object, additionalProperties: {type: integer}}}
      description: 'What a planned migration needs on its target, in bytes.'
    orphans: {type: array, items: {type: string}}
    unseen: {type: array, items: {type: string}, description: Machines of former members that no host has.}
    guest: {$ref: '#/components/schemas/ImportedGuest'}
    comparison: {$ref: '#/components/schemas/Comparison'}
Comparison:
  type: object
  required: [compared, differences, kinds]
  description: How the files of an imported container differ from their source.
  properties:
    compared: {type: integer}
    differences: {type: integer}
    kinds:
      type: array
      items:
        type: object
        required: [kind, count, first]
        properties:
          kind: {type: string}
          count: {type: integer}
          first: {type: array, items: {type: string}, description: 'Percent-encoded paths. A long one ends with three dots.'}
    list: {type: string, description: The file in the guest that lists every difference.}
ImportedData:
  type: object
  required: [device, source]
  properties: {device: {type: string}, source: {type: string}, asked: {type: boolean, description: The request leaves it out.}}
ImportedGuest:
  type: object
  required: [kind, format, name, memory_mib, vcpus, firmware, disks, network_cards, changes, unused]
  additionalProperties: true
  description: 'What `vm import` has read. The fields that are not listed here may change.'
  properties:
    kind: {type: string, enum: [machine, container, storage]}
    format: {type: string, enum: [proxmox, lxc, openvz, vmx, ovf, image]}
    name: {type: string, nullable: true}
    memory_mib: {type: integer}
    vcpus: {type: integer, description: '0: a container without a limit.'}
    firmware: {type: string, nullable: true, description: 'bios or uefi; null for a container.'}
    disks: {type: array, items: {type: object, additionalProperties: true}, description: 'Without CD drives and firmware state.'}
    network_cards: {type: array, items: {type: object, additionalProperties: true}}
    changes: {type: array, items: {type: string}, description: What the guest will see differently and why.}
    unused: {type: array, items: {type: string}, description: The keys and sections that were not used.}
    verdict: {type: string, enum: [complete, degraded, cannot work]}
    losses:
      type: array
      items:
        type: object
        required: [verdict, text]
        properties: {verdict: {type: string, enum: [degraded, cannot work]}, text: {type: string}}
    data_left_out: {type: array, items: {$ref: '#/components/schemas/ImportedData'}}
    not_in_backups: {type: array, items: {$ref: '#/components/schemas/ImportedData'}, description: No vzdump archive holds these.}
    host_devices:
      type: array
      description: 'Options of `vm attach`, and their values.'
      items:
        type: object
        required: [kind, value]
        properties: {kind: {type: string, enum: [mount, device, pci, usb]}, value: {type: string}}
    attaches: {type: boolean, description: The import attaches them itself.}
    tags: {type: string}
    order: {type: integer}
    report: {type: string, description: The same for people.}
Arguments: {type: object, additionalProperties: {anyOf: [{type: string}, {type: array, items: {type: string}}]}}
Operation:
  type: object
  required: [operation, id, noun, verb, subject, who, from, epoch, state, asked, arguments, text]
  properties: {
    operation: {type: integer}, id: {type: string}, noun: {type: string}, verb: {type: string}, subject: {type: string},
    who: {type: string}, from: {type: string, description: The node where it was requested.}, epoch: {type: integer},
    state: {type: string, enum: [open, queued, running, cancelling, done, failed, undone, unknown]},
    asked: {type: string, format: date-time, nullable: true}, arguments: {$ref: '#/components/schemas/Arguments'},
    text: {type: string}, parent: {type: integer},
    guests: {type: array, items: {type: string}, description: The UUIDs of the guests that it concerns.},
    children: {type: array, items: {$ref: '#/components/schemas/Operation'}},
    ended: {type: string, format: date-time, nullable: true}, lasted_ms: {type: integer, nullable: true},
    started: {type: string, format: date-time, nullable: true},
    deadline: {type: string, format: date-time, nullable: true}, age_ms: {type: integer},
    left_ms: {type: integer, description: Time until the deadline.}, undoing: {type: boolean},
    targets: {type: array, items: {type: string}}, locks: {type: array, items: {type: string}}, step: {type: integer},
    steps: {type: integer}, progress: {type: number, description: From 0 to 1.}, phase: {type: string},
    step_ms: {type: integer}, waits: {type: string}, done_bytes: {type: integer}, total_bytes: {type: integer}}
AuditEntry:
  type: object
  required: [operation, noun, verb, subject, who, from, epoch, state, asked, ended, lasted_ms, arguments, text]
  properties: {
    operation: {type: integer, nullable: true, description: Null for a plain write.}, noun: {type: string},
    verb: {type: string}, subject: {type: string}, who: {type: string}, from: {type: string}, epoch: {type: integer},
    state: {type: string, enum: [open, refused, queued, running, cancelling, done, failed, undone, unknown]},
    asked: {type: string, format: date-time, nullable: true}, ended: {type: string, format: date-time, nullable: true},
    lasted_ms: {type: integer, nullable: true}, arguments: {$ref: '#/components/schemas/Arguments'},
    guests: {type: array, items: {type: string}, description: The UUIDs of the guests that it concerns.},
    text: {type: string}, id: {type: string}, index: {type: integer}, parent: {type: integer}}
Job:
  type: object
  required: [name, noun, verb, who, from, arguments, every_ms, due, runs, last, note]
  properties: {
    name: {type: string}, noun: {type: string}, verb: {type: string}, who: {type: string}, from: {type: string},
    arguments: {$ref: '#/components/schemas/Arguments'}, every_ms: {type: integer, description: '0 if it runs once.'},
    due: {type: string, format: date-time, nullable: true}, runs: {type: integer},
    last: {type: integer, description: 'Its latest operation, or 0.'}, note: {type: string}, disabled: {type: boolean},
    last_state: {type: string, description: 'The state of that operation, as in the audit log.'},
    days: {type: string, description: 'Such as sat,sun. Empty for all days.'}, utc_offset_seconds: {type: integer}}

# ---- keys and locks ----
Keys: {anyOf: [{type: array, items: {$ref: '#/components/schemas/KeyInfo'}}, {$ref: '#/components/schemas/Values'}]}
KeyInfo:
  type: object
  required: [key, version, size]
  properties: {
    key: {type: string}, version: {type: integer}, size: {type: integer}, expires: {type: string, format: date-time}}
Values:
  type: object
  required: [position, keys]
  properties: {position: {type: integer}, keys: {type: array, items: {$ref: '#/components/schemas/Value'}}}
Value:
  type: object
  required: [key, version]
  properties: {
    key: {type: string}, version: {type: integer}, value: {type: string},
    value_base64: {type: string, description: For a value that is not UTF-8 text.},
    expires: {type: string, format: date-time, description: Only in a list.},
    age_ms: {type: integer, description: Only in a local read.}}
  oneOf: [{required: [value]}, {required: [value_base64]}]
KeyOperation:
  type: object
  required: [op, key]
  properties:
    op: {type: string, enum: [check, put, delete]}
    key: {type: string}
    if_version: {type: integer, minimum: 0}
    value: {type: string}
    value_base64: {type: string}
    ttl_ms: {type: integer, minimum: 1000, maximum: 31536000000}
Written: {type: object, required: [key, version], properties: {key: {type: string}, version: {type: integer}}}
Deleted:
  anyOf: [{type: object, required: [key], properties: {key: {type: string}}}, {$ref: '#/components/schemas/Purged'}]
Purged: {type: object, required: [prefix, deleted], properties: {prefix: {type: string}, deleted: {type: integer}}}
Transacted:
  type: object
  required: [version]
  properties: {version: {type: integer, nullable: true, description: Null in a dry run.}}
Change: {anyOf: [{$ref: '#/components/schemas/KeyChange'}, {$ref: '#/components/schemas/Progress'}]}
KeyChange:
  type: object
  required: [key, version, position, index]
  properties: {
    key: {type: string}, version: {type: integer}, position: {type: integer}, index: {type: integer},
    more: {type: boolean, description: More changes of the same transaction follow.},
    value: {type: string, nullable: true, description: Null if the key was deleted or has expired.},
    value_base64: {type: string}}
  oneOf: [{required: [value]}, {required: [value_base64]}]
Progress:
  type: object
  required: [position, has_master]
  properties: {position: {type: integer}, has_master: {type: boolean}}
Lock:
  type: object
  required: [name, fence, holders, holder, waiters]
  properties: {
    name: {type: string}, fence: {type: integer},
    holders: {type: integer, description: How many may hold it at once. Each has a row of its own.},
    holder: {$ref: '#/components/schemas/Contender'},
    waiters: {type: array, items: {$ref: '#/components/schemas/Contender'}}}
Contender:
  type: object
  required: [node, who, ttl_ms, since, kept]
  properties: {
    node: {type: string}, who: {type: string}, ttl_ms: {type: integer}, since: {type: string, format: date-time},
    kept: {type: boolean, description: Held by `lock acquire`. A ttl_ms of 0 then means no expiry.}}
Grant:
  type: object
  required: [name, ticket, fence, ttl_ms, valid_ms]
  properties: {
    name: {type: string}, ticket: {type: string}, fence: {type: integer}, ttl_ms: {type: integer},
    valid_ms: {type: integer, description: The lock lasts this long from before the request was sent.}}
Renewed: {type: object, required: [fence], properties: {fence: {type: integer}}}
Released:
  type: object
  properties: {name: {type: string}, node: {type: string}, fence: {type: integer}}
  description: Empty after a release by ticket.

# ---- events and health ----
Event:
  type: object
  required: [type, sequence, time, node]
  properties:
    type:
      type: string
      enum: [start, member-join, member-leave, member-fail, member-return, member-update, master-change, check-change,
             finding-open, finding-close, user, missed, operation-start, operation-end, vm-change, volume-change]
    sequence: {type: integer, description: Counts this node's events since its daemon started.}
    time: {type: string, format: date-time}
    node: {type: string, description: The node that reports the event.}
    member: {$ref: '#/components/schemas/Identity'}
    previous: {$ref: '#/components/schemas/Identity'}
    reason: {type: string, enum: [left, removed, unreachable, stopped, overflow, snapshot, restart]}
    check: {$ref: '#/components/schemas/Check'}
    master: {type: string, nullable: true}
    epoch: {type: integer}
    finding:
      type: object
      required: [code, severity, about, what, command]
      properties: {
        code: {type: string}, severity: {$ref: '#/components/schemas/Severity'}, about: {type: string, nullable: true},
        what: {type: string}, command: {type: string}}
    name: {type: string}
    payload: {type: string}
    from: {type: string}
    index: {type: integer, description: Identifies a user event on all nodes.}
    count: {type: integer, nullable: true}
    operation:
      type: object
      required: [operation, noun, verb, subject, who, state, text]
      properties: {
        operation: {type: integer}, noun: {type: string}, verb: {type: string}, subject: {type: string},
        who: {type: string},
        state: {type: string, enum: [open, queued, running, cancelling, done, failed, undone, unknown]},
        text: {type: string}, parent: {type: integer}}
    change: {type: string, enum: [added, removed, changed]}
    vm:
      type: object
      required: [name, uuid, node, state, managed]
      properties: {
        name: {type: string}, uuid: {type: string}, node: {type: string},
        state: {$ref: '#/components/schemas/MachineState'}, managed: {type: boolean}}
    volume:
      type: object
      required: [volume, node, size]
      properties: {volume: {type: string}, node: {type: string, nullable: true}, size: {type: integer}}
Sent: {type: object, required: [name], properties: {name: {type: string}}}
CheckState: {type: string, enum: [passing, failing, unknown]}
Check:
  type: object
  required: [node, name, state]
  properties: {
    node: {type: string}, name: {type: string}, state: {$ref: '#/components/schemas/CheckState'},
    reason: {type: string, description: Why the last attempt failed; only for this node's own checks.}}
Finding:
  type: object
  required: [code, severity, area, about, where, what, why, command, since]
  properties: {
    code: {type: string}, severity: {$ref: '#/components/schemas/Severity'}, area: {type: string},
    about: {type: string, nullable: true},
    where: {type: array, items: {type: string}, description: The nodes that report it.}, what: {type: string},
    detail: {type: string}, why: {type: string}, command: {type: string}, since: {type: string, format: date-time}}
Findings:
  type: object
  required: [findings, asked, silent, standing]
  properties: {
    findings: {type: array, items: {$ref: '#/components/schemas/Finding'}}, asked: {type: integer},
    silent: {type: array, items: {type: string}, description: Members that cannot be reached.},
    standing: {$ref: '#/components/schemas/Standing'}}
FindingCodes:
  anyOf: [{type: array, items: {$ref: '#/components/schemas/FindingCode'}}, {$ref: '#/components/schemas/FindingCode'}]
  description: 'A list, unless one code was requested.'
FindingCode:
  type: object
  required: [code, area, severity, what, why, command]
  properties: {
    code: {type: string}, area: {type: string}, severity: {$ref: '#/components/schemas/Severity'}, what: {type: string},
    why: {type: string}, command: {type: string}}
Clocks:
  type: object
  required: [nodes, offsets, measured, findings]
  properties:
    nodes:
      type: array
      items:
        type: object
        required: [name, unknown, unknown_since, synchronised, service, max_error_ms, rate_ppm, stepped_ms, stepped]
        properties: {
          name: {type: string}, unknown: {type: boolean},
          unknown_since: {type: string, format: date-time, nullable: true}, synchronised: {type: boolean},
          service: {type: string}, max_error_ms: {type: number}, rate_ppm: {type: number}, stepped_ms: {type: number},
          stepped: {type: string, format: date-time, nullable: true}}
    offsets:
      type: array
      items:
        type: object
        required: [from, to, offset_ms, error_ms]
        properties: {from: {type: string}, to: {type: string}, offset_ms: {type: number}, error_ms: {type: number}}
    measured:
      type: array
      items:
        type: object
        required: [to, offset_us, bound_us]
        properties: {to: {type: string}, offset_us: {type: number}, bound_us: {type: number}}
      description: This node's latest measurements.
    findings: {type: array, items: {$ref: '#/components/schemas/Finding'}}
DnsVerdict: {type: string, enum: [ok, slow, dead, refuses, not found, differs, unknown]}
Dns:
  type: object
  required: [servers, problems, unknown, unknown_since]
  properties:
    servers:
      type: array
      items:
        type: object
        required: [node, server, verdict, rcode, worst_ms]
        properties: {
          node: {type: string}, server: {type: string}, verdict: {$ref: '#/components/schemas/DnsVerdict'},
          rcode: {type: integer}, worst_ms: {type: integer}}
    problems:
      type: array
      items:
        type: object
        required: [node, about, kind, server, verdict, worst_ms]
        properties: {
          node: {type: string}, about: {type: string}, kind: {type: string, enum: [name, address, system]},
          server: {type: string}, verdict: {$ref: '#/components/schemas/DnsVerdict'}, worst_ms: {type: integer}}
    unknown: {type: array, items: {type: string}}
    unknown_since: {type: object, additionalProperties: {type: string, format: date-time, nullable: true}}

# ---- storage; sizes are in bytes ----
InventoryState: {type: string, enum: [none, seen, unknown, stuck, blind]}
Storages:
  type: object
  required: [declared, nodes, storages, devices]
  properties:
    declared: {type: array, items: {$ref: '#/components/schemas/Storage'}}
    nodes:
      type: array
      items:
        type: object
        required: [node, lvm, old, since, volumes, more]
        properties: {
          node: {type: string}, lvm: {$ref: '#/components/schemas/InventoryState'}, old: {type: boolean},
          since: {type: string, format: date-time, nullable: true}, volumes: {type: integer}, more: {type: integer}}
    storages:
      type: array
      items:
        type: object
        required: [node, type, name, uuid, size, free, extent, devices, missing, partial, exported]
        properties: {
          node: {type: string}, type: {type: string, enum: [lvm]}, name: {type: string}, uuid: {type: string},
          size: {type: integer}, free: {type: integer}, extent: {type: integer}, devices: {type: integer},
          missing: {type: integer}, partial: {type: boolean}, exported: {type: boolean}}
      description: The volume groups that the nodes see.
    devices:
      type: array
      items:
        type: object
        required: [node, path, group, uuid, size, free, missing, duplicate, other]
        properties: {
          node: {type: string}, path: {type: string}, group: {type: string}, uuid: {type: string},
          size: {type: integer}, free: {type: integer}, missing: {type: boolean}, duplicate: {type: boolean},
          other: {type: string}}
Storage:
  type: object
  required: [name, id, type, shared, path, source, vg, pool, all_nodes, nodes, seen]
  properties:
    name: {type: string}
    id: {type: string}
    type: {type: string, enum: [dir, nfs, zfs, rbd, lvm, lvm-thin, drbd, drbd-lvm]}
    shared: {type: boolean}
    path: {type: string}
    source: {type: string}
    vg: {type: string}
    pool: {type: string}
    network: {type: string}
    port: {type: integer}
    monitors: {type: string}
    user: {type: string}
    capabilities: {type: array, items: {type: string}}
    all_nodes: {type: boolean}
    nodes: {type: array, items: {type: string}}
    seen:
      type: array
      items:
        type: object
        required: [node, state, old, size, free, uuid, why]
        properties: {
          node: {type: string},
          state: {type: string, enum: [fine, standby, missing, not the same, not mounted, hangs, unseen]},
          old: {type: boolean}, size: {type: integer}, free: {type: integer}, uuid: {type: string}, why: {type: string}}
Volumes:
  type: object
  required: [recorded, volumes, more]
  properties: {
    recorded: {type: array, items: {$ref: '#/components/schemas/VolumeDetails'}},
    volumes: {type: array, items: {$ref: '#/components/schemas/LogicalVolume'}},
    more: {type: integer, description: How many the nodes left out.}}
VolumeDetails:
  type: object
  required: [storage, name, node, size, seen_size, path, tag, origin, sparse, operation, there]
  properties: {
    storage: {type: string}, name: {type: string}, node: {type: string, description: Empty on shared storage.},
    size: {type: integer}, seen_size: {type: integer}, path: {type: string}, tag: {type: string},
    origin: {type: string}, sparse: {type: boolean}, operation: {type: integer},
    there: {type: string, enum: ['yes', not seen, unseen], description: '`unseen` means that no node can tell.'}}
LogicalVolume:
  type: object
  required: [node, storage, name, uuid, kind, size, active, open, sick, data_percent, metadata_percent, origin, pool,
             tags]
  properties: {
    node: {type: string}, storage: {type: string}, name: {type: string}, uuid: {type: string},
    kind: {type: string, enum: [linear, pool, thin, snapshot, other]}, size: {type: integer},
    active: {type: boolean, nullable: true}, open: {type: boolean, nullable: true}, sick: {type: boolean},
    data_percent: {type: number, nullable: true}, metadata_percent: {type: number, nullable: true},
    origin: {type: string}, pool: {type: string}, tags: {type: string}}
Networks:
  type: object
  required: [networks]
  properties:
    bridges:
      type: object
      description: The hosts that last reported each bridge. The bridges that essaim builds for VLANs are left out.
      additionalProperties: {type: array, items: {type: string}}
    uplinks:
      type: object
      description: The same for links that can carry VLANs. Hosts report only names of up to 8 characters.
      additionalProperties: {type: array, items: {type: string}}
    networks:
      type: array
      items:
        type: object
        required: [name, uplink, vlan, bridge, nodes, unavailable_on, guests]
        properties:
          name: {type: string}
          uplink: {type: string}
          vlan: {type: integer}
          bridge: {type: string, description: The bridge that hosts build and that definitions name.}
          nodes: {type: array, items: {type: string}, description: The hosts whose last report has a usable uplink.}
          unavailable_on: {type: array, items: {type: string}, description: The other hosts.}
          guests: {type: array, items: {type: string}}
Repositories:
  type: object
  required: [repositories]
  properties:
    repositories:
      type: array
      items:
        type: object
        required: [name, location]
        properties: {name: {type: string}, location: {type: string}, damaged: {type: boolean}}
RepositoryAdded:
  type: object
  required: [name, location, created]
  properties:
    name: {type: string}
    location: {type: string}
    created: {type: boolean}
    password: {type: string, description: 'Only if the request gave none.'}
RepositoryPassword:
  type: object
  required: [name, password]
  properties: {name: {type: string}, password: {type: string}}
BackupFiles:
  type: object
  description: It has either the file systems, or the entries at a path.
  required: [backup, repository, time_ms, consistency]
  properties:
    backup: {type: string}
    repository: {type: string}
    time_ms: {type: integer}
    consistency: {type: string}
    file_systems:
      type: array
      items:
        type: object
        required: [name, disk, type, label, size, supported]
        properties: {name: {type: string}, disk: {type: string}, type: {type: string}, label: {type: string},
                     size: {type: integer}, supported: {type: boolean}}
    path: {type: string, description: 'With its file system, and without symbolic links.'}
    type: {type: string}
    disk: {type: string}
    not_listed: {type: integer, description: 'The number of entries beyond the limit.'}
    entries:
      type: array
      items:
        type: object
        required: [name, type]
        properties: {
          name: {type: string}, type: {type: string, description: 'One of file, folder, link, special and unknown.'},
          size: {type: integer}, modified_ms: {type: integer}, mode: {type: integer}, uid: {type: integer},
          gid: {type: integer}, target: {type: string},
          unreadable: {type: string, description: 'Why its contents cannot be extracted.'}}
BackupExtract:
  type: object
  description: Each line but the last has a part of the file or tar in data. Without a last line that has path, it is incomplete.
  properties:
    data: {type: string, description: 'In base64.'}
    backup: {type: string}
    repository: {type: string}
    time_ms: {type: integer}
    consistency: {type: string}
    path: {type: string}
    type: {type: string, description: 'Either file, or folder for a tar.'}
    disk: {type: string}
    size: {type: integer, description: 'Of all the data. Absent in a dry run.'}
    skipped_count: {type: integer, description: 'The number of files that the tar lacks.'}
    skipped: {type: array, description: 'The first 100 of them.',
              items: {type: object, properties: {path: {type: string}, why: {type: string}}}}
Backups:
  type: object
  required: [backups, unreadable]
  properties:
    backups:
      type: array
      items:
        type: object
        required: [id, repository, name, uuid, time_ms, label, size, data]
        properties: {
          id: {type: string}, repository: {type: string}, name: {type: string}, uuid: {type: string},
          time_ms: {type: integer}, label: {type: string}, size: {type: integer},
          excluded: {type: array, items: {type: string}},
          doubtful: {type: boolean, description: 'It was read from one of two DRBD copies that may have differed.'},
          disks: {type: array, description: 'Absent in a backup of 0.2.0.',
                  items: {type: object, properties: {target: {type: string}, id: {type: integer}}}},
          omitted: {type: array, items: {type: string}, description: 'The disks that it lacks without --exclude.'},
          consistency: {type: string, description: 'One of stopped, frozen, unfrozen, freeze_failed and unknown.'},
          owner: {type: string, description: 'The cluster that wrote or adopted it; empty if that is unknown.'},
          foreign: {type: boolean, description: 'Its owner is another or a former cluster.'},
          own: {type: boolean, description: 'This cluster wrote or adopted it in this repository, so it can expire.'},
          unproven: {type: boolean, description: 'It is of 0.2.0, and restic has copied or changed its data since.'},
          adopted: {type: boolean}, job: {type: string}, run: {type: integer},
          data: {type: string, description: 'The snapshot of restic that holds the disks.'}}
    incomplete:
      type: array
      description: 'The snapshots that look like parts of backups, but belong to none.'
      items: {type: object, properties: {repository: {type: string}, snapshot: {type: string}, uuid: {type: string}}}
    unreadable:
      type: array
      items: {type: object, required: [repository, why], properties: {repository: {type: string}, why: {type: string}}}
BackupStatus:
  type: object
  required: [machines]
  properties:
    machines:
      type: array
      items:
        type: object
        required: [name, failed, overdue]
        properties: {
          name: {type: string}, failed: {type: boolean}, overdue: {type: boolean}, operation: {type: integer},
          repository: {type: string}, age_seconds: {type: integer},
          consistency: {type: string}, omits_disks: {type: boolean},
          uncovered: {type: boolean, description: 'Backup jobs exist, none includes it, and it lacks the tag no-backup.'}}
KeptDisks:
  type: object
  required: [kept]
  properties:
    kept:
      type: array
      items:
        type: object
        required: [operation, owner, node, path, size, expires, expires_in_ms]
        properties: {
          operation: {type: integer}, owner: {type: string}, node: {type: string}, path: {type: string},
          size: {type: integer}, expires: {type: boolean}, expires_in_ms: {type: integer}, snapshot: {type: string}}
KeptStates:
  type: object
  required: [name, uuid, deleted, states, namesakes]
  properties:
    name: {type: string}
    uuid: {type: string}
    deleted: {type: boolean}
    interrupted: {type: string, description: Why the states cannot be used or deleted before a repair}
    namesakes: {type: array, items: {type: string}, description: The UUIDs of former guests of that name with kept states}
    states:
      type: array
      items:
        type: object
        required: [id, operation, command, node, whole, age_ms, expires, expires_in_ms, disks]
        properties:
          id: {type: string}
          operation: {type: integer}
          command: {type: string}
          node: {type: string}
          snapshot: {type: string, description: Its name; absent if the state is not a snapshot}
          job: {type: string, description: The job that took the snapshot}
          peer: {type: string, description: The other host that has the snapshot}
          whole: {type: boolean, description: False if a disk or the definition is missing or out of reach}
          firmware_lost: {type: boolean, description: 'The UEFI variables or TPM state of a snapshot are missing, or their host is gone.'}
          unchecked: {type: boolean, description: The host of the state could not look for its files}
          out_of_reach: {type: boolean, description: The state needs a host that has left the cluster}
          age_ms: {type: integer}
          expires: {type: boolean}
          expires_in_ms: {type: integer}
          disks:
            type: array
            items:
              type: object
              required: [target, path, contents]
              properties: {target: {type: string}, path: {type: string}, contents: {type: string, enum: [kept, later, present, lost]}}
DrbdResources:
  type: object
  required: [resources]
  properties: {resources: {type: array, items: {$ref: '#/components/schemas/DrbdResource'}}}
DrbdResource:
  type: object
  required: [name, verdict, sentence, well, about, out_of_sync, options_differ, peer, done_percent, sides]
  properties:
    name: {type: string}
    verdict:
      type: string
      enum: [fine, resyncing, verifying, stalled, differs, connecting, diverged, disconnected, authentication, options,
             unrelated, split-brain, stale, degraded, empty, down, unknown, suspended, hangs]
    sentence: {type: string}
    well: {type: boolean}
    about: {type: string}
    out_of_sync: {type: integer}
    options_differ: {type: boolean}
    peer: {type: string}
    done_percent: {type: number, nullable: true}
    sides: {type: array, items: {$ref: '#/components/schemas/DrbdSide'}}
    managed: {type: string, enum: [adopted, created]}
    phase: {type: string, enum: [building, ready, removing]}
    storage: {type: string}
    volume: {type: string}
    nodes: {type: array, items: {type: string}}
    outdated: {type: array, items: {type: string}}
    port: {type: integer}
    verified: {type: string, format: date-time, nullable: true}
    differing: {type: integer}
    disconnected: {type: boolean}
    missing: {type: array, items: {type: string}}
    ends_compared: {type: boolean}
    problems:
      type: array
      items:
        type: object
        required: [code, sentence, why, command]
        properties: {code: {type: string}, sentence: {type: string}, why: {type: string}, command: {type: string}}
DrbdSide:
  type: object
  required: [node, known, role, suspended, incomplete, connection, volumes]
  properties:
    node: {type: string}
    known: {type: boolean}
    role: {type: string}
    suspended: {type: boolean}
    incomplete: {type: boolean}
    connection: {type: string}
    volumes:
      type: array
      items:
        type: object
        required: [volume, minor, disk, size, open, holder, backing, replication, peer_disk, out_of_sync, done_percent]
        properties: {
          volume: {type: integer}, minor: {type: integer}, disk: {type: string}, size: {type: integer},
          open: {type: boolean}, holder: {type: string}, backing: {type: string}, replication: {type: string},
          peer_disk: {type: string}, out_of_sync: {type: integer}, done_percent: {type: number, nullable: true}}
Resumed: {type: object, additionalProperties: false}
SplitBrain: {anyOf: [{$ref: '#/components/schemas/SplitPreview'}, {$ref: '#/components/schemas/SplitUnfinished'}]}
SplitPreview:
  type: object
  required: [resource, managed, generations, suggested, reason, merge, sides]
  properties:
    resource: {type: string}
    managed: {type: boolean}
    generations: {type: string}
    suggested: {type: string, nullable: true}
    reason: {type: string}
    merge:
      type: object
      required: [possible, base, why]
      properties: {possible: {type: boolean}, base: {type: string, nullable: true}, why: {type: string}}
    sides:
      type: array
      items:
        type: object
        required: [node, role, disk, changed_bytes, exact, running, volumes]
        properties:
          node: {type: string}
          role: {type: string, enum: [Primary, Secondary]}
          disk: {type: string}
          changed_bytes: {type: integer}
          exact: {type: boolean}
          running: {type: array, items: {type: string}}
          volumes:
            type: array
            items:
              type: object
              required: [name, size, changed, changed_bytes, machines]
              properties: {
                name: {type: string}, size: {type: integer}, changed: {type: string, enum: ['no', possibly, 'yes']},
                changed_bytes: {type: integer}, machines: {type: array, items: {type: string}}}
SplitUnfinished:
  type: object
  required: [resource, managed, unfinished]
  properties:
    resource: {type: string}
    managed: {type: boolean}
    unfinished:
      type: object
      required: [operation, keep, merge]
      properties: {operation: {type: integer}, keep: {type: string}, merge: {type: boolean}}

# ---- virtual machines ----
MachineState: {type: string, enum: ['off', running, paused, stopping, crashed, asleep, missing]}
Machine:
  type: object
  required: [name, node, state, uuid, managed, placed, home, age_ms, memory, cpus, persistent, autostart, order, ha,
             tags, disks, bridges, saved]
  properties:
    name: {type: string}
    node: {type: string}
    state: {$ref: '#/components/schemas/MachineState'}
    kind: {type: string, enum: [vm, container]}
    uuid: {type: string}
    managed: {type: boolean}
    placed: {type: string, description: Where the cluster has placed it; empty unless it is managed.}
    home: {type: string, description: 'The node that it was evacuated from, or empty.'}
    age_ms: {type: integer, description: The age of the report; -1 if there is none.}
    memory: {type: integer, description: In bytes.}
    cpus: {type: integer}
    persistent: {type: boolean}
    autostart: {type: boolean}
    template: {type: boolean}
    backup_age_seconds: {type: integer, description: 'Of its last complete backup, if it has had one.'}
    order: {type: integer}
    ha: {type: string, enum: ['no', restart, not armed]}
    tags: {type: string}
    disks:
      type: array
      items:
        type: object
        required: [target, storage, source, removable]
        properties: {
          target: {type: string}, storage: {type: string}, source: {type: string}, removable: {type: boolean}}
    bridges: {type: array, items: {type: string}}
    saved: {type: boolean, description: It has saved memory.}
    wanted: {type: string, enum: [unknown, 'off', running]}
    protected: {type: boolean}
    ha_status:
      type: string
      enum: [unknown, protected, stopped, not_armed, no_majority, no_host, no_copy, no_storage, not_accepted, unchecked,
             no_memory, permit_wait, needs_proof, locked, order_wait, starting, start_fails, no_target, no_permit,
             no_libvirt, host_stops, copy_in_doubt, no_allowed_host, cannot_write, maintenance, suspended,
             host_silent, cut_off]
    ha_reason: {type: string}
    failover_to: {type: string}
    failover: {type: string, enum: [normal, fast]}
    failover_in_effect: {type: string, enum: [none, normal, fast]}
    nodes: {type: array, items: {type: string}, description: 'The only nodes it may run on; empty: any. A former member is an id.'}
    apart: {type: string, description: 'Its group, or empty.'}
    shares_host_with: {type: array, items: {type: string}, description: The other machines of its group on its host.}
    defined:
      type: object
      required: [memory, cpus]
      properties: {memory: {type: integer}, cpus: {type: integer}}
      description: What the next start uses.
    needs:
      type: array
      items:
        type: object
        required: [kind, target, source, when]
        properties: {
          kind: {type: string}, target: {type: string}, source: {type: string},
          when: {type: string, enum: [start, running, snapshot]}}
    io_error: {type: boolean}
    libvirt_name: {type: string}
    interrupted: {type: string, description: Why it cannot be started or changed before a repair.}
    edited: {type: boolean, description: libvirt's definition differs from the recorded one.}
    ha_obstacles: {type: string}
    addresses: {type: array, items: {type: string}, description: 'Of a running guest, if its host has answered.'}
    usage: {$ref: '#/components/schemas/Usage'}
    hardware: {$ref: '#/components/schemas/Hardware'}
Usage:
  type: object
  description: Of a running guest, or the sums of a node's. A value that is not known is missing.
  properties:
    running: {type: integer, description: The number of guests in a sum.}
    interval_ms: {type: integer, description: The rates are averages over this time.}
    cpus: {type: number, description: 1 is one processor that is fully used.}
    cpu_seconds: {type: number}
    memory: {type: integer, description: The bytes that it occupies on its host.}
    read_bytes: {type: integer}
    written_bytes: {type: integer}
    received_bytes: {type: integer}
    sent_bytes: {type: integer}
    read_rate: {type: integer, description: 'In bytes per second, like the other rates.'}
    write_rate: {type: integer}
    receive_rate: {type: integer}
    send_rate: {type: integer}
Hardware:
  type: object
  description: What the next start uses, if the machine's host has answered.
  required: [cards, boot, buses, cpu_model, localtime, description, pending]
  properties:
    cards:
      type: array
      items:
        type: object
        required: [mac, type, source, model, vlan]
        properties: {
          mac: {type: string}, type: {type: string}, source: {type: string}, model: {type: string}, vlan: {type: integer},
          name: {type: string, description: Only for a container. The guest's name of the card.}}
    boot: {type: array, items: {type: string}}
    buses: {type: object, additionalProperties: {type: string}, description: By the target of each drive.}
    os: {type: string, description: 'linux or windows; empty if it is not known. Only for a machine.'}
    kvm: {type: boolean, description: False if the CPU is emulated. Only for a machine.}
    cpu_model: {type: string}
    localtime: {type: boolean}
    description: {type: string}
    pending:
      type: array
      description: The devices in which the running guest differs.
      items:
        type: object
        required: [device, change]
        properties: {device: {type: string}, change: {type: string, enum: [attach, detach]}}
    host_devices:
      type: array
      description: The folders and devices of its host that `vm attach` has added.
      items:
        type: object
        required: [kind, value, id]
        properties:
          kind: {type: string, enum: [mount, device, pci, usb]}
          value: {type: string, description: As the option of that name takes it}
          id: {type: string, description: As `vm detach` takes it}
          identity: {type: string, description: A hash that is compared at each start}
StorageFiles:
  type: object
  required: [storage, path, shared, nodes]
  properties:
    storage: {type: string}
    path: {type: string}
    shared: {type: boolean}
    nodes:
      type: array
      items:
        type: object
        required: [node]
        properties:
          node: {type: string}
          unknown: {type: string, description: Why the node has no answer. The other fields are then absent.}
          complete: {type: boolean, description: False if a limit was reached or something could not be read}
          files:
            type: array
            items:
              type: object
              required: [name, size, allocated, modified_ms]
              properties: {name: {type: string, description: Relative to the storage's path}, size: {type: integer},
                           allocated: {type: integer}, modified_ms: {type: integer}}
HostUsage:
  type: object
  required: [period_ms, nodes]
  properties:
    period_ms: {type: integer}
    nodes:
      type: array
      items:
        type: object
        required: [node]
        properties:
          node: {type: string}
          unknown: {type: string, description: Why the node has no answer. The other fields are then absent.}
          samples:
            type: array
            description: The oldest comes first.
            items:
              type: object
              required: [age_ms]
              properties:
                age_ms: {type: integer}
                cpu_percent: {type: number, nullable: true, description: 100 is all processors fully used.}
                load: {type: number, nullable: true, description: The load average of one minute}
                memory_bytes: {type: number, nullable: true, description: Without caches that the kernel can drop}
                memory_percent: {type: number, nullable: true}
                network_in_bps: {type: number, nullable: true, description: In bytes per second}
                network_out_bps: {type: number, nullable: true}
OperationSteps:
  type: object
  required: [operation, steps, silent]
  properties:
    operation: {type: integer}
    silent: {type: array, items: {type: string}, description: The members that have not answered}
    steps:
      type: array
      items:
        type: object
        required: [node, time_ms, event, text]
        properties:
          node: {type: string}
          time_ms: {type: integer}
          event: {type: string, enum: [started, done, failed, undoing]}
          text: {type: string, description: 'The name of the step, or why it failed'}
HostDevices:
  type: object
  required: [node, devices]
  properties:
    node: {type: string}
    devices:
      type: array
      items:
        type: object
        required: [kind, value, usable, guests]
        properties:
          kind: {type: string, enum: [device, pci, usb]}
          value: {type: string, description: As that option of `vm attach` takes it}
          model: {type: string, description: 'VENDOR:PRODUCT, or empty'}
          name: {type: string}
          driver: {type: string}
          iommu_group: {type: string}
          usable: {type: boolean}
          reason: {type: string, description: Why it is not usable}
          guests: {type: array, items: {type: string}}
Machines:
  type: object
  required: [vms, nodes, more]
  properties:
    vms: {type: array, items: {$ref: '#/components/schemas/Machine'}}
    nodes:
      type: array
      items:
        type: object
        required: [node, libvirt, age_ms, vms]
        properties: {
          node: {type: string}, libvirt: {$ref: '#/components/schemas/InventoryState'}, age_ms: {type: integer},
          vms: {type: integer}}
    more: {type: integer, description: How many the nodes left out.}
MachineDetails:
  type: object
  required: [vms]
  properties: {
    vms: {type: array, items: {$ref: '#/components/schemas/Machine'}, description: One for each node that has it.}}
MachineDiagnosis:
  type: object
  required: [vm, locked, last]
  properties:
    vm: {$ref: '#/components/schemas/Machine'}
    locked:
      type: object
      allOf: [{$ref: '#/components/schemas/Operation'}]
      nullable: true
      description: The operation that holds it.
    last: {type: object, allOf: [{$ref: '#/components/schemas/Operation'}], nullable: true}
    reasons: {type: array, items: {$ref: '#/components/schemas/Reason'}, description: What would prevent a start.}

# ---- the web interface ----
AccessRole: {type: string, enum: [viewer, operator, admin]}
Account:
  type: object
  description: A user or an API token.
  required: [name, role, tag, created]
  properties:
    name: {type: string}
    role: {$ref: '#/components/schemas/AccessRole'}
    tag: {type: string, nullable: true, description: An operator acts only on machines with this tag.}
    created: {type: string, format: date-time}
    expires: {type: string, format: date-time, nullable: true, description: Of a token.}
    expired: {type: boolean}
    totp: {type: boolean, description: The user has set up TOTP.}
    locked: {type: boolean, description: The user has given too many wrong codes. Only in the list.}
    token: {type: string, description: Only when the token is created.}
    dry_run: {type: boolean}
Session:
  type: object
  required: [user, role, tag, node, read_only, why, has_password]
  properties:
    user: {type: string}
    role: {$ref: '#/components/schemas/AccessRole'}
    tag: {type: string, nullable: true}
    node: {type: string}
    read_only: {type: boolean, description: 'The caller is only a viewer, for the reason in `why`.'}
    why: {type: string, nullable: true}
    has_password: {type: boolean}
    totp: {type: string, nullable: true, description: '`on`, `off`, or `required` if the user must set it up. Null unless the caller is a user.'}
TotpSecret:
  type: object
  required: [secret, uri]
  properties:
    secret: {type: string, description: In base32.}
    uri: {type: string, description: The text for a QR code.}
Logout:
  type: object
  properties:
    everywhere: {type: boolean, description: False if other nodes may not know of the log-out yet.}
Sessions:
  type: object
  required: [sessions, dry_run]
  properties:
    sessions: {type: array, items: {type: string}}
    dry_run: {type: boolean}
    everywhere: {type: boolean, description: False if other nodes may not know of the log-out yet.}
Web:
  type: object
  required: [running, url, fingerprint]
  properties:
    running: {type: boolean}
    url: {type: string}
    fingerprint: {type: string, nullable: true, description: SHA-256 of the certificate.}
    certificate:
      type: object
      required: [state, expires]
      properties:
        state: {type: string, enum: [valid, expiring, expired, not yet valid]}
        expires: {type: string}
        reload_error: {type: string, description: Why the last reload has kept the old certificate.}
Command:
  type: object
  required: [name, noun, verb, summary, help, role, method, path, writes, operation, internal, parameters]
  properties:
    name: {type: string}
    noun: {type: string, nullable: true}
    verb: {type: string}
    summary: {type: string}
    help: {type: string, nullable: true}
    role: {$ref: '#/components/schemas/AccessRole'}
    method: {type: string}
    path: {type: string}
    writes: {type: boolean}
    operation: {type: boolean, description: It answers with an Outcome.}
    job: {type: boolean, description: A job can run it.}
    internal: {type: boolean, description: The command line has no such command.}
    parameters:
      type: array
      items:
        type: object
        required: [key, type, required, help, word, option, positional, kind, choices, default, is_node, secret]
        properties:
          key: {type: string}
          type: {type: string, enum: [text, number, flag, texts, object, objects]}
          required: {type: boolean}
          help: {type: string, nullable: true}
          word: {type: string, nullable: true, description: 'Its placeholder, such as SIZE.'}
          option: {type: string, nullable: true, description: Its name on the command line.}
          positional: {type: boolean}
          kind: {type: string, enum: [text, choice, duration, list, word, many, flag, number]}
          choices: {type: array, items: {type: string}, nullable: true}
          default: {nullable: true}
          is_node: {type: boolean}
          label: {type: string, description: A noun that no other parameter of the command has.}
          value_type: {type: string, description: 'What the value names, such as guest, node, storage or size; else plain. More types may be added.'}
          job: {type: boolean, description: 'False if a job can run the command, but not with this parameter.'}
          secret: {type: boolean}
History:
  type: object
  required: [name, node, period_ms, samples]
  properties:
    name: {type: string}
    node: {type: string}
    period_ms: {type: integer}
    samples:
      type: array
      description: The oldest comes first. There are none for times when the machine did not run on that node.
      items:
        type: object
        required: [age_ms]
        properties:
          age_ms: {type: integer}
          cpu_percent: {type: number, nullable: true, description: 100 is one processor that is fully used.}
          memory_bytes: {type: number, nullable: true}
          disk_read_bps: {type: number, nullable: true, description: 'In bytes per second, like the other rates.'}
          disk_write_bps: {type: number, nullable: true}
          network_in_bps: {type: number, nullable: true}
          network_out_bps: {type: number, nullable: true}
