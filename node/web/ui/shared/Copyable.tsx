import { useState } from "preact/hooks";
import { Icon } from "./Icon";

/** A command line or a secret, with a button that copies it. */
export function Copyable({ text }: { text: string }) {
  const [copied, setCopied] = useState("");
  const copy = () => void navigator.clipboard.writeText(text).then(() => setCopied(text), console.warn);
  return <div class="copyable">
    <code>{text.split(/(\s+)/).map((part, i) => part.startsWith("-") ? <span key={i}>{part}</span> : part)}</code>
    <button type="button" class="plain" onClick={copy} title="Copy" aria-label={copied === text ? "Copied" : "Copy"}>
      <Icon name={copied === text ? "check" : "copy"} />
    </button>
  </div>;
}
