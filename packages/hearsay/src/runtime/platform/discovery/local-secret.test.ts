/** The secret of default nodes, on loopback and with a temporary folder of their own. */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { LOOPBACK } from "../../../../../../scripts/gate.mjs";
import { createNode } from "../../../entry/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import { inFolder } from "./local-folder.ts";
import { localSecret } from "./local-secret.ts";

let top: string;
let nodes: HearsayNode[];

beforeEach(() => {
  [top, nodes] = [fs.mkdtempSync(join(tmpdir(), "hearsay-secret-")), []];
  for (const name of ["TMPDIR", "TEMP"]) vi.stubEnv(name, top);
  vi.stubGlobal(Symbol.for("hearsay.node"), undefined);
});

afterEach(async () => {
  await Promise.all(nodes.map((node) => node.stop()));
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
  fs.rmSync(top, { recursive: true });
});

const file = (): string => inFolder((folder) => join(folder, "secret"));
const chosen = () => localSecret((secret) => [`shop ${secret}`]);

function created(options: Partial<NodeOptions> = {}): HearsayNode {
  const node = createNode({ ...LOOPBACK, secret: undefined, discovery: "local", ...options });
  node.on("trouble", () => {});
  nodes.push(node);
  return node;
}

async function ready(node: HearsayNode): Promise<HearsayNode> {
  await node.start();
  await node.ready();
  return node;
}

test("a node without the generated secret cannot join, and one with its file can", async () => {
  const first = await ready(created());
  expect((await ready(created())).members()).toHaveLength(2);
  const stranger = await ready(
    created({ name: "stranger", secret: false, discovery: undefined, seeds: [] }),
  );
  await expect(stranger.join(first.address)).rejects.toMatchObject({ code: "ERR_JOIN" });
  vi.stubEnv("HEARSAY_SECRET_FILE", file());
  const guest = await ready(created({ name: "guest", discovery: undefined, seeds: [] }));
  await guest.join(first.address);
  expect(guest.members()).toHaveLength(3);
});

test("a node joins running nodes that have no secret, until all have stopped", async () => {
  await ready(created({ cluster: "other" }));
  const old = await ready(created({ secret: false }));
  const next = await ready(created());
  expect(next.members()).toHaveLength(2);
  await Promise.all([old.close(), next.close()]);
  expect(created().describe()).toContain(", encrypts,");
});

test("two nodes agree if the last node without a secret closes before they start", async () => {
  const old = await ready(created({ secret: false }));
  const first = created();
  await old.close();
  const second = created();
  await ready(first);
  expect((await ready(second)).members()).toHaveLength(2);
});

test("a node without a secret does not turn off the encryption of a running cluster", async () => {
  await ready(created());
  await ready(created({ secret: false }));
  expect(created().describe()).toContain(", encrypts,");
});

test("a process that loses the race for the file takes the winner's secret", () => {
  const link = fs.linkSync;
  let winner: string | undefined;
  vi.spyOn(fs, "linkSync").mockImplementationOnce((draft, path) => {
    winner = chosen().secret;
    link(draft, path);
  });
  expect(chosen().secret).toBe(winner);
  expect(fs.readdirSync(dirname(file()))).toEqual(["secret"]);
});

test("a node restores a deleted secret with its entry", async () => {
  const node = created();
  const secret = fs.readFileSync(file(), "utf8");
  fs.rmSync(dirname(file()), { recursive: true });
  await ready(node);
  expect(fs.readFileSync(file(), "utf8")).toBe(secret);
});

test("an emptied file is named in the error", () => {
  fs.writeFileSync(file(), "");
  const refusal = { code: "ERR_KEY", message: expect.stringContaining(file()) };
  expect(chosen).toThrow(expect.objectContaining(refusal));
});

test.skipIf(process.getuid === undefined)("a folder that others can read is not used", () => {
  fs.chmodSync(dirname(file()), 0o755);
  const refusal = { code: "ERR_KEY", message: expect.stringMatching(/other users.*TMPDIR/u) };
  expect(() => created()).toThrow(expect.objectContaining(refusal));
});
