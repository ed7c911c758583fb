/**
 * A port of the test's loopback that leads to a port of the loopback in a network namespace.
 *
 * A socket stays in the namespace that it was made in. So the test listens, and gives the socket to
 * a process inside, which accepts there and connects here.
 */
import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { evaluating, TestProcess } from "@hearsay/terminal/test/test-process";
import type { Within } from "./within.ts";

const PROGRAM = `
import { connect } from "node:net";
process.on("disconnect", () => process.exit());
process.once("message", (port, server) => {
  server.on("connection", (outer) => {
    const inner = connect({ host: "127.0.0.1", port, noDelay: true });
    for (const [from, to] of [[outer.setNoDelay(), inner], [inner, outer]]) {
      from.on("error", () => to.destroy()).pipe(to);
    }
  });
  process.send("accepting");
});
`;

export interface Relay {
  readonly port: number;
  close(): void;
}

export async function relayTo(within: Within, innerPort: number): Promise<Relay> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const { child } = new TestProcess(evaluating(PROGRAM), {
    within,
    hasIpc: true,
    showsErrors: true,
  });
  child.send(innerPort, server);
  await once(child, "message");
  server.close();
  return { port, close: () => void child.kill("SIGKILL") };
}
