import { expect, test } from "vitest";
import { HearsayNode } from "../node.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
import type { Logger } from "../../runtime/host/clock.ts";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

const loggerOf = (log: (...given: unknown[]) => unknown): Logger => {
  return { debug: log, info: log, warn: log, error: log };
};
const FAILURE = Object.assign(new Error("no mail server"), { code: "EMAIL" });

/** Runs a node whose job throws, and returns the process warnings. */
async function runWith(logger: Logger): Promise<string[]> {
  const warnings: string[] = [];
  const warn = ({ message }: Error) => void warnings.push(message);
  const cluster = new VirtualCluster({
    makeNode: (options, ports) => new HearsayNode(resolveNodeOptions(options), { ...ports, warn }),
  });
  await cluster.run(async () => {
    const node = await cluster.launch({ name: "a", logger });
    const causes: unknown[] = [];
    node.on("trouble", ({ error }) => void causes.push(error.cause));
    node.single("mailer", () => Promise.reject(FAILURE));
    await cluster.until(() => causes.includes(FAILURE));
    await node.close();
  });
  return warnings;
}

test("pino gets the error itself, and then the message", async () => {
  const calls: unknown[] = [];
  await runWith(loggerOf((...given) => void calls.push(given)));
  expect(calls).toContainEqual([{ err: FAILURE }, expect.stringContaining("mailer")]);
});

test.each([
  ["logger", { levels: {}, transports: [] }],
  ["module", { createLogger: () => ({}), transports: { Console: Object } }],
])("winston's %s gets one entry, with the error as plain data", async (_, shape) => {
  const calls: unknown[] = [];
  const logger = loggerOf((...given) => calls.push(JSON.parse(JSON.stringify(given))));
  await runWith(Object.assign(logger, shape));
  const err = { name: "Error", message: "no mail server", code: "EMAIL", stack: FAILURE.stack };
  expect(calls).toContainEqual([{ err, message: expect.stringContaining("mailer") }]);
});

function fail(): never {
  throw new Error("disk full");
}

test.each([
  ["throws", fail],
  ["rejects", async () => fail()],
])("a logger that %s causes one warning, and the node continues", async (_, log) => {
  expect(await runWith(loggerOf(log))).toEqual([
    'the logger failed to log "node started": disk full',
  ]);
});
