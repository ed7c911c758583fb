import { expect, test } from "vitest";
import { runScript } from "./run-script.ts";

test("the time limit holds for a script whose daemon keeps the output open", async () => {
  const DAEMON = `
    const daemon = child_process.spawn("sleep", ["120"], { detached: true, stdio: "inherit" });
    daemon.unref();
    process.stdout.write(String(daemon.pid));`;
  const environment = { ...process.env, NODE: process.execPath, DAEMON };
  const call = { environment, input: "", limitMs: 3000 };
  const { output, failure } = await runScript('"$NODE" -e "$DAEMON"', call);
  expect(output.toString()).toMatch(/^[1-9]\d*$/u);
  process.kill(Number(output.toString()));
  expect(failure).toBe("ended after 3 s");
});
