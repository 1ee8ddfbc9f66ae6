// The top bar's dialog, whose script is not part of the first view.
import { Dialog } from "../shared/Dialog";
import { lazy } from "../shared/lazy";

export const CreateDialog = lazy(async () => (await import("./NewGuestDialog")).NewGuestDialog,
  ({ children }) => <Dialog title="Create machine" wide>{children}</Dialog>);
