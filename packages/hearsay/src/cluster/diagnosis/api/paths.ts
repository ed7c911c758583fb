/**
 * The findings for paths between members: which traffic gets through, and in which direction. Paths
 * with the same fault share one finding. In the table, `heard` says whether a datagram arrived from
 * the peer, and `·` means any value.
 *
 *     packets    stream          heard                 finding
 *     ·          small only      ·                     path-stalled
 *     answered   answered        ·                     none, or packets-cut, packets-lost
 *     answered   other           ·                     tcp-blocked
 *     silent     answered        yes                   udp-one-way: our packets are lost
 *     silent     answered        no, but ours arrive   udp-one-way: the peer's packets are lost
 *     silent     answered        no                    udp-blocked
 *     silent     taken           ·                     process-stuck
 *     silent     undecryptable   ·                     key-differs
 *     silent     closed          ·                     duplicate-address: another node is there
 *     silent     silent          yes                   one-way
 *     silent     other           ·                     unreachable, in deaths.ts
 *
 * @module
 */
import type { Finding, FindingCode } from "./finding.ts";
import { groupBy, traitOf } from "./groups.ts";
import type { NodeReport, ReportedMember, TriedPath } from "./report.ts";
import { namesOf } from "./format.ts";

/**
 * The share of pings that must be answered on a healthy path. A path with 10% packet loss almost
 * never falls below it.
 */
const FAIR_SHARE = 0.5;

/** Matches the ways in which a stream or a join fails if keys or labels differ. */
export const REJECTIONS: RegExp = /undecryptable|closed|reset|malformed/u;

/** The datagram size that every IPv4 path carries: the 576 bytes of RFC 791, minus the headers. */
export const SAFE_PACKET_BYTES = 548;

/** `udp-out` is the variant of `udp-one-way` in which the peer's packets are lost. */
type Fault = Extract<FindingCode, keyof typeof DESCRIPTIONS> | "udp-out";

/**
 * The two ends of some paths. `us` and `them` are lists of names, and `at` lists the addresses of
 * `them`.
 */
interface Sides {
  readonly us: string;
  readonly them: string;
  readonly at: string;
  readonly paths: readonly TriedPath[];
}

type Description = [sentence: string, cure: string];

const udpOneWay = (passes: string, lost: string): Description => [
  `UDP packets from ${passes} reach ${lost}, but packets from ${lost} do not reach ${passes}. TCP works.`,
  `Allow incoming UDP to ${passes} from the whole cluster, not only responses: a stateful firewall or NAT allows its outgoing packets, but blocks incoming ones.`,
];

