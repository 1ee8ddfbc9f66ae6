// Saves a file or folder of a backup. The browser collects all of it first, so a broken transfer saves nothing.
import { ApiError } from "../api/request";
import type { Refusal } from "../api/types";
import { size } from "../shared/format";

const DOWNLOAD_MAX = 2 ** 30; // Browsers may keep it in memory.
const SAVING_MS = 60_000;

export interface Extracted {
  path: string; type: string; size: number; skipped_count?: number; skipped?: { path: string; why: string }[];
}
type Line = Extracted | { data: string } | { error: Refusal };

const failure = (why: string) => new ApiError({ code: "failed", what: "nothing was saved", why });

export function checkSize(bytes: number): void {
  if (bytes > DOWNLOAD_MAX) throw failure(`The page downloads at most ${size(DOWNLOAD_MAX)}.`);
}

async function* linesOf(response: Response): AsyncGenerator<Line, void, void> {
  if (!response.ok || !response.body) return yield await response.json() as Line;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = "", part = await reader.read(); !part.done; part = await reader.read()) {
    const lines = (rest + part.value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines.filter(Boolean)) yield JSON.parse(line) as Line;
  }
}

function decode(base64: string): Blob {
  const text = atob(base64), bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return new Blob([bytes]);
}

function save(parts: Blob[], { path, type }: Extracted): void {
  const anchor = document.createElement("a");
  anchor.href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  anchor.download = (path.split("/").filter(Boolean).at(-1) ?? "files") + (type === "folder" ? ".tar" : "");
  anchor.click();
  setTimeout(() => URL.revokeObjectURL(anchor.href), SAVING_MS);
}

/** `query` has the parameters of `backup extract`. After a failure, the caller aborts `signal`. */
export async function download(query: string, signal: AbortSignal, progress: (bytes: number) => void) {
  const parts: Blob[] = [];
  let bytes = 0;
  try {
    for await (const line of linesOf(await fetch(`v1/backups/extract?${query}`, { signal, cache: "no-store" }))) {
      if ("error" in line) throw new ApiError(line.error);
      if ("data" in line) {
        const part = decode(line.data);
        parts.push(part);
        checkSize(bytes += part.size);
        progress(bytes);
      } else if (line.size === bytes) {
        save(parts, line);
        return line;
      }
    }
  } catch (error) {
    if (error instanceof ApiError) throw error;
  }
  throw failure("The transfer was interrupted.");
}
