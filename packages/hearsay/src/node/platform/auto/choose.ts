/**
 * Chooses the options that a program with `discovery` or a `database` has left out: the discovery
 * provider, name, port and address. The sources are, in order of precedence:
 *
 * 1. the program's options
 * 2. the `HEARSAY_*` environment variables
 * 3. the database
 * 4. the platform's environment variables
 * 5. discovery on this machine only
 * @see docs/discovery.md
 * @module
 */
import crypto from "node:crypto";
import { dirname } from "node:path";
import { HearsayError, parseIp } from "../../../core/kernel/index.ts";
import type { Discovery } from "../../../core/kernel/index.ts";
import { secretsIn } from "../../../runtime/options/secret.ts";
import { providerOf } from "../../../runtime/options/discovery-options.ts";
import type { DiscoveryOption } from "../../../runtime/options/discovery-options.ts";
import type { NodeOptions } from "../../options/node-options.ts";
import type { Ports } from "../../../runtime/host/clock.ts";
import { localDiscovery } from "../../../runtime/platform/discovery/local.ts";
import { localSecret } from "../../../runtime/platform/discovery/local-secret.ts";
import { providerFromText } from "../../../runtime/platform/discovery/provider-text.ts";
import { keyOfSecret } from "../../../runtime/platform/secret-key.ts";
import { missingSecret } from "../../../runtime/platform/unencrypted.ts";
import { applicationFolder, linksTo } from "./application.ts";
import type { Launch } from "./application.ts";
import { isLoopback } from "../../../runtime/platform/network.ts";
import { addressesOf } from "../../../runtime/platform/network-defaults.ts";
import { watchSettings } from "./platform-settings.ts";
import { platformOf } from "./platforms.ts";
import type { Platform } from "./platforms.ts";
import { testPlatformOf, testRunName } from "./test-run.ts";
import { withVariables } from "./variables.ts";
import { isVisible, probe, visibleHostname } from "../../../runtime/platform/probes.ts";

export interface Chosen<Metadata> {
  readonly options: NodeOptions<Metadata>;
  readonly choice: NonNullable<Ports["choice"]>;
  /** Whether the node may use any free port if the default port is taken. */
  readonly mayMove: boolean;
}

type Given = Partial<NodeOptions<never>>;

/** @throws HearsayError `ERR_OPTION`, `ERR_KEY`, `ERR_DISCOVERY` */
export function choose<Metadata>(
  asked: Partial<NodeOptions<Metadata>>,
  launch: Launch,
): Chosen<Metadata> {
  const given = withVariables(asked as Given, launch.env);
  const platform = testPlatformOf(launch) ?? platformOf(launch.env, isContainer);
  const { source, option, reason } = sourceOf(given, launch, platform);
  const isLocal = source === "local";
  const local = isLocal ? localOf(given, launch) : undefined;
  const discovery = local?.discovery ?? providerIn(source, option);
  const providerName = discovery?.name ?? "its database";
  const { name = nameOf(platform) } = given;
  const addresses = isLocal ? { bind: given.bind ?? "127.0.0.1:0" } : addressesOf(given, platform);
  const localHint = given.bind === undefined ? "HEARSAY_DISCOVERY=local" : "bind 127.0.0.1";
  requireSecret({ ...given, ...addresses }, providerName, reason, localHint);
  const { region } = platform;
  const { closeTimeoutMs = platform.closeTimeoutMs } = given;
  const tags = region && !isLocal ? { tags: { region, ...given.tags } } : {};
  const seeds = option === "seeds" ? { seeds: [] } : {};
  return {
    options: {
      ...given,
      ...local,
      ...addresses,
      ...tags,
      ...seeds,
      ...(closeTimeoutMs !== undefined && { closeTimeoutMs }),
      name,
      discovery,
    } as NodeOptions<Metadata>,
    choice: {
      reason,
      isAddressGuessed: given.advertise === undefined && parseIp(platform.ip ?? "") === undefined,
      watch: (timeoutMs, report) => {
        const host = { env: launch.env, folder: folderOf(launch), isNetworked: !isLocal };
        return watchSettings(host, timeoutMs, report);
      },
    },
    mayMove: given.bind === undefined && given.advertise === undefined,
  };
}

