/**
 * Promise: "stop serving, then `await node.close()`" works with NestJS, terminus and
 * close-with-grace.
 * @module
 */
import assert from "node:assert/strict";
import { startServer } from "./support/servers.mjs";

// terminus and close-with-grace have no adapter, so only the newest set includes them.
const TOOLS = ["nest", ...(process.env.SET === "newest" ? ["terminus", "close-with-grace"] : [])];

for (const tool of TOOLS) {
  const start = () => startServer(["support/closing-server.mjs", tool], { HEARSAY_CLUSTER: tool });
  const [closing, staying] = [start(), start()];
  const [port] = await Promise.all([closing, staying].map(({ says }) => says(/port (\d+)\./u)));
  const answer = fetch(`http://127.0.0.1:${port}`).then((response) => response.text());
  await closing.says(/handling/u);
  closing.signal("SIGTERM");
  assert.equal(await answer, "ok", tool);
  assert.equal(await staying.says(/saw (.*)\n/u), "leave with order 7", tool);
  staying.signal("SIGTERM");
  for (const { ended } of [closing, staying]) assert.ok([0, "SIGTERM"].includes(await ended), tool);
}
