/**
 * What rings, locks, updates and durable maps need from their node.
 * @module
 */
import type { Directory } from "../../../cluster/directory/index.ts";
import type { Membership } from "../../../gossip/swim/index.ts";
import type { AgreementProtocol } from "../protocol/index.ts";
import type { SeedSource } from "../../../gossip/bootstrap/api/seeds.ts";
import type { DurableProtocol } from "../../database/protocol/index.ts";
import type { RunningMachine, SubsystemHost } from "../../../runtime/subsystem/subsystem-host.ts";

export type CoordinationHost = SubsystemHost<
  RunningMachine & {
    readonly membership: Membership;
    readonly directory: Directory;
    readonly seeds: SeedSource;
    readonly agreement: AgreementProtocol;
    readonly durable: DurableProtocol | undefined;
  }
>;
