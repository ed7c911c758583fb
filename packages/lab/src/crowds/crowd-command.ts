/**
 * Parses the commands of a crowd scenario.
 *
 *     crowd 400 rumor k=2 seed=7 loss=5%     any option of the protocol may follow
 *     publish n1 · kill n5 n7..n20
 *     run 12 rounds · run until over max 100 rounds
 *
 * @module
 */
import { ScenarioError } from "hearsay/internal";
import type { ScenarioLine } from "hearsay/internal";

export type CrowdCommand =
  | {
      readonly type: "crowd";
      readonly size: number;
      readonly protocol: string;
      readonly seed: number;
      /** The fraction of messages that are lost, in `0..1`. */
      readonly loss: number;
      /** The protocol's options, as unparsed strings. */
      readonly settings: ReadonlyMap<string, string>;
    }
  | { readonly type: "publish"; readonly node: number }
  | { readonly type: "kill"; readonly nodes: readonly number[] }
  | { readonly type: "run"; readonly rounds: number; readonly untilOver: boolean };

/**
 * The maximum number of nodes in a crowd, each of which runs the same tenants as a real node. A
 * larger crowd is refused.
 */
export const MAX_CROWD_NODES = 100_000;
/** The maximum number of rounds in one `run` command of a crowd scenario. More are refused. */
const MAX_ROUNDS = 100_000;

/** @throws ScenarioError */
export function parseCrowdCommand({ number, text }: ScenarioLine): CrowdCommand {
  const [verb = "", ...words] = text.trim().split(/\s+/u);
  const expected = (what: string): ScenarioError =>
    new ScenarioError(number, `${verb}: expected ${what}, got ${JSON.stringify(words.join(" "))}`);
  const nodes = (): number[] => {
    const read = words.flatMap((word) => {
      const [, first, last = first] = /^n(\d{1,6})(?:\.\.n(\d{1,6}))?$/u.exec(word) ?? [];
      const [from, to] = [Number(first), Number(last)];
      if (!(from >= 1 && to >= from && to <= MAX_CROWD_NODES)) {
        throw expected("nodes, such as n1 or n5..n9");
      }
      return Array.from({ length: to - from + 1 }, (_, i) => from + i - 1);
    });
    if (read.length === 0) throw expected("nodes, such as n1 or n5..n9");
    return read;
  };
  switch (verb) {
    case "crowd": {
      const [size = "", protocol = "", ...rest] = words;
      const count = wholeOf(size, MAX_CROWD_NODES);
      if (!(count >= 2)) {
        throw expected(`2 to ${MAX_CROWD_NODES} nodes and a protocol, as in crowd 400 rumor`);
      }
      const settings = new Map(
        rest.map((word) => {
          const at = word.indexOf("=");
          if (at < 1) throw expected("options such as seed=7 after the protocol");
          return [word.slice(0, at), word.slice(at + 1)];
        }),
      );
      const seed = wholeOf(settings.get("seed") ?? "1", 0xffff_ffff);
      if (!(seed >= 0)) throw expected("a whole number of 0..4294967295 as seed");
      const [, percent] = /^(\d+(?:\.\d+)?)%$/u.exec(settings.get("loss") ?? "0%") ?? [];
      const loss = Number(percent) / 100;
      if (!(loss <= 1)) throw expected("a percentage in 0%..100% as loss");
      settings.delete("seed");
      settings.delete("loss");
      return { type: verb, size: count, protocol, seed, loss, settings };
    }
    case "publish": {
      const [node, ...others] = nodes();
      if (node === undefined || others.length > 0) throw expected("one node, as in publish n1");
      return { type: verb, node };
    }
    case "kill":
      return { type: verb, nodes: nodes() };
    case "run": {
      const [, until, count = ""] =
        /^(until over max )?(\d+) rounds?$/u.exec(words.join(" ")) ?? [];
      const rounds = wholeOf(count, MAX_ROUNDS);
      if (!(rounds >= 1)) {
        throw expected(
          `1 to ${MAX_ROUNDS} rounds: run 12 rounds, or run until over max 100 rounds`,
        );
      }
      return { type: verb, rounds, untilOver: until !== undefined };
    }
    default: {
      const known = "crowd, publish, kill, run";
      const message = `there is no command ${JSON.stringify(verb)} for a crowd, expected one of ${known}`;
      throw new ScenarioError(number, message);
    }
  }
}

/**
 * Parses a whole number. Returns NaN if the string is not a whole number, or if the number exceeds
 * `max`.
 */
function wholeOf(text: string, max: number): number {
  const value = /^\d{1,10}$/u.test(text) ? Number(text) : NaN;
  return value <= max ? value : NaN;
}
