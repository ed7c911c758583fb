// A node in a child process, which runs the actions that its parent (`../member.mjs`) requests. The
// same source runs with every build.
import { createNode } from "hearsay";
import { adapterActions } from "./member-adapters.mjs";
import { dataActions } from "./member-data.mjs";
import { jobActions } from "./member-jobs.mjs";
import { requestActions } from "./member-requests.mjs";
import { trafficActions } from "./member-traffic.mjs";

const node = createNode(JSON.parse(process.argv[2] ?? ""));
node.on("trouble", ({ error }) => console.error(`trouble: ${error}`));

/** @type {Record<string, (...args: any[]) => unknown>} */
const actions = {
  async start() {
    await node.start();
    return node.address;
  },
  states: () => Object.fromEntries(node.members().map(({ name, state }) => [name, state])),
  async leave() {
    await node.leave();
    await node.stop();
  },
  ...dataActions(node),
  ...requestActions(node),
  ...trafficActions(node),
  ...adapterActions(node),
  ...jobActions(node),
};

process.on("message", async (/** @type {any} */ { id, action, args }) => {
  try {
    const act = actions[action];
    if (act === undefined) throw new Error("no such action");
    process.send?.({ id, value: await act(...args) });
  } catch (error) {
    const { code, message, member, mayHaveRun } = /** @type {any} */ (error);
    process.send?.({ id, error: { code, message, member, mayHaveRun } });
  }
});
process.on("disconnect", () => process.exit());
