/**
 * Warns about environment variables that are meant for the agent but have no effect. If such a
 * variable holds a key, a port would otherwise be left unprotected without any warning.
 * @module
 */
import type { Environment } from "@hearsay/terminal";
import { nearestName } from "hearsay/internal";
import { AGENT_OPTIONS } from "./agent-options.ts";
import type { AgentSettings } from "./agent-settings.ts";

const PREFIX = "HEARSAY";

/** The names of the agent's variables, without the `HEARSAY_` prefix. */
const KNOWN: readonly string[] = AGENT_OPTIONS.map(({ variable }) =>
  variable.slice(PREFIX.length + 1),
);

/** Matches variables that hold a key or name a key file. */
const OF_KEYS = /KEY|SECRET|TOKEN|ENCRYPT|AUTH|PASSW|DATABASE/u;

/** Kubernetes sets such variables for every service, including a service named hearsay. */
const SERVICE_NAME = /_SERVICE_(?:HOST|PORT)|_PORT_\d+_/u;
const SERVICE_VALUE = /^(?:tcp|udp):\/\//u;

/**
 * Commands of hearsay set these for the programs that they run, and such a program may be an agent.
 */
const OF_COMMANDS = /^HEARSAY_(?:FENCING_TOKEN|REQUEST_\w+)$/u;

/**
 * Returns one warning for each ineffective variable. Warnings never include the variable's value.
 */
export function variableWarnings(env: Environment, settings: AgentSettings): string[] {
  return Object.keys(env)
    .filter((name) => !OF_COMMANDS.test(name))
    .toSorted()
    .flatMap((name) => {
      const warning = warningOf(name, env[name]) ?? warningOfSerfs(name, env[name], settings);
      return warning === undefined ? [] : [warning];
    });
}

function warningOf(name: string, value: string | undefined): string | undefined {
  const [, prefix = "", rest = ""] = /^([A-Z]+)[_-](.+)$/u.exec(name.toUpperCase()) ?? [];
  if (value === undefined || SERVICE_NAME.test(name) || SERVICE_VALUE.test(value)) return undefined;
  const isKnown = KNOWN.includes(rest);
  if (isKnown && (name === `${PREFIX}_${rest}` || isSameOnWindows(name, rest))) {
    const isEmpty = OF_KEYS.test(rest) && /^[\s,]*$/u.test(value);
    return isEmpty ? `${name} is empty and has no effect: give it a value, or unset it` : undefined;
  }
  const isMistyped = isKnown && prefix.length > 5 && nearestName(prefix, [PREFIX]) !== undefined;
  if (prefix !== PREFIX && !isMistyped) return undefined;
  const meant = meantBy(rest);
  if (meant !== undefined) return unread(name, `did you mean ${PREFIX}_${meant}?`);
  return OF_KEYS.test(rest) ? unread(name, "hearsay agent --help lists all variables") : undefined;
}

function isSameOnWindows(name: string, rest: string): boolean {
  return process.platform === "win32" && name.toUpperCase() === `${PREFIX}_${rest}`;
}

/**
 * Guesses the intended variable. Serf calls the cluster key `encrypt_key`, which users also shorten
 * to `key`.
 */
function meantBy(rest: string): string | undefined {
  if (/^(?:ENCRYPT(?:ION)?_|GOSSIP_)?KEYS?$/u.test(rest)) return "ENCRYPT";
  if (/^(?:ENCRYPT(?:ION)?_)?KEYS?_FILE$/u.test(rest)) return "ENCRYPT_FILE";
  if (rest === "DATABASE_URL") return "DATABASE";
  return nearestName(rest, KNOWN);
}

/**
 * Warns about Serf's variables. Serf's command line reads `SERF_RPC_AUTH`, and scripts that start
 * Serf's agent often read `SERF_ENCRYPT` or `SERF_ENCRYPT_KEY`.
 */
function warningOfSerfs(
  name: string,
  value: string | undefined,
  { rpcAddr, rpcAuth, encrypt, encryptFile, keyring }: AgentSettings,
): string | undefined {
  if (!value) return undefined;
  if (name === "SERF_RPC_AUTH" && rpcAddr !== undefined && rpcAuth === undefined) {
    return unread(name, `did you mean ${PREFIX}_RPC_AUTH?`);
  }
  const hasKeys = encrypt.length > 0 || (encryptFile ?? keyring) !== undefined;
  const isKey = /^SERF_ENCRYPT(?:_KEY)?$/u.test(name);
  return isKey && !hasKeys ? unread(name, `did you mean ${PREFIX}_ENCRYPT?`) : undefined;
}

function unread(name: string, advice: string): string {
  return `the agent does not read the variable ${name}; ${advice}`;
}
