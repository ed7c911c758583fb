/**
 * The checked options of each protocol of a node. Some depend on other options, such as on the room that encryption leaves in a
 * packet. No machine is needed to check them, so `createNode` can do that before the protocols are loaded.
 * @module
 */
import { resolveAveragingConfig } from "../../protocols/state/aggregation/index.ts";
import { resolveAntiEntropyConfig } from "../../protocols/maps/anti-entropy/index.ts";
import { resolveCompositionConfig } from "../../core/composition/index.ts";
import type { CompositionConfig } from "../../core/composition/index.ts";
import { resolveDetectionConfig } from "../../protocols/membership/detection/index.ts";
import { resolveMembershipConfig } from "../../protocols/membership/swim/index.ts";
import type { MembershipConfig } from "../../protocols/membership/swim/index.ts";
import { resolveMessagingConfig } from "../../protocols/messages/messaging/index.ts";
import {
  LEAST_PACKET_BYTES,
  resolveStateConfig,
  STATE_DEFAULTS,
} from "../../protocols/state/scuttlebutt/index.ts";
import type { StateConfig } from "../../protocols/state/scuttlebutt/index.ts";
import { AGGREGATES_DEFAULTS } from "../options/aggregates-options.ts";
import { deliveryConfigs } from "../options/delivery-options.ts";
import type { DeliveryConfigs } from "../options/delivery-options.ts";
import type { Blueprint, Boot } from "./blueprint.ts";
import { datagramBytesOf } from "./node-wire.ts";

export interface Configs extends Pick<
  Blueprint,
  "messaging" | "aggregates" | "maps" | "detection" | "state"
> {
  readonly composition: CompositionConfig;
  /** The largest message that fits into a packet. A larger broadcast would wait in its queue for ever. */
  readonly datagramBytes: number;
  readonly membership: MembershipConfig;
  readonly topics: DeliveryConfigs | undefined;
}

/** @throws HearsayError `ERR_OPTION` */
export function configsOf(blueprint: Omit<Blueprint, keyof Boot>): Configs {
  const { topics, aggregates, maps, detection, state } = blueprint;
  const composition = resolveCompositionConfig(blueprint.composition);
  const packetBytes = datagramBytesOf(composition.packetBytes, blueprint.envelopeBytes);
  return {
    composition,
    datagramBytes: packetBytes,
    membership: resolveMembershipConfig(blueprint.membership),
    messaging: resolveMessagingConfig({ datagramBytes: packetBytes, ...blueprint.messaging }),
    topics: topics && deliveryConfigs(topics, packetBytes),
    aggregates: aggregates && resolveAveragingConfig({ ...AGGREGATES_DEFAULTS, ...aggregates }),
    maps: maps && {
      ...maps,
      antiEntropy: resolveAntiEntropyConfig({ packetBytes, ...maps.antiEntropy }),
    },
    detection: detection && resolveDetectionConfig({ packetBytes, ...detection }),
    state: state && stateConfig(state, packetBytes),
  };
}

function stateConfig(options: Partial<StateConfig>, datagramBytes: number): StateConfig {
  const { budgetBytes = STATE_DEFAULTS.budgetBytes } = options;
  const packetBytes = Math.max(LEAST_PACKET_BYTES, Math.min(datagramBytes, budgetBytes));
  return resolveStateConfig({ packetBytes, ...options });
}
