/**
 * Measures the phi accrual detector with random heartbeat arrivals: how long a silence must last to
 * cross the threshold, and how often a silence is that long by chance.
 *
 *     ┬───┬────┬──┬───┬─ ┄┄┄ ┄┄┄┄┄┄┄┄┄┄┄     heartbeats arrive, some are lost, and then they stop
 *                 │       └ detection time: φ crosses the threshold after the last heartbeat
 *                 └ mistake: φ is above the threshold just before a heartbeat arrives
 *
 * @see Hayashibara et al. 2004, sections 3 and 4
 * @module
 */
import { exponentialSilence, normalSilence, PHI_DEFAULTS } from "hearsay/internal";
import { PhiDetector } from "hearsay/detection";
import type { PhiConfig } from "hearsay";
import { later, Sfc32 } from "hearsay/kernel";
import type { Instant } from "hearsay/kernel";
import { experiment } from "../experiment.ts";
import type { Experiment, Sample } from "../experiment.ts";
import { number, share, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";

/** The options of a phi detector, shared by all experiments that use one. */
export const PHI_OPTIONS = {
  model: word(
    PHI_DEFAULTS.model,
    ["normal", "exponential"],
    "assumed distribution of the intervals",
  ),
  threshold: number(PHI_DEFAULTS.threshold, "φ above which a member counts as dead"),
  windowSize: whole(PHI_DEFAULTS.windowSize, "number of remembered intervals", {
    least: 2,
    most: 100_000,
  }),
  initialIntervalMs: whole(
    PHI_DEFAULTS.initialIntervalMs,
    "assumed interval before the first one, ms",
    { least: 1, most: 3_600_000 },
  ),
  leastDeviationMs: number(
    PHI_DEFAULTS.leastDeviationMs,
    "smallest assumed deviation in the normal model, ms",
  ),
} satisfies Record<keyof PhiConfig, OptionSpec>;

const ARRIVAL_OPTIONS = {
  heartbeats: whole(100_000, "number of heartbeats", { least: 2, most: 10_000_000 }),
  warmUp: whole(1000, "arrivals before mistakes count"),
  spread: word(
    "normal",
    ["normal", "exponential", "uniform"],
    "real distribution of the intervals",
  ),
  meanMs: number(1000, "mean time between two heartbeats, ms"),
  deviationMs: number(
    100,
    "standard deviation of this time; for exponential intervals it is the mean",
  ),
  loss: share(0, "share of lost heartbeats"),
  ...PHI_OPTIONS,
} satisfies Record<string, OptionSpec>;

type ArrivalParameters = ParametersOf<typeof ARRIVAL_OPTIONS>;

const NAME = "x";
/**
 * The maximum time, in milliseconds, that are searched for the time at which φ crosses the
 * threshold. Later times are not found. The limit is above any useful timeout.
 */
const MAX_SEARCH_MS = 1e9;

/**
 * Creates a detector from its own options only, because it would reject the experiment's other
 * options.
 */
function detectorOf(parameters: PhiConfig): PhiDetector {
  const { model, threshold, windowSize, initialIntervalMs, leastDeviationMs } = parameters;
  return new PhiDetector({ model, threshold, windowSize, initialIntervalMs, leastDeviationMs });
}

function arrivals(parameters: ArrivalParameters, seed: number): Sample {
  const { heartbeats, warmUp, loss } = parameters;
  const rng = new Sfc32(seed, 0x706869);
  const detector = detectorOf(parameters);
  let now = 0 as Instant;
  let counted = 0;
  let mistakes = 0;
  let wrongMs = 0;
  detector.watch(NAME, now);
  for (let i = 0; i < heartbeats; i++) {
    const sentAt = later(now, intervalOf(parameters, rng));
    const before = now;
    now = sentAt;
    if (rng.unit() < loss) continue;
    if (counted >= warmUp && detector.level(NAME, now) > detector.limit) {
      mistakes++;
      wrongMs +=
        now - crossing((at) => detector.level(NAME, at as Instant), detector.limit, before);
    }
    counted++;
    detector.heard(NAME, now);
  }
  const judged = Math.max(1, counted - warmUp);
  const statistics = detector.statistics(NAME);
  const end = crossing((at) => detector.level(NAME, at as Instant), detector.limit, now);
  return {
    mistakes: [mistakes / judged],
    mistakeMs: [mistakes === 0 ? 0 : wrongMs / mistakes],
    detectMs: [end - now],
    meanMs: [statistics?.meanMs ?? 0],
    deviationMs: [statistics?.deviationMs ?? 0],
  };
}

function intervalOf({ spread, meanMs, deviationMs }: ArrivalParameters, rng: Sfc32): number {
  const drawn =
    spread === "normal"
      ? meanMs + deviationMs * normal(rng)
      : spread === "exponential"
        ? -meanMs * Math.log(1 - rng.unit())
        : meanMs + Math.sqrt(12) * deviationMs * (rng.unit() - 0.5);
  return Math.max(0.001, drawn);
}

/** Draws from the standard normal distribution with the Box–Muller transform. */
function normal(rng: Sfc32): number {
  return Math.sqrt(-2 * Math.log(1 - rng.unit())) * Math.cos(2 * Math.PI * rng.unit());
}

/** Finds by bisection the time at which an increasing level reaches a limit. */
function crossing(level: (at: number) => number, limit: number, from: number): number {
  let [low, high] = [from, from + MAX_SEARCH_MS];
  for (let i = 0; i < 80; i++) {
    const middle = (low + high) / 2;
    if (level(middle) < limit) low = middle;
    else high = middle;
  }
  return high;
}

export const ARRIVALS = experiment(ARRIVAL_OPTIONS, {
  name: "arrivals",
  description: "heartbeats come at random intervals, and then stop",
  lesson:
    "A detector that has learned the usual intervals knows how likely a silence is: at φ = 3, one in 1,000 live nodes is silent for that long.",
  measures: {
    mistakes: "share of intervals in which φ exceeded the threshold",
    mistakeMs: "mean length of a mistake, ms",
    detectMs: "time from the last heartbeat until φ exceeded the threshold, ms",
    meanMs: "mean of the intervals in the window, ms",
    deviationMs: "standard deviation of the intervals in the window, ms",
  },
  check: detectorOf,
  run: arrivals,
});

const SILENCE_OPTIONS = {
  model: PHI_OPTIONS.model,
  meanMs: number(1000, "mean time between two heartbeats, ms"),
  deviationMs: number(100, "standard deviation of this time, for the normal model"),
  upTo: whole(12, "highest φ", { least: 1, most: 300 }),
} satisfies Record<string, OptionSpec>;

export const SILENCE = experiment(SILENCE_OPTIONS, {
  name: "silence",
  description: "the mean and deviation are known, and no heartbeat arrives",
  lesson:
    "φ grows with the length of the silence. The more regular the heartbeats were, the sooner φ reaches a threshold.",
  measures: { phi: "φ", silenceMs: "silence with this φ, ms" },
  plots: [{ kind: "curve", title: "Silence", x: "phi", y: "silenceMs" }],
  run: ({ model, meanMs, deviationMs, upTo }) => {
    const phi = Array.from({ length: upTo }, (_, i) => i + 1);
    const silenceMs = phi.map((value) => {
      return model === "normal"
        ? normalSilence(value, meanMs, deviationMs)
        : exponentialSilence(value, meanMs);
    });
    return { phi, silenceMs };
  },
});

export const PHI_EXPERIMENTS = [ARRIVALS, SILENCE] as unknown as readonly Experiment[];
