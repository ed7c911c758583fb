/**
 * Saves an input that caused an error to a file, together with the error and the command that
 * replays the input.
 * @module
 */
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export interface Finding {
  readonly target: string;
  readonly input: Uint8Array;
  /** The error with its stack trace, or the limit that was exceeded. */
  readonly what: string;
}

interface Written {
  readonly replay: string;
  readonly target: string;
  readonly what: string;
  readonly hex: string;
}

/** @returns the path of the finding's file */
export function writeFinding(folder: string, { target, input, what }: Finding): string {
  mkdirSync(folder, { recursive: true });
  const path = join(folder, `${target}-${digestOf(input)}.json`);
  const written: Written = {
    replay: `npm run fuzz -- replay ${path}`,
    target,
    what,
    hex: Buffer.from(input).toString("hex"),
  };
  writeFileSync(path, `${JSON.stringify(written, undefined, 2)}\n`);
  return path;
}

export function readFinding(path: string): Finding {
  const { target, what, hex } = JSON.parse(readFileSync(path, "utf8")) as Written;
  return { target, what, input: new Uint8Array(Buffer.from(hex, "hex")) };
}

export function digestOf(input: Uint8Array): string {
  return createHash("sha256").update(input).digest("hex").slice(0, 16);
}
