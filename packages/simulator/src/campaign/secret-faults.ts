/**
 * Fault classes for keys and labels that change at run time, are wrong, or are missing.
 * @module
 */
import { MIN_LIVE } from "./fault.ts";
import type { Fault } from "./fault.ts";

/** The limit is high enough for outsiders to meet each other. */
const MAX_OUTSIDERS = 3;

const rotation: Fault = {
  name: "rotation",
  isOfSecrets: true,
  commands: (planned) => planned.rotate(),
};

/** An operator gives a node a key that no other node has, or removes all of its keys. */
const wrongKey: Fault = {
  name: "wrongKey",
  isOfSecrets: true,
  commands: (planned, rng) => {
    if (planned.live.length <= MIN_LIVE) return [];
    const name = planned.one(planned.live);
    planned.mistake(name);
    return [`keys ${name} only ${rng.below(3) === 0 ? "none" : "wrong"}`];
  },
};

const wrongLabel: Fault = {
  name: "wrongLabel",
  isOfSecrets: true,
  commands: (planned, rng) => {
    if (planned.live.length <= MIN_LIVE) return [];
    const name = planned.one(planned.live);
    planned.mistake(name);
    return [`label ${name} ${rng.below(3) === 0 ? "none" : "dc2"}`];
  },
};

/**
 * Adds a node that lacks the key or belongs to another cluster, but knows the address of a member.
 */
const outsider: Fault = {
  name: "stranger",
  isOfSecrets: true,
  commands: (planned, rng) => {
    if (planned.outsiders.length >= MAX_OUTSIDERS || planned.live.length === 0) return [];
    const name = planned.outsider();
    planned.set(name, "outsider");
    const kinds = [`keys ${name} only none`, `keys ${name} only stolen`, `label ${name} dc3`];
    const kind = kinds[rng.below(kinds.length)] as string;
    const [via, misled] = [planned.one(planned.live), planned.one(planned.live)];
    return [`add ${name}`, kind, `join ${name} ${via}`, `join ${misled} ${name}`];
  },
};

export const SECRET_FAULTS: readonly Fault[] = [rotation, wrongKey, wrongLabel, outsider];
