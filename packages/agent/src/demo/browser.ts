/**
 * Opens a URL in the browser if a desktop is available.
 * @module
 */
import { spawn } from "node:child_process";
import type { Environment } from "@hearsay/terminal";

/** Does nothing over SSH, in CI, and where `BROWSER` is `none`. */
export function openBrowser(url: string, env: Environment): void {
  const [program, ...args] = opener(env) ?? [];
  if (program === undefined) return;
  const child = spawn(program, [...args, url], { detached: true, stdio: "ignore" });
  // A failure is harmless, because the URL is also shown in the terminal.
  child.on("error", () => {});
  child.unref();
}

function opener(env: Environment): readonly string[] | undefined {
  const has = (name: string): boolean => (env[name] ?? "") !== "";
  if (env["BROWSER"] === "none" || has("CI") || has("SSH_CONNECTION")) return undefined;
  if (process.platform === "darwin") return ["open"];
  if (process.platform === "win32") return ["cmd", "/c", "start", ""];
  return has("DISPLAY") || has("WAYLAND_DISPLAY") ? ["xdg-open"] : undefined;
}
