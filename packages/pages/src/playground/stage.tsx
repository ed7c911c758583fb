/**
 * The nodes of a cluster, and the packets between them.
 * @module
 */
import { useMemo } from "preact/hooks";
import type { MemberState } from "../parts/cluster-sentence.ts";
import type { Moment } from "./moment.ts";
import { FLIGHT_MS } from "./moment.ts";
import { ringPlaces } from "./ring-places.ts";
import type { ScenarioPacket } from "./run-cluster.ts";

// All sizes are in pixels of the picture.
const [WIDTH, HEIGHT] = [600, 470];
const RADIUS = 205;
/** Circles smaller than this have no names in them. */
const MIN_NAMED = 16;
/** Only this many of the latest packets are drawn. */
const MAX_PACKETS = 1000;

/** With more packets than this, the packets are drawn smaller. The limit was chosen by eye. */
const MAX_LARGE = 100;

/**
 * The messages that occur only in indirect probes and between witnesses. Updates are not distinguished, because all
 * packets carry them.
 */
const ASKS = new Set(["indirectPing", "nack", "witnessRequest", "testimony"]);

/** The kinds of packets that the picture distinguishes. */
const LINES = [
  ["packet", "ping, answer or gossip"],
  ["ask", "request to ping another node"],
  ["lost", "does not arrive"],
] as const;
type LineType = (typeof LINES)[number][0];

const OPINIONS = ["alive", "suspect", "dead"] as const;

export interface StageProps {
  readonly names: readonly string[];
  readonly moment: Moment;
  readonly at: number;
  readonly chosen: string | undefined;
  /** If set, each node has the colour of the state in which it sees `chosen`. */
  readonly views: ReadonlyMap<string, MemberState> | undefined;
}

export function Stage({ names, moment, at, chosen, views }: StageProps) {
  const { down, lost, paused, degraded, limited } = moment;
  const { places, size } = useMemo(
    () => ringPlaces(names, [WIDTH / 2, HEIGHT / 2], RADIUS),
    [names],
  );
  const isNamed = size > MIN_NAMED;
  const signs = [
    ["is-dead", "is dead", down],
    ["is-paused", "is paused", paused],
    ["is-degraded", "is degraded", degraded],
    ["is-limited", "has a slow line", limited],
  ] as const;
  const facts = signs.flatMap(([, text, nodes]) => [...nodes].map((name) => `${name} ${text}`));
  for (const name of lost) facts.push(`${name} has lost its host`);
  const label = [`${names.length} nodes`, ...facts].join("; ");
  return (
    <figure class={views ? "crowd opinions" : "crowd"}>
      <svg class="stage ring" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label={label}>
        <Packets {...{ moment, at, places }} />
        {names.map((name) => {
          const [x, y] = places.get(name) ?? [0, 0];
          const state = down.has(name) ? "dead" : paused.has(name) ? "suspect" : "alive";
          const view = state === "alive" ? views?.get(name) : undefined;
          return (
            <g
              key={name}
              class={`node ${state}${view ? ` sees-${view}` : ""}${name === chosen ? " chosen" : ""}`}
              data-node={name}
              transform={`translate(${x} ${y})`}
            >
              <circle r={size} />
              {degraded.has(name) && (
                <g class="degraded">
                  <circle r={size + 4} />
                  {isNamed && <text y={y < HEIGHT / 2 ? size + 20 : -size - 10}>degraded</text>}
                </g>
              )}
              {lost.has(name) && isNamed && (
                <text y={y < HEIGHT / 2 ? size + 20 : -size - 10}>lost host</text>
              )}
              {limited.has(name) && (
                <g class="limited">
                  <circle r={size + 8} />
                  {isNamed && <text y={y < HEIGHT / 2 ? size + 36 : -size - 26}>slow line</text>}
                </g>
              )}
              {isNamed && <text dy="5">{name.length > 6 ? `${name.slice(0, 5)}…` : name}</text>}
            </g>
          );
        })}
      </svg>
      <figcaption>
        <ul>
          {LINES.map(([type, text]) => (
            <li key={type}>
              <i class={type} aria-hidden="true" /> {text}
            </li>
          ))}
        </ul>
        {views && (
          <ul>
            <li>A living node</li>
            {OPINIONS.map((opinion) => (
              <li key={opinion}>
                <i class={`sees-${opinion}`} aria-hidden="true" /> sees {chosen} {opinion}
              </li>
            ))}
          </ul>
        )}
        {views && (
          <ul>
            {signs.map(([sign, text]) => (
              <li key={sign}>
                <i class={sign} aria-hidden="true" /> {text}
              </li>
            ))}
          </ul>
        )}
      </figcaption>
    </figure>
  );
}

interface PacketsProps {
  readonly moment: Moment;
  readonly at: number;
  readonly places: ReadonlyMap<string, readonly [x: number, y: number]>;
}

/** Draws all packets of a kind as one path, because a frame may contain hundreds of packets. */
function Packets({ moment: { packets, down }, at, places }: PacketsProps) {
  const ways: Record<LineType, string> = { packet: "", ask: "", lost: "" };
  const dots: Record<LineType, string> = { packet: "", ask: "", lost: "" };
  for (const packet of packets.slice(-MAX_PACKETS)) {
    const [start, end] = [places.get(packet.from), places.get(packet.to)];
    if (start === undefined || end === undefined) continue;
    const type = typeOf(packet, down);
    const part = Math.min((at - packet.at) / FLIGHT_MS, type === "lost" ? 0.75 : 1);
    const [x, y] = [start[0] + part * (end[0] - start[0]), start[1] + part * (end[1] - start[1])];
    ways[type] += `M${start.join(" ")}L${end.join(" ")}`;
    // A zero-length line with round caps is drawn as a dot.
    dots[type] += `M${x} ${y}h0`;
  }
  return (
    <g class={packets.length > MAX_LARGE ? "packets many" : "packets"}>
      {LINES.map(([type]) => (
        <path key={type} class={type} d={ways[type]} />
      ))}
      {LINES.map(([type]) => (
        <path key={`dots ${type}`} class={`dots ${type}`} d={dots[type]} />
      ))}
      <path class="dots inner" d={dots.lost} />
    </g>
  );
}

function typeOf({ to, kind, lost }: ScenarioPacket, down: ReadonlySet<string>): LineType {
  // A packet to a node that is down cannot arrive.
  if (lost || down.has(to)) return "lost";
  return ASKS.has(kind) ? "ask" : "packet";
}
