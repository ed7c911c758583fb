/**
 * Jobs, handlers, channels and aggregates under a development server. A node allows only one of
 * each per name, so each name has a slot that a reload fills with the new code.
 * @module
 */
import type { ChannelListener } from "../../../cluster/channels/api/listener-calls.ts";
import type { HearsayNode } from "../../node.ts";
import type { ReliableChannel } from "../../../cluster/channels/api/reliable-channel.ts";
import type { SingleFunction } from "../../../coordination/locks/api/single-options.ts";
import type { SingleJob } from "../../../coordination/locks/api/single-job.ts";
import { describeThrown } from "../../../core/kernel/index.ts";
import { inLoadContext } from "../../../runtime/platform/load-context.ts";
import { intercept } from "../intercept.ts";
import type { Method } from "../intercept.ts";
import { ReplaceableJob } from "./replaceable-job.ts";
import { signalOf } from "../../../runtime/events/subscriptions.ts";
import type { SubscriptionOptions } from "../../../runtime/events/subscriptions.ts";

export interface NamedSlot {
  /** Takes the arguments of the node's method, and returns its result. */
  fill(args: any[]): unknown;
  /** Stops calling the current code. */
  empty(): void;
  /** Frees the name. */
  close(): void;
}

/** @param freed the function to call when the program itself frees the name */
type MakeSlot = (open: Method, freed: () => void) => NamedSlot;

export const SLOTS: Readonly<Record<"handle" | "aggregate" | "single" | "channel", MakeSlot>> = {
  handle: reopened((remove: () => void) => remove()),
  aggregate: reopened((aggregate: ReturnType<HearsayNode["aggregate"]>) => aggregate.close()),
  single: jobSlot,
  channel: channelSlot,
};

/**
 * Makes slots that close and reopen on each reload. This works where closing frees the name
 * immediately.
 */
function reopened<T>(end: (opened: T) => void): MakeSlot {
  return (open) => {
    let opened: T | undefined;
    const empty = (): void => {
      if (opened !== undefined) end(opened);
      opened = undefined;
    };
    return { fill: (args) => (empty(), (opened = open(...args))), empty, close: empty };
  };
}

/**
 * Keeps the job open and replaces only its code, because the name of a stopped job stays taken
 * until its function has returned.
 */
function jobSlot(open: Method, freed: () => void): NamedSlot {
  let job: SingleJob | undefined;
  let code: ReplaceableJob | undefined;
  let opened = "";
  return {
    fill([name, fn, options]: [string, SingleFunction, object?]) {
      if (typeof fn !== "function") return open(name, fn, options);
      code ??= new ReplaceableJob(name);
      code.replace(fn);
      const asked = JSON.stringify(options ?? {}, (key, value) => (key === "arbiter" ? 1 : value));
      if (job === undefined) {
        [job, opened] = [open(name, code.run, options) as SingleJob, asked];
        intercept(
          job,
          "stop",
          (stop) =>
            (...args) => (freed(), stop(...args)),
        );
      } else if (asked !== opened) {
        const message = `job ${name} runs its new code with its old options. Restart the development server to apply ${asked}`;
        process.emitWarning(message, { type: "HearsayWarning", code: "ERR_OPTION" });
      }
      return job;
    },
    empty: () => code?.replace(undefined),
    close: () => void job?.stop(),
  };
}

/**
 * Keeps the channel open and replaces only its listener, because a channel closes asynchronously,
 * and its peers would lose messages in the meantime.
 */
function channelSlot(open: Method, freed: () => void): NamedSlot {
  let channel: ReliableChannel<unknown> | undefined;
  let current: ChannelListener = {};
  const members = new Set<string>();
  const forwarder: ChannelListener = {
    message: (value, from) => current.message?.(value, from),
    up: (member) => (members.add(member), current.up?.(member)),
    down: (member, lost) => (members.delete(member), current.down?.(member, lost)),
  };
  return {
    fill([name, listener = {}, options]: [string, ChannelListener?, SubscriptionOptions?]) {
      const signal = signalOf(options);
      current = listener;
      if (channel === undefined) {
        channel = open(name, forwarder) as ReliableChannel<unknown>;
        intercept(channel, "close", (close) => () => (freed(), close()));
      }
      channel.closeOn(signal);
      // Replay `up` for each member asynchronously, after the caller has received its channel.
      for (const member of members) {
        const replay = (): unknown => listener.up?.(member);
        inLoadContext(() => Promise.resolve().then(replay)).catch((error: unknown) => {
          const message = `the listener of channel ${name} threw: ${describeThrown(error).message}`;
          process.emitWarning(message, { type: "HearsayWarning", code: "ERR_HANDLER" });
        });
      }
      return channel;
    },
    empty: () => void (current = {}),
    close: () => void channel?.close(),
  };
}
