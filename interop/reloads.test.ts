/** Modules that Vite evaluates again. `checks/packages/installs/dev-servers.mjs` has the latest release of each development server. */
import { execFile } from "node:child_process";
import { mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { removeFolder } from "./test/remove-folder.ts";

/** `edit` writes modules and loads the last one, as a request after an edit does. `calls` has what the modules have said. */
const SERVER = `
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { createNode } from "hearsay";
import { createServer } from "vite";
const vite = await createServer({
  server: { middlewareMode: true, ws: false, watch: null },
  ssr: { external: ["hearsay", "@hearsay/adapters"] },
  logLevel: "silent",
});
const calls = [];
globalThis.say = (text) => void calls.push(text);
const until = async (holds) => { while (!holds()) await pause(10); };
async function edit(files) {
  for (const [name, code] of Object.entries(files)) {
    writeFileSync(name, 'import { createNode, defineTopic, sharedNode } from "hearsay";\\n' + code);
    vite.environments.ssr.moduleGraph.onFileChange(process.cwd() + "/" + name);
  }
  return vite.ssrLoadModule("/" + Object.keys(files).at(-1));
}
const NODE = "export const node = createNode(); await node.start(); await node.ready();";
const USES = 'import { node } from "./node.js"; export { node };\\n';
`;

async function run(program: string): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), "hearsay-reloads-"));
  onTestFinished(() => removeFolder(cwd));
  symlinkSync(join(import.meta.dirname, "../node_modules"), join(cwd, "node_modules"));
  writeFileSync(join(cwd, "package.json"), '{ "type": "module" }');
  writeFileSync(
    join(cwd, "server.js"),
    `${SERVER}${program}\nsetImmediate(() => process.exit(0));`,
  );
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  const options = { cwd, env: { TMPDIR: cwd }, signal: ended.signal };
  return (await promisify(execFile)(process.execPath, ["server.js"], options)).stderr;
}

test("an edit keeps the node and its maps, and only the new code runs", async () => {
  const program = `
    const work = (version) => USES + \`
      const schema = { "~standard": { version: 1, validate: (value) => ({ value: value + " \${version}" }) } };
      export const news = node.topic(defineTopic("news", schema));
      for (const one of ["a", "b"]) news.subscribe(({ value }) => say(one + " \${version} " + value));
      node.map("flags").watch(() => say("watcher \${version}"));
      void (async () => { for await (const _ of news) say("iterator \${version}"); })();
      node.handle("version", () => \${version});
      node.presence("room").track("user \${version}");
      node.channel("mail", { message: () => say("channel \${version}") });
      node.single("report", ({ signal }) => {
        say("job \${version}");
        signal.addEventListener("abort", () => say("end \${version}"));
      });\`;
    const first = await edit({ "node.js": NODE, "work.js": work(1) });
    await until(() => calls.includes("job 1"));
    await first.node.map("flags").set("kept", true);
    const peer = createNode();
    const mail = peer.channel("mail");
    await peer.start();
    await until(() => mail.members().includes(first.node.name));
    // The second time, only a module that it imports has changed.
    for (const files of [{ "work.js": work(2) }, { "node.js": NODE + "say;", "work.js": work(2) }]) {
      calls.length = 0;
      const { node, news } = await edit(files);
      assert.equal(node, first.node);
      await until(() => calls.includes("job 2"));
      assert.match(calls.splice(0).join(), /^end \\d,job 2$/);
      assert.equal(node.map("flags").get("kept"), true);
      assert.equal(await node.requestTo(node.name, "version"), 2);
      assert.deepEqual(node.presence("room").list().map(({ key }) => key), ["user 2"]);
      await mail.send(node.name, 1);
      await node.map("flags").set("other", Object.keys(files).length);
      await news.publish("schema");
      await until(() => calls.includes("iterator 2") && calls.includes("channel 2"));
      assert.deepEqual(calls.sort(), ["a 2 schema 2", "b 2 schema 2", "channel 2", "iterator 2", "watcher 2"]);
    }
    const { node } = await edit({ "work.js": USES + 'node.map("flags");' });
    await until(() => node.jobs().length === 0);
    await assert.rejects(node.requestTo(node.name, "version"), { code: "ERR_NO_HANDLER" });`;
  expect(await run(program)).toBe("");
});

test("nodes that are created on purpose stay separate, and new options make a new node", async () => {
  const program = `
    const loop = "export const nodes = []; for (let i = 0; i < 3; i++) { nodes.push(createNode()); await nodes[i].start(); }";
    const { nodes } = await edit({ "loop.js": loop });
    assert.equal(new Set(nodes).size, 3);
    const again = await edit({ "loop.js": loop + "say;" });
    assert.ok(again.nodes.every((node, i) => node === nodes[i]));
    await Promise.all(nodes.map((node) => node.close()));

    const tagged = (role) => 'export const node = createNode({ tags: { role: "' + role + '" } }); await node.start(); export const shared = sharedNode();';
    const [old, next] = [await edit({ "node.js": tagged("a") }), await edit({ "node.js": tagged("b") })];
    assert.deepEqual(old.node.members(), []);
    assert.equal(next.node.local.tags.get("role"), "b");
    assert.equal(next.shared, next.node);

    const lazy = "let node; export async function get() { await 0; if (!node) await (node = createNode()).start(); return node; }";
    const created = await (await edit({ "lazy.js": lazy })).get();
    assert.equal(await (await edit({ "lazy.js": lazy + "say;" })).get(), created);`;
  expect(await run(program)).toBe("");
});

test("a reload leaves alone what a request has subscribed or the module has cached, and a name that is used twice is still refused", async () => {
  const program = `
    const cached = USES + 'globalThis.once ??= node.topic("news").subscribe(() => say("cached")); node.handle("h", () => 1);';
    const route = USES + 'node.topic("news"); export const listen = () => node.topic("news").subscribe(() => say("request"));';
    const { node } = await edit({ "node.js": NODE, "cached.js": cached });
    (await edit({ "route.js": route })).listen();
    await edit({ "cached.js": cached + "say;" });
    (await edit({ "route.js": route + "say;" })).listen();
    await node.topic("news").publish(1);
    await until(() => calls.length >= 3);
    assert.deepEqual(calls, ["cached", "request", "request"]);
    for (const method of ["handle", "single"]) {
      const twice = USES + ("node." + method + '("twice", () => {});').repeat(2);
      await assert.rejects(edit({ [method + ".js"]: twice }), { code: "ERR_OPTION" });
    }`;
  expect(await run(program)).toBe("");
});

test("after an edit, a cron task runs the new code, and a rate limit's store works", async () => {
  const program = `
    const tasks = (version) => \`
      import { createExpressStore } from "@hearsay/adapters/express-rate-limit";
      import { createCoordinator } from "@hearsay/adapters/node-cron";
      import cron from "node-cron";
      export const store = createExpressStore(undefined, { name: "logins" });
      store.init({ windowMs: 60_000, limit: 9 });
      cron.setRunCoordinator(createCoordinator());
      cron.schedule("* * * * * *", () => say(\${version}), { name: "tick", distributed: true });\`;
    await edit({ "tasks.js": tasks(1) });
    await until(() => calls.length > 0);
    const { store } = await edit({ "tasks.js": tasks(2) });
    await until(() => calls.includes(2));
    calls.length = 0;
    await until(() => calls.length > 1);
    assert.deepEqual(calls, [2, 2]);
    assert.equal((await store.increment("ann")).totalHits, 1);`;
  // On a busy machine, node-cron itself logs the seconds that it has missed.
  expect(await run(program)).not.toContain("HearsayWarning");
});
