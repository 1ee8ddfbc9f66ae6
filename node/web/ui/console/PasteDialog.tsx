import { useState } from "preact/hooks";
import { Choice, Field, TextArea } from "../commands/fields";
import { CancelButton, closeDialog, Dialog } from "../shared/Dialog";
import { Note } from "../shared/parts";
import { useStore } from "../shared/store";
import { toast } from "../shared/toasts";
import { chordsOf, LAYOUTS } from "./layouts";
import { guestLayout, type Viewer } from "./viewer";

export function LayoutChoice() {
  return <Choice name="layout" aria-label="The guest's keyboard layout" value={useStore(guestLayout)}
    set={(layout) => guestLayout.set(layout)}
    options={Object.entries(LAYOUTS).map(([name, { title }]) => [name, `${title} layout`])} />;
}

export function PasteDialog({ viewer }: { viewer: Viewer }) {
  const [text, setText] = useState(""), layout = useStore(guestLayout), whole = text.normalize();
  const missing = viewer.press ? [...new Set(whole)].filter((character) => !chordsOf(layout, character)) : [];
  const paste = () => {
    closeDialog();
    viewer.paste(whole).catch((error: Error) => toast("bad", error.message));
    setTimeout(() => viewer.focus());
  };
  return <Dialog title="Paste" onSubmit={paste} footer={<>
    <CancelButton /><button type="submit" class="primary" disabled={!text || missing.length > 0}>Type it</button>
  </>}>
    <Field label="Text"><TextArea name="text" rows={6} value={text} set={setText} /></Field>
    {viewer.press && <Field label="Guest's keyboard" help="The text is typed key by key, so the guest needs no agent.">
      <LayoutChoice />
    </Field>}
    {missing.length > 0 && <Note tone="warn">This layout has no keys for: {missing.join(" ")}</Note>}
  </Dialog>;
}
