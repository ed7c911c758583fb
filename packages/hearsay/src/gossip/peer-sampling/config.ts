/**
 * Options of gossip-based peer sampling, and the presets that reproduce published protocols.
 *
 *                choice  exchanged  H    S     effect
 *     blind      rand    c/2        0    0     drops random entries
 *     healer     rand    c/2        c/2  0     drops the oldest entries, so dead nodes vanish soon
 *     swapper    rand    c/2        0    c/2   drops the entries that it has sent, so each node is
 *                                              in equally many views
 *     newscast   rand    c + 1      c    0     sends the whole view, keeps the youngest entries
 *     cyclon     tail    2c/5       0    2c/5  the contacted node is removed from the view, and
 *                                              answers without its own entry
 *
 * @see Jelasity, Voulgaris, Guerraoui, Kermarrec, van Steen 2007, Gossip-based peer sampling,
 * sections 2 and 3
 * @module
 */
import type { OptionTable } from "../../core/kernel/index.ts";
import {
  checkInteger,
  HOUR_MS,
  option,
  optionError,
  optionTable,
  RESPONSE_MS,
} from "../../core/kernel/index.ts";
import { MAX_EXCHANGED, OLDEST } from "./wire.ts";

/**
 * The names of the presets. Each preset is a set of options that reproduces a published protocol.
 */
export const SAMPLING_PRESETS = ["blind", "healer", "swapper", "newscast", "cyclon"] as const;

/** The name of a preset from the peer sampling paper. */
export type SamplingPreset = (typeof SAMPLING_PRESETS)[number];

/**
 * Options of peer sampling. All options except the times must be the same on every node of an
 * overlay.
 */
export interface PeerSamplingConfig {
  /**
   * The number of entries in a view (c). Small views can split, so a gossip node refuses less than
   * 4, and below 20 it uses `healing: 0` and swaps all entries that it sends.
   * @default 30; 35 with `cyclon`
   */
  readonly viewSize: number;
  /**
   * The number of entries in a message, including the sender's own entry; c/2 in the paper.
   * @default by preset
   */
  readonly exchangeSize: number;
  /** Which peer a node contacts: a random entry, or the oldest (section 2.3). @default by preset */
  readonly peerSelection: "rand" | "tail";
  /**
   * Whether a node sends entries, requests entries, or does both (section 2.3). With `pull` alone,
   * nodes that appear in no view are lost.
   * @default "pushpull"
   */
  readonly propagation: "push" | "pull" | "pushpull";
  /**
   * The number of oldest entries that are removed from the surplus after an exchange (H).
   * @default by preset
   */
  readonly healing: number;
  /**
   * The number of sent entries that are then removed from the surplus (S). H + S must not exceed
   * `exchangeSize`.
   * @default by preset
   */
  readonly swapping: number;
  /** Whether the contacted peer leaves the view, as in Cyclon. @default by preset */
  readonly replacesTarget: boolean;
  /** Whether an answer contains the entry of its sender. @default by preset */
  readonly answersWithSelf: boolean;
  /**
   * Whether entries also age in exchanges that other nodes start, as in the paper (figure 1). With
   * `false`, they age only in this node's own exchanges, as in Cyclon.
   * @default by preset
   */
  readonly agesWhenAsked: boolean;
  /**
   * Whether a peer that does not answer is removed from the view. The paper leaves this to H, but
   * with `tail`, a dead oldest entry would then be contacted forever.
   * @default true
   */
  readonly removesSilent: boolean;
  /**
   * The age, in exchanges, beyond which an entry is removed. In a network that is smaller than a
   * view, nodes otherwise keep passing the entries of dead peers back to each other.
   * @default 65535, which means never
   */
  readonly maxAge: number;
  /**
   * Milliseconds between the exchanges that a node starts, which is the length of a cycle.
   * @default 10000
   */
  readonly intervalMs: number;
  /** Milliseconds to wait for a response. @default 2000, at most intervalMs */
  readonly timeoutMs: number;
}

/** Options of peer sampling that differ from a preset. */
export type PeerSamplingOptions = Partial<PeerSamplingConfig> & {
  /**
   * The preset that supplies the defaults of the other options.
   * @default "healer"
   */
  readonly preset?: SamplingPreset;
};

export const PEER_SAMPLING_OPTIONS: OptionTable<PeerSamplingConfig> =
  optionTable<PeerSamplingConfig>(
    {
      // The view size is c in Jelasity et al. 2007, section 4. The other defaults are those of
      // `healer`.
      viewSize: option.integer(1, MAX_EXCHANGED - 1, 30),
      exchangeSize: option.integer(1, MAX_EXCHANGED, 15),
      peerSelection: option.oneOf(["rand", "tail"], "rand"),
      propagation: option.oneOf(["push", "pull", "pushpull"], "pushpull"),
      healing: option.integer(0, MAX_EXCHANGED, 15),
      swapping: option.integer(0, MAX_EXCHANGED, 0),
      replacesTarget: option.unchecked("true or false", false),
      answersWithSelf: option.unchecked("true or false", true),
      agesWhenAsked: option.unchecked("true or false", true),
      removesSilent: option.unchecked("true or false", true),
      maxAge: option.integer(1, OLDEST, OLDEST),
      intervalMs: option.integer(10, HOUR_MS, 10_000),
      timeoutMs: option.integer(1, HOUR_MS, 2 * RESPONSE_MS),
    },
    {
      isShared: true,
      check: ({ viewSize, exchangeSize, healing, swapping, intervalMs, timeoutMs }) => {
        checkInteger("exchangeSize", exchangeSize, 1, viewSize + 1);
        checkInteger("healing", healing, 0, exchangeSize);
        checkInteger("swapping", swapping, 0, exchangeSize - healing);
        checkInteger("timeoutMs", timeoutMs, 1, intervalMs);
      },
    },
  );

