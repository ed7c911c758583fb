/** examples/chat in network namespaces, where dnsmasq plays the DNS of Compose, Fly.io and Railway. */
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import os, { tmpdir } from "node:os";
import { join } from "node:path";
import { discoveryConformance } from "hearsay/conformance";
import { dnsDiscovery } from "hearsay/discovery";
import { parse as parseToml } from "smol-toml";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { parse as parseYaml } from "yaml";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { freePort } from "../scripts/free-port.mjs";
import { lacksProgram } from "../scripts/gate.mjs";
import { DEPLOYMENT, fileOfChat, mounting } from "./test/chat.ts";
import type { Platform } from "./test/chat.ts";
import { blockOf, callsOf, slowChat, variablesOf } from "./test/deploy-pages.ts";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { playRollout } from "./test/rollout.ts";
import type { Within } from "./test/within.ts";

interface FlyToml {
  readonly app: string;
  readonly kill_signal?: NodeJS.Signals;
  readonly kill_timeout?: number;
  readonly deploy: { readonly max_unavailable: number };
  readonly http_service: { readonly checks?: readonly { readonly path: string }[] };
}

const lacksDnsmasq = lacksProgram("dnsmasq", "dnsmasq-base");

let folder: string;
let stopServer: () => Promise<unknown> = async () => {};
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "hearsay-dns-"))));
afterEach(async () => {
  await stopServer();
  removeFolder(folder);
});

/**
 * Starts the name server anew. It knows only the records of these flags, and asks no other server.
 * @returns a function that makes it read its hosts files again
 */
async function serve(within: Within, flags: readonly string[]): Promise<() => Promise<void>> {
  await stopServer();
  const alone = [
    "--no-daemon",
    "--conf-file=/dev/null",
    "--no-resolv",
    "--no-hosts",
    "--local=/#/",
  ];
  const server = new TestProcess(["dnsmasq", ...alone, ...flags], { within });
  stopServer = () => server.stop();
  // It logs this when it has read its hosts files.
  const loaded = /cleared cache|read \//u;
  await server.logs(loaded);
  return async () => {
    server.output = "";
    server.kill("SIGHUP");
    await server.logs(loaded);
  };
}

const hostsOf = (name: string, ips: readonly string[]) =>
  ips.map((ip) => `--host-record=${name},${ip}`);

describe.skipIf(lacksDnsmasq).each([
  ["A and AAAA records", false],
  ["SRV records", true],
])("%s", (_, srv) => {
  const cases = discoveryConformance({
    async make() {
      const port = await freePort();
      const at = ["--bind-interfaces", "--listen-address=127.0.0.1", `--port=${port}`];
      const show = async (addresses: readonly string[]) => {
        const ips = addresses.map((address) => address.replaceAll(/^\[|\]?:\d+$/gu, ""));
        const targets = ips.flatMap((ip, i) => {
          return [`--srv-host=app.test,n${i}.test,7946`, ...hostsOf(`n${i}.test`, [ip])];
        });
        await serve((...line) => line, [...at, ...(srv ? targets : hostsOf("app.test", ips))]);
      };
      await show([]);
      const servers = [`127.0.0.1:${port}`];
      const silent = createSocket("udp4");
      // The port stays taken, so that no question goes to another program.
      const fail = async () => {
        await stopServer();
        await once(silent.bind(port, "127.0.0.1"), "listening");
      };
      const connect = () => dnsDiscovery("app.test", { srv, servers });
      return { connect, show, fail, close: () => void silent.close() };
    },
  });
  test.each(cases)("$name", ({ run }) => {
    // The cases list an instance with IPv6, which a host without IPv6 omits.
    const eth0 = [{ address: "2001:db8::1", family: "IPv6", internal: false }];
    const spy = vi.spyOn(os, "networkInterfaces").mockReturnValue({ eth0 } as never);
    onTestFinished(() => spy.mockRestore());
    return run();
  });
});

