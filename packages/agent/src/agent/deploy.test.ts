/**
 * The files in deploy/ say what the agent understands: variables, ports, routes, statuses.
 * @module
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { lacksProgram } from "../../../../scripts/gate.mjs";
import { createApi } from "../http/api.ts";
import { AGENT_OPTIONS } from "../configuration/agent-options.ts";
import { DEFAULT_HTTP } from "../configuration/options.ts";
import { agentConfig, agentSettings } from "../configuration/agent-settings.ts";
import { EXIT } from "@hearsay/terminal";
import { FakeNode } from "../test/fake-node.ts";

const DEPLOY = new URL("../../../../deploy/", import.meta.url);
const UNIT = new URL("systemd/hearsay.service", DEPLOY);
const read = (path: string): string => readFileSync(new URL(path, DEPLOY), "utf8");

const variables: readonly string[] = AGENT_OPTIONS.map(({ variable }) => variable);
const routes = createApi(new FakeNode()).routes.map(({ path }) => path);

describe("the Kubernetes manifest", () => {
  const text = read("kubernetes/hearsay.yaml");

  it("sets variables that the agent reads, to values that it takes", () => {
    const named = [...text.matchAll(/HEARSAY_\w+/gu)].map(([name]) => name);
    expect(named.length).toBeGreaterThan(5);
    for (const name of named) expect(variables).toContain(name);
    const set = text.matchAll(/\{ name: (HEARSAY_\w+), value: "([^"]*)" \}/gu);
    const values = [...set].map(([, name, value]) => [
      name,
      value?.replace("$(POD_IP)", "10.0.0.7"),
    ]);
    const env = { ...Object.fromEntries(values), HEARSAY_HTTP_TOKEN: "0123456789abcdef" };
    expect(agentSettings({}, env)).toMatchObject({
      bind: { host: "10.0.0.7", port: 7946 },
      discovery: "dns:hearsay",
      httpOpenMetrics: true,
    });
  });

  it("has a temporary folder, which an import from standard input needs", () => {
    const [, name] = /\{ name: (\w+), mountPath: \/tmp \}/u.exec(text) ?? [];
    expect(text).toContain(`- { name: ${name}, emptyDir: {} }`);
  });

  it("asks routes that there are", () => {
    const paths = [...text.matchAll(/path: (\/[\w/]+)/gu)].map(([, path]) => path);
    expect(new Set(paths)).toEqual(new Set(["/health", "/ready", "/metrics"]));
    for (const path of paths) expect(routes).toContain(path);
  });
});

describe("the container file", () => {
  const text = read("container/Containerfile");

  it("starts the agent that npm installs, by its name on the PATH", () => {
    const manifest = JSON.parse(
      readFileSync(new URL("../packages/agent/package.json", DEPLOY), "utf8"),
    ) as { name: string; bin: { hearsay: string } };
    expect(Object.keys(manifest.bin)).toEqual(["hearsay"]);
    expect(text).toContain("ENV PATH=/opt/hearsay/node_modules/.bin:");
    expect(text).toContain('ENTRYPOINT ["tini", "--", "hearsay", "agent"]');
    expect(text).toContain(`http://${DEFAULT_HTTP}/health`);
  });
});

it.each(["container/Containerfile", "../examples/chat/Containerfile"])(
  "%s has the version of Node.js that the build requires",
  (path) => {
    const { engines } = JSON.parse(read("../package.json")) as { engines: { node: string } };
    expect(`>=${/library\/node:(\d+)/u.exec(read(path))?.[1]}`).toBe(engines.node);
  },
);

describe("the systemd unit", () => {
  const text = readFileSync(UNIT, "utf8");

  it("does not start again what is configured wrongly, and reloads by SIGHUP", () => {
    expect(text).toContain(`RestartPreventExitStatus=${EXIT.usage} 243\n`);
    expect(text).toContain("ExecReload=/bin/kill -HUP $MAINPID");
    // systemd-notify is another process than the agent.
    expect(text).toContain("Type=notify\nNotifyAccess=all\n");
  });

  it("gives a full agent at least the memory of the Kubernetes manifest", () => {
    const [, limit] = /limits: \{ memory: (\d+)Mi/u.exec(read("kubernetes/hearsay.yaml")) ?? [];
    expect(Number(/^MemoryHigh=(\d+)M$/mu.exec(text)?.[1])).toBeGreaterThanOrEqual(Number(limit));
  });

  it("hands over the key and the token, and runs with the configuration of docs/agent.md", () => {
    const docs = readFileSync(new URL("../docs/agent.md", DEPLOY), "utf8");
    const [, json = ""] = /```json\n(.*?)```/su.exec(docs) ?? [];
    const config = join(mkdtempSync(join(tmpdir(), "hearsay-unit-")), "hearsay.json");
    writeFileSync(config, json);
    const set = [...text.matchAll(/^Environment=(\w+)=\/run\/credentials\/%n\/(\S+)$/gmu)];
    expect(set.map(([, variable]) => variable)).toHaveLength(2);
    for (const [, , file] of set) expect(text).toContain(`LoadCredential=${file}:/etc/hearsay/`);
    const env = Object.fromEntries(set.map(([, variable, file]) => [variable, `/run/x/${file}`]));
    expect(agentSettings({ config }, env, agentConfig({ config }, env))).toMatchObject({
      encryptFile: "/run/x/hearsay.key",
      httpTokenFile: "/run/x/hearsay.token",
      keyring: "/var/lib/hearsay/keyring.json",
      cluster: "production",
    });
    rmSync(dirname(config), { recursive: true });
  });

  it.skipIf(lacksProgram("systemd-analyze", "systemd"))("is what systemd understands", () => {
    const said = execFileSync("systemd-analyze", ["verify", fileURLToPath(UNIT)], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", "pipe"],
    });
    expect(said).toBe("");
  });
});
