/**
 * Derives the commands and events of a node from the union of its protocols.
 *
 * A protocol declares its types in the signature of `handle`. The library's protocols are listed in
 * tables instead, because their published signatures allow any name and any event in a subclass.
 * Each part of the library adds its table by declaration merging.
 * @module
 */
import type { LinkBrokenEvent } from "../../core/composition/index.ts";
import type {
  Command,
  NodeEvent,
  SessionEffects,
  Tenant,
  TenantEffects,
} from "../../core/kernel/index.ts";

/** The node itself emits these events, whatever its protocols are. */
type CompositionEvent = LinkBrokenEvent | { readonly type: "linksDrained" };

/**
 * Each part of the library adds a member: a union of rows, each with the class, the name and the
 * events of one protocol.
 */
export interface ProtocolTables {}

/**
 * Each part of the library may add a member: the row for `T` if `T` wraps another protocol, and
 * otherwise `never`.
 */
export interface WrapperTables<T> {
  none: T & never;
}

type LibraryProtocol = ProtocolTables[keyof ProtocolTables];
type WrapperRow<T> = WrapperTables<T>[keyof WrapperTables<T>];

/**
 * The row for exactly the class `T`. A subclass that adds members does not match, and declares its
 * own types.
 */
type LibraryRow<T, Row = LibraryProtocol> = Row extends [T, string, unknown]
  ? T extends Row[0]
    ? Row
    : never
  : never;

type DeclaredEvent<Effects> = [Effects] extends [undefined]
  ? never
  : Effects extends SessionEffects<infer _M, infer E>
    ? E
    : Effects extends TenantEffects<infer _M, infer E>
      ? E
      : NodeEvent;

/** A row like those of `LibraryProtocol` for each member of the union `T`. */
export type ProtocolRow<T extends Tenant> = T extends unknown
  ? [WrapperRow<T>] extends [never]
    ? [LibraryRow<T>] extends [never]
      ? [T, T["name"], DeclaredEvent<Parameters<T["handle"]>[3]>]
      : LibraryRow<T>
    : WrapperRow<T>
  : never;

/**
 * The protocols that have exactly this name. `string` selects those whose name is not a literal.
 */
type NamedProtocol<Row, Name> = Row extends [infer T, Name, unknown]
  ? Name extends Row[1]
    ? T
    : never
  : never;

/** A protocol that declares only `Command` accepts literals with any fields. */
type DeclaredCommand<Input> = Input extends { readonly command: infer C extends Command }
  ? Command extends C
    ? Command | (Command & Readonly<Record<string, unknown>>)
    : C
  : never;

type AcceptedCommand<T> = T extends Tenant ? DeclaredCommand<Parameters<T["handle"]>[0]> : never;

/** Those of the protocols `T` that may have this name. */
export type TenantNamed<T extends Tenant, Name extends string> = string extends Name
  ? T
  : [NamedProtocol<ProtocolRow<T>, Name>] extends [never]
    ? NamedProtocol<ProtocolRow<T>, string>
    : NamedProtocol<ProtocolRow<T>, Name>;

/** The commands of the protocols `T`, or only those of the protocol with this name. */
export type CommandOf<T extends Tenant, Name extends string = string> = AcceptedCommand<
  TenantNamed<T, Name>
>;

/**
 * The events of a node that runs the protocols `T`. They narrow by `type` if every protocol
 * declares its events.
 */
export type EventOf<T extends Tenant> = Extract<ProtocolRow<T>[2], NodeEvent> | CompositionEvent;

/** The name argument of a `command` method. A name of type `string` is checked only at run time. */
export type NameArgument<T extends Tenant, Name extends string> = string extends Name
  ? Name
  : Name extends ProtocolRow<T>[1]
    ? Name
    : ProtocolRow<T>[1] & string;
