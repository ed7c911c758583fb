import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { runScript } from "./run-script.ts";

/** Starts a daemon, which shares the output and lives as long as its connection to the test. */
const SCRIPT = `
  const daemon = ["-e", "net.connect(process.env.PORT, '127.0.0.1').resume()"];
  child_process.spawn(process.execPath, daemon, { detached: true, stdio: "inherit" }).unref();`;

test("the time limit holds for a script whose daemon keeps the output open", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const PORT = String((server.address() as AddressInfo).port);
  const environment = { ...process.env, NODE: process.execPath, SCRIPT, PORT };

  // The limit passes when the daemon runs, however long it takes to start.
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const result = runScript('"$NODE" -e "$SCRIPT"', { environment, input: "", limitMs: 3000 });
  const [daemon] = (await once(server, "connection")) as [Socket];
  onTestFinished(() => void daemon.destroy());
  vi.runAllTimers();
  expect((await result).failure).toBe("ended after 3 s");
});
