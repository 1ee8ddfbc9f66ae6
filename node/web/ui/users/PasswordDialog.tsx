import { useState } from "preact/hooks";
import { refusalOf, request, session } from "../api/request";
import type { Refusal } from "../api/types";
import { Field, TextInput } from "../commands/fields";
import { CancelButton, Dialog } from "../shared/Dialog";
import { Problem } from "../shared/Problem";

export function PasswordDialog() {
  const [old, setOld] = useState(""), [password, setPassword] = useState(""), [again, setAgain] = useState("");
  const [failure, setFailure] = useState<Refusal>(), [busy, setBusy] = useState(false);
  const submit = () => {
    setBusy(true);
    request("POST", "/v1/session/password", { old_password: old, password })
      .then(() => session.set(null), (error) => setFailure(refusalOf(error))).finally(() => setBusy(false));
  };
  const secret = { type: "password", autocomplete: "new-password", required: true } as const;
  return <Dialog title="Change password" onSubmit={submit} footer={<>
    <CancelButton label={busy ? "Close" : undefined} />
    <button type="submit" class="primary" disabled={busy || !password || password !== again}>Change</button>
  </>}>
    <p class="muted">The change ends all your sessions. Log in again with the new password.</p>
    <Field label="Old password">
      <TextInput {...secret} name="old_password" autocomplete="current-password" value={old} set={setOld} />
    </Field>
    <Field label="New password"><TextInput {...secret} name="password" value={password} set={setPassword} /></Field>
    <Field label="Confirmation" error={password.startsWith(again) ? undefined : "The passwords differ."}>
      <TextInput {...secret} name="again" value={again} set={setAgain} />
    </Field>
    <Problem refusal={failure} />
  </Dialog>;
}
