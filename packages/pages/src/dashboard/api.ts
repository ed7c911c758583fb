/**
 * The dashboard's client for the HTTP API of the agent that serves it. URLs are relative, so that
 * the page works under a path prefix.
 *
 * If the API requires a token, the page prompts for the token and keeps it until the tab is closed.
 * The token never appears in a URL.
 * @module
 */

const TOKEN = "hearsay-token";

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

export function keepToken(token: string): void {
  sessionStorage.setItem(TOKEN, token);
}

export function hasToken(): boolean {
  return sessionStorage.getItem(TOKEN) !== null;
}

/** @throws TokenNeeded, or an Error with the server's message */
export async function ask(path: string, init: RequestInit = {}): Promise<Response> {
  const token = sessionStorage.getItem(TOKEN);
  const headers = token === null ? {} : { authorization: `Bearer ${token}` };
  const at = path.startsWith("v1/") ? agentPath + path : path;
  const response = await fetch(at, { ...init, headers, cache: "no-store" });
  if (response.status === 401) throw new TokenNeeded("the server requires a token");
  if (response.ok) return response;
  throw new Error(await complaint(response));
}

export async function askJson<T>(path: string, init?: RequestInit): Promise<T> {
  return (await (await ask(path, init)).json()) as T;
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
