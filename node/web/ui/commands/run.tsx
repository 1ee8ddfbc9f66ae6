// Finding a command, deciding whether the user may run it, and running it.
import { useCommands } from "../api/cluster";
import { operationEnd } from "../api/operations";
import { request, session } from "../api/request";
import { refreshResources } from "../api/resources";
import type { Args, Command, Machine, Outcome, Role, Session } from "../api/types";
import { Copyable } from "../shared/Copyable";
import { commaList } from "../shared/format";
import { ResultText } from "../shared/Problem";
import { link } from "../shared/route";
import { useStore } from "../shared/store";
import { toast } from "../shared/toasts";
import { commandLine, splitRoute } from "./commandLine";

const ROLES: Role[] = ["viewer", "operator", "admin"];

/** `name` is a command such as "vm start", or a route such as "POST /v1/users". */
export function useCommand(name: string): Command | undefined {
  const all = useCommands().data?.filter((command) => name === command.name || name === routeOf(command));
  return all?.find((command) => !command.internal) ?? all?.[0];
}

export function routeOf(command: Command): string {
  return `${command.method} ${command.path}`;
}

/** The daemon makes the decision. This only explains in advance why a button is disabled. */
export function whyNot(user: Session, role: Role, writes: boolean, machines?: Machine[]): string | null {
  if (ROLES.indexOf(user.role) < ROLES.indexOf(role)) return `This needs the role ${role}.`;
  if (writes && user.read_only) return `The page is read-only: ${user.why}.`;
  const { tag } = user;
  if (tag && role === "operator" && !machines?.every((machine) => commaList(machine.tags).includes(tag))) {
    return `You may act only on machines with the tag ${tag}.`;
  }
  return null;
}

export function useWhyNot(role: Role, writes: boolean, machines?: Machine[]): string | null {
  const user = useStore(session);
  return user ? whyNot(user, role, writes, machines) : "You are not logged in.";
}

export function send<T>(command: Command, args: Args): Promise<T> {
  return request<T>(command.method, ...splitRoute(command, args));
}

export function hasParameter(command: Command, key: string): boolean {
  return command.parameters.some((parameter) => parameter.key === key);
}

/** Reports the start and the end of an operation, without holding up the user. */
async function announce(title: string, line: string, outcome: Outcome, then?: () => void): Promise<void> {
  const details = outcome.operation > 0 && <a href={link("operations", outcome.operation)}>Details</a>;
  let end = { state: outcome.result, text: outcome.text }, id;
  if (outcome.result === "started") {
    id = toast("busy", `${title}: started`, <><Copyable text={line} />{details}</>);
    end = await operationEnd(outcome.operation);
  }
  if (!session.value) return;
  const done = end.state === "done";
  toast(done ? "good" : "bad", `${title}: ${end.state === "undone" ? "failed and undone" : end.state}`,
    <><ResultText text={end.text} /><Copyable text={line} />{!done && details}</>, id);
  if (done) then?.();
}

/** Resolves when the daemon has accepted the request. `then` is called once it has succeeded. */
export async function run(command: Command, args: Args, { title, then, line = commandLine(command, args) }: {
  title: string; then?: () => void; line?: string;
}): Promise<unknown> {
  const answer = await send<Outcome>(command, args);
  if (command.method !== "GET") refreshResources();
  if (command.operation) void announce(title, line, answer, then);
  else then?.();
  return answer;
}
