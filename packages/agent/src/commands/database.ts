/**
 * `hearsay database`.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { AddCommand } from "./command.ts";

export const addDatabase: AddCommand = (program, context) => {
  program
    .command("database")
    .description("set up PostgreSQL for --database and for the library's database option")
    .command("sql")
    .description("print the SQL that creates or migrates the tables; it is safe to run repeatedly")
    .option("--schema <name>", "the schema of the tables (default: hearsay)")
    .option("--role <name>", "also grant this role the privileges that a node needs")
    .action(async ({ schema, role }: { schema?: string; role?: string }) => {
      const { postgresSchema } = await import("hearsay/postgres");
      try {
        context.terminal.stdout.write(postgresSchema({ schema, role }));
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException;
        throw code === "ERR_OPTION" ? new UsageError(`--${message}`) : error;
      }
    });
};
