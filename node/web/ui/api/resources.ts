// A cache of GET answers. An answer that a component shows is fetched again after the events that can change it,
// and at an interval, because not every change has an event.
import { useLayoutEffect } from "preact/hooks";
import { Store, useStore } from "../shared/store";
import { refusalOf, request } from "./request";
import type { Refusal } from "./types";

const REST_MS = 100; // The least pause between two fetches of one path, so that a burst of events costs few requests.
const SOON_MS = 2000; // after a failure, and after a change, because the hosts' reports can lag behind it
const UNUSED_MAX = 50; // Answers of other pages are kept, so that going back shows a list at once.

/** `data` together with `error` is stale: it was fetched at `fetched`, and the latest attempt failed. */
export interface Loaded<T> { data?: T; error?: Refusal; fetched?: number }
/**
 * `on` matches an event's type, followed by the noun of its operation: "operation-end vm".
 * While `moving` is true of the answer, it is fetched every second.
 */
export interface Freshness<T> { on?: RegExp; everyMs?: number; moving?: (data: T) => boolean }

class Resource<T> extends Store<Loaded<T>> {
  users = 0;
  private busy = false;
  private again = false;
  private settling = false;
  private timer = 0;
  private patches: ((data: T) => T)[] = [];

  constructor(private path: string, public freshness: Freshness<T>) {
    super({});
  }

  refresh(afterChange = false): void {
    if (this.users === 0 || !this.path) return;
    this.settling ||= afterChange;
    if (this.busy) this.again = true;
    else void this.fetch();
  }

  /** The change is also applied to an answer that is on its way, which may be older than it. */
  patch(change: (data: T) => T): void {
    if (this.busy) this.patches.push(change);
    if (this.value.data) this.set({ ...this.value, data: change(this.value.data) });
  }

  private async fetch(): Promise<void> {
    this.busy = true;
    this.again = false;
    this.patches = [];
    clearTimeout(this.timer);
    try {
      const data = await request<T>("GET", this.path);
      this.set({ data: this.patches.reduce<T>((patched, change) => change(patched), data), fetched: Date.now() });
    } catch (error) {
      this.set({ ...this.value, error: refusalOf(error) });
    }
    const { data, error } = this.value, { everyMs = 10_000, moving } = this.freshness;
    const pause = data && !error && moving?.(data) ? 1000 : error || this.settling ? SOON_MS : everyMs;
    this.settling &&= this.again;
    this.timer = setTimeout(() => document.hidden || this.refresh(), pause);
    setTimeout(() => {
      this.busy = false;
      if (this.again) this.refresh();
    }, REST_MS);
  }
}

const cache = new Map<string, Resource<unknown>>();

function resourceAt(path: string, freshness: Freshness<unknown>): Resource<unknown> {
  let resource = cache.get(path);
  if (!resource) {
    const unused = [...cache].filter(([, other]) => other.users === 0);
    if (unused.length > UNUSED_MAX) cache.delete(unused[0]?.[0] ?? "");
    cache.set(path, resource = new Resource(path, freshness));
  }
  return resource;
}

/** With an empty path, nothing is fetched. */
export function useResource<T>(path: string, freshness: Freshness<T> = {}): Loaded<T> {
  const resource = resourceAt(path, freshness as Freshness<unknown>);
  useLayoutEffect(() => {
    if (resource.users++ === 0) resource.refresh();
    return () => resource.users--;
  }, [resource]);
  return useStore(resource) as Loaded<T>;
}

export function patchResource<T>(path: string, change: (data: T) => T): void {
  (cache.get(path) as Resource<T> | undefined)?.patch(change);
}

/** Without an event's type, everything that is shown is fetched again. */
export function refreshResources(eventType?: string): void {
  for (const resource of cache.values()) {
    if (!eventType || resource.freshness.on?.test(eventType)) resource.refresh(true);
  }
}

export function forgetResources(): void {
  cache.clear();
}

document.addEventListener("visibilitychange", () => document.hidden || refreshResources());
