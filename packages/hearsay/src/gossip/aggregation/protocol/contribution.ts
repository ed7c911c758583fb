/**
 * The commands of push-pull averaging.
 * @module
 */
import type { Command } from "../../../core/kernel/index.ts";

/** One node's contribution to an aggregate. */
export interface Contribution extends Command {
  readonly type: "contribute";
  readonly aggregate: string;
  /**
   * This node's value. The first value counts in the current epoch, and later values count from the
   * next epoch. A node without a value still learns the result.
   */
  readonly value?: number | undefined;
  /**
   * The range of values that this node accepts from peers.
   * @default all finite values up to 10^100
   */
  readonly bounds?: readonly [least: number, most: number];
  /**
   * Whether this node starts an instance of the COUNT protocol in every epoch, or never.
   * @default decided at random in each epoch, according to `leaders`
   */
  readonly leads?: boolean;
  /**
   * Whether this node takes part only while some node needs the result.
   * @default false: this node always takes part
   */
  readonly onDemand?: boolean;
}

/** Stops a node's participation in an aggregate. */
export interface Withdrawal extends Command {
  readonly type: "withdraw";
  readonly aggregate: string;
}

/** Requests the results of the next epochs of an on-demand aggregate. */
export interface Wish extends Command {
  readonly type: "want";
  readonly aggregate: string;
}

/** The commands that an application can send to `Averaging`. */
export type AveragingCommand = Contribution | Withdrawal | Wish;
