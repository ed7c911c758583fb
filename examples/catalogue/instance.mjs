// A service instance whose tags are its entry in the catalogue, so the entry needs no renewal.
import { once } from "node:events";
import { createServer } from "node:http";
import { createNode } from "hearsay";

const { SERVICE = "web", ZONE = "a", HOST = "127.0.0.1", PORT = "0" } = process.env;

const server = createServer((_, response) => response.end(`${node.name}\n`));
await once(server.listen(Number(PORT), HOST), "listening");
const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());

// Join the cluster last, so that no request arrives before the server listens.
const node = createNode({ tags: { service: SERVICE, zone: ZONE, url: `http://${HOST}:${port}` } });
node.on("trouble", ({ error }) => console.error(error.code, error.message));
await node.start();
