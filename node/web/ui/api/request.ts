import { Store } from "../shared/store";
import type { Args, Refusal, Session } from "./types";

const IN_FLIGHT_MAX = 16; // Half of an account's share.
const READ_TIMEOUT_MS = 20_000; // Twice the time that the daemon waits for a master.
const SESSION_ENDS = "It has expired or was logged out, or your account was changed or removed.";

/** Undefined until the server has said whether there is a session. */
export const session = new Store<Session | null | undefined>(undefined);

/** Why the log-in form is shown, if there is more to say than that there is no session. */
export const loginFailure = new Store<Refusal | undefined>(undefined);

export class ApiError extends Error {
  constructor(public refusal: Refusal) {
    super(refusal.what);
  }
}

export function refusalOf(error: unknown): Refusal {
  return error instanceof ApiError ? error.refusal : { code: "failed", what: "the page failed", why: String(error) };
}

/** The address of a path of the API. A reverse proxy can serve the page below any prefix. */
export function addressOf(path: string): string {
  return location.pathname.replace(/\/[^/]*$/, "") + path;
}

let inFlight = 0;
const waiting: (() => void)[] = [];

async function withSlot<T>(work: () => Promise<T>): Promise<T> {
  if (inFlight < IN_FLIGHT_MAX) inFlight++;
  else await new Promise<void>((resolve) => waiting.push(resolve));
  try {
    return await work();
  } finally {
    const next = waiting.shift();
    if (next) next();
    else inFlight--;
  }
}

function noAnswer(mayHaveActed: boolean): ApiError {
  return new ApiError({
    code: "no_answer",
    what: "this node does not answer",
    why: mayHaveActed ? "the request may have been carried out, so check before you repeat it" : "",
  });
}

async function exchange(method: string, path: string, body?: Args): Promise<unknown> {
  const reads = method === "GET";
  try {
    const response = await fetch(addressOf(path), {
      method,
      cache: "no-store",
      headers: reads ? {} : { "X-Essaim-Page": "1", "Content-Type": "application/json" },
      body: reads ? undefined : JSON.stringify(body ?? {}),
      signal: reads ? AbortSignal.timeout(READ_TIMEOUT_MS) : undefined,
    });
    const answer = await response.json() as { error: Refusal };
    if (response.ok) return answer;
    // A wrong password is also a 401, and does not end the session.
    if (response.status === 401 && session.value && (reads || !path.startsWith("/v1/session"))) {
      loginFailure.set({ code: "unauthenticated", what: "your session has ended", why: SESSION_ENDS });
      session.set(null);
    }
    throw new ApiError(answer.error);
  } catch (error) {
    throw error instanceof ApiError ? error : noAnswer(!reads && !body?.dry_run);
  }
}

export function request<T>(method: string, path: string, body?: Args): Promise<T> {
  return withSlot(() => exchange(method, path, body)) as Promise<T>;
}

/** A template tag that percent-encodes the values. */
export function url(texts: TemplateStringsArray, ...values: (string | number)[]): string {
  return String.raw(texts, ...values.map(encodeURIComponent));
}

interface SocketHandlers<T> {
  /** Called synchronously with the first message. It may replace the socket's handlers. */
  ready(result: T): void;
  refused(refusal: Refusal): void;
}

/** Opens one of the server's WebSockets, whose first message is a result or an error. */
export function openSocket<T>(path: string, handlers: SocketHandlers<T>): WebSocket {
  const socket = new WebSocket(location.origin.replace(/^http/, "ws") + addressOf(path));
  socket.binaryType = "arraybuffer";
  socket.onclose = () => handlers.refused(noAnswer(false).refusal);
  socket.onmessage = (message: MessageEvent<string>) => {
    const first = JSON.parse(message.data) as { result: T; error?: Refusal };
    socket.onmessage = socket.onclose = null;
    if (!first.error) return handlers.ready(first.result);
    socket.close();
    handlers.refused(first.error);
  };
  return socket;
}

/** Closes a socket without calling its handlers. */
export function dropSocket(socket: WebSocket | undefined): void {
  if (!socket) return;
  socket.onmessage = socket.onclose = null;
  socket.close();
}
