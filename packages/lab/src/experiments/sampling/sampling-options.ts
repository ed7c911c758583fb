/**
 * The peer sampling options for experiments. An option that is not given takes its value from the
 * preset.
 * @module
 */
import { resolvePeerSamplingConfig } from "hearsay/internal";
import { SAMPLING_PRESETS } from "hearsay/overlay";
import type { PeerSamplingConfig } from "hearsay/overlay";
import { number, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";

/** The value of a numeric option that means "use the preset's value". */
const PRESET = -1;
const PRESET_WORD = "preset";
const BY_PRESET = "; -1 for the preset's value";

const YES_OR_NO = [PRESET_WORD, "yes", "no"] as const;

export const SAMPLING_OPTIONS = {
  preset: word("healer", SAMPLING_PRESETS, "protocol that sets the options below"),
  viewSize: whole(30, "entries of a view (c)", { least: 1 }),
  exchangeSize: whole(PRESET, `entries of a message, with the sender's own${BY_PRESET}`, {
    least: PRESET,
  }),
  peerSelection: word(
    PRESET_WORD,
    [PRESET_WORD, "rand", "tail"],
    "the peer to contact: a random peer, or the oldest",
  ),
  propagation: word("pushpull", ["push", "pull", "pushpull"], "which side sends entries"),
  healing: whole(
    PRESET,
    `oldest entries that are removed first when there are too many (H)${BY_PRESET}`,
    {
      least: PRESET,
    },
  ),
  swapping: whole(PRESET, `sent entries that are removed next (S)${BY_PRESET}`, {
    least: PRESET,
  }),
  replacesTarget: word(
    PRESET_WORD,
    YES_OR_NO,
    "remove the contacted peer from the view, as in Cyclon",
  ),
  answersWithSelf: word(PRESET_WORD, YES_OR_NO, "answers contain their sender's own entry"),
  agesWhenAsked: word(
    PRESET_WORD,
    YES_OR_NO,
    "exchanges that other nodes begin also age the entries",
  ),
  removesSilent: word("yes", ["yes", "no"], "remove a peer that does not answer"),
  intervalMs: number(10_000, "time between two exchanges that a node begins, one cycle, ms"),
  timeoutMs: number(10_000, "timeout for an answer, ms; a whole cycle with synchronous rounds"),
} satisfies Record<Exclude<keyof PeerSamplingConfig, "maxAge"> | "preset", OptionSpec>;

/**
 * Converts the parameters to the configuration of the production protocol.
 * @throws HearsayError `ERR_OPTION`
 */
export function samplingConfig(
  parameters: ParametersOf<typeof SAMPLING_OPTIONS>,
): PeerSamplingConfig {
  const given = Object.keys(SAMPLING_OPTIONS)
    .map((name) => [name, parameters[name as keyof typeof SAMPLING_OPTIONS]] as const)
    .filter(([, value]) => value !== PRESET && value !== PRESET_WORD)
    .map(([name, value]) => [name, value === "yes" ? true : value === "no" ? false : value]);
  return resolvePeerSamplingConfig(Object.fromEntries(given));
}
