/**
 * The bounds of the model check. Each scope is searched completely.
 * @see docs/protocols/agreement-model.md
 * @module
 */
import type { FaultKind } from "./faults.ts";
import type { Milestone } from "./properties.ts";
import type { Scope } from "./search.ts";

export interface NamedScope extends Scope {
  readonly name: string;
  /** Good states that some path must reach. */
  readonly reaches: readonly Milestone[];
}

const NETWORK: FaultKind[] = ["cut", "split", "delay", "pause", "stall", "heal", "reset", "doubt"];
const PROCESSES: FaultKind[] = ["restart", "wipe", "kill"];
const MEMBERS: FaultKind[] = ["join", "leave", "retag", "reweigh"];
const ANY: FaultKind[] = [...NETWORK, ...PROCESSES, ...MEMBERS, "release"];

const ANY_LISTED: FaultKind[] = [...NETWORK, ...MEMBERS, "release", "crash", "respawn"];

const FAILOVER: Milestone[] = ["commit", "new leader", "grant moves", "view shrinks"];
const REPLACEMENT: Milestone[] = [...FAILOVER, "view grows"];

const UPDATES: Milestone[] = ["new leader", "number given"];
const CHECKPOINTS: Milestone[] = [...UPDATES, "checkpoint"];
const FORCED: Milestone[] = ["memory lost", "continues after forceLeave"];
const MERGED: Milestone[] = ["memory lost", "rings merge"];

const MAJORITY = { rule: "majority", nodes: 3 } as const;
const MAP = { ...MAJORITY, hasMap: true } as const;
const STORED = { ...MAP, hasDisks: true, keepsStates: true } as const;
const APART = { rule: "majority", isCold: true } as const;

/** Each policy with each size, under each single fault. One node's clock is slow, and the leader is not the oldest. */
const SINGLE: Scope[] = [3, 4, 5].flatMap((nodes) =>
  (["majority", "oldest", "none", nodes === 3 ? 2 : 3, "arbiter"] as const).map((rule) => {
    return { rule, nodes, leaderName: "b", slow: "b", faults: [ANY] };
  }),
);

const LISTED = { ...MAJORITY, hasDiscovery: true } as const;
const RECOVERY: Milestone[] = ["commit", "new leader", "view shrinks", "memory lost"];

/** The rule for bootstrapping and recovering a ring. */
const WITH_DISCOVERY: NamedScope[] = [
  ...(["majority", "oldest", 2, "arbiter"] as const).map((rule) =>
    named({ ...LISTED, rule, nodes: 4, leaderName: "b", slow: "b", faults: [["crash"]] }, FAILOVER),
  ),
  named({ ...LISTED, faults: [["crash"], ["crash", "respawn", "split"]] }, RECOVERY),
  named(
    { ...LISTED, nodes: 2, losesNothing: true, faults: [["release", "tick"], ["crash"]] },
    RECOVERY,
  ),
  named({ ...LISTED, nodes: 4, spares: 1, faults: [["split c"], ["join"], ["crash ab"]] }, [
    "view grows",
  ]),
  named(
    { ...LISTED, hasDisks: true, faults: [["release a"], ["crash ab"], ["respawn"]] },
    FAILOVER,
  ),
  named({ ...LISTED, isCold: true, faults: [["estrange"], ["heal", "crash"]] }, ["view grows"]),
];

const READS: Milestone[] = [...UPDATES, "read under a lease", "deposed leader is asked"];
const READER = { ...MAP, slow: "a" } as const;

/** The leader has a read lease and a slow clock, and does not notice that it is deposed. */
const WITH_READ_LEASE: NamedScope[] = [
  ...(["majority", "oldest", 2, "arbiter"] as const).map((rule) =>
    named(
      { ...READER, rule, isIdle: true, faults: [["latest"], ["shun a", "pause a", "leave a"]] },
      READS,
    ),
  ),
  ...["b", "c"].map((unpromising) =>
    named({ ...READER, unpromising, faults: [["latest"], ["shun a"]] }, READS),
  ),
  named({ ...READER, unpromising: "bc", faults: [["latest"], ["shun a"]] }, UPDATES),
  named(
    { ...READER, hasDisks: true, unpromising: "c", faults: [["shun a"], ["restart b"]] },
    READS,
  ),
  named({ ...READER, nodes: 4, spares: 1, faults: [["join", "leave c"], ["shun a"]] }, READS),
  named(
    { ...READER, nodes: 5, hasDiscovery: true, faults: [["shun a"], ["crash a", "crash e"]] },
    READS,
  ),
];

