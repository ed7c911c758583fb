/**
 * The agent: a process that runs a node with an HTTP API and a log.
 *
 *     start ──▶ running ──▶ leaving ──▶ ended       first signal, or POST /v1/leave
 *                 ▲  │         └──────▶ ended       second signal: exits immediately
 *                 └──┘ SIGHUP: reloads tags, log level and event handlers
 *
 * @module
 */
import { createNode, HearsayError } from "hearsay";
import type { HearsayNode, KeyChanges, Logger } from "hearsay";
import { areSerfs } from "hearsay/internal";
import type { Transport } from "hearsay/runtime";
import type { RecordingOptions, RecordingSink } from "hearsay/recording";
import { defineAggregates } from "./aggregates.ts";
import { watchGossipSeeds } from "./gossip-seeds.ts";
import { createApi } from "../http/api.ts";
import { mapBrowserRoutes } from "../http/dashboard/dashboard-maps.ts";
import { statusRoutes } from "../http/dashboard/dashboard-status.ts";
import { serfActivityRoute } from "../http/dashboard/dashboard-serf.ts";
import type { Access } from "../http/server/guard.ts";
import type { HttpServer } from "../http/server/server.ts";
import { readinessOf } from "../http/routes/node-readiness.ts";
import { pageRoutes } from "../page/page-routes.ts";
import { AgentKeys } from "../http/routes/agent-keys.ts";
import { fingerprintOf } from "../secrets/key-text.ts";
import { saveLocalToken } from "../secrets/local-token.ts";
import type { SavedToken } from "../secrets/local-token.ts";
import { childEnvironment } from "../configuration/child-environment.ts";
import { ClusterEvents } from "../serf/cluster-events.ts";
import { EventHandlers, parseEventHandler } from "../serf/event-handlers.ts";
import { askFiltered } from "../serf/filtered-query.ts";
import { LogRing } from "../serf/log-ring.ts";
import { yieldName } from "../serf/name-vote.ts";
import { Takeover } from "./takeover.ts";
import { serveRpc } from "../serf/rpc-server.ts";
import type { RpcServer } from "../serf/rpc-server.ts";
import { readCredentials } from "./credentials.ts";
import type { Credentials } from "./credentials.ts";
import { openDatabase, openDurableMaps } from "./database.ts";
import type { AgentDatabase } from "./database.ts";
import { KnownSecrets } from "./known-secrets.ts";
import { nodeOptions } from "./node-options.ts";
import { EventLog } from "./event-log.ts";
import { createLogger } from "./logs.ts";
import { openApi } from "./open-api.ts";
import { MemberLog } from "./member-log.ts";
import { RecordingFile } from "./recording-file.ts";
import type { Flags } from "../configuration/option-sources.ts";
import { reportReady } from "./readiness.ts";
import { Reloading } from "./reloading.ts";
import { watchSnapshots } from "./last-snapshots.ts";
import { Signals } from "./signals.ts";
import { withAddresses } from "../configuration/host-names.ts";
import { formatHostPort, isLoopback } from "../configuration/host-port.ts";
import {
  agentConfig,
  agentSettings,
  configReader,
  hasConfigFile,
  hasOption,
  optionMessage,
} from "../configuration/agent-settings.ts";
import type { AgentSettings } from "../configuration/agent-settings.ts";
import { closeAndLeave, LEAVE_TIMEOUT_MS } from "../leaving.ts";
import { CommandError, EXIT } from "@hearsay/terminal";
import type { Environment, Terminal } from "@hearsay/terminal";
import { printable, printableJson } from "@hearsay/terminal/printable";

/**
 * How long an agent that exits without leaving waits for the handover of its maps. `close` waits
 * equally long.
 */
const HAND_OVER_MS = 6_000;
/**
 * How long HTTP responses in flight may take to finish when the agent shuts down. Open streams
 * never finish, so they delay a shutdown by this time.
 */
const HTTP_GRACE_MS = 500;

/** The line that `--ready-json` prints on stdout. */
export interface ReadyLine {
  readonly ready: true;
  readonly name: string;
  readonly address: string;
  readonly http: string;
  readonly pid: number;
}