interface Source {
  /** The discovery setting, or `undefined` to use the database's discovery. */
  readonly source: DiscoveryOption | undefined;
  /** The name of the option or variable that error messages refer to. */
  readonly option: string;
  readonly reason: string;
}

function sourceOf(
  { discovery = "auto", seeds, database }: Given,
  { env }: Launch,
  platform: Platform,
): Source {
  const reason = "the program's options specify it";
  if (discovery !== "auto") return { source: discovery, option: "discovery", reason };
  if (seeds !== undefined && seeds.length > 0) return { source: seeds, option: "seeds", reason };
  const [text, joined] = [env["HEARSAY_DISCOVERY"], env["HEARSAY_JOIN"]];
  if (text && text !== "auto") {
    return { source: text, option: "HEARSAY_DISCOVERY", reason: "HEARSAY_DISCOVERY is set" };
  }
  if (joined) {
    return { source: `list:${joined}`, option: "HEARSAY_JOIN", reason: "HEARSAY_JOIN is set" };
  }
  if (database !== undefined) {
    return { source: undefined, option: "database", reason: "the option `database` is set" };
  }
  if (platform.refusal !== undefined) {
    throw new HearsayError("ERR_DISCOVERY", `${platform.reason}, and ${platform.refusal}`);
  }
  return { source: platform.discovery, option: "discovery", reason: platform.reason };
}

function providerIn(source: Source["source"], option: string): Discovery | undefined {
  if (source === undefined) return undefined;
  return typeof source === "string" ? providerFromText(source, option) : providerOf(source, option);
}

/**
 * Creates the discovery for processes on this machine. Nodes without a common secret could not
 * decrypt each other's messages, so they are not listed to each other.
 */
function localOf(given: Given, launch: Launch): { discovery: Discovery; secret?: string | false } {
  const { cluster, secret, encryption, transport, bind = "127.0.0.1:0" } = given;
  const application = cluster === undefined ? folderOf(launch) : `the cluster ${cluster}`;
  const run = testRunName(launch);
  const names = [application, ...(cluster === undefined ? linksTo(application, launch) : [])];
  const namesInRun = names.map((one) => `${one}\n${run}`);
  const identitiesOf = (text?: string | false): string[] => {
    const secrets = typeof text === "string" ? secretsIn(text) : [];
    const keys = secrets.map((one) => Buffer.from(keyOfSecret(one)).toString("hex"));
    return (keys.length > 0 ? keys : [""]).flatMap((key) =>
      namesInRun.map((one) => `${one}\n${key}`),
    );
  };
  const needsSecret =
    (secret ?? encryption ?? transport) === undefined &&
    typeof bind === "string" &&
    isLoopback(bind);
  const own = needsSecret ? localSecret(identitiesOf) : undefined;
  const name = `the list of this machine's processes of ${application}${run && ` in this ${run}`}`;
  const identities = identitiesOf(own?.secret ?? secret);
  return {
    discovery: localDiscovery(identities, name, namesInRun, own?.renew),
    ...(own !== undefined && { secret: own.secret ?? false }),
  };
}

/**
 * Returns the application's folder. If a sandbox refuses the search for a `package.json`, the main
 * script's folder is used instead.
 */
function folderOf(launch: Launch): string {
  const main = launch.env["pm_exec_path"] || launch.script;
  return probe(() => applicationFolder(launch)) ?? (main ? dirname(main) : launch.cwd);
}

/** @param localHint the setting that keeps the node on this machine */
function requireSecret(
  options: Given,
  providerName: string,
  reason: string,
  localHint: string,
): void {
  const { bind, secret, encryption, transport } = options;
  if ((secret ?? encryption ?? transport) !== undefined) return;
  if (typeof bind !== "string" || isLoopback(bind)) return;
  throw missingSecret(`It would find others by ${providerName}, because ${reason}`, localHint);
}

/**
 * Generates a new name for each process, because old and new processes overlap during a deployment,
 * and several may share a machine.
 */
function nameOf({ instance }: Platform): string {
  const machine = (instance || visibleHostname().split(".")[0] || "node").slice(0, 40);
  return `${machine}-${crypto.randomBytes(4).toString("hex")}`;
}

/** Docker and Podman create these files in their containers. */
function isContainer(): boolean {
  return ["/.dockerenv", "/run/.containerenv"].some((path) => isVisible(path));
}
