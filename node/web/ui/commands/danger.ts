// Which requests need a name typed.
import type { Args, Command } from "../api/types";
import { hasParameter } from "./run";

/** Commands that are dangerous only with this flag. */
const WITH_FLAG: Record<string, string> = {
  "vm start": "without_master", "lock release": "force", "drbd undo": "discard", "drbd verify": "repair",
  "op cancel": "abandon", "kv delete": "prefix", "vm import": "in_place",
};
const ALWAYS = ["leave", "node reset", "node rekey", "drbd replace", "vm confirm", "volume confirm"];
/** Matching by verb also covers the commands of later releases. */
const VERBS = /^(delete|remove|remove-snapshot|destroy|undefine|forget|rollback|revert|prune)$/;

/** The name that the user must type, or null. A command without arguments is about `node`. */
export function nameToType(command: Command, args: Args, node: string): string | null {
  if (command.name === "backup restore" && (args.as || args.disk)) return null; // It replaces nothing.
  const flag = WITH_FLAG[command.name];
  const dangerous = flag ? Boolean(args[flag])
    : ALWAYS.includes(command.name) || VERBS.test(command.verb) || hasParameter(command, "confirm");
  if (!dangerous) return null;
  const subject = command.parameters.find((parameter) => parameter.positional);
  const name = subject && args[subject.key];
  return typeof name === "string" || typeof name === "number" ? String(name) : node;
}
