/**
 * An answer of the agent that is renewed while its part of the page is shown.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import { askJson } from "./api.ts";

export interface Answer<T> {
  /** The latest one; `undefined` before the first. */
  readonly value?: T;
  /** Why the latest request has failed. */
  readonly failure?: string;
}

// 3 s looks up to date, and puts little load on the agent.
/** The next request waits for the answer before it, so a slow agent gets no pile of them. Without a path, nothing is asked. */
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
