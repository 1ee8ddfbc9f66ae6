// Uploads belong to the whole page, so they continue while the user looks at something else.
import { operationEnd } from "../api/operations";
import { dropSocket, openSocket, request, session, url } from "../api/request";
import type { Args, Outcome } from "../api/types";
import { preference, sleep, Store } from "../shared/store";

const PIECE_BYTES = 256 << 10;
const BUFFER_BYTES = 16 << 20; // A hidden tab wakes only once a second, so this is also its rate.
const RETRY_MS = 1000;

export interface Upload { stamp: string; operation: number; size: number; sent: number; live: boolean }
export interface Destination { volume: string; node?: string; sha256?: string }

export const uploads = new Store<Upload[]>([]);

/** The numbers of this tab's uploads. One that is open but not in `uploads` was interrupted by a reload or log-out. */
export const begun = preference("uploads", "", "tab");
export const HOW_TO_RESUME = "Choose the same file again within 10 minutes to resume.";

addEventListener("beforeunload", (event) => {
  if (uploads.value.some(({ sent, size }) => sent < size)) event.preventDefault();
});

/** The same file and destination give the same stamp, so choosing the file again resumes. */
export async function uploadArgs(file: File, destination: Destination): Promise<Args & { stamp: string }> {
  const identity = JSON.stringify([file.name, file.size, file.lastModified, destination.volume, destination.node]);
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(identity));
  const stamp = [...new Uint8Array(digest, 0, 8)].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  return { ...destination, size: `${file.size}B`, stamp };
}

function report(stamp: string, change: Partial<Upload>): void {
  uploads.set(uploads.value.map((upload) => upload.stamp === stamp ? { ...upload, ...change } : upload));
}

/** Feeds one connection until it closes or the operation has ended. Fails only if the file cannot be read. */
async function feed(file: File, stamp: string, ended: AbortSignal): Promise<void> {
  let socket!: WebSocket;
  let position = await new Promise<number | undefined>((resolve) => {
    ended.onabort = () => resolve(undefined); // The server answers only when the operation wants bytes.
    socket = openSocket<{ offset?: number }>(url`/v1/uploads/${stamp}`,
      { ready: ({ offset }) => resolve(offset), refused: () => resolve(undefined) });
  });
  try {
    while (position !== undefined && socket.readyState === WebSocket.OPEN && !ended.aborted) {
      report(stamp, { sent: Math.max(0, position - socket.bufferedAmount), live: true });
      if (position >= file.size || socket.bufferedAmount > BUFFER_BYTES / 2) {
        await sleep(50);
        continue;
      }
      const block: ArrayBuffer = await file.slice(position, position + BUFFER_BYTES / 2).arrayBuffer();
      for (let at = 0; at < block.byteLength && socket.readyState === WebSocket.OPEN; at += PIECE_BYTES) {
        socket.send(new Uint8Array(block, at, Math.min(PIECE_BYTES, block.byteLength - at)));
      }
      position += block.byteLength;
    }
  } finally {
    dropSocket(socket);
    report(stamp, { live: false });
  }
}

async function transfer(file: File, upload: Upload): Promise<{ state: string; text: string }> {
  const ending = new AbortController();
  const end = operationEnd(upload.operation).finally(() => ending.abort());
  uploads.set([...uploads.value, upload]);
  try {
    while (!ending.signal.aborted) {
      await feed(file, upload.stamp, ending.signal);
      await Promise.race([end, sleep(RETRY_MS)]);
    }
    return session.value ? await end : { state: "interrupted", text: `Your session has ended. ${HOW_TO_RESUME}` };
  } catch {
    return { state: "failed", text: `${file.name} cannot be read. ${HOW_TO_RESUME}` };
  } finally {
    uploads.set(uploads.value.filter(({ stamp }) => stamp !== upload.stamp));
  }
}

/** Resolves when the daemon has accepted the upload. `done` gets its result. */
export async function startUpload(file: File, destination: Destination,
  done: (end: { state: string; text: string }) => void): Promise<void> {
  const args = await uploadArgs(file, destination), { stamp } = args;
  const { operation } = await request<Outcome>("POST", "/v1/volumes/upload", args);
  if (uploads.value.some((upload) => upload.stamp === stamp)) return;
  begun.set([...begun.value.split(" ").slice(-20), operation].join(" "));
  const upload = { stamp, operation, size: file.size, sent: 0, live: false };
  void transfer(file, upload).then(done);
}
