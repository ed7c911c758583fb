/** Two nodes that close at a signal, in a program with the traits that its arguments name. Prints what happens. It needs a build. */
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";

const has = (trait) => process.argv.includes(trait);
const say = (line) => process.stdout.write(`${line}\n`);
const never = () => new Promise(() => {});

const options = { bind: "127.0.0.1:0", preset: "local", closeOnSignals: true };
const a = createNode({ ...options, name: "a", closeTimeoutMs: has("stuck") ? 3_600_000 : 60_000 });
await a.start();
const b = createNode({ ...options, name: "b", seeds: [a.address] });
await b.start();
await b.ready();

a.onClose("slow", async () => {
  say("a closes");
  // Real time: the length of some work, which no assertion depends on.
  await (has("stuck") ? never() : sleep(1000));
  say("a has ended its part");
});
b.onClose("quick", () => say("b closes"));

const server = has("server") ? createServer().listen(0, "127.0.0.1") : undefined;
if (has("listener")) {
  process.once("SIGTERM", async () => {
    await a.close();
    // Real time: the program goes on after its node has closed, for however long.
    await sleep(500);
    server?.close();
    say("the program ends");
  });
}
if (has("observer")) {
  // As the package signal-exit does.
  globalThis[Symbol.for("signal-exit emitter")] = { count: 1 };
  process.on("SIGTERM", function observe() {
    if (process.listenerCount("SIGTERM") > 1) return;
    process.off("SIGTERM", observe);
    process.kill(process.pid, "SIGTERM");
  });
}
if (has("no-signal")) {
  const begun = (start) => new Promise((resolve) => start(() => (resolve(), never())));
  await begun((fn) => a.single("job", fn, { stopWithinMs: 3_600_000 }));
  await begun((fn) => {
    a.handle("stuck", fn);
    b.requestTo("a", "stuck", 0, { timeoutMs: 3_600_000 }).catch(() => {});
  });
  await Promise.all([a.topic("news").publish(1), a.map("flags").set("key", 1)]);
  await Promise.all([a, b].map((node) => node.close({ timeoutMs: 500 })));
  say(`listeners: ${process.listenerCount("SIGTERM") + process.listenerCount("SIGINT")}`);
} else say("ready");
