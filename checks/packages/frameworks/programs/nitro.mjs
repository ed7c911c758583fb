/**
 * Promise: Nitro's configuration mounts the driver by its name, and a rolling deployment loses
 * no item and no request. The instances run a copy of a real build, which contains only the files
 * that Nitro has traced.
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { until } from "./support/nodes.mjs";
import { ENV, FOLDER, startServer } from "./support/servers.mjs";

// Nitro 2 is called nitropack.
const name = { common: "nitropack", newest: "nitro" }[process.env.SET];
if (name === undefined) process.exit(0);

const { imports, mounts } = {
  nitropack: {
    imports: `import { eventHandler } from "h3";\nimport { useStorage } from "nitropack/runtime";\n`,
    mounts: "storage: shared, devStorage: local",
  },
  nitro: {
    imports: `import { defineHandler as eventHandler } from "nitro";\nimport { useKV as useStorage } from "nitro/kv";\n`,
    mounts: `serverDir: ".", kv: shared, $development: { kv: local }, $prerender: { kv: local }`,
  },
}[name];
const FILES = {
  "nitro.config.mjs": `const shared = { prices: { driver: "@hearsay/adapters/unstorage", name: "prices", ttl: 3600 } };
const local = process.env.FORGETFUL ? {} : { prices: { driver: "memory" } };
export default {
  compatibilityDate: "2025-01-01",
  ${mounts},
  prerender: { routes: ["/about"] },
};`,
  "routes/about.js": `export default eventHandler(async () => String(await useStorage("prices").hasItem("tea")));`,
  "routes/price.js": `export default eventHandler(async () => String(await useStorage("prices").getItem("tea")));`,
  "routes/raise.js": `export default eventHandler(async () => {
  await useStorage("prices").setItem("tea", 12);
  console.log("raised");
  await new Promise((resolve) => process.once("SIGUSR2", resolve));
  await useStorage("prices").setItem("tea", 13);
  return "done";
});`,
  "plugins/report.js": `import { sharedNode } from "hearsay";
export default () => {
  if (import.meta.prerender) return;
  useStorage();
  for (const event of ["leave", "fail"]) sharedNode().on(event, () => console.log("saw", event));
  process.on("SIGTERM", () => console.log("draining"));
};`,
};
const application = join(import.meta.dirname, "nitro-application");
for (const [file, text] of Object.entries(FILES)) {
  mkdirSync(dirname(join(application, file)), { recursive: true });
  writeFileSync(join(application, file), file.includes("/") ? imports + text : text);
}
// Without the local mount, Nitro itself imports the driver during the build, so Nitro and the
// driver must be in the same node_modules folder.
const installed = join(import.meta.dirname, "node_modules", name);
cpSync(join(import.meta.dirname, "../node_modules", name), installed, { recursive: true });
const { bin } = JSON.parse(readFileSync(join(installed, "package.json"), "utf8"));
const build = (more) => {
  const options = {
    cwd: application,
    env: { ...ENV, ...more },
    encoding: "utf8",
    timeout: 300_000,
    killSignal: "SIGKILL",
  };
  return execFileSync(process.execPath, [join(installed, bin.nitro), "build"], {
    ...options,
    stdio: "pipe",
  });
};
assert.throws(() => build({ FORGETFUL: "1" }), /Nitro has loaded the driver during a build/u);
build();
cpSync(join(application, ".output"), join(FOLDER, "output"), {
  recursive: true,
  verbatimSymlinks: true,
});

async function start() {
  // Patch `listen` to get a free port, because Nitro replaces port 0 with 3000.
  const preload =
    "data:text/javascript," +
    encodeURIComponent(`import { Server } from "node:http";
    const { listen } = Server.prototype;
    Server.prototype.listen = function (_, ...rest) { return listen.call(this, 0, "127.0.0.1", ...rest); };`);
  const server = startServer(["--import", preload, join(FOLDER, "output/server/index.mjs")]);
  const url = await server.says(/Listening on:? (http:\S+)/u);
  const get = async (path) =>
    (await fetch(new URL(path, url), { headers: { connection: "close" } })).text();
  return { ...server, get };
}

const old = await start();
const raised = old.get("/raise");
await old.says(/raised/u);
const next = await start();
await until(async () => (await next.get("/price")) === "12");

old.signal("SIGTERM");
await old.says(/draining/u);
old.signal("SIGUSR2");
assert.equal(await raised, "done", "a request can write after SIGTERM");
assert.equal(await next.says(/saw (\w+)/u), "leave");
assert.equal(await next.get("/price"), "13");
next.signal("SIGTERM");
assert.deepEqual([await old.ended, await next.ended], [0, 0]);