const DESCRIPTIONS = {
  "udp-blocked": ({ us, them, at }: Sides): Description => [
    `${us} and ${them} reach each other over TCP, but no UDP packet from ${them} has reached ${us}.`,
    `Open UDP as well as TCP, in both directions, for the ports of both sides (${at}): in firewalls, in cloud security groups, ` +
      "and in the port mapping of containers (`-p 7946:7946/udp`). If UDP cannot be opened, start the nodes with `--tcp-only`.",
  ],
  "udp-one-way": ({ us, them }: Sides): Description => udpOneWay(them, us),
  "udp-out": ({ us, them }: Sides): Description => udpOneWay(us, them),
  "tcp-blocked": ({ us, them, at }: Sides): Description => [
    `${us} and ${them} reach each other over UDP, but a ping over TCP to ${at} fails.`,
    "Open TCP as well as UDP on the same port. Without TCP, nodes cannot join there, and lost gossip is not repaired.",
  ],
  "one-way": ({ us, them }: Sides): Description => [
    `Packets from ${them} reach ${us}, but nothing from ${us} reaches ${them}.`,
    `The network is partitioned in one direction (a firewall rule for the address of ${us}, or a missing route), or the address of ${them} is wrong (\`--advertise\`).`,
  ],
  "packets-cut": ({ us, them, paths }: Sides): Description => {
    const bytes = Math.min(...paths.map(({ fittingBytes = -1 }) => fittingBytes));
    const size = bytes > 0 ? `${bytes}\`, a size that got through` : `${SAFE_PACKET_BYTES}\``;
    return [
      `Small UDP packets from ${us} reach ${them}, but large ones do not.`,
      "The path has a smaller MTU, as is common with tunnels and VPNs. Correct the MTU of the interface, or start every node with " +
        (bytes === 0 ? "`--tcp-only`." : `\`--max-packet-bytes ${size}.`),
    ];
  },
  "path-stalled": ({ us, them }: Sides): Description => [
    `Small TCP segments from ${us} reach ${them}, but large ones do not, so connections stall.`,
    "The likely cause is a path with a smaller MTU than the interfaces, as with jumbo frames or a tunnel. Lower the MTU of the interfaces, " +
      'or allow the ICMP messages "fragmentation needed" and "packet too big". On Linux, `sysctl net.ipv4.tcp_mtu_probing=1` is a workaround.',
  ],
  "packets-lost": ({ us, them, paths }: Sides): Description => {
    const sum = (of: "sent" | "answered"): number => {
      return paths.reduce((count, { packets }) => count + packets[of], 0);
    };
    return [
      `Of ${sum("sent")} UDP packets that ${us} sent to ${them}, ${sum("answered")} were answered in time.`,
      "A link is saturated or rate-limited, or a process is too slow. Repeat the check on both sides, because a few packets are not proof.",
    ];
  },
  "process-stuck": ({ them, at }: Sides): Description => [
    `Connections to ${them} at ${at} open, but get no answer in time.`,
    "The process is stopped (`ps` shows T: run `kill -CONT`), swapped out or too slow. Run `hearsay doctor` on its machine.",
  ],
  "duplicate-address": ({ them, at }: Sides): Description => [
    `The node at ${at} does not answer as ${them}.`,
    `A different node has that address, or labels differ. Set \`--advertise\` on ${them} to the address at which the other members reach it: behind NAT and in containers, that differs from the bound address.`,
  ],
  "key-differs": ({ us, them }: Sides): Description => [
    `${us} and ${them} cannot read each other's messages: their secrets, keys, labels or encryption differ.`,
    "Give both the same secret (`HEARSAY_SECRET`) or keys, and the same `--label`. `hearsay keys list` shows the fingerprints to compare.",
  ],
};

/** Whether the member answered no ping, and the test results do not show why. */
export function isUnanswered({ packets, stream, heard }: TriedPath): boolean {
  const isMute = stream === "refused" || stream === "reset" || stream === "malformed";
  return packets.answered === 0 && (isMute || (stream === "silent" && !heard));
}

/**
 * @param refused The members whose packets a node refuses. The refusal already explains why their
 * paths fail.
 */
