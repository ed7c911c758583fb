/**
 * A hook that polls an endpoint of the agent while a component is shown.
 * @module
 */
import { useEffect, useRef, useState } from "preact/hooks";
import { askJson } from "./api.ts";

export interface Answer<T> {
  /** The latest response, or `undefined` before the first response. */
  readonly value?: T;
  /** The time at which `value` was requested, by the browser's clock. */
  readonly at?: number;
  /** The reason why the latest request failed. */
  readonly failure?: string;
  /** Whether a request is in flight. */
  readonly isAsking?: boolean;
  /** Whether `value` is from before a time in the background, and can thus be of any age. */
  readonly isPaused?: boolean;
}

export interface Polling {
  /** The pause after each response. A change applies from the next pause on. */
  readonly everyMs?: number;
  /** A query string. Unlike a change of the path, its change keeps the latest response. */
  readonly query?: string;
  readonly method?: "GET" | "POST";
  readonly timeoutMs?: number;
  /** Whether polling continues in the background, where the tab's title is still visible. */
  readonly isForTitle?: boolean;
  /** When this value changes, the request is repeated at once. */
  readonly version?: unknown;
  /** When this value changes, the response is also discarded. */
  readonly source?: unknown;
}

/** This interval keeps the page current and puts little load on the agent. */
const EVERY_MS = 3000;

/**
 * Polls `path`. Each request waits for the previous response, so that requests do not pile up at a
 * slow agent. Without a path, no request is sent. A page in the background pauses until it is shown
 * again.
 */
export function useAnswer<T>(path: string | undefined, polling: Polling = {}): Answer<T> {
  const { query = "", method = "GET", timeoutMs, version, source } = polling;
  const [state, setState] = useState<{ path?: string; source?: unknown; answer: Answer<T> }>();
  const latest = useRef(polling);
  latest.current = polling;
  const answerIn = (given: typeof state): Answer<T> =>
    given !== undefined && given.path === path && given.source === source ? given.answer : {};
  useEffect(() => {
    if (path === undefined) return setState(undefined);
    const ended = new AbortController();
    const { signal } = ended;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isWaitingToShow = false;
    const update = (change: (old: Answer<T>) => Answer<T>): void => {
      if (!signal.aborted) setState((old) => ({ path, source, answer: change(answerIn(old)) }));
    };
    const read = async (): Promise<void> => {
      isWaitingToShow = document.hidden && latest.current.isForTitle !== true;
      if (isWaitingToShow) return update((old) => ({ ...old, isAsking: false, isPaused: true }));
      const at = Date.now();
      update((old) => ({ ...old, isAsking: true }));
      try {
        const value = await askJson<T>(path + query, { method, signal, timeoutMs });
        update(() => ({ value, at }));
      } catch (error) {
        update((old) => ({ ...old, isAsking: false, failure: (error as Error).message }));
      }
      if (!signal.aborted)
        timer = setTimeout(() => void read(), latest.current.everyMs ?? EVERY_MS);
    };
    document.addEventListener("visibilitychange", () => isWaitingToShow && void read(), { signal });
    void read();
    return () => {
      ended.abort();
      clearTimeout(timer);
    };
  }, [path, query, method, timeoutMs, version, source]);
  return answerIn(state);
}
