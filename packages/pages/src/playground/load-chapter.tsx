/**
 * The chapter that shows the load on one node in clusters of several sizes. The clusters are
 * simulated when the chapter opens.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import type { Load } from "./run-cluster.ts";
import { openWorker } from "./scenario-worker.ts";

/** The cluster sizes: round numbers up to the playground's limit. */
const SIZES = [5, 10, 20, 50, 100, 200, 500];

export function LoadChapter({ onNextChapter }: { onNextChapter(): void }) {
  const [loads, setLoads] = useState<readonly Load[]>([]);
  const [failure, setFailure] = useState("");
  useEffect(() => {
    // Large clusters take several seconds, so use a separate worker that does not block other
    // chapters.
    const worker = openWorker();
    const measure = async (): Promise<void> => {
      for (const nodes of SIZES) {
        const load = await worker.ask<Load>({ type: "load", nodes });
        setLoads((before) => [...before, load]);
      }
    };
    measure().catch((error: Error) => setFailure(error.message));
    return () => worker.close();
  }, []);
  const maximum = Math.max(1, ...loads.map(({ packets }) => packets));
  return (
    <section class="load">
      <h1>A node does the same work among 5 nodes and among 500.</h1>
      <p>
        A node pings one member at a time, regardless of the size of the cluster. If it pinged all
        members, its work would grow with the cluster. Each row is a cluster that runs in your
        browser for ten seconds of virtual time.
      </p>
      <table>
        <thead>
          <tr>
            <th scope="col">nodes</th>
            <th scope="col">packets per second, per node</th>
            <th scope="col">bytes per second</th>
            <th scope="col">packets per second if it pinged all members</th>
          </tr>
        </thead>
        <tbody>
          {SIZES.map((nodes) => {
            const load = loads.find((one) => one.nodes === nodes);
            return (
              <tr key={nodes}>
                <th scope="row">{nodes}</th>
                <td>
                  {load === undefined ? (
                    "…"
                  ) : (
                    <span class="bar">
                      <meter min={0} max={maximum} value={load.packets} aria-hidden="true" />
                      {load.packets.toFixed(1)}
                    </span>
                  )}
                </td>
                <td>{load === undefined ? "" : Math.round(load.bytes)}</td>
                {/* One ping to each other node, and one ack for each node's ping. */}
                <td class="soft">{2 * (nodes - 1)}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
      {failure !== "" && <p role="alert">{failure}</p>}
      <div class="keys">
        <button type="button" class="go" data-takes-focus onClick={onNextChapter}>
          Next chapter
        </button>
      </div>
    </section>
  );
}