/**
 * Runs the agent until a signal or an API request shuts it down.
 * @returns the exit status
 * @throws UsageError, CommandError
 */
export async function runAgent(flags: Flags, terminal: Terminal): Promise<number> {
  // Install the signal handlers first, because a service manager may request a reload while the
  // agent is starting.
  const hasFile = hasConfigFile(flags, terminal.env);
  const signals = new Signals(terminal.stdin.isTTY === true && !hasFile);
  try {
    return await run(flags, terminal, signals);
  } finally {
    signals.close();
  }
}

async function run(flags: Flags, terminal: Terminal, signals: Signals): Promise<number> {
  const { env } = terminal;
  const reader = await configReader(flags, env);
  const file = agentConfig(flags, env, reader);
  const settings = agentSettings(flags, env, file);
  const logs = new LogRing();
  const shown = { level: settings.logLevel };
  const handlers = settings.eventHandler.map(parseEventHandler);
  const credentials = readCredentials(settings, file, env);
  const { keys, encryption, warnings } = credentials;
  const opening = `traffic between members is ${encryption}`;
  const secrets = new KnownSecrets(settings, credentials);
  const logger = createLogger(settings.name, shown, terminal, logs, opening, secrets);
  const takeover = new Takeover(settings, logger);
  secrets.checkPublicOptions(takeover.tags);
  const placed = await withAddresses(settings);
  const recordingFile = openRecording(settings, logger);
  let node: HearsayNode;
  let postgres: AgentDatabase | undefined;
  try {
    postgres = await openDatabase(credentials, settings, logger);
    const recording =
      recordingFile === undefined ? {} : { recording: recordingOptions(settings, recordingFile) };
    const transport = await demoTransport(placed, env);
    const options = {
      ...nodeOptions(placed, credentials, file, takeover.tags),
      ...recording,
      ...transport,
      database: postgres?.database,
    };
    node = createNode({ ...options, logger, closeOnSignals: false, externalWork: true });
    openDurableMaps(node, settings);
  } catch (error) {
    recordingFile?.close();
    throw takeover.tagsError(error) ?? optionMessage(error, { flags, env, file }) ?? error;
  }
  const whyNoWrites = watchGossipSeeds(node);
  const hasSavedMaps = watchSnapshots(node);
  const memberLog = new MemberLog(logger);
  memberLog.follow(node);
  takeover.follow(node);
  const tagged = secrets.guardTags(takeover.tagged(node));
  defineAggregates(node);
  // Maps without their own policy use the policy of this ring.
  if (settings.mapPolicy !== undefined) node.ring("hearsay.maps", { policy: settings.mapPolicy });
  const events = new ClusterEvents();
  const handlerMs = 1000 * settings.eventHandlerTimeout;
  const handlerEnv = childEnvironment(env, settings);
  const eventHandlers = new EventHandlers(node, events, logger, handlerMs, handlerEnv);
  eventHandlers.use(handlers);
  let nameLost: string | undefined;
  if (settings.yieldName) {
    yieldName(node, logger, (why) => {
      nameLost = why;
      signals.end("nameLost");
    });
  }
  let refusal: Error | undefined;
  node.ready().catch((error: Error & { readonly code?: string }) => {
    if (error.code !== "ERR_OPTION") return;
    refusal = error;
    signals.end("refused");
  });
  // The node closes itself if a seed lacks its generated secret, even after it has become ready.
  node.on("trouble", ({ error }) => {
    if (error.code !== "ERR_KEY" || error.option !== "secret") return;
    refusal = new CommandError(error.message, { cause: error });
    signals.end("refused");
  });
  const hasSecret = credentials.isLocal || typeof credentials.secret === "string";
  const agentKeys = new AgentKeys(node.keys, keys, settings.keyring, hasSecret);
  const eventLog = new EventLog(logger);
  const hasSerf = areSerfs(settings.applicationVersions);
  if (hasSerf) {
    node.serf.keys.applyWith(keyChanges(agentKeys));
    events.follow(node);
    eventLog.follow(node);
  }
  if (keys.length > 0) confirmKeys(node, agentKeys, settings, logger);
  const seeksCluster =
    settings.discovery !== undefined || node.hasDatabase || settings.join.length > 0;
  const api = createApi(node, {
    onLeft: () => signals.end("left"),
    keys: agentKeys,
    startQuery: (tags, ask) => askFiltered(node, tags, ask),
    tagged,
    logger,
    access: accessOf(settings, credentials),
    readyMembers: settings.readyMembers,
    whyNoWrites,
    whyNotReady: seeksCluster ? readinessOf(node, true) : undefined,
    routes: [
      ...pageRoutes(),
      ...statusRoutes(node),
      ...mapBrowserRoutes(node),
      serfActivityRoute(hasSerf ? node.serf : undefined, secrets.redactRuns(eventHandlers)),
    ],
  });
  const isSerfs = file?.node !== undefined;
  const mayMove = isSerfs && !hasOption("http", { flags, env, file });
  const http = await openApi(api, settings.http, mayMove, logger).catch(async (error: unknown) => {
    // Otherwise the node warns that it was never started.
    await node.stop();
    throw error;
  });
  let rpc: RpcServer | undefined;
  let savedToken: SavedToken | undefined;
  let hasLeft = false;
  let hasSavedMembers: boolean;
  const applied = { node: tagged, logger, shown, eventHandlers };
  const reread = (): AgentSettings => {
    const fresh = agentConfig(flags, env, reader);
    for (const warning of fresh?.warnings ?? []) logger.warn(warning);
    return agentSettings(flags, env, fresh);
  };
  const reloading = new Reloading(settings, reread, applied);
  try {
    const ofFile = [...(file?.warnings ?? []), ...(file?.notices ?? [])];
    for (const warning of [...warnings, ...ofFile]) logger.warn(warning);
    if (credentials.isTokenGenerated) {
      savedToken = saveLocalToken(http.address, credentials.token as string);
      logger.info({ file: savedToken.path }, "the HTTP API needs the token in this file");
    }
    if (!(await start(node, signals))) return EXIT.ok;
    await takeover.resume(node);
    if (settings.replay) await node.serf.replay();
    await takeover.joinOthers(node);
    const { rpcAddr, rpcAuth: authKey } = settings;
    const onLeft = (): void => signals.end("left");
    const sizes = file?.node?.serf;
    const rpcHost = { node, tagged, authKey, logs, logger, events, eventHandlers, sizes, onLeft };
    if (rpcAddr !== undefined) rpc = await serveRpc(rpcHost, rpcAddr);
    signals.onReload(() => {
      if (file !== undefined) reloading.ask();
      else logger.warn("ignoring SIGHUP: the agent has no --config or --serf-config to reload");
    });
    terminal.stdout.write(readyLine(settings, node, http));
    // Only a terminal gets the token, because other users may be able to read a log.
    if (credentials.isTokenGenerated && terminal.stdout.isTTY === true && !settings.readyJson) {
      terminal.stdout.write(`Dashboard: http://${http.address}/#token=${credentials.token}\n`);
    }
    await reportReady(env, `${printable(node.name)} is up at ${node.address}`, logger);
    const why = await signals.ended;
    if (why === "refused") throw refusal;
    logger.info({ why }, "shutting down");
    const { leaveOnInterrupt: SIGINT, leaveOnTerminate: SIGTERM } = reloading.settings;
    // If another agent has taken over the name, a leave would remove that agent from the cluster.
    hasLeft = { left: true, nameLost: false, SIGHUP: true, SIGINT, SIGTERM }[why];
    if (why !== "left" && hasLeft && !(await closeAndLeave(node))) {
      logger.warn({ boundMs: LEAVE_TIMEOUT_MS }, "no other member confirmed this node's leave");
    }
    if (nameLost !== undefined)
      throw new CommandError(`${nameLost}; choose another name with --name`);
    const maps = hasLeft ? [] : await node.handOverMaps(HAND_OVER_MS);
    if (maps.length > 0)
      logger.warn({ maps }, "no other replica has confirmed the hand-over of these maps");
  } finally {
    await rpc?.close();
    events.close();
    eventHandlers.close();
    hasSavedMembers = takeover.close(hasLeft);
    await node.stop();
    postgres?.close();
    memberLog.close();
    eventLog.close();
    recordingFile?.close();
    savedToken?.remove();
    await http.close(HTTP_GRACE_MS);
  }
  if (!hasSavedMaps() || !hasSavedMembers) {
    const path = hasSavedMaps() ? settings.serfSnapshot : settings.snapshots;
    throw new CommandError(
      `the last snapshot was not saved in ${path}, so a restart would miss the latest changes; fix the cause that the log names (ERR_SNAPSHOT)`,
    );
  }
  // Serf's agent exits with this status, and services that restart on failure rely on it.
  return isSerfs && !hasLeft ? EXIT.failed : EXIT.ok;
}

