// The files that the hosts find in all storages, for the choice of a CD, an image or a template.
import { useEffect, useState } from "preact/hooks";
import { useStorages } from "../api/cluster";
import { refusalOf, request, url } from "../api/request";
import type { Loaded } from "../api/resources";
import type { Volume } from "../api/types";
import { commaList } from "../shared/format";
import type { StorageFiles } from "../storage/files";

type Files = Loaded<Pick<Volume, "storage" | "name" | "node">[]>;

const AGAIN_MS = 15_000; // A file that is copied in by hand causes no event.
const underway = new Map<string, Promise<Files>>(); // The fields of one form share a request.

async function filesOf(storage: string): Promise<Files> {
  try {
    const { shared, nodes } = await request<StorageFiles>("GET", url`/v1/storages/${storage}/files`);
    const gap = nodes.find(({ complete }) => !complete);
    return {
      data: nodes.flatMap(({ node, files = [] }) =>
        files.map(({ name }) => ({ storage, name, node: shared ? "" : node }))),
      error: gap && { code: "failed", what: `${gap.node} has not listed all files of ${storage}`,
        why: gap.unknown ? `${storage} on ${gap.node}: ${gap.unknown}` : "" },
    };
  } catch (error) {
    return { error: refusalOf(error) };
  } finally {
    underway.delete(storage);
  }
}

/** A slow storage does not hold up the others. A shared file has no node. */
export function useAllFiles(): Files & { waiting: boolean } {
  const storages = useStorages(), [found, setFound] = useState<Record<string, Files>>({});
  const names = storages.data?.declared.filter((one) => one.capabilities?.includes("files")).map(({ name }) => name)
    .join();
  useEffect(() => {
    const read = () => commaList(names ?? "").forEach((name) => {
      const answer = underway.get(name) ?? filesOf(name);
      underway.set(name, answer);
      void answer.then((files) => setFound((others) => ({ ...others, [name]: files })));
    });
    const timer = setInterval(() => document.hidden || read(), AGAIN_MS);
    read();
    return () => clearInterval(timer);
  }, [names]);
  const all = Object.values(found);
  return {
    data: all.flatMap(({ data = [] }) => data), error: [storages, ...all].find(({ error }) => error)?.error,
    waiting: names === undefined || all.length < commaList(names).length,
  };
}
