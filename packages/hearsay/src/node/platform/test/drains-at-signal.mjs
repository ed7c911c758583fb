/** Programs that use the shared node. The argument selects one. Each signals itself and prints what happens. They need a build. */
import { once } from "node:events";
import { createServer, get } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { createNode, sharedNode } from "hearsay";

/** Shortens the waits of the automatic shutdown. No program needs its close to finish in this time. */
const HASTY = { closeTimeoutMs: 400 };
const PATIENT = { closeTimeoutMs: 3_600_000 };

const say = (line) => process.stdout.write(`${line}\n`);
const raise = () => process.kill(process.pid, "SIGTERM");
process.on("warning", ({ message }) => message.includes("exit") && say(message.split(". ")[0]));

async function start(options) {
  const node = sharedNode(options);
  await node.ready();
  node.on("leave", () => say("left"));
  return node;
}

/** Resolves in the program's own listener. */
function handleSignal() {
  return new Promise((resolve) => {
    process.on("SIGTERM", resolve);
    raise();
  });
}

/** The server has had a request, so hearsay knows it. */
async function serve(handle) {
  const server = createServer((request, response) => {
    Promise.resolve(request.url === "/" || handle()).then(
      () => response.end(),
      () => response.writeHead(500).end(),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const target = { host: "127.0.0.1", port: server.address().port, agent: false };
  const ask = (path = "/work") =>
    new Promise((resolve) => {
      const request = get({ ...target, path }, (reply) => resolve(reply.resume().statusCode));
      request.on("error", ({ code }) => resolve(code));
    });
  await ask("/");
  return { server, ask };
}

const useLock = (node) => node.lock("a", () => node.map("m").set("a", 1), { policy: "majority" });
// Real time: longer than every wait of a hasty node. No delay can fail a test.
const linger = () => sleep(1000);

const PROGRAMS = {
  async "serves on"() {
    const node = await start(HASTY);
    const { server, ask } = await serve(() => useLock(node));
    await handleSignal();
    await linger();
    say(await ask());
    server.close();
  },
  async "works on"() {
    const node = await start(HASTY);
    await handleSignal();
    await linger();
    await node.map("m").set("a", 1);
    say("worked");
  },
  async exits() {
    await start(PATIENT);
    await handleSignal();
    process.exit(0);
    say("returned");
  },
  async "exits twice"() {
    const node = await start(PATIENT);
    await node.map("m").set("a", 1);
    await handleSignal();
    process.exit(0);
    process.exit(1);
  },
  async spins() {
    const node = await start(HASTY);
    await node.map("m").set("a", 1);
    await handleSignal();
    for (;;) process.exit(0);
  },
  async "closes its server in a hook"() {
    const node = await start(HASTY);
    const { server } = await serve();
    node.onClose("server", () => server.close());
    await handleSignal();
  },
  async "has a hook and serves on"() {
    const node = await start(HASTY);
    const { server, ask } = await serve(() => useLock(node));
    await new Promise((resolve) => {
      node.onClose("pool", resolve);
      void handleSignal();
    });
    say(await ask());
    server.close();
  },
  async iterates() {
    const node = await start(HASTY);
    const messages = node.topic("news").messages();
    process.stdin.resume();
    await handleSignal();
    for await (const message of messages) say(message);
    process.stdin.destroy();
  },
  async "holds a lock"() {
    const node = await start(HASTY);
    const hold = ({ signal }) => Promise.all([once(signal, "abort"), handleSignal()]);
    await node.lock("a", hold, { policy: "majority" }).catch(() => {});
  },
  async "has no listener"() {
    const node = await start(PATIENT);
    const { server, ask } = await serve(async () => {
      raise();
      // Real time: polls without a bound.
      while (server.listening) await sleep(5);
      say(await ask());
      await useLock(node);
      say("answered");
    });
    await ask();
  },
  async "writes on a timer"() {
    const node = await start(PATIENT);
    setInterval(() => node.map("m").set("a", 1), 1);
    raise();
  },
  async "owns its process"() {
    const { exit } = process;
    const node = await start({ ...PATIENT, closeOnSignals: false });
    const { server, ask } = await serve(() => {});
    globalThis[Symbol.for("hearsay.framework-exits")] = true;
    await handleSignal();
    say(process.exit === exit && process.listenerCount("SIGTERM") === 1);
    await node.close();
    say(await ask());
    server.close();
  },
  async "is a script"() {
    const [a, b] = [createNode(PATIENT).unref(), createNode(PATIENT)];
    a.onClose("hook", () => say("closed"));
    b.handle("echo", (value) => value);
    await Promise.all([a.start(), b.start()]);
    await a.join(b.address);
    b.unref();
    say(await a.requestTo(b.name, "echo", "answered", { timeoutMs: 100_000 }));
  },
};

await PROGRAMS[process.argv[2]]();
