/** Runs a program as a kubelet would run a restricted container: as its user, without privileges. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { Within } from "./within.ts";

export interface Container {
  readonly within: Within;
  readonly user: number;
  readonly env: Readonly<Record<string, string>>;
  /** Shell commands that root runs first. `/run` is empty and private. */
  readonly setUp: string;
}

export interface ContainerProcess {
  output: string;
  readonly ended: Promise<unknown[]>;
}

/** The user may lack access to the folders above the repository and above Node.js. */
const MOUNT_IMAGE = `mount -t tmpfs -o mode=755 none /run
mkdir /run/image && mount --bind -o ro "$1" /run/image && cd /run/image
touch /run/node && mount --bind "$2" /run/node
shift 2`;

/** Starts Node.js in a read-only copy of the repository, and kills it after the test. */
export function runInContainer(container: Container, ...line: string[]): ContainerProcess {
  const { within, user, env, setUp } = container;
  const ids = `--reuid=${user} --regid=${user} --clear-groups`;
  const restrict = `setpriv ${ids} --no-new-privs --bounding-set=-all --inh-caps=-all`;
  const script = `${MOUNT_IMAGE}\n${setUp}\nexec ${restrict} /run/node "$@"`;
  const image = [join(import.meta.dirname, "..", ".."), process.execPath];
  const [program, ...more] = within("unshare", "--uts", "sh", "-ec", script, "sh", ...image);
  const child = spawn(program, [...more, ...line], { env: { PATH: process.env["PATH"], ...env } });
  const started = { output: "", ended: once(child, "close") };
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk: Buffer) => (started.output += chunk.toString()));
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await started.ended;
  });
  return started;
}
