import { expect, it } from "vitest";
import { Command, memberStates, PROCESS_TEST_MS } from "@hearsay/terminal/test/processes";
import { sees, startAgent } from "../test/agent-process.ts";

it("an event stream shows the death of a member", { timeout: PROCESS_TEST_MS }, async () => {
  const a = await startAgent("a", "--preset", "local");
  const b = await startAgent("b", "--preset", "local", "--join", a.ready.address);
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
});
