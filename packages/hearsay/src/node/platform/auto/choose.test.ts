import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { secretsIn } from "../../../runtime/options/secret.ts";
import type { Discovery } from "../../../core/kernel/index.ts";
import type { NodeOptions } from "../../options/node-options.ts";
import { keyOfSecret } from "../../../runtime/platform/secret-key.ts";
import { applicationFolder } from "./application.ts";
import { choose } from "./choose.ts";
import { platformOf } from "./platforms.ts";
import type { Variables } from "../../../runtime/platform/probes.ts";
import { testRunName } from "./test-run.ts";

const HEARSAY_SECRET = "0123456789abcdef0123456789abcdef";
const top = mkdtempSync(join(tmpdir(), "hearsay-choose-"));
afterAll(() => rmSync(top, { recursive: true }));

/** Choosing opens and asks nothing. */
function chosen(env: Variables, asked: Partial<NodeOptions> = {}) {
  const { options, choice } = choose(asked, { env, script: undefined, cwd: top });
  return { ...options, ...choice, by: (options.discovery as Discovery).name };
}

describe("without options", () => {
  test("a process stays on loopback, under a name of its own", () => {
    const [one, other] = [chosen({}), chosen({})];
    expect(one).toMatchObject({ bind: "127.0.0.1:0" });
    expect(one.by).toContain(`this machine's processes of ${top}`);
    expect(one.name).not.toBe(other.name);
  });

  test.each([
    [{ FLY_APP_NAME: "shop" }, "the DNS name shop.internal"],
    [{ RENDER_DISCOVERY_SERVICE: "shop-discovery" }, "the DNS name shop-discovery"],
    [{ RAILWAY_PRIVATE_DOMAIN: "shop.railway.internal" }, "the DNS name shop.railway.internal"],
    [{ KUBERNETES_SERVICE_HOST: "192.0.2.1" }, "the Kubernetes API (pods with this pod's labels)"],
    [{ HEARSAY_DISCOVERY: "kubernetes:app=shop" }, "the Kubernetes API (app=shop)"],
    [
      { FLY_APP_NAME: "shop", HEARSAY_DISCOVERY: "srv:_gossip._tcp.shop" },
      "the DNS name _gossip._tcp.shop",
    ],
    [{ HEARSAY_JOIN: "a:1, b" }, "the list [a:1, b]"],
  ])("%j needs a secret, and finds others by %s", (env, by) => {
    expect(() => chosen(env)).toThrow(/openssl rand -base64 32.*HEARSAY_SECRET/u);
    expect(chosen({ ...env, HEARSAY_SECRET })).toMatchObject({ by, secret: HEARSAY_SECRET });
    expect(chosen(env, { secret: false }).bind).toMatch(/^(?:0\.0\.0\.0|\[::\]):7946$/u);
  });

  test("Fly.io gives name, address and region", () => {
    const env = { FLY_APP_NAME: "shop", FLY_MACHINE_ID: "e28", FLY_PRIVATE_IP: "fdaa:0:0::2" };
    expect(chosen({ ...env, FLY_REGION: "ams", HEARSAY_SECRET })).toMatchObject({
      name: expect.stringMatching(/^e28-[\da-f]{8}$/u),
      bind: "[::]:7946",
      advertise: "[fdaa::2]:0",
      tags: { region: "ams" },
      reason: "this is Fly.io (FLY_APP_NAME)",
    });
  });

  test.each([
    ["AWS_LAMBDA_FUNCTION_NAME", "cannot reach each other"],
    ["VERCEL", "cannot reach each other"],
    ["K_SERVICE", "cannot reach each other"],
    ["CLOUD_RUN_JOB", "cannot reach each other"],
    ["CLOUD_RUN_WORKER_POOL", "Set HEARSAY_DISCOVERY, such as"],
    ["DYNO", "cannot reach each other"],
    ["ECS_CONTAINER_METADATA_URI_V4", "Set HEARSAY_DISCOVERY, such as"],
    ["NOMAD_ALLOC_ID", "Set HEARSAY_DISCOVERY, such as"],
  ])("with %s, a node starts only with a discovery setting", (variable, words) => {
    const env = { [variable]: "1" };
    const refusal = { code: "ERR_DISCOVERY", message: expect.stringContaining(words) };
    expect(() => chosen(env)).toThrow(expect.objectContaining(refusal));
    expect(chosen({ ...env, HEARSAY_DISCOVERY: "local" }).bind).toBe("127.0.0.1:0");
    expect(chosen(env, { discovery: "local" }).bind).toBe("127.0.0.1:0");
    expect(chosen({ ...env, VITEST_POOL_ID: "1" }).bind).toBe("127.0.0.1:0");
  });

  test("a container is refused only in production", () => {
    expect(platformOf({ NODE_ENV: "production" }, () => true).refusal).toMatch(
      /each container would run every job.*HEARSAY_DISCOVERY=local/u,
    );
    expect(platformOf({}, () => true).refusal).toBeUndefined();
  });
});

