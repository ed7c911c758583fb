/**
 * The configurations that experiments compare: plain SWIM, SWIM with each single part of Lifeguard,
 * full Lifeguard, hearsay's defaults, and other failure detectors.
 *
 * The SWIM configurations differ only in their membership options: see docs/protocols/lifeguard.md.
 * In all of them, a node's host reads its sockets before it fires its timers. Partition healing is
 * enabled only in `hearsay`.
 * @module
 */
import type { DetectorName } from "hearsay/detection";
import type { MembershipOptions } from "hearsay/membership";

export type ConfigurationName = "swim" | "probe" | "suspicion" | "buddy" | "lifeguard" | "hearsay";

export interface Configuration {
  readonly title: string;
  readonly membership: MembershipOptions;
}

/** SWIM with its suspicion mechanism, using memberlist's wire format. */
const SWIM: MembershipOptions = {
  awarenessMaxMultiplier: 1,
  nacks: false,
  confirmations: false,
  buddy: false,
  lastCall: false,
  tcpPing: false,
  selfDistrust: false,
  reconnectNodes: 0,
};
/** 8 is S in Lifeguard's paper, and memberlist's `AwarenessMaxMultiplier`. */
const PROBE: MembershipOptions = { awarenessMaxMultiplier: 8, nacks: true };
const SUSPICION: MembershipOptions = { confirmations: true };
const BUDDY: MembershipOptions = { buddy: true };

export const CONFIGURATIONS: Readonly<Record<ConfigurationName, Configuration>> = {
  swim: { title: "SWIM", membership: SWIM },
  probe: { title: "LHA-Probe", membership: { ...SWIM, ...PROBE } },
  suspicion: { title: "LHA-Suspicion", membership: { ...SWIM, ...SUSPICION } },
  buddy: { title: "Buddy", membership: { ...SWIM, ...BUDDY } },
  lifeguard: {
    title: "Lifeguard",
    membership: { ...SWIM, ...PROBE, ...SUSPICION, ...BUDDY },
  },
  hearsay: { title: "hearsay", membership: {} },
};

export const CONFIGURATION_NAMES = Object.keys(CONFIGURATIONS) as readonly ConfigurationName[];

/** The name of a table column: either a membership configuration or another failure detector. */
export type ColumnName = ConfigurationName | DetectorName;

const DETECTOR_TITLES: Readonly<Record<DetectorName, string>> = {
  phi: "phi",
  heartbeat: "heartbeat",
  gems: "GEMS",
};
export const DETECTOR_NAMES = Object.keys(DETECTOR_TITLES) as readonly DetectorName[];

export function isDetector(name: string): name is DetectorName {
  return name in DETECTOR_TITLES;
}

export function configurationTitle(name: ColumnName): string {
  return isDetector(name) ? DETECTOR_TITLES[name] : CONFIGURATIONS[name].title;
}
