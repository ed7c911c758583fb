/**
 * An operator's day: faults on some machines, and what an agent of hearsay and one of Serf report
 * about them. This test writes docs/results/operators-day.md with `-u`.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { isNightly, lacksProgram } from "../scripts/gate.mjs";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { OperatorsMachine } from "./test/operators-machine.ts";
import type { Sight } from "./test/operators-machine.ts";
import { lacksSerf } from "./test/serf.ts";
import { until } from "./test/until.ts";

const isMissing = lacksNamespaces || lacksProgram("curl") || (isNightly && lacksSerf);

const TABLE = new URL("../docs/results/operators-day.md", import.meta.url).pathname;
const HEAD = `<!-- Made by: npx vitest run interop/operators-day -u -->

# An operator's day, beside Serf

Three to four machines run an agent of hearsay and one of Debian's Serf side by side, with the same key. \`interop/operators-day.test.ts\` does to them what is in the first column, and checks what the agents on machine \`a\` report. Serf's columns are what it usually reports: now and then it lists a member that left as failed. The table shows only new log lines and findings.

A service manager stops a process with SIGTERM. The agent of hearsay then leaves; Serf's does not, unless it is configured so.
`;

const TEST_MS = 900_000;
/** The time for a detection, or for the next attempt to reach a lost member. */
const SEEN_MS = 90_000;
const OTHER_KEY = Buffer.alloc(32, 2).toString("base64");

let network: Namespaces;
let machines: OperatorsMachine[] = [];

beforeAll(() => {
  if (isMissing) return;
  network = new Namespaces(4);
  machines = [0, 1, 2, 3].map((at) => new OperatorsMachine(network, at));
});
afterAll(() => {
  for (const machine of machines) machine.crash();
  network?.remove();
});

type Machines = readonly [OperatorsMachine, OperatorsMachine, OperatorsMachine, OperatorsMachine];

/** What happens, and what the agents on machine `a` must report then. Other columns are empty. */
interface Step extends Partial<Sight> {
  readonly what: string;
  readonly serfMembers: string;
  /** What the doctor finds when the agent has forgotten the dead, after 30 s. A busy machine may look no sooner. */
  readonly doctorLater?: string;
  act(machines: Machines): Promise<void> | void;
  undo?(machines: Machines): Promise<void> | void;
}

const AT_FIRST = {
  members: "a alive, b alive, c alive",
  metrics: "3 alive",
  serfMembers: "a alive, b alive, c alive",
};
const RENAMED = {
  members: "a alive, b alive, c left, d alive",
  metrics: "1 left, 3 alive",
  serfMembers: "a alive, b alive, c failed, d alive",
};

const DAY: readonly Step[] = [
  {
    what: "`b` and `c` start",
    act: async ([a, b, c]) => {
      await b.start({ name: "b", join: a });
      await c.start({ name: "c", join: a });
    },
    ...AT_FIRST,
    log: "b joined, c joined",
  },
  {
    what: "`c` loses power",
    act: ([, , c]) => c.crash(),
    members: "a alive, b alive, c dead",
    log: "c died",
    metrics: "1 dead, 2 alive",
    doctor: "unreachable c",
    doctorLater: "member-dead c",
    serfMembers: "a alive, b alive, c failed",
  },
  {
    what: "`c` is back",
    act: ([a, , c]) => c.start({ name: "c", join: a }),
    ...AT_FIRST,
    log: "c joined",
  },
  {
    what: "`c` gets the name `d`: `systemctl stop`, then start",
    act: async ([a, , c]) => {
      await c.stop();
      await c.start({ name: "d", join: a });
    },
    ...RENAMED,
    log: "c left, d joined",
  },
  {
    what: "`d` leaves: `hearsay leave`, `serf leave`",
    act: ([, , c]) => c.leave(),
    members: "a alive, b alive, c left, d left",
    log: "d left",
    metrics: "2 alive, 2 left",
    serfMembers: "a alive, b alive, c failed, d left",
  },
  {
    what: "`d` starts, and is reloaded in the same moment (SIGHUP)",
    act: ([a, , c]) => c.startAndReload({ name: "d", join: a }),
    ...RENAMED,
    log: "d joined",
  },
  {
    what: "The network of `a` is cut",
    act: ([a]) => network.rules(`ip saddr ${a.address} drop`, `ip daddr ${a.address} drop`),
    members: "a alive, b dead, c left, d dead",
    log: "b died, d died",
    metrics: "1 alive, 1 left, 2 dead",
    doctor: "node-alone a",
    serfMembers: "a alive, b failed, c failed, d failed",
  },
  {
    what: "The network is whole again",
    act: () => network.rules(),
    ...RENAMED,
    log: "b joined, d joined",
  },
  {
    what: "The disk of `a` is full",
    act: ([a]) => {
      a.fillDisks();
      return a.writeMap("x".repeat(5000));
    },
    ...RENAMED,
    log: "the snapshot of map flags cannot be written",
    metrics: `${RENAMED.metrics}, snapshots_failing`,
    doctor: "snapshots-fail a",
    undo: ([a]) => {
      a.fillDisks(false);
      return expectSight("the map is saved", a, { metrics: RENAMED.metrics });
    },
  },
  {
    what: "A client sends `a` 200 costly requests at once, and an overlong URL",
    act: async ([a]) => expect(await a.overload()).toMatch(/^200, 4\d\d$/u),
    ...RENAMED,
    log: "",
  },
  {
    what: "A second machine starts as `b`",
    act: ([a, , , d]) => d.start({ name: "b", join: a }),
    ...RENAMED,
    log: "two nodes have the name b",
    doctor: "duplicate-name b",
    serfLog: "Conflicting address for b",
    undo: ([, , , d]) => d.crash(),
  },
  {
    what: "A machine with another key starts",
    act: ([a, , , d]) => d.start({ name: "e", join: a, key: OTHER_KEY }),
    ...RENAMED,
    log: "rejected traffic from 10.77.0.4",
    metrics: `${RENAMED.metrics}, undecryptable`,
    doctor: "key-differs a 10.77.0.4",
    serfLog: "No installed keys could decrypt",
    undo: async ([a, , , d]) => {
      await expectSight("the machine with another key", d, STRANGER);
      expect(a.diagnosis + d.diagnosis).not.toContain("not encrypted");
      d.crash();
    },
  },
  {
    what: "The processes of `b` and `d` are killed",
    act: ([, b, c]) => [b, c].forEach((machine) => machine.crash()),
    members: "a alive, b dead, c left, d dead",
    log: "b died, d died",
    metrics: "1 alive, 1 left, 2 dead, undecryptable",
    doctor: "node-alone a",
    serfMembers: "a alive, b failed, c failed, d failed",
    undo: ([a]) => expect(a.diagnosis).not.toMatch(/cut off|only partitioned/u),
  },
];

