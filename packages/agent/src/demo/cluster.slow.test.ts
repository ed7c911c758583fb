import { afterEach, expect, it, vi } from "vitest";
import { Cluster } from "./cluster.ts";
import { AgentProcess } from "./agent-process.ts";
import { DemoModel } from "./model.ts";
import type { DemoNode } from "./model.ts";

afterEach(() => void vi.restoreAllMocks());

it("on Windows, a pause is refused, and a node leaves without a signal", async ({
  onTestFinished,
}) => {
  const model = new DemoModel(Date.now());
  const cluster = new Cluster({ model, env: process.env, onUpdate() {} });
  onTestFinished(() => cluster.end());
  await cluster.form(1);
  const node = model.nodes[0] as DemoNode;
  vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  const signal = vi.spyOn(AgentProcess.prototype, "signal");
  expect([cluster.pause(node), cluster.leave(node)]).toEqual([false, true]);
  await expect.poll(() => node.process).toBe("left");
  expect(signal).not.toHaveBeenCalled();
});
