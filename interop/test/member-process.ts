/** A hearsay node in a process of its own, so that it can be killed as real ones are. */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { LOOPBACK } from "../../scripts/gate.mjs";

const PROGRAM = `
import { createNode } from "hearsay";
const node = createNode(JSON.parse(process.argv[1]));
await node.start();
process.stdout.write(node.address + "\\n");
`;

export interface MemberProcess {
  readonly address: string;
  kill(signal: NodeJS.Signals): void;
}

/** Starts it and waits until its sockets are open. */
export async function startMember(
  name: string,
  seeds: readonly string[],
  tags: Record<string, string> = {},
): Promise<MemberProcess> {
  const argument = JSON.stringify({ ...LOOPBACK, name, seeds, tags });
  const child: ChildProcess = spawn(
    process.execPath,
    ["--input-type=module", "--eval", PROGRAM, argument],
    { cwd: import.meta.dirname, stdio: ["ignore", "pipe", "inherit"] },
  );
  const [line] = (await once(child.stdout as NodeJS.EventEmitter, "data")) as [Buffer];
  return { address: line.toString().trim(), kill: (signal) => void child.kill(signal) };
}
