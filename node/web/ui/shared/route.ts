import { Store } from "./store";

function parse(): string[] {
  try {
    return location.hash.replace(/^#\/?/, "").split("/").filter(Boolean).map(decodeURIComponent);
  } catch {
    return [location.hash]; // A malformed address leads to "no such page".
  }
}

/** The parts of the address after "#/". */
export const route = new Store(parse());
addEventListener("hashchange", () => route.set(parse()));

export function link(...parts: (string | number)[]): string {
  return "#/" + parts.map(encodeURIComponent).join("/");
}

export function go(...parts: (string | number)[]): void {
  location.hash = link(...parts);
}
