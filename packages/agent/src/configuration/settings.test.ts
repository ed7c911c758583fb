import { describe, expect, it } from "vitest";
import { isLoopback } from "./host-port.ts";
import { agentSettings } from "./agent-settings.ts";
import { clientSettings, doctorSettings } from "./client-settings.ts";
import { demoSettings } from "./settings.ts";
import { UsageError } from "@hearsay/terminal";

const KEY = "EREREREREREREREREREREQ==";

describe("settings of an agent", () => {
  it("have defaults", () => {
    const { name, ...rest } = agentSettings({}, {});
    expect(name).not.toBe("");
    expect(rest).toEqual({
      bind: { host: "127.0.0.1", port: 7946 },
      isBare: true,
      join: [],
      durableMap: [],
      tag: {},
      preset: "lan",
      encrypt: [],
      allow: [],
      compress: false,
      tcpOnly: false,
      http: { host: "127.0.0.1", port: 7980 },
      httpHost: [],
      httpOpen: false,
      httpOpenMetrics: false,
      httpRate: 20_000,
      rpcOpen: false,
      coordinates: false,
      rejoin: false,
      replay: false,
      leaveOnInterrupt: true,
      leaveOnTerminate: true,
      yieldName: false,
      eventHandler: [],
      eventHandlerTimeout: 3600,
      readyMembers: 1,
      recordPayloads: false,
      logLevel: "info",
      readyJson: false,
    });
  });

  it("come from flags", () => {
    const flags = {
      name: "n",
      bind: "[::1]:0",
      advertise: "10.0.0.7:1",
      join: ["a:1", "b"],
      tag: ["role=web", "note=a=b"],
      preset: "wan",
      applicationVersions: "2,5,3",
      encrypt: [KEY],
      encryptFile: "keys",
      keyring: "keyring.json",
      verifyIncoming: "false",
      verifyOutgoing: "0",
      label: "dc1",
      allow: ["10.0.0.0/8"],
      compress: true,
      tcpOnly: true,
      http: "localhost:0",
      httpTokenFile: "token",
      httpHost: ["agent.example"],
      httpOpen: true,
      httpOpenMetrics: true,
      httpRate: "100",
      rpcAddr: "10.0.0.7:7373",
      rpcAuth: "secret",
      rpcOpen: true,
      coordinates: true,
      tagsFile: "tags.json",
      serfConfig: "serf",
      serfSnapshot: "snapshot",
      rejoin: true,
      replay: true,
      discover: "shop",
      discoverInterface: "eth0",
      leaveOnInterrupt: "false",
      leaveOnTerminate: "false",
      yieldName: true,
      eventHandler: ["member-join,member-leave=x", "y"],
      eventHandlerTimeout: "60",
      readyMembers: "3",
      record: "a.recording",
      snapshots: "maps",
      snapshotEvery: "30",
      recordBytes: "65536",
      recordPayloads: true,
      logLevel: "silent",
      readyJson: true,
      database: "postgres://db/shop",
      durableMap: ["flags"],
      hideSecrets: true,
      requireHandshake: true,
    };
    expect(agentSettings(flags, {})).toEqual({
      ...flags,
      bind: { host: "::1", port: 0 },
      tag: { role: "web", note: "a=b" },
      applicationVersions: { least: 2, most: 5, current: 3 },
      verifyIncoming: false,
      verifyOutgoing: false,
      leaveOnInterrupt: false,
      leaveOnTerminate: false,
      recordBytes: 65_536,
      snapshotEvery: 30,
      http: { host: "localhost", port: 0 },
      httpRate: 100,
      rpcAddr: { host: "10.0.0.7", port: 7373 },
      readyMembers: 3,
      eventHandlerTimeout: 60,
    });
  });

  it("come from the environment, lists with commas", () => {
    const env = {
      HEARSAY_NAME: "n\r",
      HEARSAY_JOIN: "a:1, b:2,",
      HEARSAY_TAG: "x=1,y=2",
      HEARSAY_READY_JSON: "1",
    };
    const settings = agentSettings({}, env);
    expect(settings).toMatchObject({ name: "n", join: ["a:1", "b:2"], readyJson: true });
    expect(settings.tag).toEqual({ x: "1", y: "2" });
  });

  it("take several keys from one flag and from the variable", () => {
    const [one, two] = [KEY, KEY.replace("E", "A")];
    expect(agentSettings({ encrypt: [`${one},${two}`] }, {}).encrypt).toEqual([one, two]);
    expect(agentSettings({}, { HEARSAY_ENCRYPT: `${one}, ${two}` }).encrypt).toEqual([one, two]);
  });

  it("never show what was given for a key", () => {
    for (const [flags, env] of [
      [{ encrypt: [KEY, "c2VjcmV0"] }, {}],
      [{}, { HEARSAY_ENCRYPT: "c2VjcmV0" }],
    ] as const) {
      const refusal = () => agentSettings(flags, env);
      expect(refusal).toThrow(
        /^(--encrypt|HEARSAY_ENCRYPT): expected base64 of 16, 24 or 32 bytes/u,
      );
      expect(refusal).not.toThrow("c2VjcmV0");
    }
  });

  it("let others than this machine in with a token alone", () => {
    const token = "0123456789abcdef";
    const http = "0.0.0.0:7980";
    expect(() => agentSettings({ http }, {})).toThrow("or a token from");
    expect(agentSettings({ http, httpToken: token }, {}).http.host).toBe("0.0.0.0");
    expect(agentSettings({ http, httpTokenFile: "t" }, {}).httpTokenFile).toBe("t");
  });

  it("never show what was given for a token", () => {
    const refusal = () => agentSettings({ httpToken: "se cret" }, {});
    expect(refusal).toThrow("--http-token: expected 16 to 256");
    expect(refusal).not.toThrow('cret"');
  });

  it("prefer the flag, and take an empty variable for none", () => {
    const env = { HEARSAY_NAME: "v", HEARSAY_PRESET: "" };
    expect(agentSettings({ name: "f" }, env)).toMatchObject({ name: "f", preset: "lan" });
  });

  it.each([
    [{ bind: "here" }, {}, '--bind: expected host:port, such as 0.0.0.0:7946, got "here"'],
    [{ bind: "a:70000" }, {}, "--bind: expected host:port"],
    [{ preset: "tiny" }, {}, '--preset: expected one of lan, wan, local, got "tiny"'],
    [{ tag: ["a=1", "b"] }, {}, '--tag: expected key=value, got "b"'],
    [{ join: ["a", "b:0"] }, {}, "--join: expected host[:port] with a port other than 0"],
    [{ logLevel: "loud" }, {}, "--log-level: expected one of trace, debug"],
    [{ http: "0.0.0.0:80" }, {}, "--http: expected a loopback address"],
    [{}, { HEARSAY_HTTP: "10.0.0.1:80" }, "HEARSAY_HTTP: expected a loopback address"],
    [
      {},
      { HEARSAY_JOIN: "a:1,b:99999" },
      "HEARSAY_JOIN: expected host[:port] with a port other than 0",
    ],
    [{ httpToken: "short" }, {}, "--http-token: expected 16 to 256 printable ASCII characters"],
    [{ httpHost: ["a", "b c"] }, {}, "--http-host: expected a host name, such as agent.example"],
    [{ httpRate: "0" }, {}, '--http-rate: expected a whole number in 1..1000000, got "0"'],
    [{ label: "x".repeat(256) }, {}, "--label: expected a string of 1 to 255 bytes"],
    [
      { applicationVersions: "2,1,2" },
      {},
      '--application-versions: expected min,max,current, each 0 to 255, such as 2,5,4, got "2,1,2"',
    ],
    [
      { applicationVersions: "0,0,0", eventHandler: ["notify.sh"] },
      {},
      '--application-versions: expected Serf\'s versions, such as 2,5,4, when --event-handler is set, got "0,0,0"',
    ],
    [
      { verifyIncoming: "false" },
      {},
      '--verify-incoming: expected keys as well, from --encrypt, --encrypt-file or --keyring, got "false"',
    ],
    [
      { encrypt: [KEY] },
      { HEARSAY_VERIFY_OUTGOING: "no" },
      'HEARSAY_VERIFY_OUTGOING: expected true or false, got "no"',
    ],
    [{}, { HEARSAY_READY_JSON: "yes" }, 'HEARSAY_READY_JSON: expected true or false, got "yes"'],
  ])("refuse %o %o", (flags, env, message) => {
    const refusal = () => agentSettings(flags, env);
    expect(refusal).toThrow(UsageError);
    expect(refusal).toThrow(message);
  });
});