const SURVIVOR = { ...MAJORITY, survivesOneLoss: true } as const;
const EVICTION: Milestone[] = ["new leader", "evicted member votes"];

/** After any silence, the loss of one node loses no commit, and the other nodes continue. */
const WITH_SILENT_VOTERS: NamedScope[] = [
  named({ ...SURVIVOR, faults: [["split", "pause"], ["lose"]] }, EVICTION),
  named({ ...SURVIVOR, faults: [["split ab"], ["split a"], ["lose a"]] }, EVICTION),
  named({ ...SURVIVOR, hasDisks: true, faults: [["split ab"], ["lose"]] }, EVICTION),
  named({ ...SURVIVOR, hasMap: true, faults: [["split ab"], ["fill"], ["lose a"]] }, [
    ...EVICTION,
    "checkpoint",
  ]),
];

const PAIR = { ...MAJORITY, isDefault: true, nodes: 2, slow: "a", faultyMs: 14_000 } as const;
const TAKEOVER: Milestone[] = ["new leader", "memory lost", "view shrinks"];

/** The fates that only the default policy accepts, and the fence of a node that still runs. */
const WITH_DEFAULT_POLICY: NamedScope[] = [
  named(
    { ...PAIR, survivesOneLoss: true, losesNothing: true, faults: [["release", "tick"], ["fin"]] },
    [...TAKEOVER, "grant moves", "tick runs"],
  ),
  named({ ...PAIR, nodes: 3, faults: [["fin"], ["fin"]] }, TAKEOVER),
  named({ ...PAIR, faults: [["cut", "split", "pause"], ["fin a"]] }, TAKEOVER),
  named({ ...PAIR, nodes: 3, spares: 1, faults: [["split b"], ["join"], ["fin a"]] }, TAKEOVER),
  named(
    { ...PAIR, nodes: 4, spares: 2, faults: [["split b"], ["join c"], ["join d"], ["fin a"]] },
    TAKEOVER,
  ),
  ...["a", "b"].map((leaderName) =>
    named({ ...PAIR, leaderName, faults: [["mislead a"], ["thaw"]] }, TAKEOVER),
  ),
  named({ ...PAIR, nodes: 3, spares: 1, survivesOneLoss: true, faults: [["replace"]] }, [
    "memory lost",
    "view grows",
  ]),
  named({ ...PAIR, nodes: 3, spares: 1, faults: [["release", "tick"], ["usurp a"]] }, TAKEOVER),
  named({ ...PAIR, nodes: 3, faults: [["rename"], ["rename"]] }, TAKEOVER),
  ...[2, 3].map((nodes) =>
    named(
      {
        ...PAIR,
        nodes,
        hasDiscovery: true,
        faultyMs: 32_000,
        faults: [["drop"], ["tick", "relist"]],
      },
      [...TAKEOVER, "tick runs"],
    ),
  ),
];

