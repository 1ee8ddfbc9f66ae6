import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Icon } from "./Icon";
import type { Children } from "./parts";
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

/** A modal form. The browser keeps the focus inside, and closes it on Escape. */
export function Dialog({ title, wide, footer, onSubmit, children }: Children & {
  title: string; wide?: boolean; footer?: ComponentChildren; onSubmit?: () => void;
}) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current, before = document.activeElement;
    dialog?.showModal();
    (dialog?.querySelector<HTMLElement>(".dialog-body :is(input, select, textarea)") ??
      dialog?.querySelector<HTMLElement>("footer [type=submit]"))?.focus();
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
  return <dialog ref={element} class={wide ? "large" : undefined} aria-label={title} onClose={closed}>
    <form onSubmit={submit}>
      <header>
        <h2>{title}</h2>
        <button type="button" class="plain" aria-label="Close" onClick={closeDialog}><Icon name="close" /></button>
      </header>
      <div class="dialog-body">{children}</div>
      {footer && <footer>{footer}</footer>}
    </form>
  </dialog>;
}

export function CancelButton({ label = "Cancel" }: { label?: string }) {
  return <button type="button" onClick={closeDialog}>{label}</button>;
}
