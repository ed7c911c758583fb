/** Changes a command line, for example to run it inside a namespace. */
export type Within = (...line: CommandLine) => CommandLine;

export type CommandLine = [program: string, ...more: string[]];
