import { useLayoutEffect, useReducer } from "preact/hooks";

/** A value that components and other code can watch. */
export class Store<T> {
  private listeners = new Set<() => void>();

  constructor(public value: T) {}

  set(value: T): void {
    if (value === this.value) return;
    this.value = value;
    for (const listener of [...this.listeners]) listener();
  }

  watch(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }
}

export function useStore<T>(store: Store<T>): T {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  useLayoutEffect(() => store.watch(() => redraw(null)), [store]);
  return store.value;
}

/** A choice that the browser keeps. If it refuses storage, the choice lasts until the page closes. */
export function preference(name: string, initial: string, scope: "browser" | "tab" = "browser"): Store<string> {
  const store = new Store(initial);
  try {
    const storage = scope === "tab" ? sessionStorage : localStorage;
    store.set(storage.getItem(name) ?? initial);
    store.watch(() => storage.setItem(name, store.value));
  } catch (error) {
    console.warn(error);
  }
  return store;
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
