import { expect, test } from "vitest";
import { Scenario, scenario } from "./scenario-builder.ts";
import { VERBS } from "./scenario-parser.ts";
import { runScenario } from "./scenario.ts";

const builder = scenario()
  .note("Two halves lose each other and meet again.")
  .cluster("a b c d e", { preset: "local", seed: 7 })
  .partition("a b", ["c", "d", "e"])
  .run("20s")
  .repair()
  .runUntilAgreed(30_000)
  .agree();

test("a scenario in code runs as the same one in text does", () => {
  const { text, said, cluster } = builder.play();
  expect(text).toBe(runScenario(String(builder)));
  expect(said.at(-1)).toBe("5 live nodes agree: a b c d e");
  expect(cluster.agreed).toBe(true);
  expect(text).toContain("run until agreed max 30s\nagree\n----\n");
  expect(builder.play({ wire: "objects" }).text).toBe(text);
});

test.each(VERBS)("%s of scenario files is a method", (verb) => {
  expect(Scenario.prototype).toHaveProperty(verb, expect.any(Function));
});

test("the methods for shared data write and check it", () => {
  const shared = { topics: "randomLinks", maps: "on", state: "on", aggregates: "on" };
  const settings = { preset: "local", seed: 3, latency: 5, detector: "heartbeat", ...shared };
  const { said } = scenario()
    .cluster("a b c", settings)
    .publish("a b")
    .tell(["a", "b"])
    .set("a", { x: 1, y: "two" })
    .run("1s")
    .delete("b", ["x"])
    .run("30s")
    .topics()
    .maps()
    .state()
    .judgements()
    .aggregates()
    .play();
  expect(said.slice(-5)).toEqual([
    "6 deliveries, none missing",
    "3 maps of 1 keys, all the same",
    "3 nodes read the same of all",
    "3 nodes judge as it is",
    "3 nodes know what they come to",
  ]);
});

test("the methods write the commands of files", () => {
  const all = scenario()
    .cluster("n1..n4", {
      preset: "local",
      seed: 1,
      latency: { type: "exponential", meanMs: 20 },
      loss: 0.05,
      seeds: ["n1", "n2"],
      suspicionMult: 5,
      key: "k1",
      label: "dc1",
    })
    .add("x", { as: "n4", at: "10.0.9.9:7946" })
    .add(["y", "z"])
    .join("y z", "n1")
    .leave("y")
    .tags("n1", { role: "db" })
    .kill("n3")
    .restart("n3", { at: "10.0.9.8:7946", memory: true })
    .keys("n1 n2", "install", "k2")
    .keys("n1 n2", "use", "k2")
    .keys("n1 n2", "remove", "k1")
    .keys("n1 n2", "only", "k1 k2")
    .label("n3", "dc2")
    .label("n3", "dc1")
    .version("n3", 4)
    .renew()
    .pause("n2", 5000)
    .pause("n3")
    .resume("n3")
    .slow("n1 n2", "100ms")
    .clock("n1", -3_600_000)
    .clock("n1", "+1h")
    .drift("n1", -0.02)
    .nat("n1")
    .natOff("n1")
    .bridge("n1", "n2", "n3 n4")
    .ring("n1..n4")
    .isolate("n1")
    .cut("n1 -> n2")
    .repair("n1")
    .loss(0.8, "n1 -> n2")
    .latency([5, 10], "n1 <-> n2")
    .jitter(50)
    .bandwidth(1e6)
    .bandwidth("off")
    .line("n1 n2", 512_000, 100)
    .line("n1", "off")
    .mtu(1200, "n1 -> n2")
    .mtu("off")
    .duplicate(0.05)
    .replay("10%")
    .corrupt(0.07)
    .clog("n1 -> n2", "2s")
    .unclog()
    .block("udp", "n1")
    .reject("reset", "n1")
    .unblock()
    .calm()
    .run(1500)
    .runUntilAgreed("10s", "n1 n2")
    .members("n1")
    .counts();
  expect(String(all))
    .toBe(`cluster n1..n4 preset=local suspicionMult=5 seed=1 latency=exponential:20ms loss=5% seeds=n1,n2 key=k1 label=dc1
----

add x as n4 at 10.0.9.9:7946
add y z
join y z via n1
leave y
tags n1 role=db
kill n3
restart n3 at 10.0.9.8:7946 with memory
keys n1 n2 install k2
keys n1 n2 use k2
keys n1 n2 remove k1
keys n1 n2 only k1 k2
label n3 dc2
label n3 dc1
version n3 4
renew
pause n2 for 5s
pause n3
resume n3
slow n1 n2 100ms
clock n1 -1h
clock n1 +1h
drift n1 -2%
nat n1
nat n1 off
bridge n1 | n2 | n3 n4
ring n1..n4
isolate n1
cut n1 -> n2
repair n1
loss n1 -> n2 80%
latency n1 <-> n2 5..10ms
jitter 50ms
bandwidth 1mbit
bandwidth off
line n1 n2 512kbit queue 100ms
line n1 off
mtu n1 -> n2 1200
mtu off
duplicate 5%
replay 10%
corrupt 7%
clog n1 -> n2 for 2s
unclog
block udp n1
reject reset n1
unblock
calm
run 1500ms
----

run until agreed among n1 n2 max 10s
members n1
counts
----
`);
  expect(all.play().said.join("\n")).toContain("jumps 2  drifts 1");
});

test("what is impossible is refused where it is written", () => {
  expect(() => scenario().cluster("a").loss(1.5)).toThrow(
    "line 2: loss: expected a percentage in 0%..100%, got 150%",
  );
  expect(() => scenario().play()).toThrow("begin with a cluster");
  expect(() => scenario().cluster("a").kill("b").play()).toThrow('line 2: no node is named "b"');
});
