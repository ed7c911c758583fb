import { expect, it } from "vitest";
import { Command, memberStates, PROCESS_TEST_MS } from "@hearsay/terminal/test/processes";
import { sees, startAgent, watches } from "../test/agent-process.ts";

it(
  "without watches, an event stream shows a death by probes",
  { timeout: PROCESS_TEST_MS },
  async () => {
    const options = ["--preset", "local", "--watches", "false"];
    const a = await startAgent("a", ...options);
    const b = await startAgent("b", ...options, "--join", a.ready.address);
    const answer = await fetch(`http://${a.ready.http}/v1/events`);
    const body = answer.body as unknown as AsyncIterable<Uint8Array>;
    await sees(a.ready, "b", "alive");
    b.agent.child.kill("SIGKILL");
    let text = "";
    for await (const chunk of body) {
      text += Buffer.from(chunk).toString();
      if (text.includes("event: fail\n")) break;
    }
    expect(text).toContain("event: suspect\n");
    expect(text).toContain("no answer to probe");
    const explain = new Command(["explain", "b", "--http", a.ready.http]);
    expect((await explain.ended).status, explain.stderr).toBe(0);
    expect(explain.stdout).toMatch(/^b has been dead for /u);
    expect(explain.stdout).toMatch(/ s ago this node suspected b: no answer to probe /u);
    const forceLeave = new Command(["force-leave", "b", "--http", a.ready.http]);
    expect((await forceLeave.ended).status, forceLeave.stderr).toBe(0);
    expect(await memberStates(a.ready.http)).toMatchObject({ b: "left" });
  },
);

it("the log and explain name the witnesses of a crash", { timeout: PROCESS_TEST_MS }, async () => {
  const a = await startAgent("a");
  const b = await startAgent("b", "--join", a.ready.address);
  await watches(a.ready);
  b.agent.child.kill("SIGKILL");
  const crash = "its process crashed: the connection from a ended, and a could not reach it";
  await expect.poll(() => a.agent.stderr).toContain(`b died: ${crash}`);
  const explain = new Command(["explain", "b", "--http", a.ready.http]);
  expect((await explain.ended).status, explain.stderr).toBe(0);
  expect(explain.stdout).toContain(`b was marked dead: ${crash}`);
});
