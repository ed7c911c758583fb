/** Nodes that take each other for members of 9fb040c: their links have no sessions. */
import { expect, onTestFinished, test, vi } from "vitest";
import { Links } from "../../composition/links.ts";
import { VirtualCluster } from "../../sim/index.ts";
import { NodeChannels } from "./node-channels.ts";

async function linkedWithoutSessions() {
  vi.spyOn(Links.prototype, "hasSessions").mockReturnValue(false);
  const start = vi.spyOn(NodeChannels.prototype, "start");
  onTestFinished(() => void vi.restoreAllMocks());
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  b.handle("ping", () => "pong");
  expect(await cluster.run(() => a.requestTo("b", "ping"))).toBe("pong");
  return { cluster, a, channels: start.mock.contexts[0] as NodeChannels };
}

test("a flush to a member without sessions ends only when that member reads", async () => {
  const { cluster, channels } = await linkedWithoutSessions();
  let isFlushed = false;
  cluster.pause("b");
  void channels.flush("b").then(() => (isFlushed = true));
  await cluster.sleep("200ms");
  expect(isFlushed).toBe(false);
  cluster.resume("b");
  await cluster.sleep("200ms");
  expect(isFlushed).toBe(true);
});

test("the link to a member without sessions is closed when that member is declared dead", async () => {
  const { cluster, a } = await linkedWithoutSessions();
  const close = vi.spyOn(Links.prototype, "close");
  cluster.pause("b");
  await cluster.until(() => a.member("b")?.state === "suspect");
  expect(close).not.toHaveBeenCalled();
  await cluster.until(() => a.member("b")?.state === "dead");
  expect(close).toHaveBeenCalledOnce();
  expect(a.stats().links).toBe(0);
});
