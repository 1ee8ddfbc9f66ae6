// Each host keeps the samples of the time when the guest ran there.
import { useEffect, useState } from "preact/hooks";
import { useAudit, useHosts } from "../api/cluster";
import { request, url } from "../api/request";
import { type Loaded, useResource } from "../api/resources";
import type { History, Machine, Sample } from "../api/types";

const OTHER_HOSTS_MAX = 8;

/** The hosts that the audit log names with the machine come first. */
function useOtherHosts({ name, node }: Machine): string[] {
  const hosts = useHosts().filter(({ state }) => state === "reachable").map((host) => host.name);
  const entries = useAudit(1000).data, prefix = `${name} on `;
  if (!entries) return [];
  const named = entries.filter(({ subject }) => subject.startsWith(prefix))
    .map(({ subject }) => subject.slice(prefix.length)).reverse();
  return [...new Set([...named, ...hosts])].filter((host) => host !== node && hosts.includes(host))
    .slice(0, OTHER_HOSTS_MAX).sort();
}

/** Former hosts are asked once. One that does not answer leaves a gap in the graphs. */
export function useHistory(machine: Machine): Loaded<History> {
  const { name, node } = machine, others = useOtherHosts(machine).join(" ");
  const loaded = useResource<History>(url`/v1/vms/${name}/history`, { on: /^vm-/, everyMs: 15_000 });
  const [earlier, setEarlier] = useState<{ samples: Sample[]; fetched: number }>({ samples: [], fetched: 0 });
  useEffect(() => {
    let wanted = true;
    const ask = (host: string) =>
      request<History>("GET", url`/v1/vms/${name}/history?host=${host}`).then(({ samples }) => samples, () => []);
    void Promise.all(others.split(" ").filter(Boolean).map(ask))
      .then((lists) => wanted && setEarlier({ samples: lists.flat(), fetched: Date.now() }));
    return () => wanted = false;
  }, [name, node, others]);
  const { data, fetched = 0 } = loaded;
  const aged = earlier.samples.map((sample) => ({ ...sample, age_ms: sample.age_ms + fetched - earlier.fetched }));
  const samples = [...aged, ...data?.samples ?? []].sort((a, b) => b.age_ms - a.age_ms);
  return { ...loaded, data: data && { ...data, samples } };
}
