// The phi accrual detector compares a peer's silence with the intervals of its earlier heartbeats.
// It suspects a punctual peer sooner than a peer whose heartbeats have always been irregular.
import { PhiDetector } from "hearsay/detection";
import { instant, later } from "hearsay/kernel";

const detector = new PhiDetector({ model: "normal", threshold: 8 });

// Both peers send 100 heartbeats, one per second on average.
const intervalsMs = { punctual: [990, 1010], irregular: [500, 1500] };
for (const [peer, intervals] of Object.entries(intervalsMs)) {
  let now = instant(0);
  detector.watch(peer, now);
  for (let beat = 0; beat < 100; beat++) {
    now = later(now, intervals[beat % 2]);
    detector.heard(peer, now);
  }
}

// Then both peers fall silent.
const lastHeartbeat = instant(100_000);
for (const peer of Object.keys(intervalsMs)) {
  console.log(`the ${peer} peer`);
  for (const silenceMs of [1000, 1500, 2000, 4000]) {
    const phi = detector.level(peer, later(lastHeartbeat, silenceMs));
    const verdict = phi > detector.limit ? "failed" : "alive";
    console.log(`  silent for ${silenceMs} ms: phi = ${phi.toFixed(1)}, ${verdict}`);
  }
}
