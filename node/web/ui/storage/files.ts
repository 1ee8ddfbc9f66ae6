// The files that the hosts find in a storage of type dir or nfs.
import { url } from "../api/request";
import { type Loaded, useResource } from "../api/resources";

const LISTED_MS = 15_000; // A file that is copied in by hand causes no event.

export interface StoredFile { name: string; size: number; allocated: number; modified_ms: number }
export interface StorageFiles {
  storage: string; path: string; shared: boolean;
  nodes: { node: string; unknown?: string; complete?: boolean; files?: StoredFile[] }[];
}

export function useStorageFiles(storage: string): Loaded<StorageFiles> {
  return useResource(url`/v1/storages/${storage}/files`,
    { on: /^(member-|operation-end (volume|storage))/, everyMs: LISTED_MS });
}