describe.skipIf(lacksDnsmasq || lacksNamespaces)("the chat goes through a deployment", () => {
  /** The places before it are for instances. */
  const NAME_SERVER = 6;
  const NODE = ["node", "server.mjs"];
  let network: Namespaces;
  beforeEach(() => void (network = new Namespaces(NAME_SERVER + 1)));
  afterEach(() => network.remove());

  const ipv6Of = (place: number) => `fdaa::${place + 1}`;
  const inside = (place: number, ...line: [string, ...string[]]) => {
    const [program, ...more] = network.within(place)(...line);
    return execFileSync(program, more, { encoding: "utf8" });
  };

  function addIpv6(): void {
    for (let place = 0; place <= NAME_SERVER; place++) {
      inside(place, "ip", "address", "add", `${ipv6Of(place)}/64`, "dev", "eth0", "nodad");
    }
  }

  /** Instances run `command` in the folder `app`, and `name` lists them. */
  function platformOf(
    { name, app, command = NODE }: { name: string; app: string; command?: string[] },
    ipOf: (place: number) => string,
    envOf: (place: number) => Record<string, string>,
  ): Omit<Platform, "says"> {
    const resolver = join(folder, "resolv.conf");
    writeFileSync(resolver, `nameserver ${ipOf(NAME_SERVER)}\n`);
    const mount = 'mount --bind "$1" /etc/resolv.conf';
    const line = mounting(mount, resolver, "env", "--chdir", app, ...command);
    const hosts = join(folder, "hosts");
    let reload: (() => Promise<void>) | undefined;
    return {
      // The server stays up: an instance that asked during a restart would report the outage.
      async list(places) {
        writeFileSync(hosts, places.map((place) => `${ipOf(place)} ${name}\n`).join(""));
        if (reload !== undefined) await reload();
        else reload = await serve(network.within(NAME_SERVER), [`--addn-hosts=${hosts}`]);
      },
      at: (place) => ({ line: network.within(place)(...line), env: envOf(place) }),
    };
  }

  test("as the page for Compose says", DEPLOYMENT, async () => {
    const [app, file] = [slowChat(), blockOf("deploy", "compose.yaml")];
    expect(fileOfChat("compose.yaml")).toContain(file);
    const { deploy, environment, healthcheck } = parseYaml(file).services.chat;
    expect(callsOf("docker", blockOf("deploy", "Start with Compose"), app)).toEqual([
      "compose up --detach --wait",
    ]);
    // Twice the replicas start, and then all old ones stop together.
    expect(callsOf("docker", blockOf("deploy", "Deploy with Compose"), app)).toEqual([
      "compose ps --quiet chat",
      `compose up --detach --wait --build --no-recreate --scale chat=${2 * deploy.replicas}`,
      "stop OUTPUT",
      "rm OUTPUT",
    ]);
    const dotEnv = variablesOf(readFileSync(join(app, ".env"), "utf8"));
    const env: Record<string, string> = { NODE_ENV: "production" };
    for (const [name, value] of Object.entries<string>(environment)) {
      env[name] = value.replace(/\$\{(\w+).*\}/u, (_, variable: string) => dotEnv[variable] ?? "");
    }
    await playRollout(
      {
        ...platformOf(
          { name: "chat", app },
          (place) => network.address(place),
          () => env,
        ),
        says: /is at 10\.77\.0\.\d:7946, encrypts, and finds others by the DNS name chat,/u,
      },
      {
        replicas: deploy.replicas,
        surge: deploy.replicas,
        readyPath: /localhost:3000([\w/]+)/u.exec(healthcheck.test.join(" "))?.[1],
        graceMs: 10_000,
      },
    );
  });

  test("as the page for Railway says", DEPLOYMENT, async () => {
    addIpv6();
    const settings = parseYaml(blockOf("deploy", "Service settings"));
    const calls = callsOf("railway", blockOf("deploy", "Deploy on Railway"));
    expect(calls).toEqual([expect.stringMatching(/^variable set /u), "up"]);
    const name = "chat.railway.internal";
    const env = variablesOf(`${calls[0]} RAILWAY_PRIVATE_DOMAIN=${name}`);
    const command = settings["Custom Start Command"].split(" ");
    await playRollout(
      {
        ...platformOf({ name, app: slowChat(), command }, ipv6Of, () => env),
        says: /is at \[fdaa::\d\]:7946, .* because this is Railway/u,
      },
      {
        replicas: 1,
        surge: 1,
        readyPath: settings["Healthcheck Path"],
        graceMs: 1000 * Number(env["RAILWAY_DEPLOYMENT_DRAINING_SECONDS"] ?? 0),
      },
    );
  });

  test("as the page for Fly.io says: IPv6 only, with a small MTU", DEPLOYMENT, async () => {
    for (let place = 0; place <= NAME_SERVER; place++) {
      inside(place, "ip", "-4", "address", "flush", "dev", "eth0");
      inside(place, "ip", "link", "set", "eth0", "mtu", "1280");
    }
    addIpv6();
    const [app, file] = [slowChat(), blockOf("deploy", "fly.toml")];
    writeFileSync(join(app, "fly.toml"), file);
    const toml = parseToml(file) as unknown as FlyToml;
    const calls = callsOf("fly", blockOf("deploy", "Deploy on Fly.io"));
    expect(calls).toEqual([expect.stringMatching(/^secrets set /u), "deploy"]);
    expect(toml.deploy.max_unavailable).toBe(1);
    const envOf = (place: number) =>
      variablesOf(`${calls[0]} FLY_APP_NAME=${toml.app} FLY_PRIVATE_IP=${ipv6Of(place)}`);
    await playRollout(
      {
        ...platformOf({ name: `${toml.app}.internal`, app }, ipv6Of, envOf),
        says: /is at \[fdaa::\d\]:7946, .* because this is Fly\.io/u,
      },
      {
        replicas: 2,
        surge: 0,
        readyPath: toml.http_service.checks?.[0]?.path,
        signal: toml.kill_signal ?? "SIGINT",
        graceMs: 1000 * (toml.kill_timeout ?? 5),
      },
    );
    // 1,233 bytes and the headers of IPv6 and UDP exceed the MTU.
    const program = `import { createNode } from "hearsay";
      const a = createNode({ name: "a", secret: false });
      await a.start();
      const b = createNode({ discovery: [a.address], secret: false });
      await Promise.all([b.start(), b.ready()]);
      console.log(a.address, b.address, [a, b].map((node) => {
        try { node.broadcast(new Uint8Array(1233)); } catch (error) { return error.code; }
      }).join());
      process.exit();`;
    const flags = ["--input-type=module", "--eval", program];
    expect(inside(0, process.execPath, ...flags)).toMatch(
      /^\[fdaa::1\]:7946 \[fdaa::1\]:\d+ ERR_MESSAGE_TOO_LARGE,ERR_MESSAGE_TOO_LARGE$/mu,
    );
  });
});
