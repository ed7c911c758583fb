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
   * The first value counts in this epoch, later ones in the next. Without a value, the node still
   * learns the result.
   */
  readonly value?: number | undefined;
  /** Accepted values of peers. @default all finite ones up to 10^100 */
  readonly bounds?: readonly [least: number, most: number];
  /** Whether to lead an instance of COUNT in every epoch, or never. @default by chance, as `leaders` says */
  readonly leads?: boolean;
  /**
   * Whether to take part only while a node needs the result. @default false: this node always does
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

/** What an application can ask of `Averaging`. */
export type AveragingCommand = Contribution | Withdrawal | Wish;
