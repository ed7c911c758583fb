/** Which ends of a watch are reported as the crash of a process. */
import { expect, test } from "vitest";
import { addressBytes } from "../../../core/kernel/index.ts";
import type { InternalSignal, ProbeSeq } from "../../../core/kernel/index.ts";
import { watching } from "./test/scripted-membership.ts";
import type { ScriptedMembership } from "./test/scripted-membership.ts";

/** A node that watches the process `p` of the member `x`. The clock is at 2000. */
const pair = (): ScriptedMembership => watching("x").answer("x", "held", "p");

const crashesOf = (node: ScriptedMembership): string[] =>
  node.log.effectsOf("signal").flatMap(({ signal }) => {
    const seen = signal as InternalSignal;
    return seen.type === "processCrashed" ? `${seen.process || "none"} at ${seen.at}` : [];
  });

function ping(node: ScriptedMembership): ScriptedMembership {
  const source = {
    sourceAddr: addressBytes(node.addressOf("x")),
    sourcePort: 7946,
    sourceNode: "x",
  };
  return node.receive("x", { type: "ping", seq: 1 as ProbeSeq, node: "self", ...source });
}

test.for([
  ["fin", "crashed", ["p at 3000"]],
  ["truncated", "crashed", ["p at 3000"]],
  ["fin", "silent", ["p at 3000"]],
  ["reset", "crashed", []],
  ["fin", "proxied", []],
] as const)("after a %s from a host that is %s, the crashes are %j", ([how, host, crashes]) => {
  expect(crashesOf(pair().run(1000).end("x", how, host).run(3000))).toEqual(crashes);
});

test("a death after an answer is no crash", () => {
  const node = pair().end("x", "fin", "proxied").run(20);
  node.hosts.set("x", "silent");
  node.status = undefined;
  expect([crashesOf(node.run(14_000)), node.machine.member("x")?.state]).toEqual([[], "dead"]);
});

test.for([
  [50, ["p at 2000"]],
  [150, []],
  [1000, ["p at 2000", "none at 2000"]],
] as const)("with a ping %i ms after the FIN, the signals are %j", ([ms, crashes]) => {
  expect(crashesOf(ping(pair().end("x", "fin").run(ms)).run(2000))).toEqual(crashes);
});

test("a verdict carries the closing to a member without a watch", () => {
  const node = watching("abcx");
  node.hosts.set("x", "crashed");
  expect(crashesOf(node.verdict("x", ["a", "b", "c"], 1, 0, "p").run(500))).toEqual(["p at 2000"]);
});
