/**
 * What topics need of the machines `PubSub` and `Directory` of a running node.
 * @module
 */
import type { PubSub, PubSubCommand } from "../../pubsub/index.ts";
import type { RunningNode } from "../lifecycle/running-node.ts";

export interface PubSubPorts {
  /** Seconds since 1970 at the node's boot. */
  readonly epoch: number;
  /** Whether this node knows the subscribers of all topics. */
  isComplete(): boolean;
  /** Whether, besides, all members know whether this node subscribes to a topic. */
  isSettled(topic: string): boolean;
  mustWait(topic: string): boolean;
  /** The topics to which others subscribe. */
  names(): Iterable<string>;
  /** Members that may not have read all own messages, of one topic or of all. */
  unconfirmed(topic: string | undefined): string[];
  /** @param isOneOfMany another command follows at once, and may share its frame */
  command(command: PubSubCommand, isOneOfMany?: boolean): void;
}

export function pubSubPortsOf(node: RunningNode): PubSubPorts {
  const { driver, machine, directory, epoch } = node;
  const pubSub = node.pubSub as PubSub;
  return {
    epoch,
    isComplete: () => directory.isComplete,
    isSettled: (topic) => directory.isSettled("topic", topic),
    mustWait: (topic) => pubSub.mustWait(topic),
    names: () => directory.names("topic"),
    unconfirmed: (topic) => {
      const receivers = pubSub.receivers(topic);
      return receivers.size === 0 ? [] : machine.unflushed().filter((name) => receivers.has(name));
    },
    command: (command, isOneOfMany = false) => {
      if (isOneOfMany) driver.post(pubSub.name, command);
      else driver.command(pubSub.name, command);
    },
  };
}
