/**
 * The load of one node in clusters of several sizes. The clusters run when the chapter opens.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import type { Load } from "./run-cluster.ts";
import { openWorker } from "./scenario-worker.ts";

/** Round sizes up to the limit of the page. */
const SIZES = [5, 10, 20, 50, 100, 200, 500];

export function LoadChapter({ onNextChapter }: { onNextChapter(): void }) {
  const [loads, setLoads] = useState<readonly Load[]>([]);
  const [failure, setFailure] = useState("");
  useEffect(() => {
    // Large clusters take some seconds. With their own worker, other chapters need not wait.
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
  const most = Math.max(1, ...loads.map(({ packets }) => packets));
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
                      <meter min={0} max={most} value={load.packets} aria-hidden="true" />
                      {load.packets.toFixed(1)}
                    </span>
                  )}
                </td>
                <td>{load === undefined ? "" : Math.round(load.bytes)}</td>
                {/* A ping to each other node, and an answer to each of theirs. */}
                <td class="soft">{2 * (nodes - 1)}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
      {failure !== "" && <p role="alert">{failure}</p>}
      <div class="keys">
        <button type="button" class="go" onClick={onNextChapter}>
          Next chapter
        </button>
      </div>
    </section>
  );
}
