import { useMembers, useStatus } from "../api/cluster";
import { eventsFailure } from "../api/events";
import type { Member } from "../api/types";
import { capital, time } from "../shared/format";
import { Note } from "../shared/parts";
import { useStore } from "../shared/store";
import { logOut, setUpTotp } from "../users/sessionActions";
import type { TotpSession } from "../users/totp";

const LINKS_MAX = 5;
const IN_LINE = { minHeight: 0, paddingBlock: 0 };

/** The same page on another node, which is assumed to use the same port. */
function pageOn(member: Member): string {
  return `https://${member.address.replace(/:\d+$/, "")}:${location.port || 443}/${location.hash}`;
}

const sentence = (text: string) => capital(text).replace(/\.?$/, ". ");

function OtherNodes() {
  const others = (useMembers().data ?? []).filter((member) => !member.self && member.state === "reachable");
  if (others.length === 0 || location.pathname !== "/") return null; // A prefix means that a proxy chooses the node.
  return <> Try {others.slice(0, LINKS_MAX).map((member, i) =>
    <span key={member.id}>{i > 0 && ", "}<a href={pageOn(member)}>{member.name}</a></span>)},
    if they serve the page at their cluster addresses.</>;
}

function WayOut({ user }: { user: TotpSession }) {
  if (!useStatus().data?.master) return <OtherNodes />;
  if (user.totp === "required") return <button style={IN_LINE} onClick={setUpTotp}>Set up TOTP…</button>;
  return user.totp === "on" ? <button style={IN_LINE} onClick={logOut}>Log in again</button> : null;
}

function MissingEvents() {
  const failure = useStore(eventsFailure);
  if (!failure) return null;
  return <div class="banner"><Note tone="warn">
    <strong>This tab gets no live updates. </strong>
    {sentence(failure.why || "its WebSocket does not connect; a proxy may be blocking it")}
    Changes appear late until it has reconnected.
  </Note></div>;
}

/** Says when the whole page is stale or read-only. */
export function Banner({ user }: { user: TotpSession }) {
  const { error, fetched } = useStatus();
  if (error) {
    return <div class="banner"><Note tone="bad">
      <strong>No connection to {user.node}. </strong>
      {error.why && sentence(error.why)}
      {fetched && `The page shows the state of ${time(new Date(fetched).toISOString())}, and keeps trying.`}
      <OtherNodes />
    </Note></div>;
  }
  if (!user.read_only) return <MissingEvents />;
  return <div class="banner"><Note tone="warn">
    {sentence(user.why ?? "this node is read-only")}<WayOut user={user} />
  </Note></div>;
}
