const SIZE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const TIME_UNITS: [string, number][] = [["d", 86_400_000], ["h", 3_600_000], ["m", 60_000], ["s", 1000], ["ms", 1]];

export const NONE = "–";
const collator = new Intl.Collator("en", { numeric: true });
export const compareText = (a: string, b: string) => collator.compare(a, b);

export function size(bytes: number): string {
  const unit = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), SIZE_UNITS.length - 1);
  const value = bytes / 1024 ** unit;
  return `${Number(value.toFixed(value < 100 && unit > 0 ? 1 : 0))} ${SIZE_UNITS[unit]}`;
}

/** An exact size as the command line takes it, such as 2G. */
export function sizeWord(bytes: number): string {
  let unit = 0;
  while (unit < 4 && bytes > 0 && bytes % 1024 ** (unit + 1) === 0) unit++;
  return `${bytes / 1024 ** unit}${"BKMGT"[unit]}`;
}

/** An exact duration as the command line takes it, such as 1h30m. */
export function durationWord(ms: number): string {
  let word = "";
  for (const [unit, length] of TIME_UNITS) {
    if (ms >= length) word += `${Math.floor(ms / length)}${unit}`;
    ms %= length;
  }
  return word || "0s";
}

export function parseDuration(word: string): number | null {
  if (!/^(0|(\d+(ms|[smhd]))+)$/.test(word)) return null;
  const lengths = new Map(TIME_UNITS);
  return [...word.matchAll(/(\d+)(ms|[smhd])/g)]
    .reduce((sum, [, count, unit]) => sum + Number(count) * (lengths.get(unit ?? "") ?? 0), 0);
}

/** A rounded duration for people. */
export function duration(ms: number): string {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)} s`;
  if (ms < 3_600_000) return `${Math.floor(ms / 60_000)} min`;
  return ms < 172_800_000 ? `${Math.floor(ms / 3_600_000)} h` : `${Math.floor(ms / 86_400_000)} days`;
}

/** A time in the browser's zone. Today's date is left out. */
export function time(when: string | number | null | undefined): string {
  if (!when) return NONE;
  const date = new Date(when), two = (part: number) => String(part).padStart(2, "0");
  const clock = [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(":");
  if (date.toDateString() === new Date().toDateString()) return clock;
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${clock.slice(0, 5)}`;
}

export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

export function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function commaList(text: string): string[] {
  return text.split(/[,\s]+/).filter(Boolean);
}

/** Whether the text contains every word of the query. */
export function matches(text: string, query: string): boolean {
  const lower = text.toLowerCase();
  return query.toLowerCase().split(" ").every((word) => lower.includes(word));
}

export function groupBy<T>(items: T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return groups;
}
