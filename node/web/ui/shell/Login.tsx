import { useLayoutEffect, useState } from "preact/hooks";
import { loginFailure, refusalOf, request, session } from "../api/request";
import type { Args, Session } from "../api/types";
import { Field, TextInput } from "../commands/fields";
import { Problem } from "../shared/Problem";
import { route } from "../shared/route";
import { useStore } from "../shared/store";
import { toast } from "../shared/toasts";

async function logIn(credential: Args): Promise<boolean> {
  try {
    session.set(await request<Session>("POST", "/v1/session", credential));
    loginFailure.set(undefined);
  } catch (error) {
    loginFailure.set(refusalOf(error));
  }
  return !loginFailure.value;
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
  const submit = (event: Event) => {
    event.preventDefault();
    setBusy(true);
    void logIn({ user, password }).then(() => setBusy(false));
  };
  useLayoutEffect(() => {
    document.title = "Log in · essaim";
    document.querySelector("input")?.focus();
  }, []);
  return <main class="login">
    <form class="card" onSubmit={submit}>
      <h1 class="brand"><img src="icon.svg" alt="" />essaim</h1>
      <Field label="User"><TextInput name="user" value={user} set={setUser} autocomplete="username" required /></Field>
      <Field label="Password">
        <TextInput name="password" type="password" value={password} set={setPassword} autocomplete="current-password"
          required />
      </Field>
      <Problem refusal={useStore(loginFailure)} />
      <button type="submit" class="primary" disabled={busy}>Log in</button>
      <p class="muted">No account yet? Run <code>essaim web login</code> on this node, and open the link.</p>
    </form>
  </main>;
}
