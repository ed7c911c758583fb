/**
 * One step of a plan: a verb, the machines that it names, further words, and perhaps `for MS`.
 * @see docs/campaigns.md#plans
 * @module
 */

/** For each verb, the pattern of the words that follow it, apart from machines and `for MS`. */
const OPERATIONS = {
  run: /^\d+$/u,
  await: /^(?:ready|exit)$/u,
  call: /./u,
  roll: /^back$/u,
  ...plain("start restart close leave stop kill vanish lose delete wipe move remove open"),
  ...plain("upgrade repair calm"),
};

const FAULTS = {
  reject: /^(?:reset|icmp)?$/u,
  block: /^(?:udp|tcp)?$/u,
  pause: /^(?:full)?$/u,
  disk: /^(?:slow|full|denied)$/u,
  store: /^(?:down|paused|lossy|refusing|unreachable|(?:slow|late|reordered) \d+)$/u,
  clock: /^-?\d+$/u,
  drift: /^-?\d+$/u,
  loss: /^\d+$/u,
  delay: /^\d+$/u,
  line: /^\d+$/u,
  stall: /^\d*$/u,
  slow: /^\d*$/u,
  blackhole: /^\d*$/u,
  ...plain("partition cut offline discovery proxy silence clog"),
};

export const FAULT_KINDS: readonly string[] = Object.keys(FAULTS);

/** Every other verb needs a machine. */
const NEED_NO_MACHINE = new Set("run upgrade roll repair calm loss delay store".split(" "));

const PATTERNS = new Map(Object.entries({ ...OPERATIONS, ...FAULTS }));

export interface Step {
  readonly verb: string;
  readonly isFault: boolean;
  /** Such as `m1`, `j2` or `leader`. */
  readonly machines: readonly string[];
  readonly details: readonly string[];
  readonly forMs: number;
}

export function parseStep(line: string): Step {
  const [, text = "", forMs = Infinity] = /^(.*?)(?: for (\d+))?$/u.exec(line) ?? [];
  const [verb = "", ...words] = text.split(/\s+/u);
  const machines = words.filter((word) => /^(?:[mj]\d+|leader)$/u.test(word));
  const details = words.filter((word) => !machines.includes(word));
  if (PATTERNS.get(verb)?.test(details.join(" ")) !== true) {
    throw new Error(`"${line}" is no step of a plan; docs/campaigns.md lists the steps`);
  }
  if (machines.length === 0 && !NEED_NO_MACHINE.has(verb)) {
    throw new Error(`"${line}" is no step of a plan, because it names no machine such as m1`);
  }
  return { verb, isFault: verb in FAULTS, machines, details, forMs: Number(forMs) };
}

/** These verbs take no further words. */
function plain(verbs: string): Record<string, RegExp> {
  return Object.fromEntries(verbs.split(" ").map((verb) => [verb, /^$/u]));
}
