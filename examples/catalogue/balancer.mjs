// A load balancer that uses the member list as its service catalogue.
// It forwards GET /SERVICE to an instance of that service, and answers GET / with the catalogue.
import { once } from "node:events";
import { createServer } from "node:http";
import { createNode } from "hearsay";

const { ZONE = "a", HOST = "127.0.0.1", PORT = "0" } = process.env;
const TIMEOUT_MS = 2000;
const ATTEMPTS = 3;

const node = createNode();
node.on("trouble", ({ error }) => console.error(error.code, error.message));
node.on("fail", ({ member }) => console.log(`${member.name} is dead`));

/** @type {{ name: string, service: string, zone: string | undefined, url: string }[]} */
let catalogue = [];
// The catalogue also omits a suspect instance, until its `alive` event arrives.
function readCatalogue() {
  catalogue = node.members().flatMap(({ name, state, tags }) => {
    const [service, zone, url] = [tags.get("service"), tags.get("zone"), tags.get("url")];
    return state === "alive" && service && url ? [{ name, service, zone, url }] : [];
  });
}
for (const type of /** @type {const} */ (["join", "update", "suspect", "alive", "fail", "leave"])) {
  node.on(type, readCatalogue);
}

let requests = 0;
/**
 * Orders the instances of a service round-robin, with those in the balancer's zone first.
 * @param {string} service
 */
function candidates(service) {
  const all = catalogue.filter((entry) => entry.service === service);
  const turn = requests++;
  return [true, false].flatMap((isLocal) => {
    const some = all.filter(({ zone }) => (zone === ZONE) === isLocal);
    return some.map((_, i) => some[(turn + i) % some.length]);
  });
}

const server = createServer(async ({ method, url: path = "/" }, response) => {
  if (method !== "GET") return void response.writeHead(405, { allow: "GET" }).end();
  if (path === "/") return void response.end(JSON.stringify(catalogue));
  // A crashed instance stays listed until the crash is detected, so a request may need a retry.
  for (const { name, url } of candidates(path.slice(1)).slice(0, ATTEMPTS)) {
    response.appendHeader("x-tried", encodeURIComponent(name));
    try {
      const answer = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
      const body = await answer.text();
      return void response.writeHead(answer.status).end(body);
    } catch (error) {
      console.log(`${name} did not answer: ${error}`);
    }
  }
  response.writeHead(503).end("no instance of this service has answered\n");
});

await node.start();
await node.ready();
await once(server.listen(Number(PORT), HOST), "listening");
const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
console.log(`listening on http://${HOST}:${port}`);
