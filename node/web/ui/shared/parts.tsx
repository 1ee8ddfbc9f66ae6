// Small building blocks of every page.
import type { ComponentChildren } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { session } from "../api/request";
import { NONE } from "./format";
import { Icon, type IconName } from "./Icon";
import { link } from "./route";

export type Tone = "good" | "warn" | "bad" | "busy" | "idle";
export interface Children { children?: ComponentChildren }

export function Page({ title, beside, actions, children }: Children & {
  title: string; beside?: ComponentChildren; actions?: ComponentChildren;
}) {
  useLayoutEffect(() => {
    document.title = `${title} · ${session.value?.node} · essaim`;
  }, [title]);
  return <>
    <div class="page-head"><h1>{title}</h1>{beside}<div class="actions">{actions}</div></div>
    {children}
  </>;
}

export function Card({ title, actions, children }: Children & { title?: string; actions?: ComponentChildren }) {
  return <section class="card" aria-label={title}>
    {title && <header><h2>{title}</h2><div class="actions">{actions}</div></header>}
    {children}
  </section>;
}

export function Tabs({ base, tabs, current }: { base: string[]; tabs: Record<string, string>; current: string }) {
  return <nav class="tabs" aria-label="Sections">
    {Object.entries(tabs).map(([key, title]) =>
      <a key={key} href={link(...base, key)} aria-current={key === current ? "page" : undefined}>{title}</a>)}
  </nav>;
}

export function State({ tone, title, children }: Children & { tone: Tone; title?: string }) {
  return <span class={`state ${tone}`} title={title}>{children}</span>;
}

export function Badge({ tone, title, children }: Children & { tone?: Tone; title?: string }) {
  return <span class={`badge ${tone ?? ""}`} title={title}>{children}</span>;
}

export function Badges({ texts }: { texts: string[] }) {
  return <span class="badges">{texts.map((text) => <Badge key={text}>{text}</Badge>)}</span>;
}

const NOTE_ICONS: Record<Tone, IconName> =
  { good: "check", warn: "warning", bad: "warning", busy: "info", idle: "info" };

export function Note({ tone, children }: Children & { tone: Tone }) {
  return <div class={`note ${tone}`} role={tone === "bad" ? "alert" : undefined}>
    <Icon name={NOTE_ICONS[tone]} /><div>{children}</div>
  </div>;
}

export function Empty({ children }: Children) {
  return <p class="empty">{children}</p>;
}

/** How full something is. */
export function Meter({ percent, label }: { percent: number | undefined; label?: string }) {
  if (percent === undefined) return <span class="muted">{NONE}</span>;
  const tone = percent >= 90 ? "bad" : percent >= 80 ? "warn" : "busy";
  return <span class="meter">
    <span class={`bar ${tone}`}><span style={{ width: `${Math.min(percent, 100)}%` }} /></span>
    <span>{label ?? `${Math.round(percent)} %`}</span>
  </span>;
}

/** How far something has come, from 0 to 1. */
export function Progress({ done }: { done: number | undefined }) {
  return <span class={`bar busy ${done === undefined ? "endless" : ""}`} role="progressbar" aria-label="Progress"
    aria-valuenow={done === undefined ? undefined : Math.round(done * 100)}>
    <span style={{ width: `${(done ?? 0.3) * 100}%` }} />
  </span>;
}

export function Facts({ children }: Children) {
  return <dl class="facts">{children}</dl>;
}

export function Fact({ name, actions, children }: Children & { name: string; actions?: ComponentChildren }) {
  return <div>
    <dt>{name}</dt>
    <dd><div>{children || NONE}</div>{actions && <div class="actions">{actions}</div>}</dd>
  </div>;
}

export function NodeLink({ name }: { name: string }) {
  return <a class="quiet" href={link("nodes", name)}>{name}</a>;
}

export function MachineLinks({ names }: { names: string[] }) {
  return <span class="badges">{names.map((name) => <a key={name} href={link("machines", name)}>{name}</a>)}</span>;
}
