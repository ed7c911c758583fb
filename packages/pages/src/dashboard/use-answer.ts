/**
 * A hook that polls an endpoint of the agent while a component is shown.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import { askJson } from "./api.ts";

export interface Answer<T> {
  /** The latest response, or `undefined` before the first response. */
  readonly value?: T;
  /** The reason why the latest request failed. */
  readonly failure?: string;
}

// The default interval of 3 s keeps the page current and puts little load on the agent.
/**
 * Polls `path`. Each request waits for the previous response, so that requests do not pile up at a
 * slow agent. Without a path, no request is sent.
 */
export function useAnswer<T>(path: string | undefined, everyMs = 3000): Answer<T> {
  const [state, setState] = useState<Answer<T> & { readonly path?: string }>({});
  useEffect(() => {
    if (path === undefined) return;
    const ended = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const read = async (): Promise<void> => {
      try {
        if (document.visibilityState === "visible") {
          setState({ path, value: await askJson<T>(path, { signal: ended.signal }) });
        }
      } catch (error) {
        if (ended.signal.aborted) return;
        const failure = (error as Error).message;
        setState((old) => ({ ...(old.path === path && old), path, failure }));
      }
      if (!ended.signal.aborted) timer = setTimeout(() => void read(), everyMs);
    };
    void read();
    return () => {
      ended.abort();
      clearTimeout(timer);
    };
  }, [path, everyMs]);
  return state.path === path ? state : {};
}
