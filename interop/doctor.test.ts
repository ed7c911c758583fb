/**
 * `hearsay doctor` on real sockets. Real firewall rules, signals, busy loops and wrong options
 * cause the faults, and the command finds them.
 */
import { afterEach, expect, test } from "vitest";
import { isNightly, LOOPBACK } from "../scripts/gate.mjs";
import { HearsayCommand } from "./test/hearsay-command.ts";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { TellingProcess } from "./test/telling-process.ts";
import type { TellingOptions } from "./test/telling-process.ts";
import { until } from "./test/until.ts";

const KEYS = { k1: "EREREREREREREREREREREQ==", k2: "IiIiIiIiIiIiIiIiIiIiIg==" };

/** The output of `hearsay doctor --json`. */
interface Diagnosis {
  readonly findings: readonly {
    readonly code: string;
    readonly about: readonly string[];
    readonly sentence: string;
    readonly isNote?: true;
  }[];
}

/**
 * An agent in the first namespace, which the doctor asks, and nodes of the library in the others.
 */
class Ward {
  readonly network: Namespaces;
  readonly #running: { kill(signal: "SIGKILL"): void }[] = [];

  constructor(namespaces: number) {
    this.network = new Namespaces(namespaces);
  }

  async agent(...more: string[]): Promise<HearsayCommand> {
    return this.agentWith([], ...more);
  }

