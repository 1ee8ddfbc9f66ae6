import { generate } from "lean-qr";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { refusalOf, request } from "../api/request";
import type { Refusal } from "../api/types";
import { Field, TextInput } from "../commands/fields";
import { Copyable } from "../shared/Copyable";
import { CancelButton, Dialog } from "../shared/Dialog";
import { Problem } from "../shared/Problem";
import { CODE_INPUT } from "./totp";

const MODULE_PX = 4;

interface Offer { secret: string; uri: string }

/** Black on white in every theme, because some apps cannot read an inverted code. */
function QrCode({ text }: { text: string }) {
  const element = useRef<HTMLCanvasElement>(null);
  useLayoutEffect(() => {
    const canvas = element.current;
    if (!canvas) return;
    generate(text).toCanvas(canvas, { on: [0, 0, 0], off: [255, 255, 255] });
    canvas.style.width = `${canvas.width * MODULE_PX}px`;
  }, [text]);
  return <canvas ref={element} role="img" aria-label="QR code"
    style={{ imageRendering: "pixelated", display: "block", flex: "none", margin: "0 auto" }} />;
}

export function TotpDialog() {
  const [offer, setOffer] = useState<Offer>(), [failure, setFailure] = useState<Refusal>();
  const [password, setPassword] = useState(""), [code, setCode] = useState(""), [busy, setBusy] = useState(false);
  useEffect(() => {
    request<Offer>("POST", "/v1/session/totp-secret").then(setOffer, (error) => setFailure(refusalOf(error)));
  }, []);
  const submit = () => {
    setBusy(true);
    // The answer brings a new cookie. Reloading drops the requests and sockets that have the old one.
    request("POST", "/v1/session/totp", { secret: offer?.secret ?? "", code, password })
      .then(() => location.reload(), (error) => {
        setFailure(refusalOf(error));
        setBusy(false);
      });
  };
  return <Dialog title="Set up TOTP" keep={offer !== undefined} onSubmit={submit} footer={<>
    {!busy && <CancelButton />}<button type="submit" class="primary" disabled={!offer || busy}>Turn on</button>
  </>}>
    <p class="muted">Scan the QR code with an authenticator app, or enter the secret there. Every log-in will then
      need a code from the app, and your other sessions will end.</p>
    {offer && <>
      <QrCode text={offer.uri} />
      <Field label="Secret"><Copyable text={offer.secret} /></Field>
    </>}
    <Field label="Password" help="The one that you log in with.">
      <TextInput name="password" type="password" autocomplete="current-password" required value={password}
        set={setPassword} />
    </Field>
    <Field label="Code" help="The six digits that the app shows now.">
      <TextInput {...CODE_INPUT} value={code} set={setCode} />
    </Field>
    <Problem refusal={failure} />
  </Dialog>;
}
