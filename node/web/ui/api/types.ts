// The parts of the API's answers that the pages use. node/commands/results.yaml describes all fields.

export type Role = "viewer" | "operator" | "admin";
export type Args = Record<string, unknown>;

export interface Session {
  user: string; role: Role; tag: string | null; node: string; read_only: boolean; why: string | null;
  has_password: boolean;
}
export interface Reason { why: string; command: string }
export interface Refusal { code: string; what: string; why: string; hint?: string; reasons?: Reason[] }

export interface Parameter {
  key: string;
  type: "text" | "number" | "flag" | "texts" | "object" | "objects";
  kind: "text" | "choice" | "duration" | "list" | "word" | "many" | "flag" | "number";
  required: boolean; positional: boolean; is_node: boolean; secret: boolean;
  help: string | null; word: string | null; option: string | null;
  label: string; value_type: string; job?: boolean;
  choices?: string[] | null; default?: string | number | null;
}
export interface Command {
  name: string; noun: string | null; verb: string; summary: string; help: string | null; role: Role;
  method: string; path: string; writes: boolean; operation: boolean; job: boolean; internal: boolean;
  parameters: Parameter[];
}

export interface Status {
  node: string; cluster: string | null; standing: string; version: string; master: { name: string } | null;
  voters: { total: number; reachable: number; needed: number };
  cut_from?: string[]; cut_elsewhere?: { from: string; to: string }[]; relay?: string | null;
}
export interface Host {
  kernel: string; distribution: string; cpus: number; memory_mib: number; up_s: number | null; ssh_key: string | null;
}
export interface Member {
  name: string; id: string; address: string; role: "node" | "witness"; tags: Record<string, string>;
  state: string; since_ms: number; voter: boolean; master: boolean; self: boolean; mark: string;
  host: string | Host; version?: string | null; checks?: Record<string, string>;
  usage?: { unknown: boolean; load_percent?: number; memory_percent?: number; root_percent?: number };
  paths?: { local: string; remote: string; state: string; used: boolean; round_trip_ms: number | null }[];
}
export interface JoinToken { id: string; role: string; expires: string; uses_left: number; revoked: boolean }
export interface Cluster { settings: Record<string, { value: string; set: boolean; legal: string }> }

export interface Finding {
  code: string; severity: "info" | "warning" | "error"; about: string | null; where: string[];
  what: string; detail?: string; why: string; command: string; since: string;
}
export interface Findings { findings: Finding[]; silent: string[] }
export interface Clocks {
  nodes: { name: string; unknown: boolean; synchronised: boolean; service: string }[];
  offsets: { from: string; to: string; offset_ms: number }[];
  measured: { to: string; offset_us: number }[];
}
export interface Dns { servers: { node: string; server: string; verdict: string }[]; unknown: string[] }

export interface Outcome {
  operation: number; result: string; text: string; guest?: { report: string }; confirm?: string;
}
/** An operation, or an entry of the audit log. */
export interface Operation {
  operation: number | null; noun: string; verb: string; subject: string; who: string; from: string; state: string;
  asked: string | null; lasted_ms?: number | null; age_ms?: number; text: string; index?: number;
  arguments: Record<string, string | string[]>; parent?: number; children?: Operation[]; locks?: string[];
  targets?: string[]; undoing?: boolean; progress?: number; phase?: string; waits?: string;
  done_bytes?: number; total_bytes?: number; guests?: string[];
}
export interface Job {
  name: string; noun: string; verb: string; who: string; arguments: Record<string, string | string[]>;
  every_ms: number; due: string | null; runs: number; last: number; note: string; days?: string; disabled?: boolean;
  utc_offset_seconds?: number; last_state?: string;
}

export interface Usage { cpus?: number; memory?: number }
export interface Machine {
  name: string; node: string; state: string; uuid: string; managed: boolean; placed: string; age_ms: number;
  kind?: string; memory: number; cpus: number; autostart: boolean; order: number; tags: string; saved: boolean;
  ha: "no" | "restart" | "not armed"; protected?: boolean; ha_status?: string; ha_reason?: string; failover_to?: string;
  disks: { target: string; storage: string; source: string; removable: boolean }[]; bridges: string[];
  failover?: "normal" | "fast"; failover_in_effect?: "none" | "normal" | "fast"; template?: boolean;
  nodes?: string[]; apart?: string; defined?: { memory: number; cpus: number }; io_error?: boolean; edited?: boolean;
  addresses?: string[]; usage?: Usage; hardware?: Hardware;
}
export interface Hardware {
  cards: { mac: string; name?: string; type: string; source: string; model: string; vlan: number }[];
  boot: string[]; buses: Record<string, string>; cpu_model: string; localtime: boolean; description: string;
  pending: { device: string; change: "attach" | "detach" }[];
  host_devices?: { kind: "mount" | "device" | "pci" | "usb"; value: string; id: string }[];
}
export interface Machines { vms: Machine[]; nodes: { node: string; libvirt: string }[]; more: number }
export interface Sample {
  age_ms: number; cpu_percent: number | null; memory_bytes: number | null;
  disk_read_bps: number | null; disk_write_bps: number | null;
  network_in_bps: number | null; network_out_bps: number | null;
}
export interface History { period_ms: number; samples: Sample[] }

export interface StorageView { node: string; state: string; old: boolean; size: number; free: number; why: string }
export interface Storage {
  name: string; type: string; shared: boolean; path: string; source: string; vg: string; pool: string;
  capabilities?: string[]; all_nodes: boolean; nodes: string[]; seen: StorageView[];
}
export interface Storages {
  declared: Storage[]; storages: { node: string; name: string; size: number; free: number; partial: boolean }[];
}
export interface Volume {
  storage: string; name: string; node: string; size: number; path: string; origin: string; there: string;
}
export interface Volumes {
  recorded: Volume[]; more: number;
  volumes: { node: string; storage: string; name: string; kind: string; size: number; open: boolean | null }[];
}
export interface KeptDisk {
  operation: number; owner: string; node: string; path: string; size: number; expires: boolean; expires_in_ms: number;
  snapshot?: string;
}

export interface DrbdSide {
  node: string; known: boolean; role: string; suspended: boolean; connection: string;
  volumes: { volume: number; disk: string; size: number; holder: string; backing: string; replication: string }[];
}
export interface DrbdResource {
  name: string; verdict: string; sentence: string; well: boolean; out_of_sync: number; peer: string;
  done_percent: number | null; sides: DrbdSide[]; managed?: string; volume?: string; outdated?: string[];
  verified?: string | null; disconnected?: boolean; problems?: { sentence: string; why: string; command: string }[];
}
export interface SplitSide {
  node: string; role: string; changed_bytes: number; exact: boolean; running: string[];
  volumes: { name: string; changed: "no" | "possibly" | "yes"; changed_bytes: number; machines: string[] }[];
}
export interface SplitPreview {
  managed: boolean; generations: string; suggested: string | null; reason: string;
  merge: { possible: boolean; why: string }; sides: SplitSide[];
}
export interface SplitUnfinished { managed: boolean; unfinished: { operation: number; keep: string; merge: boolean } }

export interface User { name: string; role: Role; tag: string | null; created: string }
export interface ApiToken extends User { expires: string | null; expired: boolean }

export interface ClusterEvent {
  type: string;
  change?: "added" | "changed" | "removed";
  vm?: Pick<Machine, "name" | "uuid" | "node" | "state" | "managed">;
  operation?: { operation: number; noun: string };
}
