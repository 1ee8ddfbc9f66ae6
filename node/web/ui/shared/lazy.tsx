import type { FunctionComponent } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { refusalOf } from "../api/request";
import type { Refusal } from "../api/types";
import { focusFirstField } from "./Dialog";
import { Empty } from "./parts";
import { Problem } from "./Problem";
import { Store, useStore } from "./store";

/** A part of a dialog whose script is fetched when it is first shown. That keeps the first view small. */
export function lazy<Props extends object>(load: () => Promise<FunctionComponent<Props>>,
  Frame: FunctionComponent = ({ children }) => <>{children}</>): FunctionComponent<Props> {
  const state = new Store<{ Part?: FunctionComponent<Props>; refusal?: Refusal }>({});
  return function Lazy(props) {
    const { Part, refusal } = useStore(state);
    useLayoutEffect(() => {
      if (Part) return focusFirstField();
      load().then((loaded) => state.set({ Part: loaded }),
        (error) => state.set({ refusal: { ...refusalOf(error), hint: "Reload the page." } }));
    }, [Part]);
    if (Part) return <Part {...props} />;
    return <Frame>{refusal ? <Problem refusal={refusal} /> : <Empty>Loading…</Empty>}</Frame>;
  };
}
