import { useRef, useState } from "preact/hooks";
import { useCommands, useMachines, useMembers, useStorages } from "../api/cluster";
import { hasForm, openForm } from "../commands/CommandsPage";
import { closeDialog, Dialog } from "../shared/Dialog";
import { commaList, matches } from "../shared/format";
import { Icon, type IconName } from "../shared/Icon";
import { moveFocus } from "../shared/Menu";
import { Empty } from "../shared/parts";
import { go } from "../shared/route";
import { SECTIONS } from "./Sidebar";

const SHOWN_MAX = 12;

interface Hit { icon: IconName; name: string; detail: string; open: () => void }

function page(icon: IconName, name: string, detail: string, ...address: string[]): Hit {
  const open = () => {
    closeDialog();
    go(...address);
  };
  return { icon, name, detail, open };
}

function useHits(): Hit[] {
  const machines = useMachines().data?.vms ?? [], members = useMembers().data ?? [];
  const storages = useStorages().data?.declared ?? [], commands = useCommands().data ?? [];
  return [
    ...machines.map((vm) =>
      page("machine", vm.name, [`on ${vm.node}`, ...commaList(vm.tags)].join(", "), "machines", vm.name)),
    ...members.map(({ name, address }) => page("node", name, `node, ${address}`, "nodes", name)),
    ...storages.map(({ name, type }) => page("storage", name, `${type} storage`, "storage", name)),
    ...SECTIONS.map(([key, title, icon]) => page(icon, title, "page", key)),
    ...commands.filter(hasForm).map((command): Hit =>
      ({ icon: "terminal", name: command.name, detail: command.summary, open: () => openForm(command) })),
  ];
}

export function Search() {
  const [query, setQuery] = useState(""), list = useRef<HTMLDivElement>(null);
  const rank = ({ name }: Hit) => name.toLowerCase() === query.toLowerCase() ? 0 : matches(name, query) ? 1 : 2;
  const hits = useHits().filter((hit) => matches(`${hit.name} ${hit.detail}`, query))
    .sort((a, b) => rank(a) - rank(b)).slice(0, SHOWN_MAX);
  return <Dialog title="Search" onSubmit={() => hits[0]?.open()}>
    <div ref={list} class="search" onKeyDown={(event) => moveFocus(event, list.current)}>
      <input value={query} aria-label="Search" placeholder="A machine, tag, node, storage, page or command"
        spellcheck={false} onInput={(event) => setQuery(event.currentTarget.value)} />
      {hits.map((hit, i) => <button key={i} type="button" class="list-item" onClick={hit.open}>
        <Icon name={hit.icon} /><strong>{hit.name}</strong><span class="muted">{hit.detail}</span>
      </button>)}
      {hits.length === 0 && <Empty>Nothing matches.</Empty>}
    </div>
  </Dialog>;
}
