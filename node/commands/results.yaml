# The schemas that the rows of the table name. `essaim help --openapi` includes them in its output.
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
          enum: [failed, invalid_request, no_master, outcome_unknown, too_large, route_not_found,
                 method_not_allowed, permission_denied, daemon_unavailable, not_member, upgrade_required,
                 limit_reached, ledger_full, node_not_found, key_not_found, version_mismatch, history_lost,
                 too_slow, lock_held, lock_lost, check_failed]
        what: {type: string}
        why: {type: string}
        hint: {type: string}
Check:
  type: object
  required: [node, name, state]
  properties:
    node: {type: string}
    name: {type: string}
    state: {type: string, enum: [passing, failing, unknown]}
    reason: {type: string, description: Why the last attempt failed; only for this node's own checks.}
Operation:
  type: object
  additionalProperties: false
  required: [op, key]
  properties:
    op: {type: string, enum: [check, put, delete]}
    key: {type: string}
    if_version: {type: integer, minimum: 0}
    value: {type: string}
    value_base64: {type: string}
    ttl_ms: {type: integer, minimum: 1000, maximum: 31536000000}
Values:
  type: object
  required: [position, keys]
  properties:
    position: {type: integer}
    keys: {type: array, items: {$ref: '#/components/schemas/Value'}}
Purged:
  type: object
  required: [prefix, deleted]
  properties: {prefix: {type: string}, deleted: {type: integer}}
Progress:
  type: object
  required: [position, has_master]
  properties: {position: {type: integer}, has_master: {type: boolean}}
Status:
  type: object
  required: [node, cluster, standing, master, self_master, members, voters, position, version]
  properties:
    node: {type: string}
    cluster: {type: string, nullable: true}
    standing: {type: string, example: member}
    master: {type: object, nullable: true, properties: {name: {type: string}, epoch: {type: integer}}}
    self_master: {type: boolean}
    members: {$ref: '#/components/schemas/Count'}
    voters: {$ref: '#/components/schemas/Count'}
    position: {type: integer, description: How far this node has applied the ledger.}
    version: {type: string}
    join_problem: {type: string, description: Why the last unattended join failed.}
Count:
  type: object
  required: [total, reachable]
  properties: {total: {type: integer}, reachable: {type: integer}}
Master:
  type: object
  required: [name, epoch]
  properties: {name: {type: string}, epoch: {type: integer}, lease_remaining_ms: {type: integer}}
State: {type: string, enum: [unknown, reachable, suspect, unreachable, left, removed]}
Tags: {type: object, additionalProperties: {type: string}}
Identity:
  type: object
  required: [name, id, address, role, tags]
  properties:
    name: {type: string}
    id: {type: string}
    address: {type: string, example: '192.0.2.1:7800'}
    role: {type: string, enum: [node, witness]}
    tags: {$ref: '#/components/schemas/Tags'}
Member:
  allOf:
    - {$ref: '#/components/schemas/Identity'}
    - type: object
      required: [state, since_ms, voter, master, self, incarnation]
      properties:
        state: {$ref: '#/components/schemas/State'}
        since_ms: {type: integer, description: Time in this state.}
        voter: {type: boolean}
        master: {type: boolean}
        self: {type: boolean}
        incarnation: {type: integer}
        checks: {type: object, additionalProperties: {type: string}, description: States by name; only in the list.}
Tagged:
  type: object
  required: [node, tags]
  properties: {node: {type: string}, tags: {$ref: '#/components/schemas/Tags'}}
Event:
  type: object
  required: [type, sequence, time, node]
  properties:
    type:
      type: string
      enum: [start, member-join, member-leave, member-fail, member-return, member-update, master-change,
             check-change, finding-open, finding-close, user, missed]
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
      properties:
        code: {type: string}
        severity: {type: string, enum: [info, warning, error]}
        about: {type: string, nullable: true}
        what: {type: string}
        command: {type: string}
    name: {type: string}
    payload: {type: string}
    from: {type: string}
    index: {type: integer, description: Identifies a user event on all nodes.}
    count: {type: integer, nullable: true}
Sent:
  type: object
  required: [name]
  properties: {name: {type: string}}
KeyInfo:
  type: object
  required: [key, version, size]
  properties:
    key: {type: string}
    version: {type: integer}
    size: {type: integer}
    expires: {type: string, format: date-time}
Value:
  type: object
  required: [key, version]
  oneOf: [{required: [value]}, {required: [value_base64]}]
  properties:
    key: {type: string}
    version: {type: integer}
    expires: {type: string, format: date-time, description: Only in a list.}
    value: {type: string}
    value_base64: {type: string, description: For a value that is not UTF-8 text.}
Written:
  type: object
  required: [key, version]
  properties: {key: {type: string}, version: {type: integer}}
Deleted:
  type: object
  required: [key]
  properties: {key: {type: string}}
Change:
  type: object
  required: [key, version, position]
  oneOf: [{required: [value]}, {required: [value_base64]}]
  properties:
    key: {type: string}
    version: {type: integer}
    position: {type: integer}
    more: {type: boolean, description: More changes of the same transaction follow.}
    value: {type: string, nullable: true, description: Null if the key was deleted or has expired.}
    value_base64: {type: string}
Contender:
  type: object
  required: [node, who, ttl_ms, since]
  properties:
    node: {type: string}
    who: {type: string}
    ttl_ms: {type: integer}
    since: {type: string, format: date-time}
    kept: {type: boolean, description: Held by `lock acquire`. A ttl_ms of 0 then means no expiry.}
Lock:
  type: object
  required: [name, fence, holder, waiters]
  properties:
    name: {type: string}
    fence: {type: integer}
    holders: {type: integer, description: How many may hold it at once. Each has a row of its own.}
    holder: {$ref: '#/components/schemas/Contender'}
    waiters: {type: array, items: {$ref: '#/components/schemas/Contender'}}
Grant:
  type: object
  required: [name, ticket, fence, ttl_ms, valid_ms]
  properties:
    name: {type: string}
    ticket: {type: string}
    fence: {type: integer}
    ttl_ms: {type: integer}
    valid_ms: {type: integer, description: The lock lasts this long from before the request was sent.}
Renewed:
  type: object
  required: [fence]
  properties: {fence: {type: integer}}