describe("settings of other commands", () => {
  it("say where the agent is", () => {
    expect(clientSettings({}, {}).http).toBe("127.0.0.1:7980");
    expect(clientSettings({}, { HEARSAY_HTTP: "[::1]:1234" }).http).toBe("[::1]:1234");
    const url = "https://agent.example/a/";
    expect(clientSettings({ http: url }, {}).http).toBe("https://agent.example/a");
    expect(() => clientSettings({ http: "https://u:secret@a" }, {})).toThrow("or a URL such as");
    const token = "0123456789abcdef";
    expect(clientSettings({}, { HEARSAY_HTTP_TOKEN: token }).httpToken).toBe(token);
    expect(() => clientSettings({ http: "127.0.0.1:0" }, {})).toThrow("a port other than 0");
  });

  it("ask the usual agent where a list names none", () => {
    for (const env of [{}, { HEARSAY_HTTP: "," }]) {
      expect(doctorSettings({}, env).http).toEqual(["127.0.0.1:7980"]);
    }
    const http = ["10.0.0.1:1", "10.0.0.2:2"];
    expect(doctorSettings({ http }, {}).http).toEqual(http);
  });

  it.each(["1", "26", "-5", "5.5", "many", ""])("refuse %o nodes", (nodes) => {
    expect(() => demoSettings({ nodes }, {})).toThrow("--nodes: expected a whole number in 2..25");
  });

  it("take 2 to 25 nodes", () => {
    expect(demoSettings({ nodes: "2" }, {}).nodes).toBe(2);
    expect(demoSettings({}, { HEARSAY_NODES: "25" }).nodes).toBe(25);
    expect(demoSettings({}, {}).nodes).toBe(5);
  });
});

it("only loopback hosts are loopback", () => {
  for (const host of ["127.0.0.1", "127.9.9.9", "::1", "localhost"])
    expect(isLoopback(host), host).toBe(true);
  for (const host of ["0.0.0.0", "::", "10.0.0.1", "127.evil.example", "localhost.example"]) {
    expect(isLoopback(host), host).toBe(false);
  }
});