/** What the machine with another key reports itself. */
const STRANGER = {
  log: "no seed answered, node started, rejected traffic from 10.77.0.1",
  doctor: "key-differs e 10.77.0.1",
};

/** What an agent reports whose only seed is one of the killed. */
const LATECOMER = { members: "f alive", doctor: "join-failed f" };

const TITLES: Sight = {
  members: "`hearsay members`",
  log: "log",
  metrics: "metrics",
  doctor: "`hearsay doctor`",
  serfMembers: "`serf members`",
  serfLog: "troubles in its log",
};
const COLUMNS = Object.keys(TITLES) as (keyof Sight)[];

/**
 * A log can have further lines, such as a late one of the step before. At night it has no further death. On a busy machine any member
 * can seem dead for a moment, and the other columns show that it is back.
 */
function shows(column: keyof Sight, seen: string, expected: string): boolean {
  if (column !== "log" && column !== "serfLog") return seen === expected;
  const wanted = expected.split(", ");
  const counts = (line: string): boolean =>
    wanted.includes(line) || (isNightly && line.includes(" died"));
  return seen.split(", ").filter(counts).join(", ") === expected;
}

/**
 * Serf's agents are a cluster of their own, which hearsay cannot influence, and their gossip can miss a member: one that misses
 * the intent to leave lists the member as failed. So a difference in their columns is only a warning. It usually lasts, and later
 * steps do not wait for them. The gate does not start them.
 */
let serfDiffers = false;

async function expectStep(machine: OperatorsMachine, step: Step): Promise<void> {
  const { what, serfMembers, serfLog = "", ...ours } = step;
  await expectSight(what, machine, { doctor: "", ...ours });
  if (serfDiffers || !isNightly) return;
  await expectSight(what, machine, { serfMembers, serfLog }).catch((error: Error) => {
    serfDiffers = true;
    console.warn(`Serf differs from the table: ${error.message}`);
  });
}

/** Waits for all given columns. They are read one after the other, so one can be ahead of others. */
async function expectSight(
  what: string,
  machine: OperatorsMachine,
  expected: Partial<Sight> & Pick<Step, "doctorLater">,
): Promise<void> {
  let wrong = ["the agents do not answer"];
  const agrees = (sight: Partial<Sight>): boolean => {
    const doctor = isNightly || machine.hasTriedDead ? undefined : expected.doctorLater;
    const due = doctor === undefined ? expected : { ...expected, doctor };
    wrong = COLUMNS.flatMap((column) => {
      const [seen, wanted] = [sight[column], due[column]];
      if (seen === undefined || wanted === undefined || shows(column, seen, wanted)) return [];
      return `${column} has "${seen}", not "${wanted}"`;
    });
    return wrong.length === 0;
  };
  const isSeen = async (): Promise<boolean> =>
    agrees(await machine.glance()) && agrees(await machine.look());
  await until(() => `${what}: ${wrong.join("; ")}`, SEEN_MS, isSeen);
}

function page(): string {
  const head = ["What happens", ...Object.values(TITLES)];
  const rows = DAY.map((step) => [step.what, ...COLUMNS.map((column) => step[column] ?? "")]);
  const table = [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`);
  const tail = `On the machine with another key, the log has "${STRANGER.log}", and doctor finds "${STRANGER.doctor}". On an agent whose seed never answers, it finds "${LATECOMER.doctor}".`;
  return [HEAD, ...table, "", tail, ""].join("\n");
}

test.skipIf(isMissing)(
  "members, log, metrics and doctor say what has happened",
  async () => {
    const all = machines as unknown as Machines;
    const [a, b, , d] = all;
    await a.start({ name: "a" });
    for (const step of DAY) {
      a.turnPage();
      await step.act(all);
      await expectStep(a, step);
      await step.undo?.(all);
    }
    await d.start({ name: "f", join: b });
    await expectSight("the agent without an answer from its seed", d, LATECOMER);
    await expect(page()).toMatchFileSnapshot(TABLE);
  },
  TEST_MS,
);