export const GATE_SCOPES: readonly NamedScope[] = [
  ...WITH_DEFAULT_POLICY,
  ...WITH_SILENT_VOTERS,
  named({ ...STORED, nodes: 2, faults: [["reboot"], ["lend", "join"]] }, UPDATES),
  named({ ...STORED, nodes: 2, faults: [["leave b"], ["reboot b"], ["lend", "join"]] }, [
    "view grows",
  ]),
  named(
    {
      ...STORED,
      hasDiscovery: true,
      nodes: 2,
      spares: 1,
      faults: [["leave a"], ["join b"], ["join a"]],
    },
    [...UPDATES, "history continues"],
  ),
  ...WITH_DISCOVERY,
  ...WITH_READ_LEASE,
  ...SINGLE.map((scope) => named(scope, REPLACEMENT)),
  named(
    {
      ...MAJORITY,
      slow: "a",
      faults: [
        ["cut", "restart", "leave"],
        ["cut", "heal", "restart", "leave"],
      ],
    },
    REPLACEMENT,
  ),
  named(
    {
      ...MAJORITY,
      hasDisks: true,
      faults: [
        ["restart", "retag"],
        ["split", "restart", "wipe"],
      ],
    },
    REPLACEMENT,
  ),
  named({ ...MAJORITY, faults: [["cut a"], ["delay"]] }, FAILOVER),
  named(
    {
      ...MAJORITY,
      spares: 2,
      hasDisks: true,
      faults: [["join b"], ["leave a"], ["cut", "restart", "kill", "join"]],
    },
    ["commit by the prior view alone"],
  ),
  named(
    {
      ...MAJORITY,
      leaderName: "b",
      faults: [
        ["split", "pause", "reset"],
        ["heal", "kill", "retag", "reweigh", "release"],
      ],
    },
    REPLACEMENT,
  ),
  named(
    {
      rule: 3,
      nodes: 5,
      faults: [
        ["split ab", "cut a"],
        ["heal", "restart", "leave"],
      ],
    },
    REPLACEMENT,
  ),
  named({ ...MAJORITY, faults: [["tick"], ["cut", "reset", "restart", "leave"]] }, ["tick runs"]),
  named({ rule: "arbiter", nodes: 2, faults: [["cut a"], ["tick"], ["kill a", "leave a"]] }, [
    "tick runs",
    "memory lost",
  ]),
  named({ ...LISTED, faults: [["split ab"], ["tick"], ["crash ab"]] }, [
    "tick runs",
    "memory lost",
  ]),
  named({ ...MAJORITY, isCold: true, faults: [["split", "restart", "leave"]] }, ["view grows"]),
  named(
    { ...MAJORITY, isAnyOrder: true, faults: [["kill", "split", "release", "leave c"]] },
    FAILOVER,
  ),
  named(
    {
      rule: "oldest",
      nodes: 4,
      spares: 1,
      leaderName: "c",
      faults: [
        ["join", "leave"],
        ["cut", "restart"],
      ],
    },
    REPLACEMENT,
  ),
  named(
    { rule: "majority", nodes: 4, hasDisks: true, faults: [["restart a"], ["cut", "leave"]] },
    REPLACEMENT,
  ),
  named(
    {
      rule: "majority",
      nodes: 5,
      spares: 1,
      faults: [
        ["join", "leave a"],
        ["split", "restart"],
      ],
    },
    REPLACEMENT,
  ),
  named({ rule: "arbiter", nodes: 2, faults: [["cut", "restart", "leave", "release"], ANY] }, [
    ...REPLACEMENT,
    "memory lost",
  ]),
  named(
    {
      rule: "arbiter",
      nodes: 3,
      faults: [
        ["restart", "cut a"],
        ["doubt", "stall", "cut"],
      ],
    },
    REPLACEMENT,
  ),
  named({ rule: "all", nodes: 3, faults: [["split"], ["leave", "restart"], ["heal"]] }, []),
  named(
    { ...LISTED, hasMap: true, isFilled: true, faults: [["add"], ["crash a"], ["crash"]] },
    CHECKPOINTS,
  ),
  named(
    { ...LISTED, nodes: 2, hasMap: true, losesNothing: true, faults: [["add", "fill"], ["crash"]] },
    CHECKPOINTS,
  ),
  named({ ...MAP, faults: [ANY] }, [...UPDATES, "deposed leader is asked"]),
  named({ ...MAP, faults: [["add"], ["split", "restart", "leave"]] }, UPDATES),
  named(
    {
      ...MAP,
      nodes: 4,
      spares: 1,
      isFilled: true,
      faults: [["join"], ["kill a", "leave a", "split a"]],
    },
    CHECKPOINTS,
  ),
  named({ ...MAP, hasDisks: true, faults: [["fill"], ["restart", "split a"]] }, CHECKPOINTS),
  named(
    {
      ...MAP,
      rule: "arbiter",
      nodes: 2,
      faults: [
        ["add", "fill"],
        ["cut", "restart", "leave"],
      ],
    },
    CHECKPOINTS,
  ),
  named({ ...MAJORITY, faults: [["kill"], ["kill", "leave"], ["forceLeave"]] }, FORCED),
  named({ ...MAP, nodes: 2, isFilled: true, faults: [["kill"], ["forceLeave"]] }, FORCED),
  named({ ...MAJORITY, faults: [["mistake"], ["restart", "leave", "cut"]] }, FAILOVER),
  named({ ...APART, nodes: 3, apart: [0], faults: [["heal"]] }, MERGED),
  named({ ...APART, nodes: 4, apart: [1, 3], faults: [["heal"]] }, MERGED),
];

