// What a form still needs although no single parameter is required. Until then, a dry run could only be refused.
import { useResource } from "../api/resources";
import type { Args, Command } from "../api/types";

export interface Repository { name: string; location: string; damaged?: boolean }

export const BACKUP_EVENTS = /^operation-end (backup|repository)/;
export const NEED_A_REPOSITORY = ["backup run", "backup check", "backup remove", "backup adopt"];
const ONE_OF: Record<string, [keys: string[], advice: string]> = {
  "vm adopt": [["name"], "Choose a guest."],
  "vm attach": [["disk", "volume", "bridge", "network", "mount", "device", "pci", "usb"], "Choose what to add."],
  "vm migrate": [["to", "storage"], "Choose a target."],
  "volume copy": [["new", "to", "storage"], "Choose a target or a new name."],
  "volume migrate": [["to", "storage"], "Choose a target."],
  "network add": [["vlan"], "Enter the VLAN."],
  "backup run": [["name", "tag", "all"], "Choose the guests."],
};

export const useRepositories = (wanted = true) =>
  useResource<{ repositories: Repository[] }>(wanted ? "/v1/repositories" : "", { on: BACKUP_EVENTS });

export function useMissing(command: Command | undefined, args: Args): string | undefined {
  const name = command?.name ?? "", [keys, advice] = ONE_OF[name] ?? [];
  const repositories = useRepositories(NEED_A_REPOSITORY.includes(name)).data?.repositories ?? [];
  if (keys?.every((key) => !args[key])) return advice;
  return repositories.length > 1 && !args.repository ? "Choose a repository." : undefined;
}
