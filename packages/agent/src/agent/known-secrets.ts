/**
 * Keeps the secrets of an agent out of its log, and out of what it publishes to other members.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { formsOf, redact } from "@hearsay/terminal/redaction";
import { HearsayError } from "hearsay";
import { AGENT_OPTIONS } from "../configuration/agent-options.ts";
import type { AgentSettings } from "../configuration/agent-settings.ts";
import { misplacedSecret } from "../configuration/misplaced-secrets.ts";
import type { RecentHandlers } from "../http/dashboard/dashboard-serf.ts";
import type { Tagged } from "../http/routes/tag-changes.ts";
import type { Credentials } from "./credentials.ts";

type Tags = Readonly<Record<string, string>>;

/**
 * The options whose values are visible to other members, to name servers, or in directory listings.
 */
const PUBLIC_OPTIONS = [
  "name",
  "cluster",
  "label",
  "join",
  "discover",
  "tagsFile",
  "record",
  "snapshots",
  "serfSnapshot",
] as const;

export class KnownSecrets {
  readonly #settings: AgentSettings;
  readonly #forms: readonly string[];

  constructor(settings: AgentSettings, credentials: Credentials) {
    const { encryption: _, warnings: __, ...secrets } = credentials;
    const password = /:\/\/[^:/]*:(.+)@/u.exec(credentials.databaseUrl ?? "")?.[1];
    this.#settings = settings;
    this.#forms = formsOf(stringsIn([secrets, password, settings.encrypt, settings.rpcAuth]));
  }

  readonly redact = (text: string): string => redact(text, this.#forms);

  /**
   * @param savedTags the tags from `--tags-file`
   * @throws UsageError if a publicly visible option contains a secret
   */
  checkPublicOptions(savedTags: Tags | undefined): void {
    for (const key of PUBLIC_OPTIONS) {
      if (!this.#isIn(String(this.#settings[key]))) continue;
      const flag = key.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);
      const problem = "contains a secret of this agent, which others would see";
      throw new UsageError(`--${flag}: ${problem}; use a different value`);
    }
    const problem = this.#problemOf(savedTags ?? this.#settings.tag);
    if (problem !== undefined) throw new UsageError(problem);
  }

  /** Wraps a node, so that `setTags` rejects secrets with `ERR_OPTION`. */
  guardTags(node: Tagged): Tagged {
    return {
      get local() {
        return node.local;
      },
      setTags: async (tags, options) => {
        const problem = this.#problemOf(tags);
        if (problem !== undefined)
          throw new HearsayError("ERR_OPTION", problem, { option: "tags" });
        await node.setTags(tags, options);
      },
    };
  }

  /**
   * Redacts the command lines of event handlers, because the dashboard shows them and they may
   * contain a token.
   */
  redactRuns(handlers: RecentHandlers): RecentHandlers {
    return {
      recent: () =>
        handlers.recent().map((run) => Object.assign({}, run, { script: this.redact(run.script) })),
    };
  }

  #problemOf(tags: Tags): string | undefined {
    const [name] =
      Object.entries(tags).find(([key, value]) => {
        const text = `${key}=${value}`;
        return this.#isIn(text) || misplacedSecret(text, AGENT_OPTIONS) !== undefined;
      }) ?? [];
    if (name === undefined) return undefined;
    const shown = JSON.stringify(this.redact(`${name}=`).replace(/=$/u, ""));
    return `the tag ${shown} contains a secret or has the name of a secret option, and every member can read tags; remove or rename the tag`;
  }

  #isIn(text: string): boolean {
    return this.#forms.some((form) => text.includes(form));
  }
}

function stringsIn(value: unknown): string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(stringsIn) : [];
}
