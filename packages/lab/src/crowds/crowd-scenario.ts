/**
 * Runs crowd scenarios, in which many nodes run one protocol in rounds, without a membership
 * protocol.
 *
 *     crowd 400 rumor k=2 seed=7
 *     publish n1
 *     run until over max 100 rounds
 *     ----
 *     round   1   398 susceptible     2 infective     0 removed
 *     …
 *
 * The nodes run the production state machines. A scenario produces the same output in every
 * JavaScript engine.
 * @module
 */
import { HearsayError } from "hearsay/kernel";
import type { PeerId } from "hearsay/kernel";
import { runScenarioWith, ScenarioError } from "hearsay/internal";
import type { ScenarioLine } from "hearsay/internal";
import { AveragingCrowd } from "./averaging-crowd.ts";
import { parseCrowdCommand } from "./crowd-command.ts";
import type { CrowdCommand } from "./crowd-command.ts";
import type { CrowdProtocol, CrowdSetup, CrowdView } from "./crowd-protocol.ts";
import { PlumtreeCrowd } from "./plumtree-crowd.ts";
import { ReplicaCrowd } from "./replica-crowd.ts";
import { RumorCrowd } from "./rumor-crowd.ts";

const PROTOCOLS = {
  rumor: RumorCrowd,
  "anti-entropy": ReplicaCrowd,
  average: AveragingCrowd,
  plumtree: PlumtreeCrowd,
} satisfies Readonly<Record<string, new (setup: CrowdSetup) => CrowdProtocol>>;

export type CrowdProtocolName = keyof typeof PROTOCOLS;

/** The state of a crowd after a round, including the effects of the commands since that round. */
export interface CrowdMoment extends CrowdView {
  readonly protocol: CrowdProtocolName;
  readonly round: number;
  /** The number of messages that the nodes have sent so far. */
  readonly sent: number;
  /** The total size of those messages. */
  readonly bytes: number;
}

/** Receives each `CrowdMoment`. A later moment replaces an earlier moment of the same round. */
export type CrowdWatch = (moment: CrowdMoment) => void;

export class CrowdScenario {
  readonly #watch: CrowdWatch | undefined;
  #name: CrowdProtocolName = "rumor";
  #protocol: CrowdProtocol | undefined;
  #round = 0;

  constructor(watch?: CrowdWatch) {
    this.#watch = watch;
  }

  /**
   * Executes one line of the scenario, and returns one line of output for each round.
   * @throws ScenarioError
   */
  run(line: ScenarioLine): string[] {
    const command = parseCrowdCommand(line);
    try {
      return this.#obey(command);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      throw new ScenarioError(line.number, error.message, error);
    }
  }

  #obey(command: CrowdCommand): string[] {
    if (command.type === "crowd") {
      this.#begin(command);
      return [];
    }
    const protocol = this.#protocol;
    if (protocol === undefined) throw new HearsayError("ERR_STATE", "begin with a crowd");
    const { crowd } = protocol;
    const check = (node: number): PeerId => {
      if (crowd.isAlive(node as PeerId)) return node as PeerId;
      throw new HearsayError("ERR_STATE", `n${node + 1} is not a live node`);
    };
    switch (command.type) {
      case "publish":
        protocol.publish(check(command.node));
        break;
      case "kill":
        if (command.nodes.length >= crowd.live.length) {
          throw new HearsayError("ERR_STATE", "at least one node must stay alive");
        }
        for (const node of command.nodes) crowd.kill(check(node));
        break;
      case "run":
        return this.#run(protocol, command.rounds, command.untilOver);
    }
    this.#show(protocol);
    return [];
  }

  #begin({ protocol: name, ...setup }: Extract<CrowdCommand, { type: "crowd" }>): void {
    if (!isProtocol(name)) {
      const known = Object.keys(PROTOCOLS).join(", ");
      throw new HearsayError(
        "ERR_OPTION",
        `expected one of the protocols ${known}, got ${name || "none"}`,
      );
    }
    if (this.#protocol !== undefined)
      throw new HearsayError("ERR_STATE", "a scenario can have only one crowd");
    this.#name = name;
    this.#protocol = new PROTOCOLS[name](setup);
    this.#show(this.#protocol);
  }

  #run(protocol: CrowdProtocol, rounds: number, untilOver: boolean): string[] {
    const lines: string[] = [];
    const isFinished = (): boolean => untilOver && protocol.isFinished();
    while (lines.length < rounds && !isFinished()) {
      protocol.round();
      this.#round++;
      lines.push(this.#show(protocol));
    }
    return lines;
  }

  #show(protocol: CrowdProtocol): string {
    const view = protocol.view();
    const { crowd, traffic } = protocol;
    const { sent } = crowd.counts;
    const { bytes } = traffic;
    this.#watch?.({ ...view, protocol: this.#name, round: this.#round, sent, bytes });
    return `round ${String(this.#round).padStart(3)}   ${view.text}`;
  }
}

function isProtocol(name: string): name is CrowdProtocolName {
  return Object.hasOwn(PROTOCOLS, name);
}

/** Whether the first command of a scenario is `crowd`. */
export function isCrowdScenario(text: string): boolean {
  const first = text.split("\n").find((line) => /^\s*[^#\s]/u.test(line));
  return /^\s*crowd\b/u.test(first ?? "");
}

/**
 * Runs a scenario, and returns its text with the results below each `----`.
 * @throws ScenarioError for a command that cannot be parsed or executed
 */
export function runCrowdScenario(text: string, watch?: CrowdWatch): string {
  return runScenarioWith(text, new CrowdScenario(watch));
}
