/**
 * Replays the recording of a node. See `core/recording/replayer.ts`.
 * @module
 */
import { optionError } from "../../core/kernel/index.ts";
import type { Saved, Tenant } from "../../core/kernel/index.ts";
import type { Membership } from "../../gossip/swim/index.ts";
import { RecordingError, Replayer } from "../../core/recording/index.ts";
import type { Recording } from "../../core/recording/index.ts";
import { makeNode } from "./make-node.ts";
import type { Blueprint, NodeHooks } from "./blueprint.ts";
import type { MadeNode } from "./make-node.ts";
import { jsonCodec } from "../options/metadata.ts";
import type { MetadataCodec } from "../options/metadata.ts";
import type { TenantContext } from "../../runtime/options/tenant-context.ts";

export interface ReplayedHearsayNode {
  readonly blueprint: Blueprint;
  readonly replayer: Replayer;
  /** The members as the recorded node saw them at the latest step. */
  readonly membership: Membership;
}

/**
 * Recreates a recorded node in its state at the start of the recording. `replayer.step()` runs the
 * node.
 * @param tenants the recorded node's option `tenants`
 * @param metadataCodec the recorded node's option `metadataCodec`, if its tenants read metadata
 * @throws RecordingError `ERR_RECORDING` if the recording is not of such a node, or if `tenants`
 *   lacks one of its protocols
 */
export function replayNode<Metadata = unknown>(
  recording: Recording,
  tenants: (context: TenantContext<Metadata>) => readonly Tenant[] = () => [],
  metadataCodec: MetadataCodec<Metadata> = jsonCodec(),
): ReplayedHearsayNode {
  if (recording?.head === undefined) {
    throw optionError("recording", "the result of readRecording(text)", typeof recording);
  }
  if (typeof tenants !== "function") {
    throw optionError("tenants", "a function that returns an array of protocols", tenants);
  }
  const { kind, config } = recording.head;
  if (kind !== "node") throw new RecordingError(1, 'a recording of a "node"', `a "${kind}"`);
  const blueprint = blueprintIn(config);
  let made: MadeNode | undefined;
  const replayer = new Replayer(recording, (_, { ask }) => {
    const { admit, admitMerge, allows, matchPattern } = blueprint.asks;
    const hooks: NodeHooks = {
      ...(admit && { admit: ask }),
      ...(admitMerge && { admitMerge: ask }),
      ...(allows && { allows: ask }),
      ...(matchPattern && { matchPattern: ask }),
    };
    made = madeOf(blueprint, hooks, { tenants, metadataCodec });
    return made;
  });
  const { membership } = made as unknown as MadeNode;
  return { blueprint, replayer, membership };
}

/**
 * The recording can contain arbitrary options, so any error in creating the node is reported as an
 * error in the recording.
 */
function madeOf(...parts: Parameters<typeof makeNode>): MadeNode {
  try {
    return makeNode(...parts);
  } catch (error) {
    const received = error instanceof Error ? error.message : String(error);
    throw new RecordingError(1, "valid options of a node", received, error);
  }
}

/**
 * Checks the required fields of a recorded blueprint. Other fields that are missing read as
 * `undefined`.
 */
function blueprintIn(config: Saved): Blueprint {
  const blueprint = config as Partial<Blueprint> | undefined;
  if (typeof blueprint?.name === "string" && typeof blueprint.asks === "object") {
    return config as Blueprint;
  }
  throw new RecordingError(1, "the configuration of a node", "another");
}
