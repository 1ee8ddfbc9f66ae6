import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Icon } from "./Icon";
import { type Children, Note } from "./parts";
import { go, route } from "./route";
import { Store, useStore } from "./store";

const current = new Store<VNode | null>(null);
let opened = 0;

export function openDialog(dialog: VNode): void {
  opened++;
  current.set(dialog);
}

export function closeDialog(): void {
  current.set(null);
}

route.watch(closeDialog);

/** For leaving a page when an operation ends. That must not close a dialog which the user has opened since. */
export function goUnlessBusy(...parts: string[]): void {
  if (!current.value) go(...parts);
}

export function DialogHost() {
  return <div key={opened}>{useStore(current)}</div>;
}

/** Does nothing if the user is already in a field. */
export function focusFirstField(): void {
  if (document.activeElement?.closest(".dialog-body")) return;
  (document.querySelector<HTMLElement>(".dialog-body :is(input, select, textarea)") ??
    document.querySelector<HTMLElement>("dialog footer [type=submit]"))?.focus();
}

/** A modal form. Escape closes it, unless that would lose input, or an answer that it is to `keep`. */
export function Dialog({ title, wide, keep, footer, onSubmit, children }: Children & {
  title: string; wide?: boolean; keep?: boolean; footer?: ComponentChildren; onSubmit?: () => void;
}) {
  const element = useRef<HTMLDialogElement>(null), edited = useRef(false), [held, setHeld] = useState(false);
  const edit = () => edited.current = footer !== undefined;
  const hold = (event: Event) => {
    if (!keep && !edited.current) return;
    event.preventDefault();
    setHeld(true);
  };
  // Browsers let a page prevent only the first of several cancel events, so the key itself is caught too.
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent) => event.key === "Escape" && hold(event);
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  });
  useLayoutEffect(() => {
    const dialog = element.current, before = document.activeElement;
    dialog?.showModal();
    focusFirstField();
    return () => {
      dialog?.close();
      if (before instanceof HTMLElement) before.focus();
    };
  }, []);
  const submit = (event: Event) => {
    event.preventDefault();
    onSubmit?.();
  };
  const closed = (event: Event) => (event.target as Element).isConnected && closeDialog();
  return <dialog ref={element} class={wide ? "large" : undefined} aria-label={title} onClose={closed}
    onCancel={(event) => event.target === element.current && hold(event)}>
    <form onSubmit={submit} onInput={edit} onChange={edit}>
      <header>
        <h2>{title}</h2>
        <button type="button" class="plain" aria-label="Close" onClick={closeDialog}><Icon name="close" /></button>
      </header>
      <div class="dialog-body">{children}</div>
      {footer && <footer>
        {held && <Note tone="idle">Closing discards what is shown here. Use a button to close the dialog.</Note>}
        {footer}
      </footer>}
    </form>
  </dialog>;
}

export function CancelButton({ label = "Cancel" }: { label?: string }) {
  return <button type="button" onClick={closeDialog}>{label}</button>;
}
