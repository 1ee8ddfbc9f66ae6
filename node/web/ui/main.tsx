import { render } from "preact";
import { App } from "./shell/App";
import { logInFromAddress } from "./shell/Login";

void logInFromAddress();
addEventListener("hashchange", () => location.hash.startsWith("#login=") && void logInFromAddress());
render(<App />, document.getElementById("app") as HTMLElement);