/**
 * Returns a transport that lets the demo partition the agents that it starts. Other agents have no
 * IPC channel to a parent, and use the default transport.
 */
async function demoTransport(
  { bind }: AgentSettings,
  env: Environment,
): Promise<{ transport?: Transport }> {
  if (env["HEARSAY_DEMO"] !== "1" || process.send === undefined) return {};
  const { CuttableTransport } = await import("./cuttable-transport.ts");
  return { transport: CuttableTransport.underParent(formatHostPort(bind)) };
}

/** Applies the key changes of `serf keys`, issued at any member, to the keyring file too. */
function keyChanges(keys: AgentKeys): KeyChanges {
  return {
    install: (key) => keys.install(key),
    use: (key) => keys.use(fingerprintOf(key)),
    remove: (key) => {
      const fingerprint = fingerprintOf(key);
      if (keys.list().some((one) => one.fingerprint === fingerprint)) keys.remove(fingerprint);
    },
  };
}

/**
 * Confirms the keys when the first other member joins. A join proves that the keys are correct,
 * unless unencrypted packets are accepted too.
 */
function confirmKeys(
  node: HearsayNode,
  keys: AgentKeys,
  { verifyIncoming = true }: AgentSettings,
  logger: Logger,
): void {
  if (!verifyIncoming) return;
  const off = node.on("join", ({ member }) => {
    if (member.name === node.name) return;
    off();
    try {
      keys.confirm();
    } catch (error) {
      logger.error(
        { err: error },
        "cannot write the marker file that confirms the keys of the keyring",
      );
    }
  });
}

