/** examples/chat in network namespaces, where dnsmasq plays the DNS of Compose and of Fly.io. */
import { execFileSync, spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { discoveryConformance } from "hearsay/conformance";
import { dnsDiscovery } from "hearsay/discovery";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { freePort } from "../scripts/free-port.mjs";
import { lacksProgram } from "../scripts/gate.mjs";
import { DEPLOYMENT, fileOfChat, mounting, playChat, START_MS } from "./test/chat.ts";
import type { Platform } from "./test/chat.ts";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { until } from "./test/until.ts";
import type { Within } from "./test/within.ts";

const lacksDnsmasq = lacksProgram("dnsmasq", "dnsmasq-base");

let folder: string;
let stopServer: () => Promise<unknown> = async () => {};
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "hearsay-dns-"))));
afterEach(async () => {
  await stopServer();
  removeFolder(folder);
});

/** Starts the name server anew. It knows only these records, and asks no other server. */
async function serve(within: Within, flags: readonly string[]): Promise<void> {
  await stopServer();
  const alone = [
    "--no-daemon",
    "--conf-file=/dev/null",
    "--no-resolv",
    "--no-hosts",
    "--local=/#/",
  ];
  const [program, ...more] = within("dnsmasq", ...alone, ...flags);
  const child = spawn(program, more, { stdio: ["ignore", "ignore", "pipe"] });
  const ended = once(child, "close");
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log += chunk.toString()));
  stopServer = () => (child.kill("SIGKILL"), ended);
  await until(
    () => `dnsmasq starts: ${log}`,
    START_MS,
    () => log.includes("started"),
  );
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
      const show = (addresses: readonly string[]) => {
        const ips = addresses.map((address) => address.replaceAll(/^\[|\]?:\d+$/gu, ""));
        const targets = ips.flatMap((ip, i) => {
          return [`--srv-host=app.test,n${i}.test,7946`, ...hostsOf(`n${i}.test`, [ip])];
        });
        return serve((...line) => line, [...at, ...(srv ? targets : hostsOf("app.test", ips))]);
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
  test.each(cases)("$name", ({ run }) => run());
});

describe.skipIf(lacksDnsmasq || lacksNamespaces)("the chat goes through a deployment", () => {
  let network: Namespaces;
  beforeEach(() => void (network = new Namespaces(5)));
  afterEach(() => network.remove());

  function platformOf(
    name: string,
    ipOf: (place: number) => string,
  ): Pick<Platform, "list"> & {
    within(place: number): Within;
  } {
    const resolver = join(folder, "resolv.conf");
    writeFileSync(resolver, `nameserver ${ipOf(4)}\n`);
    const mount = 'mount --bind "$1" /etc/resolv.conf';
    return {
      list: (places) => serve(network.within(4), hostsOf(name, places.map(ipOf))),
      within:
        (place) =>
        (...line) =>
          network.within(place)(...mounting(mount, resolver, ...line)),
    };
  }

  test("as Compose runs it", DEPLOYMENT, async () => {
    const [, HEARSAY_DISCOVERY = ""] =
      /HEARSAY_DISCOVERY: (\S+)/u.exec(fileOfChat("compose.yaml")) ?? [];
    const { list, within } = platformOf("chat", (place) => network.address(place));
    await playChat({
      list: list as NonNullable<typeof list>,
      at: (place, line) => ({ line: within(place)(...line), env: { HEARSAY_DISCOVERY } }),
      says: /is at 10\.77\.0\.\d:7946, encrypts, and finds others by the DNS name chat,/u,
    });
  });

  test("as Fly.io runs it: IPv6 only, with a small MTU", DEPLOYMENT, async () => {
    const ipOf = (place: number) => `fdaa::${place + 1}`;
    const inside = (place: number, ...line: [string, ...string[]]) => {
      const [program, ...more] = network.within(place)(...line);
      return execFileSync(program, more, { encoding: "utf8" });
    };
    for (let place = 0; place < 5; place++) {
      inside(place, "ip", "-4", "address", "flush", "dev", "eth0");
      inside(place, "ip", "link", "set", "eth0", "mtu", "1280");
      inside(place, "ip", "address", "add", `${ipOf(place)}/64`, "dev", "eth0", "nodad");
    }
    const { list, within } = platformOf("chat.internal", ipOf);
    const envOf = (place: number) => ({ FLY_APP_NAME: "chat", FLY_PRIVATE_IP: ipOf(place) });
    await playChat({
      list: list as NonNullable<typeof list>,
      at: (place, line) => ({ line: within(place)(...line), env: envOf(place) }),
      says: /is at \[fdaa::\d\]:7946, .* because this is Fly\.io/u,
    });
    // 1,233 bytes and the headers of IPv6 and UDP exceed the MTU.
    const program = `import { createNode } from "hearsay";
      const a = createNode({ name: "a" });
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
