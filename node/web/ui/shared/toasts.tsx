import type { ComponentChildren } from "preact";
import { Icon } from "./Icon";
import { Note, type Tone } from "./parts";
import { Store, useStore } from "./store";

const SHOWN_MS = 6000;

interface Toast { id: number; tone: Tone; title: string; body: ComponentChildren }

const toasts = new Store<Toast[]>([]);
let made = 0;

function dismiss(id: number): void {
  toasts.set(toasts.value.filter((other) => other.id !== id));
}

export function dismissToasts(): void {
  toasts.set([]);
}

/** Returns an id, by which a later toast can replace this one. Failures stay until they are dismissed. */
export function toast(tone: Tone, title: string, body?: ComponentChildren, replaces?: number): number {
  const id = ++made;
  toasts.set([...toasts.value.filter((other) => other.id !== replaces), { id, tone, title, body }]);
  if (tone !== "bad") setTimeout(() => dismiss(id), SHOWN_MS);
  return id;
}

/** It stays, because an answer such as a new token cannot be fetched again. */
export function answerToast(title: string, show: () => void): void {
  const id = ++made;
  const body = <div><button onClick={() => { dismiss(id); show(); }}>Show the answer</button></div>;
  toasts.set([...toasts.value, { id, tone: "good", title, body }]);
}

export function Toasts() {
  return <div class="toasts" aria-live="polite">
    {useStore(toasts).map(({ id, tone, title, body }) => <div key={id} class="toast">
      <Note tone={tone}><strong>{title}</strong>{body}</Note>
      <button class="plain" aria-label="Dismiss" onClick={() => dismiss(id)}><Icon name="close" /></button>
    </div>)}
  </div>;
}
