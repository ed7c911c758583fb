/**
 * The dashboard's client for the HTTP API of the agent that serves it. URLs are relative, so that
 * the page works under a path prefix.
 *
 * If the API requires a token, the page prompts for the token and keeps it until the tab is closed.
 * No request has the token in its URL.
 * @module
 */
import { bearerOf } from "../../../agent/src/secrets/bearer.ts";

const TOKEN = "hearsay-token";
/** The commands have the same timeout. */
const TIMEOUT_MS = 15_000;

/** The agent refused a request because its token is missing or wrong. */
export class TokenNeeded extends Error {
  override readonly name = "TokenNeeded";
}

/** The path before `v1/`. In the demo, each agent has its own path. */
let agentPath = "";

/** Sends all further requests to another agent of the demo. */
export function askAgent(name: string): void {
  agentPath = `as/${encodeURIComponent(name)}/`;
}

/**
 * Keeps a token if the server accepts it. A token that fails in any way is not kept, because the
 * page could then not return to the form.
 * @throws TokenNeeded, or an Error with the reason
 */
export async function signIn(token: string): Promise<void> {
  await askJson("v1/self", { token });
  sessionStorage.setItem(TOKEN, token);
}

/**
 * Takes the token from the link that an agent prints, and removes it from the address bar.
 * @returns whether the address had a token
 */
export function takeLinkedToken(): boolean {
  const [, token] = /^#token=([\w-]+)$/u.exec(location.hash) ?? [];
  if (token === undefined) return false;
  sessionStorage.setItem(TOKEN, token);
  history.replaceState(null, "", location.pathname + location.search);
  return true;
}

export function hasToken(): boolean {
  return sessionStorage.getItem(TOKEN) !== null;
}

export interface Asking {
  readonly method?: string;
  readonly signal?: AbortSignal;
  /** @default the token that the page keeps */
  readonly token?: string;
}

/** @throws TokenNeeded, or an Error with the server's message */
export async function ask(path: string, asking: Asking = {}): Promise<Response> {
  const { token = sessionStorage.getItem(TOKEN), ...init } = asking;
  const headers = token === null ? {} : { authorization: `Bearer ${bearerOf(token)}` };
  const at = path.startsWith("v1/") ? agentPath + path : path;
  const response = await fetch(at, { ...init, headers, cache: "no-store" }).catch((cause) => {
    throw new Error("the connection failed", { cause });
  });
  if (response.status === 401) throw new TokenNeeded("the server requires a token");
  if (response.ok) return response;
  throw new Error(await complaint(response));
}

/**
 * Every request has a timeout, because the page would otherwise show old data as current.
 * @throws TokenNeeded, or an Error with the reason
 */
export async function askJson<T>(
  path: string,
  { timeoutMs = TIMEOUT_MS, ...asking }: Asking & { readonly timeoutMs?: number | undefined } = {},
): Promise<T> {
  const timeout = AbortSignal.timeout(timeoutMs);
  const signal = asking.signal ? AbortSignal.any([asking.signal, timeout]) : timeout;
  try {
    return (await (await ask(path, { ...asking, signal })).json()) as T;
  } catch (cause) {
    throw timeout.aborted ? new Error(`no answer within ${timeoutMs / 1000} s`, { cause }) : cause;
  }
}

async function complaint(response: Response): Promise<string> {
  const text = await response.text();
  try {
    return (JSON.parse(text) as { error: { message: string } }).error.message;
  } catch {
    // The response is not JSON, so it comes from a proxy, which usually sends an HTML page.
    return `the response has status ${response.status}`;
  }
}
