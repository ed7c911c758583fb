/**
 * The options of commands: flags, variables and help texts. The options of `hearsay agent` are in
 * agent-options.ts.
 * @module
 */

export const DEFAULT_HTTP = "127.0.0.1:7980";

/** The number of agents in a demo cluster. 25 agents use about 1.4 GB of memory. */
export const DEMO_NODES = { least: 2, most: 25, usual: 5 } as const;

/** The valid key lengths in bytes, for AES-128, AES-192 and AES-256. */
export const KEY_BYTES = ["16", "24", "32"] as const;

/** The definition of an option: its flag, its environment variable and its help text. */
export interface OptionSpec {
  readonly key: string;
  readonly flags: string;
  /** The environment variable. Options that only make sense for a single call have none. */
  readonly variable?: string;
  readonly description: string;
  readonly list?: true;
  /**
   * Whether the option is a list of `key=value` pairs, which a configuration file may give as an
   * object.
   */
  readonly isRecord?: true;
  /** The values that the option accepts. */
  readonly values?: readonly string[];
  /** Whether the value is secret. A secret value is never shown in messages. */
  readonly secret?: true;
}

export const TOKEN_OPTIONS = [
  {
    key: "httpToken",
    flags: "--http-token <token>",
    variable: "HEARSAY_HTTP_TOKEN",
    description:
      "an API token of the agent (admin, application or read-only), or else the key of its --rpc-auth; other users of this machine can see flags, so prefer the variable or a file",
    secret: true,
  },
  {
    key: "httpTokenFile",
    flags: "--http-token-file <file>",
    variable: "HEARSAY_HTTP_TOKEN_FILE",
    description: "read the API token from this file",
  },
] as const satisfies readonly OptionSpec[];

export const CLIENT_OPTIONS = [
  {
    key: "http",
    flags: "--http <address>",
    variable: "HEARSAY_HTTP",
    description: `HTTP API of the agent: host:port, or a URL such as https://agent.example (default: ${DEFAULT_HTTP})`,
  },
  ...TOKEN_OPTIONS,
] as const satisfies readonly OptionSpec[];

export const DOCTOR_OPTIONS = [
  {
    key: "http",
    flags: "--http <address>",
    variable: "HEARSAY_HTTP",
    description: `HTTP API of an agent, host:port or a URL; repeat it to examine more connections (default: ${DEFAULT_HTTP})`,
    list: true,
  },
  ...TOKEN_OPTIONS,
] as const satisfies readonly OptionSpec[];

export const TAGS_OPTIONS = [
  {
    key: "set",
    flags: "--set <key=value...>",
    description:
      "tags to set; repeatable; the command returns once the change has been gossiped to other members",
    list: true,
  },
  {
    key: "delete",
    flags: "--delete <key...>",
    description: "tags to delete; repeatable",
    list: true,
  },
] as const satisfies readonly OptionSpec[];

export const DEMO_OPTIONS = [
  {
    key: "nodes",
    flags: "--nodes <count>",
    variable: "HEARSAY_NODES",
    description: `agents to start, ${DEMO_NODES.least} to ${DEMO_NODES.most} (default: ${DEMO_NODES.usual})`,
  },
] as const satisfies readonly OptionSpec[];

export const DECODE_OPTIONS = [
  {
    key: "file",
    flags: "--file <file>",
    description: "a file with packets, one per line; - is standard input",
  },
  {
    key: "key",
    flags: "--key <base64>",
    variable: "HEARSAY_ENCRYPT",
    description: "a key for decryption; repeatable",
    list: true,
    secret: true,
  },
  {
    key: "label",
    flags: "--label <text>",
    variable: "HEARSAY_LABEL",
    description: "expected cluster label; a different label is an error (default: any)",
  },
  {
    key: "stream",
    flags: "--stream",
    description: "decode the bytes as one direction of a TCP connection",
  },
] as const satisfies readonly OptionSpec[];

export const KEYGEN_OPTIONS = [
  {
    key: "bytes",
    flags: "--bytes <count>",
    description: `length of the key, ${KEY_BYTES.join(", ")} (default: 32)`,
    values: KEY_BYTES,
  },
] as const satisfies readonly OptionSpec[];
