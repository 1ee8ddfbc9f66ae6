import { useLayoutEffect, useState } from "preact/hooks";
import { loginFailure, refusalOf, request, session } from "../api/request";
import type { Args, Session } from "../api/types";
import { Field, TextInput } from "../commands/fields";
import { Problem } from "../shared/Problem";
import { route } from "../shared/route";
import { useStore } from "../shared/store";
import { toast } from "../shared/toasts";
import { CODE_INPUT } from "../users/totp";

async function logIn(credential: Args, askForCode?: () => void): Promise<boolean> {
  try {
    session.set(await request<Session>("POST", "/v1/session", credential));
    loginFailure.set(undefined);
    return true;
  } catch (error) {
    const refusal = refusalOf(error), needsCode = "cause" in refusal && refusal.cause === "code_required";
    loginFailure.set(needsCode ? undefined : refusal);
    if (needsCode) askForCode?.();
    return false;
  }
}

/** Uses the link of `essaim web login` if the address has one, and otherwise the session that may exist. */
export async function logInFromAddress(): Promise<void> {
  const link = /^#login=(.+)/.exec(location.hash)?.[1];
  if (link) {
    history.replaceState(null, "", "#/");
    route.set([]);
    if (await logIn({ link })) return;
  }
  try {
    session.set(await request<Session>("GET", "/v1/session"));
    if (loginFailure.value) toast("warn", "The link did not work, so your earlier session continues");
    loginFailure.set(undefined);
  } catch (error) {
    if (refusalOf(error).code !== "unauthenticated") loginFailure.set(refusalOf(error));
    session.set(null);
  }
}

export function Login() {
  const [user, setUser] = useState(""), [password, setPassword] = useState(""), [busy, setBusy] = useState(false);
  const [code, setCode] = useState<string>(), asksCode = code !== undefined;
  const changeUser = (name: string) => {
    setUser(name);
    setCode(undefined);
  };
  const submit = (event: Event) => {
    event.preventDefault();
    setBusy(true);
    void logIn({ user, password, ...code && { code } }, () => setCode("")).then(() => setBusy(false));
  };
  useLayoutEffect(() => {
    document.title = "Log in · essaim";
    document.querySelector<HTMLElement>(asksCode ? "[name=code]" : "input")?.focus();
  }, [asksCode]);
  return <main class="login">
    <form class="card" onSubmit={submit}>
      <h1 class="brand"><img src="icon.svg" alt="" />essaim</h1>
      <Field label="User">
        <TextInput name="user" value={user} set={changeUser} autocomplete="username" required />
      </Field>
      <Field label="Password">
        <TextInput name="password" type="password" value={password} set={setPassword} autocomplete="current-password"
          required />
      </Field>
      {asksCode && <Field label="Code" help="The six digits from your authenticator app.">
        <TextInput {...CODE_INPUT} value={code} set={setCode} />
      </Field>}
      <Problem refusal={useStore(loginFailure)} />
      <button type="submit" class="primary" disabled={busy}>Log in</button>
      <p class="muted">{asksCode ? "Lost your device?" : "No account yet?"} Run <code>essaim web login</code> on a
        node, and open the link.</p>
    </form>
  </main>;
}
