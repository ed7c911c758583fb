/**
 * Prints the error for a client of postgres.js with its default options. No client connects.
 * `postgres-drivers.test.ts` also checks the types of this file.
 * @module
 */
import { postgresArbiter } from "hearsay/arbiters";
import { postgresDiscovery } from "hearsay/discovery";
import { postgres } from "hearsay/postgres";
import connect from "postgres";

for (const use of [postgres, postgresArbiter, postgresDiscovery]) use(connect({ max_pipeline: 1 }));

try {
  postgres(connect());
} catch (error) {
  if (error instanceof Error && "code" in error) console.log(error.code, error.message);
}