/**
 * The options that `createGossip` uses. With them, views fill and drop dead peers within seconds.
 */
export const GOSSIP_SAMPLING: PeerSamplingOptions = { intervalMs: 1000, maxAge: 40 };

const PRESET = option.oneOf(SAMPLING_PRESETS, "healer");

/** @throws HearsayError `ERR_OPTION` */
export function resolvePeerSamplingConfig(options: PeerSamplingOptions = {}): PeerSamplingConfig {
  const { defaults, resolve } = PEER_SAMPLING_OPTIONS;
  // A complete configuration is not copied, so that the nodes of an experiment share one object.
  const names = Object.keys(defaults) as (keyof PeerSamplingConfig)[];
  if (!("preset" in options) && names.every((name) => options[name] !== undefined)) {
    return resolve(options);
  }
  const { preset: named = PRESET.default, ...others } = options;
  // An option that is `undefined` gets the value of the preset.
  const given: Partial<PeerSamplingConfig> = Object.fromEntries(
    Object.entries(others).filter(([, value]) => value !== undefined),
  );
  const preset = PRESET.parse("preset", named);
  // Cyclon's view size of 35, with 14 exchanged entries, comes from the evaluation of HyParView
  // (section 5.1).
  const { viewSize = preset === "cyclon" ? 35 : defaults.viewSize } = given;
  const { intervalMs = defaults.intervalMs } = given;
  const timeoutMs = Math.min(defaults.timeoutMs, intervalMs);
  return resolve({ timeoutMs, ...defaultsOf(preset, viewSize, given), ...given, viewSize });
}

/**
 * Healing keeps the youngest entries, so nodes that have just met tend to fill their views with
 * each other. With `healer`, 40 nodes split in one of 15 cycles with views of 4, and in one of 500
 * with views of 8. With `newscast`, views of 12 still split. Swapping moves entries instead of
 * dropping them, which keeps the overlay connected.
 */
const MIN_HEALING_VIEW_SIZE = 20;
/** Smaller views split even if the nodes swap their entries. */
const MIN_NODE_VIEW_SIZE = 4;

/**
 * Returns the configuration of a gossip node, whose overlay must not split without a fault.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveNodeSampling(options: PeerSamplingOptions = {}): PeerSamplingConfig {
  const config = resolvePeerSamplingConfig({ ...GOSSIP_SAMPLING, ...options });
  if (config.viewSize < MIN_NODE_VIEW_SIZE) {
    const expected = `at least ${MIN_NODE_VIEW_SIZE}, because an overlay with smaller views can split`;
    throw optionError("sampling.viewSize", expected, config.viewSize);
  }
  if (config.viewSize >= MIN_HEALING_VIEW_SIZE) return config;
  return { ...config, healing: 0, swapping: config.exchangeSize };
}

type PresetDefaults = Omit<
  PeerSamplingConfig,
  "viewSize" | "propagation" | "removesSilent" | "maxAge" | "intervalMs" | "timeoutMs"
>;

/**
 * Returns the defaults of a preset. H and S are adjusted to the given options, so that a preset
 * never causes an invalid combination.
 */
function defaultsOf(
  preset: SamplingPreset,
  viewSize: number,
  given: Partial<PeerSamplingConfig>,
): PresetDefaults {
  const defaults = presetOf(preset, viewSize);
  const { exchangeSize = defaults.exchangeSize } = given;
  const {
    healing = Math.max(0, Math.min(defaults.healing, exchangeSize - (given.swapping ?? 0))),
  } = given;
  // Cyclon replaces all entries that it has sent, whatever its shuffle length.
  const swapping = preset === "cyclon" ? exchangeSize : defaults.swapping;
  return {
    ...defaults,
    healing,
    swapping: Math.max(0, Math.min(swapping, exchangeSize - healing)),
  };
}

function presetOf(preset: SamplingPreset, viewSize: number): PresetDefaults {
  const half = Math.max(1, Math.floor(viewSize / 2));
  const shared: PresetDefaults = {
    exchangeSize: half,
    peerSelection: "rand",
    healing: 0,
    swapping: 0,
    replacesTarget: false,
    answersWithSelf: true,
    agesWhenAsked: true,
  };
  switch (preset) {
    case "blind":
      return shared;
    case "healer":
      return { ...shared, healing: half };
    case "swapper":
      return { ...shared, swapping: half };
    case "newscast":
      return { ...shared, exchangeSize: viewSize + 1, healing: viewSize };
    case "cyclon": {
      const length = Math.max(1, Math.floor((2 * viewSize) / 5));
      return {
        exchangeSize: length,
        peerSelection: "tail",
        healing: 0,
        swapping: length,
        replacesTarget: true,
        answersWithSelf: false,
        agesWhenAsked: false,
      };
    }
  }
}
