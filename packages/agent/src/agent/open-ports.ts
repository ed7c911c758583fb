/**
 * Refuses to start an agent whose ports would let strangers into the cluster.
 *
 *     gossip      beyond loopback: a secret, keys or --secret false
 *     HTTP API    in an encrypted cluster: a token or --http-open
 *     Serf's RPC  in an encrypted cluster: --rpc-auth or --rpc-open
 *
 * Serf allows such ports, so an agent with Serf's flags or files only warns.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { AgentSettings } from "../configuration/agent-settings.ts";
import { formatHostPort, isLoopback } from "../configuration/host-port.ts";

export interface Protection {
  /** Whether the cluster has a secret, even a generated one, or keys. */
  readonly hasKey: boolean;
  readonly hasToken: boolean;
  /** Whether the agent has Serf's flags or files. */
  readonly isSerfs: boolean;
}

/**
 * @returns the warnings about the open ports that the agent accepts
 * @throws UsageError
 */
export function checkOpenPorts(settings: AgentSettings, protection: Protection): string[] {
  const { hasKey, isSerfs } = protection;
  const problems = hasKey ? ofClientPorts(settings, protection) : ofGossip(settings, protection);
  if (problems.length > 0 && !isSerfs) throw refusal(problems);
  return [...problems.map((problem) => `${problem} (ERR_KEY)`), ...notices(settings)];
}

function ofGossip({ bind, secret }: AgentSettings, { isSerfs }: Protection): string[] {
  if (secret === "false" || isLoopback(bind.host)) return [];
  const key = isSerfs ? "as encrypt_key" : "with --secret-file FILE or HEARSAY_SECRET";
  return [
    `gossip on ${formatHostPort(bind)} has no secret, so anyone on the network could join and read the cluster's data; give all members the same output of hearsay keygen ${key}, or add --secret false on a network that you trust, or --bind 127.0.0.1:${bind.port} for this machine alone`,
  ];
}

function refusal(problems: readonly string[]): UsageError {
  const advice = "If this command line was written for serf agent, add --serf";
  return new UsageError(`${[...problems, advice].join(". ")} (ERR_KEY)`);
}

function ofClientPorts(settings: AgentSettings, { hasToken, isSerfs }: Protection): string[] {
  const { httpOpen, rpcAddr, rpcAuth, rpcOpen } = settings;
  const problems: string[] = [];
  if (!hasToken && !httpOpen) {
    problems.push(
      "the HTTP API has no token, so every user of this machine could read and change the encrypted cluster; generate a token with hearsay keygen and add --http-token-file FILE or HEARSAY_HTTP_TOKEN, or add --http-open if you trust all users",
    );
  }
  if (rpcAddr !== undefined && rpcAuth === undefined && !rpcOpen) {
    problems.push(
      `Serf's RPC port has no key, so every user of this machine could read the cluster's keys; set ${isSerfs ? "rpc_auth" : "HEARSAY_RPC_AUTH"}, or add --rpc-open if you trust all users`,
    );
  }
  return problems;
}

function notices(settings: AgentSettings): string[] {
  const { isBare, discovery, verifyIncoming = true, verifyOutgoing = true } = settings;
  if (isBare === true && discovery === undefined) {
    return [
      "the agent has no secret, so it listens only on loopback, where only this user's processes can join it; to serve a network, add --secret-file FILE, or --secret false if you trust that network (HEARSAY_LOOPBACK)",
    ];
  }
  if (verifyIncoming && verifyOutgoing) return [];
  const flag = verifyOutgoing ? "--verify-incoming" : "--verify-outgoing";
  return [`gossip is not protected yet; remove ${flag} false once all members have the key`];
}
