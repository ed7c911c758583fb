/**
 * Topics beside members of 9fb040c and earlier, which read no streams. While there may be any, the delivery `tree` broadcasts on
 * the overlay, as they do. `pubsub/members-of-9fb040c.ts` keeps track of them.
 * @module
 */
import type { PubSubPorts } from "./pub-sub-ports.ts";
import type { TopicCarrier } from "./publish-queue.ts";

/** Chooses anew for each publication. */
export function streamOrBroadcast(
  streams: PubSubPorts,
  broadcast: TopicCarrier,
  stream: TopicCarrier["publish"],
): TopicCarrier {
  const mustBroadcast = streams.hasMembersOf9fb040c;
  return {
    ...broadcast,
    isCongested: (topic) =>
      mustBroadcast() ? broadcast.isCongested(topic) : streams.mustWait(topic),
    isReady: () => !mustBroadcast() || broadcast.isReady(),
    publish: (command) => (mustBroadcast() ? broadcast.publish(command) : stream(command)),
  };
}