export const NIGHTLY_SCOPES: readonly NamedScope[] = [
  named({ ...SURVIVOR, faults: [["split", "pause"], ["split"], ["lose"]] }, EVICTION),
  named({ ...SURVIVOR, nodes: 4, spares: 1, faults: [["split c"], ["join"], ["lose"]] }, EVICTION),
  named({ ...SURVIVOR, hasDisks: true, faults: [["split ab"], ["restart"], ["lose"]] }, EVICTION),
  named({ ...STORED, faults: [["reboot a"], ["reboot"], ["lend", "join"]] }, UPDATES),
  named({ ...LISTED, faults: [ANY_LISTED, ANY_LISTED] }, RECOVERY),
  named({ ...LISTED, nodes: 4, spares: 1, faults: [["split"], ["join"], ["crash"]] }, RECOVERY),
  named(
    { ...LISTED, hasMap: true, faults: [["add", "fill"], ["crash"], ["crash", "split"]] },
    CHECKPOINTS,
  ),
  named({ ...MAP, faults: [["add", "fill"], ANY] }, CHECKPOINTS),
  named({ ...READER, faults: [ANY, ["shun"]] }, READS),
  named({ ...READER, hasDisks: true, faults: [["shun a"], ANY] }, READS),
  named(
    {
      ...MAP,
      hasDisks: true,
      faults: [["fill"], ["restart a", "restart b", "stall b"], ["restart a", "kill a"]],
    },
    CHECKPOINTS,
  ),
  named(
    {
      ...MAP,
      isFilled: true,
      faults: [
        ["restart", "split"],
        ["heal", "kill", "leave"],
      ],
    },
    CHECKPOINTS,
  ),
  named(
    {
      ...MAJORITY,
      nodes: 4,
      faults: [["kill a"], ["kill"], ["forceLeave"], ["split", "leave"]],
    },
    FORCED,
  ),
  named(
    { ...APART, nodes: 4, apart: [0, 1], faults: [["heal"], ["reset", "restart", "leave"]] },
    MERGED,
  ),
  ...(["majority", "oldest", "none", 2, "arbiter"] as const).map((rule) =>
    named({ rule, nodes: 3, slow: "a", faults: [ANY, ANY] }, REPLACEMENT),
  ),
  named({ ...MAJORITY, hasDisks: true, leaderName: "b", faults: [ANY, ANY] }, REPLACEMENT),
  named(
    {
      ...MAJORITY,
      isCold: true,
      faults: [
        ["split", "restart"],
        ["heal", "restart"],
      ],
    },
    ["view grows"],
  ),
  named({ ...MAJORITY, faults: [["split"], ["split", "heal"], ["restart", "heal"]] }, REPLACEMENT),
  named(
    { rule: "majority", nodes: 4, spares: 1, faults: [[...MEMBERS, "restart", "split"], ANY] },
    REPLACEMENT,
  ),
  named(
    {
      rule: "majority",
      nodes: 5,
      spares: 1,
      hasDisks: true,
      faults: [
        ["join", "leave", "restart"],
        ["cut", "restart", "leave"],
      ],
    },
    REPLACEMENT,
  ),
  named(
    {
      rule: "arbiter",
      nodes: 2,
      faults: [
        ["cut", "release"],
        ["cut", "kill", "restart", "doubt"],
        ["doubt", "heal", "kill"],
      ],
    },
    [...REPLACEMENT, "memory lost"],
  ),
];

function named(scope: Scope, reaches: readonly Milestone[]): NamedScope {
  const {
    rule,
    isDefault,
    nodes,
    hasDiscovery,
    hasDisks,
    hasMap,
    isFilled,
    isIdle,
    unpromising,
    apart,
    isCold,
    isAnyOrder,
    faults,
  } = scope;
  const traits = [
    isDefault && `by default, led by ${scope.leaderName ?? "a"}`,
    hasDiscovery && "discovery",
    hasDisks && "disks",
    hasMap && "a map",
    isFilled && "after a checkpoint",
    isIdle && "without a read lease",
    unpromising && `${unpromising} without promises`,
    apart && "bootstrapped apart",
    isCold && "from the founding",
    isAnyOrder && "any order",
  ];
  const setting = [typeof rule === "number" ? `quorum ${rule}` : rule, nodes, ...traits];
  const plot = faults.map((kinds) => (kinds === ANY ? "any" : kinds.join("/"))).join(", then ");
  return { ...scope, reaches, name: `${setting.filter(Boolean).join(", ")}: ${plot}` };
}
