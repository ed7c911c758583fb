/**
 * The features that let this agent and Serf's agent replace each other: the snapshot, the tags
 * file, and discovery.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { HearsayError } from "hearsay";
import type { HearsayNode, Logger } from "hearsay";
import type { AgentSettings } from "../configuration/agent-settings.ts";
import type { Tagged } from "../http/routes/tag-changes.ts";
import type { Discovery } from "../serf/discovery.ts";
import { SerfSnapshot } from "../serf/snapshot-file.ts";
import { readTagsFile, savedTags } from "./tags-file.ts";

export class Takeover {
  /** The tags from the tags file, or `undefined` if there is no such file. */
  readonly tags: Readonly<Record<string, string>> | undefined;
  readonly #settings: AgentSettings;
  readonly #logger: Logger;
  readonly #snapshot: SerfSnapshot | undefined;
  #discovery: Discovery | undefined;

  /**
   * Reads the files, but writes nothing.
   * @throws UsageError, CommandError
   */
  constructor(settings: AgentSettings, logger: Logger) {
    const { serfSnapshot, rejoin, tagsFile } = settings;
    this.#settings = settings;
    this.#logger = logger;
    this.tags = tagsFile === undefined ? undefined : readTagsFile(tagsFile);
    if (serfSnapshot !== undefined) this.#snapshot = new SerfSnapshot(serfSnapshot, rejoin, logger);
  }

  /** If the node has refused the tags from the tags file, returns an error that names the file. */
  tagsError(error: unknown): UsageError | undefined {
    if (this.tags === undefined || !(error instanceof HearsayError)) return undefined;
    if (error.code !== "ERR_META_TOO_LARGE" && !error.option?.startsWith("tags")) return undefined;
    return new UsageError(`--tags-file: ${this.#settings.tagsFile}: ${error.message}`);
  }

  /** Call this method before the node starts. */
  follow(node: HearsayNode): void {
    this.#snapshot?.follow(node);
  }

  /** Wraps the node, so that changes of tags are saved to their file. */
  tagged(node: Tagged): Tagged {
    const { tagsFile } = this.#settings;
    return tagsFile === undefined ? node : savedTags(tagsFile, node, this.#logger);
  }

  /** Call this method after the node has started, and before it joins other members. */
  async resume(node: HearsayNode): Promise<void> {
    // As with Serf's agent, a join that is configured in the options ignores the events that
    // happened before it.
    await this.#snapshot?.resume(node, this.#settings.join.length === 0);
  }

  /**
   * Call this method after `resume`.
   * @throws UsageError
   */
  async joinOthers(node: HearsayNode): Promise<void> {
    void this.#snapshot?.rejoin(node);
    const { discover: cluster, discoverInterface } = this.#settings;
    if (cluster === undefined) return;
    // The module is imported lazily, because few agents use it and it is slow to load.
    const { discover } = await import("../serf/discovery.ts");
    this.#discovery = discover(cluster, discoverInterface, node, this.#logger);
  }

  /** @returns whether the snapshot, if there is one, is up to date */
  close(hasLeft: boolean): boolean {
    this.#discovery?.close();
    return this.#snapshot?.close(hasLeft) ?? true;
  }
}
