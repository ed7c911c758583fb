/**
 * Reloads the options that a running agent can change: tags, log level, event handlers, and the
 * signals on which it leaves.
 *
 * Only the differences since the previous read are applied, so a tag that was set through the API
 * stays unless the file changes that tag. Invalid options change nothing.
 * @module
 */
import type { Logger } from "hearsay";
import type { AgentSettings } from "../configuration/agent-settings.ts";
import { changeTags } from "../http/routes/tag-changes.ts";
import type { Tagged } from "../http/routes/tag-changes.ts";
import { parseEventHandler } from "../serf/event-handlers.ts";
import type { EventHandlers } from "../serf/event-handlers.ts";
import type { ShownLevel } from "./logs.ts";

/** The objects to which reloaded settings are applied. */
export interface Applied {
  readonly node: Tagged;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
  readonly shown: ShownLevel;
  readonly eventHandlers: Pick<EventHandlers, "use">;
}

export class Reloading {
  readonly #read: () => AgentSettings;
  readonly #applied: Applied;
  #settings: AgentSettings;
  /** The queue of reloads, which run sequentially in the order of the signals. */
  #done: Promise<void> = Promise.resolve();

  /**
   * @param read reads the settings and throws if they are invalid; it is called once for each call
   * of `ask`
   */
  constructor(settings: AgentSettings, read: () => AgentSettings, applied: Applied) {
    this.#settings = settings;
    this.#read = read;
    this.#applied = applied;
  }

  ask(): void {
    this.#done = this.#done.then(() => this.#reload());
  }

  /** The settings as they were last read, including those that take effect only after a restart. */
  get settings(): AgentSettings {
    return this.#settings;
  }

  /** Resolves when all requested reloads are done. */
  get done(): Promise<void> {
    return this.#done;
  }

  async #reload(): Promise<void> {
    const { node, logger, shown, eventHandlers } = this.#applied;
    try {
      const [old, fresh] = [this.#settings, this.#read()];
      const handlers = fresh.eventHandler.map(parseEventHandler);
      const { set, remove } = tagChanges(old.tag, fresh.tag);
      if (Object.keys(set).length > 0 || remove.length > 0) {
        await changeTags(node, set, remove);
      }
      eventHandlers.use(handlers);
      shown.level = fresh.logLevel;
      this.#settings = fresh;
      logger.info({ set, removed: remove, logLevel: fresh.logLevel }, "options reloaded");
      const waiting = needsRestart(old, fresh);
      if (waiting.length > 0) {
        logger.warn({ options: waiting }, "changed options that need a restart");
      }
    } catch (error) {
      logger.error({ err: error }, "options were not reloaded; the current options stay in effect");
    }
  }
}

function tagChanges(
  old: AgentSettings["tag"],
  fresh: AgentSettings["tag"],
): { set: Record<string, string>; remove: string[] } {
  const set = Object.entries(fresh).filter(([key, value]) => old[key] !== value);
  const remove = Object.keys(old).filter((key) => !Object.hasOwn(fresh, key));
  return { set: Object.fromEntries(set), remove };
}

const APPLIED: ReadonlySet<string> = new Set([
  "tag",
  "logLevel",
  "eventHandler",
  "leaveOnInterrupt",
  "leaveOnTerminate",
]);

function needsRestart(old: AgentSettings, fresh: AgentSettings): string[] {
  const keys = Object.keys({ ...old, ...fresh }) as (keyof AgentSettings)[];
  return keys
    .filter((key) => key !== "isBare" && !APPLIED.has(key))
    .filter((key) => JSON.stringify(old[key]) !== JSON.stringify(fresh[key]));
}
