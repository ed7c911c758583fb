/** Nodes with a name and without a secret. Another temporary folder stands for another user. */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { createGossip } from "../../entry/gossip.ts";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode } from "../../node/node.ts";
import type { NodeOptions } from "../../node/options/node-options.ts";
import { inFolder } from "./discovery/local-folder.ts";

const REMEDY = expect.stringMatching(/HEARSAY_SECRET.*`secret: false`/u);
const REFUSAL = { code: "ERR_KEY", option: "secret", message: REMEDY };

let top: string;
let nodes: HearsayNode[];

beforeEach(() => {
  [top, nodes] = [fs.mkdtempSync(join(tmpdir(), "hearsay-loopback-")), []];
  vi.stubGlobal(Symbol.for("hearsay.node"), undefined);
  actAs("owner");
});

afterEach(async () => {
  await Promise.all(nodes.map((node) => node.stop()));
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
  fs.rmSync(top, { recursive: true });
});

function actAs(user: string): void {
  for (const name of ["TMPDIR", "TEMP"]) vi.stubEnv(name, join(top, user));
}

const file = (): string => inFolder((folder) => join(folder, "secret"));

async function started(node: HearsayNode): Promise<HearsayNode> {
  nodes.push(node);
  node.on("trouble", () => {});
  await node.start();
  return node;
}

describe.each([
  ["createNode", createNode],
  ["createGossip", createGossip as unknown as typeof createNode],
])("%s", (_, make) => {
  const create = (name: string, options: Partial<NodeOptions> = {}): HearsayNode =>
    make({ name, bind: "127.0.0.1:0", ...options });

  test("only the same user's nodes join a node without a secret", async () => {
    const { address } = await started(create("web"));
    await (await started(create("own"))).join(address);
    actAs("other");
    const plain = await started(create("plain", { secret: false }));
    await expect(plain.join(address)).rejects.toMatchObject({ code: "ERR_JOIN" });
    const other = await started(create("other"));
    await expect(other.join(address)).rejects.toMatchObject({ code: "ERR_JOIN", message: REMEDY });
  });

  test("a node that cannot store the secret fails with the remedy", async () => {
    fs.writeFileSync(join(top, "owner"), "");
    expect(() => create("web")).toThrow(expect.objectContaining(REFUSAL));
    await started(create("web", { secret: false }));
  });
});

test("a running node restores a deleted secret", async () => {
  await started(createNode({ name: "web", bind: "127.0.0.1:0" }));
  const [path, secret] = [file(), fs.readFileSync(file(), "utf8")];
  fs.rmSync(join(top, "owner"), { recursive: true });
  await expect.poll(() => fs.readFileSync(path, "utf8")).toBe(secret);
});

const start = (name: string, options: Partial<NodeOptions> = {}): Promise<HearsayNode> =>
  started(createNode({ ...LOOPBACK, name, secret: undefined, ...options }));

test.each([
  ["seeds", {}],
  ["discovery", {}],
  ["seeds", { secret: false }],
] as const)("a sidecar closes and runs no job if its %s name a node with %j", async (by, main) => {
  const { address } = await start("main", main);
  actAs("sidecar");
  const sidecar = await start("sidecar", { [by]: [address] });
  const job = vi.fn<() => void>();
  sidecar.single("mail", job);
  await expect(sidecar.ready()).rejects.toMatchObject(REFUSAL);
  await expect.poll(() => sidecar.describe()).toContain("is not running");
  expect(job).not.toHaveBeenCalled();
});

test("a sidecar that is alone closes when its seed starts with another secret", async () => {
  const first = await start("main");
  const bind = first.address;
  await first.stop();
  const sidecar = await start("sidecar", { seeds: [bind], aloneAfterMs: 0, seedRetryMs: 50 });
  const errors: unknown[] = [];
  sidecar.on("trouble", ({ error }) => void errors.push(error));
  expect(await sidecar.ready()).toBe("alone");
  actAs("other");
  await start("main", { bind });
  await expect.poll(() => sidecar.describe()).toContain("is not running");
  expect(errors).toContainEqual(expect.objectContaining(REFUSAL));
});