  /** With Node's options before the command. */
  async agentWith(engine: readonly string[], ...more: string[]): Promise<HearsayCommand> {
    const open = more.includes("--encrypt") ? ["--http-open"] : ["--secret", "false"];
    const own = ["--name", "a", "--bind", this.#bind(0), ...open];
    const agent = this.#hearsay(...engine, "agent", ...own, "--log-level", "silent", ...more);
    await until("the agent has started", 10_000, () => agent.stdout.includes("7946"));
    return agent;
  }

  async node(name: string, at: number, options: TellingOptions = {}): Promise<TellingProcess> {
    const seeds = [this.#bind(0)];
    const within = this.network.within(at);
    const node = new TellingProcess(name, { bind: this.#bind(at), seeds, ...options }, within);
    this.#running.push(node);
    await until(`${name} has started`, 10_000, () => node.address !== undefined);
    return node;
  }

  /** Codes and members of the findings, and their sentences. */
  async diagnosis(): Promise<{ readonly codes: string[]; readonly sentences: string }> {
    const doctor = this.#hearsay("doctor", "--json");
    await until("the doctor has spoken", 40_000, () => doctor.status !== undefined);
    const { findings } = JSON.parse(doctor.stdout) as Diagnosis;
    const status = findings.every(({ isNote }) => isNote) ? 0 : 3;
    if (doctor.status !== status) throw new Error(`doctor ended with ${doctor.status}`);
    const codes = findings.map(({ code, about }) => `${code} ${about.toSorted().join(" ")}`);
    return {
      codes: codes.toSorted(),
      sentences: findings.map(({ sentence }) => sentence).join("\n"),
    };
  }

  end(): void {
    for (const process of this.#running) process.kill("SIGKILL");
    this.network.remove();
  }

  #bind(at: number): string {
    return `${this.network.address(at)}:7946`;
  }

  #hearsay(...line: string[]): HearsayCommand {
    const command = new HearsayCommand(this.network.within(0), ...line);
    this.#running.push(command);
    return command;
  }
}

let ward: Ward | undefined;

afterEach(() => {
  ward?.end();
  ward = undefined;
});

/** Two members, `a` and `b`, that see each other. */
async function pair(): Promise<{ ward: Ward; agent: HearsayCommand; b: TellingProcess }> {
  ward = new Ward(2);
  const agent = await ward.agent();
  // The doctor tells a cut of one way by the probes of `b`, which must go on however late it starts.
  const probing = { suspicionMult: 64, awarenessMaxMultiplier: 1, probeIntervalMs: 1000 };
  const b = await ward.node("b", 1, { membership: { ...LOOPBACK.membership, ...probing } });
  await until("b sees a", 10_000, async () => (await b.look()).about === "a b");
  return { ward, agent, b };
}

/** What the doctor finds under these rules of the firewall. */
async function foundUnder(sick: Ward, ...rules: string[]): ReturnType<Ward["diagnosis"]> {
  sick.network.rules(...rules);
  const { codes, sentences } = await sick.diagnosis();
  if (rules.length > 0) expect(sick.network.counted()).toBeGreaterThan(0);
  // On a machine that runs many tests, every process pauses from time to time.
  return { codes: codes.filter((code) => code !== "loop-blocked a"), sentences };
}

const FROM_A = "ip saddr 10.77.0.1 ip daddr 10.77.0.2";
const FROM_B = "ip saddr 10.77.0.2 ip daddr 10.77.0.1";

// The doctor draws these conclusions from silence, and a process that gets no CPU time is as silent as a blocked path.
// The gate checks the same findings in virtual time, in packages/hearsay/src/cluster/diagnosis/simulated/doctor.slow.test.ts.
const canJudgeSilence = isNightly && !lacksNamespaces;

test.runIf(canJudgeSilence)(
  "what a firewall drops is found: UDP, UDP one way, TCP, large packets; and nothing where nothing is dropped",
  async () => {
    const { ward: sick } = await pair();
    const found = async (...rules: string[]) => (await foundUnder(sick, ...rules)).codes;
    expect(await found()).toEqual([]);
    expect(await found("ip protocol udp counter drop")).toEqual(["udp-blocked a b"]);
    expect(await foundUnder(sick, `${FROM_A} ip protocol udp counter drop`)).toEqual({
      codes: ["udp-one-way a b"],
      sentences: expect.stringContaining(
        "UDP packets from b reach a, but packets from a do not reach b. TCP works.",
      ),
    });
    expect(await found("ip protocol tcp counter drop")).toEqual(["tcp-blocked a b"]);
    expect(await found("ip protocol udp meta length > 1200 counter drop")).toEqual([
      "packets-cut a b",
    ]);
  },
);

// Each with a new pair: half a minute after a death the agent forgets the member, and the doctor no longer tries the path.
test.runIf(canJudgeSilence).each([
  [FROM_A, "one-way a b"],
  [FROM_B, "unreachable a b"],
])("a firewall that drops all with %s is found as %s", async (way, code) => {
  const { ward: sick } = await pair();
  expect((await foundUnder(sick, `${way} counter drop`)).codes).toEqual([code]);
});

test.runIf(canJudgeSilence)(
  "a process that is stopped is told from one whose machine is gone, and has stood still when it goes on",
  async () => {
    const { ward: sick, agent, b } = await pair();
    b.kill("SIGSTOP");
    expect((await sick.diagnosis()).codes).toContain("process-stuck b");
    b.kill("SIGKILL");
    expect((await sick.diagnosis()).codes).toContain("unreachable b");
    agent.kill("SIGSTOP");
    expect((await sick.diagnosis()).codes).toEqual(["agent-silent 127.0.0.1:7980"]);
    agent.kill("SIGCONT");
    expect((await sick.diagnosis()).codes).toContain("loop-blocked a");
  },
);

/**
 * An application in the same process that blocks the event loop for a second and a half, again and
 * again.
 */
const BUSY = `setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1500), 2200).unref()`;

test.skipIf(lacksNamespaces)(
  "an agent whose event loop something blocks again and again says so itself",
  async () => {
    ward = new Ward(2);
    await ward.agentWith([`--import=data:text/javascript,${encodeURIComponent(BUSY)}`]);
    await until("it has been found", 60_000, async () => {
      const { codes, sentences } = await (ward as Ward).diagnosis();
      const isFound = codes.includes("loop-blocked a");
      if (isFound) expect(sentences).toMatch(/1\.[5-9] s|1[5-9]\d\d ms|(?:[2-9]|\d\d)(?:\.\d)? s/u);
      return isFound;
    });
  },
);

test.skipIf(lacksNamespaces)(
  "mistakes in the options are found: one name twice, one address twice, another label, another key",
  async () => {
    ward = new Ward(6);
    await ward.agent("--encrypt", KEYS.k1, "--label", "dc1");
    const well = { label: "dc1", encryption: { keys: [KEYS.k1] } };
    const b = await ward.node("b", 1, well);
    await until("b sees a", 10_000, async () => (await b.look()).about === "a b");
    await ward.node("b", 2, well);
    await ward.node("lost", 3, { ...well, advertise: `${ward.network.address(1)}:7946` });
    await ward.node("d", 4, { ...well, label: "dc2" });
    await ward.node("e", 5, { label: "dc1", encryption: { keys: [KEYS.k2] } });
    await until("all are found", 30_000, async () => {
      const { codes } = await (ward as Ward).diagnosis();
      return [
        /^duplicate-name b$/u,
        /^duplicate-address (?:b )?lost$/u,
        /^label-differs 10\.77\.0\.5 a$/u,
        /^key-differs 10\.77\.0\.6 a$/u,
      ].every((pattern) => codes.some((code) => pattern.test(code)));
    });
  },
);