describe("with a database", () => {
  const database = { name: "PostgreSQL", connect: () => expect.unreachable() };
  const optionsOf = (env: Variables, asked: Partial<NodeOptions> = {}) =>
    choose({ database, ...asked }, { env, script: undefined, cwd: top }).options;

  test("the node listens on the network, needs a secret, and ignores the platform's list", () => {
    expect(() => optionsOf({})).toThrow(/by its database.*HEARSAY_SECRET/u);
    expect(optionsOf({ HEARSAY_SECRET, FLY_APP_NAME: "shop" })).toMatchObject({
      bind: expect.stringMatching(/:7946$/u),
      secret: HEARSAY_SECRET,
      discovery: undefined,
    });
  });

  test("under a test runner, only a node with a database needs a secret, or a loopback address", () => {
    const env = { VITEST_POOL_ID: "1", KUBERNETES_SERVICE_HOST: "10.0.0.1" };
    const bind = "127.0.0.1:0";
    expect(chosen(env)).toMatchObject({ bind });
    expect(() => optionsOf(env)).toThrow(/by its database.*HEARSAY_SECRET/u);
    expect(optionsOf({ ...env, HEARSAY_BIND: bind })).toMatchObject({ bind, discovery: undefined });
  });

  test.each([
    [{}, { discovery: ["a:1"] }],
    [{}, { seeds: ["a:1"] }],
    [{ HEARSAY_JOIN: "a:1" }, {}],
  ])("%j and %j replace its discovery", (env, asked) => {
    const { discovery } = optionsOf({ ...env, HEARSAY_SECRET }, asked);
    expect(discovery).toMatchObject({ name: "the list [a:1]" });
  });
});

describe("variables", () => {
  test("fill in what the program leaves out", () => {
    const env = { HEARSAY_NAME: "a", HEARSAY_CLUSTER: "shop", HEARSAY_TCP_ONLY: "true" };
    expect(chosen(env, { name: "b" })).toMatchObject({ name: "b", cluster: "shop", tcpOnly: true });
  });

  test("a secret can be in a file", () => {
    const path = join(top, "secret");
    writeFileSync(path, `${HEARSAY_SECRET}\n`);
    expect(chosen({ HEARSAY_SECRET_FILE: path }).secret).toContain(HEARSAY_SECRET);
    writeFileSync(path, HEARSAY_SECRET.repeat(10_000));
    expect(() => chosen({ HEARSAY_SECRET_FILE: path })).toThrow("at most 65536 bytes");
  });

  test("a byte-order mark and Windows line endings do not change the secret of a file", () => {
    const path = join(top, "windows-secret");
    writeFileSync(path, `\uFEFF${HEARSAY_SECRET}\r\nQx7\r\n`);
    const { secret } = chosen({ HEARSAY_SECRET_FILE: path });
    expect(secretsIn(secret)).toEqual([`${HEARSAY_SECRET}\nQx7`]);
  });

  test.each([
    ["UTF-16", Buffer.from(`\uFEFF${HEARSAY_SECRET}`, "utf16le")],
    ["UTF-16 without a byte-order mark", Buffer.from(HEARSAY_SECRET, "utf16le")],
    ["Latin-1", Buffer.from(`${HEARSAY_SECRET}é`, "latin1")],
  ])("a secret file in %s is refused", (_, bytes) => {
    const path = join(top, "encoded-secret");
    writeFileSync(path, bytes);
    const message = expect.stringMatching(/encoded-secret: .*save it as UTF-8/u);
    expect(() => chosen({ HEARSAY_SECRET_FILE: path })).toThrow(
      expect.objectContaining({ code: "ERR_KEY", message }),
    );
  });

  test.each([
    [{ HEARSAY_SECRET: "" }, /^HEARSAY_SECRET: .*got 0 characters.*openssl/u],
    [{ HEARSAY_SECRET_FILE: join(top, "missing") }, /^HEARSAY_SECRET_FILE: .*ENOENT/u],
    [{ HEARSAY_BIND: "0.0.0.0:0" }, /^secret: expected a secret/u],
    [{ HEARSAY_DISCOVERY: "postgres://me:hunter2@db" }, /^HEARSAY_DISCOVERY: .*\/\/…@db/u],
    [{ HEARSAY_TCP_ONLY: "yes" }, /^HEARSAY_TCP_ONLY: expected true or false/u],
  ])("%j is refused", (env, words) => {
    expect(() => chosen(env)).toThrow(words);
  });
});

test("a secret stands for the key that `openssl kdf` derives", () => {
  expect(Buffer.from(keyOfSecret(HEARSAY_SECRET)).toString("hex")).toBe(
    "f50b98e6460bee401d9c9807128710ec1c74ca4b90c4320f7ecd2b7b8377baa3",
  );
});

test("an application is the package of its script, or of the place where a tool runs", () => {
  const app = join(top, "apps", "web");
  mkdirSync(join(app, "src"), { recursive: true });
  writeFileSync(join(app, "package.json"), "{}");
  const [script, tool] = [join(app, "src", "main.js"), join(top, "node_modules", "next", "bin")];
  expect(applicationFolder({ env: {}, script, cwd: top })).toBe(app);
  expect(applicationFolder({ env: {}, script: app, cwd: top })).toBe(app);
  expect(applicationFolder({ env: {}, script: tool, cwd: app })).toBe(app);
  expect(applicationFolder({ env: { pm_exec_path: script }, script: tool, cwd: top })).toBe(app);
});

test("in a pod, a test runner stays on its machine, and a deployment needs a secret", () => {
  const pod = { KUBERNETES_SERVICE_HOST: "192.0.2.1", NODE_ENV: "test" };
  expect(chosen({ ...pod, VITEST_POOL_ID: "1" })).toMatchObject({ bind: "127.0.0.1:0" });
  expect(() => chosen(pod)).toThrow(/HEARSAY_SECRET/u);
});

test("workers of test runners stay apart", () => {
  const launches = [{}, { NODE_ENV: "test" }, { VITEST_POOL_ID: "1" }, { JEST_WORKER_ID: "2" }];
  const runs = launches.map((env) => testRunName({ env, script: "main.js", cwd: top }));
  expect(new Set(runs).size).toBe(4);
  expect(testRunName({ env: {}, script: "a.test.mjs", cwd: top })).not.toBe("");
});