function accessOf(settings: AgentSettings, { token, appToken, readToken }: Credentials): Access {
  const { http, httpHost, httpOpenMetrics, httpRate } = settings;
  return {
    token,
    appToken,
    readToken,
    hosts: httpHost,
    isPublic: !isLoopback(http.host),
    openMetrics: httpOpenMetrics,
    requestsPerSecond: httpRate,
  };
}

function openRecording({ record }: AgentSettings, logger: Logger): RecordingFile | undefined {
  if (record === undefined) return undefined;
  try {
    return new RecordingFile(record, (error) => {
      logger.error({ err: error, file: record }, "recording stopped: the file cannot be written");
    });
  } catch (error) {
    throw new CommandError(`--record: cannot write ${record}: ${(error as Error).message}`);
  }
}

function recordingOptions(
  { recordBytes, recordPayloads }: AgentSettings,
  sink: RecordingSink,
): RecordingOptions {
  const about = {
    "recorded at": new Date().toISOString(),
    by: `hearsay on Node ${process.version}`,
  };
  const bound = recordBytes === undefined ? {} : { maxBytes: recordBytes };
  return { sink, payloads: recordPayloads, about, ...bound };
}

/**
 * Starts the node. Resolves with `false` if the agent is told to exit first, which can happen
 * because the start may wait for discovery on a host with several networks.
 */
async function start(node: HearsayNode, signals: Signals): Promise<boolean> {
  try {
    return await Promise.race([node.start().then(() => true), signals.ended.then(() => false)]);
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    throw new CommandError(error.message, { cause: error });
  }
}

function readyLine(settings: AgentSettings, node: HearsayNode, http: HttpServer): string {
  const { name, address } = node;
  if (!settings.readyJson) {
    return `hearsay: ${printable(name)} is up at ${address}, HTTP API at http://${http.address}\n`;
  }
  const line: ReadyLine = { ready: true, name, address, http: http.address, pid: process.pid };
  return `${printableJson(JSON.stringify(line))}\n`;
}
