/**
 * Questions about the machine that a sandbox may refuse, such as the permission model of Node.js or a
 * seccomp filter. A refusal must not stop a node that can work without the answer.
 * @module
 */
import fs from "node:fs";
import os from "node:os";

/** The used fields of `os.networkInterfaces()`. Programs without `@types/node` lack Node's own type. */
export type Interfaces = Readonly<
  Record<string, readonly { readonly address: string; readonly internal: boolean }[] | undefined>
>;

/** The result of `read`, or `undefined` if it throws. */
export function probe<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Whether the path exists, and this process may know that. */
export function isVisible(path: string): boolean {
  return probe(() => fs.existsSync(path)) ?? false;
}

export function visibleInterfaces(): Interfaces {
  return probe(() => os.networkInterfaces()) ?? {};
}

export function visibleHostname(): string {
  return probe(() => os.hostname()) ?? "";
}
