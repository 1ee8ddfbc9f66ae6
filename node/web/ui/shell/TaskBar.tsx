import { useOpenOperations } from "../api/cluster";
import { hasEnded } from "../api/operations";
import { useProgress, useProgressWatches } from "../api/progress";
import {
  hasFailed, OperationState, OperationTable, operationTitle, useRecentOperations,
} from "../operations/OperationTable";
import { Icon } from "../shared/Icon";
import { Progress } from "../shared/parts";
import { preference, useStore } from "../shared/store";
import { Uploads } from "../storage/UploadDialog";

const tasks = preference("tasks", "closed");

/** The running and the latest operations, at the bottom of every page. */
export function TaskBar() {
  const open = useStore(tasks) === "open", operations = useRecentOperations(30).data ?? [];
  const running = operations.filter((operation) => !hasEnded(operation)), first = operations[0];
  const { progress, phase } = useProgress(first);
  useProgressWatches(useOpenOperations().data);
  return <aside class="task-bar" aria-label="Tasks">
    <Uploads />
    <button class="task-summary" aria-expanded={open} onClick={() => tasks.set(open ? "closed" : "open")}>
      <Icon name={open ? "down" : "right"} /><strong>Tasks</strong>
      {running.length > 0 && <><span>{running.length} running</span><Progress done={progress} /></>}
      {first && <span class="muted">
        {operationTitle(first)}: {hasFailed(first) ? <OperationState operation={first} /> : phase || first.state}
      </span>}
    </button>
    {open && <div class="task-list"><OperationTable name="tasks" rows={operations} /></div>}
  </aside>;
}
