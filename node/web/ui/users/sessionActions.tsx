import { loginFailure, refusalOf, request, session } from "../api/request";
import { openDialog } from "../shared/Dialog";
import { toast } from "../shared/toasts";

const ONLY_HERE = {
  code: "no_master",
  what: "you are logged out only on this node",
  why: "the other nodes follow when it has a master again",
};

export function logOut(): void {
  request<{ everywhere?: boolean }>("DELETE", "/v1/session").then(({ everywhere }) => {
    loginFailure.set(everywhere === false ? ONLY_HERE : undefined);
    session.set(null);
  }, (error) => toast("bad", "You are still logged in", refusalOf(error).what));
}

export function setUpTotp(): void {
  import("./TotpDialog").then(({ TotpDialog }) => openDialog(<TotpDialog />),
    () => toast("bad", "The dialog could not be loaded", "Reload the page."));
}
