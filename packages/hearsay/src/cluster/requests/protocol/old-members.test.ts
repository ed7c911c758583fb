/** Members of 0.1 and 0.2 announce no sessions in their hello. */
import { expect, onTestFinished, test, vi } from "vitest";
import { Links } from "../../../core/composition/links.ts";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

async function withoutSessions() {
  vi.spyOn(Links.prototype, "hasSessions").mockReturnValue(false);
  onTestFinished(() => void vi.restoreAllMocks());
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  b.handle("who", () => "b");
  return { cluster, a };
}

test("a request to such a member fails at once, and has not run", async () => {
  const { cluster, a } = await withoutSessions();
  await expect(
    cluster.run(() => a.requestTo("b", "who", 0, { timeoutMs: 200 })),
  ).rejects.toMatchObject({
    code: "ERR_PEER_INCAPABLE",
    mayHaveRun: false,
    message: expect.stringContaining("upgrade it to 0.3"),
  });
});

test("a request for a key passes over such a member", async () => {
  const { cluster, a } = await withoutSessions();
  a.handle("who", () => "a");
  const keys = Array.from({ length: 20 }, (_, i) => `key ${i}`);
  const answers = await cluster.run(() => Promise.all(keys.map((key) => a.request("who", key))));
  expect(new Set(answers)).toEqual(new Set(["a"]));
});

test("a request for a key fails if only such a member has the handler", async () => {
  const { cluster, a } = await withoutSessions();
  for (const key of ["k", "l", "m", "n"]) {
    const asked = cluster.run(() => a.request("who", key));
    await expect(asked).rejects.toMatchObject({ code: "ERR_NO_HANDLER" });
  }
});

test("a value on a channel to such a member is reported as lost", async () => {
  const { cluster, a } = await withoutSessions();
  const channel = a.channel("jobs", {});
  const flushed = cluster.run(() => channel.send("b", 1).then(() => channel.flush("b")));
  await expect(flushed).rejects.toMatchObject({ code: "ERR_PEER_INCAPABLE" });
});
