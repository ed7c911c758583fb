/** Runs a program as a kubelet would run a restricted container: as its user, without privileges. */
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import type { Within } from "./within.ts";

export interface Container {
  readonly within: Within;
  readonly user: number;
  readonly env: Readonly<Record<string, string>>;
  /** Shell commands that root runs first. `/run` is empty and private. */
  readonly setUp: string;
}

/** The user may lack access to the folders above the repository and above Node.js. */
const MOUNT_IMAGE = `mount -t tmpfs -o mode=755 none /run
mkdir /run/image && mount --bind -o ro "$1" /run/image && cd /run/image
touch /run/node && mount --bind "$2" /run/node
shift 2`;

/** Starts Node.js in a read-only copy of the repository, and kills it after the test. */
export function runInContainer(container: Container, ...line: string[]): TestProcess {
  const { within, user, env, setUp } = container;
  const ids = `--reuid=${user} --regid=${user} --clear-groups`;
  const restrict = `setpriv ${ids} --no-new-privs --bounding-set=-all --inh-caps=-all`;
  const script = `${MOUNT_IMAGE}\n${setUp}\nexec ${restrict} /run/node "$@"`;
  const image = [join(import.meta.dirname, "..", ".."), process.execPath];
  const shell = ["unshare", "--uts", "sh", "-ec", script, "sh", ...image, ...line];
  return new TestProcess(shell, { within, env: { PATH: process.env["PATH"], ...env } }).killedBy(
    onTestFinished,
  );
}
