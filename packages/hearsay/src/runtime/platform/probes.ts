/**
 * Queries about the machine that a sandbox, such as the Node.js permission model or a seccomp
 * filter, may refuse. A refusal must not stop a node that can work without the information.
 * @module
 */
import fs from "node:fs";
import os from "node:os";

/**
 * The fields of `os.networkInterfaces()` that hearsay uses. They are declared here because programs
 * without `@types/node` lack the Node.js type.
 */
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

export type Variables = Readonly<Record<string, string | undefined>>;

/**
 * The environment variables. A variable that this process may not read counts as unset. Deno grants
 * each variable separately, so the variables are read one at a time, when they are needed.
 */
export const VARIABLES: Variables = new Proxy(
  {},
  { get: (_, name: string) => probe(() => process.env[name]) },
);

/** Whether the path exists and this process is allowed to see it. */
export function isVisible(path: string): boolean {
  return probe(() => fs.existsSync(path)) ?? false;
}

export function visibleInterfaces(): Interfaces {
  return probe(() => os.networkInterfaces()) ?? {};
}

export function visibleHostname(): string {
  return probe(() => os.hostname()) ?? "";
}
