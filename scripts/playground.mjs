/**
 * `npm run playground` serves the playground on this machine until Ctrl-C. The playground consists
 * of static files, so any web server can serve its folder.
 */
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { bootstrap, root } from "./bootstrap.mjs";

bootstrap("build", ["pages"]);
const folder = join(root, "packages/pages/dist/playground");
/** @type {Readonly<Record<string, string>>} */
const types = { html: "text/html", js: "text/javascript", css: "text/css" };

const server = createServer((request, response) => {
  const path = request.url?.split("?", 1)[0] ?? "";
  const [found, name = "index", type = "html"] =
    /^\/(?:([a-z]+)\.(html|js|css))?$/u.exec(path) ?? [];
  if (found === undefined) return void response.writeHead(404).end();
  readFile(join(folder, `${name}.${type}`)).then(
    (file) => response.setHeader("content-type", types[type] ?? "").end(file),
    () => response.writeHead(404).end(),
  );
});
server.listen(Number(process.env["PORT"] ?? 0), "127.0.0.1", () => {
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  process.stdout.write(`The playground is at http://127.0.0.1:${port}/\n`);
});
