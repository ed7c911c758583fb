/**
 * Runs examples/chat in a project that has installed the library and the adapters.
 * @module
 */
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../scripts/free-port.mjs";
import { manifestOf } from "../packages.mjs";
import { root } from "../../rules/sources.mjs";
import { Service } from "./service.mjs";

const example = join(root, "examples", "chat");

/** A program that prints the number of folders from which Node has loaded files of the library. */
const COPIES = String.raw`
import { Session } from "node:inspector";
import { createRequire } from "node:module";
for (const name of ["hearsay", "@hearsay/adapters/socket.io", "@hearsay/adapters/express-session"]) {
  await import(name);
  createRequire(import.meta.url)(name);
}
const folders = new Set();
const session = new Session();
session.connect();
session.on("Debugger.scriptParsed", ({ params }) => folders.add(/^.*\/hearsay\/dist\/(cjs\/)?/.exec(params.url)?.[0]));
session.post("Debugger.enable");
folders.delete(undefined);
console.log(folders.size, ...folders);
`;

/**
 * @param {import("./project.mjs").Project} project
 * @param {string} way How hearsay was installed, for messages.
 * @param {readonly string[]} add The command that adds packages to the project.
 * @param {import("./project.mjs").Assertions} assertions
 */
export async function checkChat(project, way, add, assertions) {
  // Skip pg-boss, because the chat loads it only when a database is configured.
  const frameworks = Object.entries(manifestOf(example).dependencies ?? {})
    .filter(([name]) => !name.includes("hearsay") && name !== "pg-boss")
    .map(([name, version]) => `${name}@${version}`);
  if (!(await project.runs(`${way}: the chat's frameworks install`, [...add, ...frameworks]))) {
    return;
  }
  project.write("copies.mjs", COPIES);
  const copies = [process.execPath, "copies.mjs"];
  await project.runs(`${way}: one copy of the library is loaded`, copies, /^1 /u);

  for (const file of readdirSync(example).filter((name) => name.endsWith(".mjs"))) {
    cpSync(join(example, file), join(project.folder, file));
  }
  const ports = [await freePort(), await freePort()];
  const instances = ports.map((port) => {
    const env = { ...project.env, PORT: String(port) };
    return new Service([process.execPath, "chat.mjs"], project.folder, env);
  });
  const [first = "", second = ""] = ports.map((port) => `http://127.0.0.1:${port}/muted`);
  const put = { method: "PUT", body: "true", headers: { "content-type": "application/json" } };
  const isShared = await Service.until(instances, async () => {
    if (!instances.every(({ output }) => output.includes("listening at"))) return false;
    await fetch(first, put).then((response) => response.text());
    return (await fetch(second).then((response) => response.text())) === "true";
  }).finally(() => Promise.all(instances.map((instance) => instance.stop("SIGKILL"))));
  const output = instances.map((instance) => instance.output).join("\n");
  assertions.that(isShared, `${way}: two instances of the chat share a flag`, output);
}
