import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test, vi } from "vitest";
import { readSerfConfig } from "../configuration/serf-config.ts";
import { followMembers } from "./member-events.ts";

test.each([
  [{ reconnect_timeout: "10s" }, "failed", "left"],
  [{ tombstone_timeout: "10s" }, "left", "failed"],
])(
  "with %o, the member that has %s is reaped, and the other stays",
  async (fields, reaped, kept) => {
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
    onTestFinished(() => void vi.useRealTimers());
    const cluster = new VirtualCluster({ seed: 1 });
    const options = { preset: "local", ...readSerfConfig([], fields).node } as const;
    const [a, failed, left] = await cluster.form(["a", "failed", "left"], options);
    const reported: string[] = [];
    onTestFinished(
      followMembers(a, (kind, { name }) => void (kind === "member-reap" && reported.push(name))),
    );
    const listed = async (after: `${number}s`): Promise<string[]> => {
      await cluster.sleep(after);
      vi.advanceTimersByTime(15_000);
      return a.members({ gone: true }).map(({ name }) => name);
    };
    await cluster.kill(failed);
    await cluster.until(() => a.member("failed")?.state === "dead");
    await cluster.run(() => left.leave());
    expect([await listed("1s"), reported]).toEqual([["a", "failed", "left"], []]);
    expect([await listed("10s"), reported]).toEqual([["a", kept], [reaped]]);
    expect([await listed("300s"), reported]).toEqual([["a", kept], [reaped]]);
    expect(a.stats().gone.dead + a.stats().gone.left).toBe(1);
    await cluster.kill(left);
    await cluster.restart(reaped);
    await cluster.until(() => a.members().some(({ name }) => name === reaped));
  },
);
