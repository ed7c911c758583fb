/**
 * What gets through between members, and which way. Paths with the same fault are one finding.
 *
 *     packets      stream        a datagram of the other was heard    finding
 *     ·            small only    ·                                    path-stalled
 *     answered     answered      ·                                    none, or packets-cut, packets-lost
 *     answered     else          ·                                    tcp-blocked
 *     silent       answered      yes                                  udp-one-way: what we send gets lost
 *     silent       answered      no, but it has heard us              udp-one-way: what it sends gets lost
 *     silent       answered      no                                   udp-blocked
 *     silent       taken         ·                                    process-stuck
 *     silent       undecryptable ·                                    key-differs
 *     silent       closed        ·                                    duplicate-address: another node is there
 *     silent       silent        yes                                  one-way
 *     silent       else          ·                                    unreachable, in deaths.ts
 *
 * @module
 */
import type { Finding, FindingCode } from "./finding.ts";
import { groupBy, traitOf } from "./groups.ts";
import type { NodeReport, ReportedMember, TriedPath } from "./report.ts";
import { namesOf } from "./format.ts";

/**
 * Of the pings that were sent, this share must have been answered. A loss of 10 % almost never
 * falls below it.
 */
const FAIR_SHARE = 0.5;

/** How a stream or a join ends if keys or labels differ. */
export const REJECTIONS: RegExp = /undecryptable|closed|reset|malformed/u;

/** Every IPv4 path takes datagrams of this size. RFC 791's 576 bytes, less the headers. */
export const SAFE_PACKET_BYTES = 548;

/** `udp-out` is `udp-one-way` where the packets of the other side are lost. */
type Fault = Extract<FindingCode, keyof typeof DESCRIPTIONS> | "udp-out";

/** The two sides as lists of names; `at` has the addresses of `them`. */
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

/** Nothing of the member has answered, and the path does not show why. */
export function isUnanswered({ packets, stream, heard }: TriedPath): boolean {
  const isMute = stream === "refused" || stream === "reset" || stream === "malformed";
  return packets.answered === 0 && (isMute || (stream === "silent" && !heard));
}

/** @param refused members whose packets a node refuses, which explains their paths */
export function pathFindings(
  reports: readonly NodeReport[],
  refused: ReadonlySet<string>,
): Finding[] {
  const groups = reports.flatMap((report) => {
    const faults = report.paths.flatMap((path) => {
      const isRejected = path.packets.answered === 0 && REJECTIONS.test(path.stream);
      if (isRejected && (refused.has(path.name) || refused.has(report.name))) return [];
      return faultsOf(report, path, reports).map((fault) => {
        // Any new node may have the address of a dead member.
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
  // One size must fit all paths, whichever agent has tried them.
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

/** Links that the node has found broken while it used them, unless a path shows more. */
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
  // Smaller datagrams, the remedy for `packets-cut`, would not help TCP.
  if (path.isStalled === true) return ["path-stalled"];
  if (packets.answered > 0) {
    const faults: Fault[] = [];
    // A connection that opens is not blocked.
    if (stream !== "answered") faults.push(stream === "taken" ? "process-stuck" : "tcp-blocked");
    if (stream === "taken") return faults;
    if (packets.answered < FAIR_SHARE * packets.sent) faults.push("packets-lost");
    else if (largePackets.sent > 0 && largePackets.answered === 0) faults.push("packets-cut");
    return faults;
  }
  const isDead = report.members.some((one) => one.name === name && one.state === "dead");
  switch (stream) {
    case "answered": {
      // UDP is off on purpose.
      if (packets.sent === 0) return [];
      if (path.heard) return ["udp-one-way"];
      const theirs = reports.find((other) => other.name === name)?.paths;
      const isHeard = theirs?.some((back) => back.name === report.name && back.heard);
      return [isHeard ? "udp-out" : "udp-blocked"];
    }
    case "closed": {
      // A dead member may have a successor with another name; two at one address are found by their members' rows.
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