export function pathFindings(
  reports: readonly NodeReport[],
  refused: ReadonlySet<string>,
): Finding[] {
  const groups = reports.flatMap((report) => {
    const faults = report.paths.flatMap((path) => {
      const isRejected = path.packets.answered === 0 && REJECTIONS.test(path.stream);
      if (isRejected && (refused.has(path.name) || refused.has(report.name))) return [];
      return faultsOf(report, path, reports).map((fault) => {
        // Report the address instead of the name, because any new node may have taken the address
        // of a dead member.
        const isDead = ({ name, state }: ReportedMember): boolean =>
          name === path.name && state === "dead";
        const isUnknown = fault === "key-differs" && report.members.some(isDead);
        return { fault, path: isUnknown ? { ...path, name: path.address } : path };
      });
    });
    return groupBy(faults, ({ fault }) => fault).map((alike) => {
      return { report, fault: alike[0].fault, paths: alike.map(({ path }) => path) };
    });
  });
  const keyOf = ({ fault, paths }: (typeof groups)[number]): string => {
    return JSON.stringify([fault, paths.map(({ name }) => name)]);
  };
  // The suggested packet size must fit all paths, whichever agent tested them.
  const cut = groups.flatMap(({ fault, paths }) => (fault === "packets-cut" ? paths : []));
  return groupBy(groups, keyOf).map((alike) => {
    const [{ report, fault, paths }] = alike;
    const us = alike.map((group) => group.report.name);
    const them = paths.map(({ name }) => name);
    const [sentence, cure] = DESCRIPTIONS[fault]({
      us: namesOf(us),
      them: namesOf(them),
      at: namesOf(paths.map(({ address }) => address)),
      paths: fault === "packets-cut" ? cut : alike.flatMap((group) => group.paths),
    });
    const well = new Set(report.paths.map(({ name }) => name).filter((n) => !them.includes(n)));
    const trait = traitOf(
      report.members.filter(({ name }) => them.includes(name)),
      report.members.filter(({ name }) => name === report.name || well.has(name)),
    );
    const common =
      trait?.count === them.length ? ` These ${them.length} all have ${trait.label}.` : "";
    const isTheirs = fault === "process-stuck" || fault === "duplicate-address";
    return {
      code: fault === "udp-out" ? "udp-one-way" : fault,
      about: isTheirs ? them : fault === "udp-one-way" ? [...them, ...us] : [...us, ...them],
      sentence: sentence + common,
      cure,
    };
  });
}

/**
 * Reports the links that the node found to be broken during normal use, unless a path finding
 * already explains them.
 */
export function brokenLinks(report: NodeReport, found: readonly Finding[]): Finding[] {
  const { name, brokenLinks: all = [] } = report;
  const explained = new Set(found.flatMap(({ about }) => (about.includes(name) ? about : [])));
  const links = all.filter(({ member }) => !explained.has(member));
  if (links.length === 0) return [];
  const them = links.map(({ member }) => member);
  const relays = [...new Set(links.map(({ relay }) => relay))];
  return [
    {
      code: "link-broken",
      about: [name, ...them],
      sentence: `The link between ${name} and ${namesOf(them)} is broken. They are alive, and their traffic is relayed through ${namesOf(relays)}.`,
      cure: "The network is partitioned between them: check firewalls, security groups and routes. Until it is repaired, their messages take longer.",
    },
  ];
}

function faultsOf(report: NodeReport, path: TriedPath, reports: readonly NodeReport[]): Fault[] {
  const { name, packets, largePackets, stream } = path;
  // Do not report `packets-cut`, because its remedy, smaller datagrams, would not help TCP.
  if (path.isStalled === true) return ["path-stalled"];
  if (packets.answered > 0) {
    const faults: Fault[] = [];
    // If the connection was accepted, TCP is not blocked.
    if (stream !== "answered") faults.push(stream === "taken" ? "process-stuck" : "tcp-blocked");
    if (stream === "taken") return faults;
    if (packets.answered < FAIR_SHARE * packets.sent) faults.push("packets-lost");
    else if (largePackets.sent > 0 && largePackets.answered === 0) faults.push("packets-cut");
    return faults;
  }
  const isDead = report.members.some((one) => one.name === name && one.state === "dead");
  switch (stream) {
    case "answered": {
      // UDP is disabled on purpose.
      if (packets.sent === 0) return [];
      if (path.heard) return ["udp-one-way"];
      const theirs = reports.find((other) => other.name === name)?.paths;
      const isReceived = theirs?.some((back) => back.name === report.name && back.heard);
      return [isReceived ? "udp-out" : "udp-blocked"];
    }
    case "closed": {
      // A dead member may have a successor with a different name. Two listed members at one address
      // are reported from the member list instead.
      const isShared = report.members.some((one) => {
        return one.address === path.address && one.name !== name && one.state !== "left";
      });
      return isDead || isShared ? [] : ["duplicate-address"];
    }
    case "undecryptable":
      return ["key-differs"];
    case "taken":
      return ["process-stuck"];
    default:
      return isUnanswered(path) ? [] : ["one-way"];
  }
}
