/**
 * Resolves and validates the options of each protocol of a node. Some depend on other options, for
 * example on the space that encryption leaves in a packet. Validation needs no state machine, so
 * `createNode` can run it before the protocols are loaded.
 * @module
 */
import { resolveAveragingConfig } from "../../gossip/aggregation/protocol/index.ts";
import { resolveAntiEntropyConfig } from "../../gossip/anti-entropy/index.ts";
import { MAX_MAPS } from "../../gossip/maps/protocol/index.ts";
import { resolveCompositionConfig } from "../../core/composition/index.ts";
import type { CompositionConfig } from "../../core/composition/index.ts";
import { resolveDetectionConfig } from "../../gossip/detection/index.ts";
import { resolveMembershipConfig } from "../../gossip/swim/index.ts";
import type { MembershipConfig } from "../../gossip/swim/index.ts";
import { resolveMessagingConfig } from "../../gossip/messaging/index.ts";
import {
  MIN_PACKET_BYTES,
  resolveStateConfig,
  STATE_DEFAULTS,
} from "../../gossip/scuttlebutt/protocol/index.ts";
import type { StateConfig } from "../../gossip/scuttlebutt/protocol/index.ts";
import { AGGREGATES_DEFAULTS } from "../../gossip/aggregation/api/aggregates-options.ts";
import { deliveryConfigs } from "../../cluster/topics/api/delivery-options.ts";
import type { DeliveryConfigs } from "../../cluster/topics/api/delivery-options.ts";
import type { Blueprint, Boot } from "./blueprint.ts";
import { datagramBytesOf } from "../../runtime/driver/node-wire.ts";

export interface Configs extends Pick<
  Blueprint,
  "messaging" | "aggregates" | "maps" | "detection" | "state"
> {
  readonly composition: CompositionConfig;
  /**
   * The size of the largest message that fits into a packet. A larger broadcast would wait in its
   * queue forever.
   */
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
      antiEntropy: resolveAntiEntropyConfig({
        packetBytes,
        maxStores: MAX_MAPS,
        // The first copy of a small map takes datagrams, so this limits how fast maps can be opened.
        maxAnswers: MAX_MAPS,
        ...maps.antiEntropy,
      }),
    },
    detection: detection && resolveDetectionConfig({ packetBytes, ...detection }),
    state: state && stateConfig(state, packetBytes),
  };
}

function stateConfig(options: Partial<StateConfig>, datagramBytes: number): StateConfig {
  const { budgetBytes = STATE_DEFAULTS.budgetBytes } = options;
  const packetBytes = Math.max(MIN_PACKET_BYTES, Math.min(datagramBytes, budgetBytes));
  return resolveStateConfig({ packetBytes, ...options });
}
