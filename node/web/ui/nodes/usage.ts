// What the members have measured. The usage in the list of members is rounded to large steps.
import { url } from "../api/request";
import { useResource } from "../api/resources";

export type HostSample = { age_ms: number } & Record<
  "cpu_percent" | "load" | "memory_bytes" | "memory_percent" | "network_in_bps" | "network_out_bps", number | null>;
interface HostUsage { period_ms: number; nodes: { node: string; unknown?: string; samples?: HostSample[] }[] }

/** The last hour of one member, or the latest sample of each. */
export function useHostUsage(name?: string) {
  return useResource<HostUsage>(name ? url`/v1/usage?name=${name}` : "/v1/usage", { everyMs: 15_000 });
}
