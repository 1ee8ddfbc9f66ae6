import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Icon, type IconName } from "./Icon";
import type { Children } from "./parts";

/** Moves the focus among the buttons and links in `list` on the up and down keys. */
export function moveFocus(event: KeyboardEvent, list: Element | null): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!step || !list) return;
  const items = [...list.querySelectorAll<HTMLElement>("button:enabled, a, input")];
  event.preventDefault();
  items.at((items.indexOf(document.activeElement as HTMLElement) + step) % items.length)?.focus();
}

/** The list has a fixed position, because a table that scrolls would cut it off. */
function place(list: HTMLElement, button: HTMLElement): void {
  const anchor = button.getBoundingClientRect(), { offsetWidth: width, offsetHeight: height } = list;
  const below = anchor.bottom + 4;
  list.style.left = `${Math.max(8, anchor.right - width)}px`;
  list.style.top = `${below + height < innerHeight ? below : Math.max(8, anchor.top - height - 4)}px`;
}

/** Its children are buttons. Without an icon or `text`, it is a small button with three dots. */
export function Menu({ label, text, icon, children }: Children & { label: string; text?: boolean; icon?: IconName }) {
  const [open, setOpen] = useState(false);
  const button = useRef<HTMLButtonElement>(null), list = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (!list.current || !button.current) return undefined;
    const inside = (event: Event) => button.current?.parentElement?.contains(event.target as Node);
    const leave = (event: Event) => inside(event) || setOpen(false);
    const follow = () => list.current && button.current && place(list.current, button.current);
    const listeners = new AbortController(), options = { capture: true, signal: listeners.signal };
    follow();
    list.current.querySelector<HTMLElement>("button:enabled")?.focus({ preventScroll: true });
    addEventListener("pointerdown", leave, options);
    addEventListener("focusin", leave, options);
    addEventListener("scroll", follow, options);
    return () => listeners.abort();
  }, [open]);
  const close = () => {
    setOpen(false);
    button.current?.focus();
  };
  return <span class="menu" onKeyDown={(event) => event.key === "Escape" ? close() : moveFocus(event, list.current)}>
    <button ref={button} type="button" class={text ? undefined : "plain"} aria-label={label} aria-haspopup="true"
      aria-expanded={open} onClick={() => setOpen(!open)}>
      {(icon || !text) && <Icon name={icon ?? "more"} />}
      {text && <><span class="label">{label}</span><Icon name="down" /></>}
    </button>
    {open && <div ref={list} class="menu-list" onClick={close}>{children}</div>}
  </span>;
}
