import type { Bolt, ComponentOptions, Emits, ErrorClass, Foreign, Tuple, VersionOptions } from './index';
import type { Decimal } from './types/decimal';
import type { Infer, Schema } from './schema_types';

/** The record of a flow whose fields are not declared. */
export type Untyped = Record<string, any>;

/** What a flow carries to its next step beside the record. */
interface Carried {
  /** The fields of groupBy. */
  key: string;
  /** The fields that a window adds to the results of the next step. */
  window: object;
  /** The record of late(). */
  late: object;
}

/** That of a flow without a group, a window or late tuples. */
export type Plain = { key: never; window: {}; late: Untyped };

type Flat<R> = { [F in keyof R]: R[F] } & {};
type IsUntyped<R> = string extends keyof R ? true : false;
type Field<R> = keyof R & string;
type NumberField<R> = IsUntyped<R> extends true ? string : { [F in Field<R>]: R[F] extends number | bigint | Decimal | null | undefined ? F : never }[Field<R>];
type Picked<R, F extends string> = string extends F ? Untyped : { [N in F]: N extends keyof R ? R[N] : any };
type With<R, More> = IsUntyped<R> extends true ? Untyped : IsUntyped<More> extends true ? Untyped : Flat<Omit<R, keyof More> & More>;
type One<N extends string, V> = string extends N ? Untyped : Record<N, V>;

/** The record of several fields whose values are the array V. */
type Zipped<N extends readonly string[], V> = string extends N[number]
  ? Untyped
  : { [I in keyof N & `${number}` as N[I] & string]: I extends keyof V ? V[I] : V extends readonly (infer E)[] ? E : any };

/** What a function returns for several fields. `| []` makes TypeScript infer a type for each element. */
type Values = readonly unknown[] | [];
/** The same by name. */
type Named<N extends readonly string[]> = Record<N[number], unknown>;
type Later<V> = V | PromiseLike<V>;
type Many<E> = Iterable<E> | AsyncGenerator<E>;
/** The values that flatMap makes of a result. A string is one value. */
type Elements<V> = V extends null | undefined | void ? never : V extends string ? V : V extends Many<infer E> ? E : V;

type Grouped<C extends Carried, K extends string> = { key: K; window: C['window']; late: Untyped };
/** The start or end of a window. It is a Date if the event time is declared as one, which any Date of the record may be. */
type Bound<R> = IsUntyped<R> extends true ? any : R extends { window_start: infer T } ? T : Date extends Declared<R> ? any : string;
type Declared<R> = { [F in keyof R]: unknown extends R[F] ? never : R[F] }[keyof R];
type WindowFields<R, O> = Record<'window_start' | 'window_end', Bound<R>> & (O extends { early: true | number } ? { final: boolean } : {});
type Windowed<R, C extends Carried, O> = { key: C['key']; window: WindowFields<R, O>; late: Untyped };
type Sessions<R, C extends Carried, O> = Windowed<R, C, O> &
  (O extends { lateness: number } ? { window: { operation: 'insert' | 'delete' } } : {});
/** The flow of an aggregate that has the fields More. */
type Aggregated<R, C extends Carried, More> = Flow<
  0 extends 1 & C ? Untyped : With<Picked<R, C['key']> & C['window'], More>,
  { key: never; window: {}; late: R & {} }
>;
/** The flow of a top: a list for each window, or else a table. */
type Top<R, C extends Carried> = 'window_start' extends (IsUntyped<R> extends true ? never : keyof R) | keyof C['window']
  ? Aggregated<R, C, WindowFields<R, {}> & { top: any[][] }>
  : Flow<With<R, { rank: number }>, Plain>;
/** That of a flow whose late tuples come from one of several inputs. */
type Sided = { key: never; window: {}; late: { side: string; tuple: Untyped } };

type SumOf<R, F> = IsUntyped<R> extends true ? any : F extends keyof R ? ([NonNullable<R[F]>] extends [Decimal] ? Decimal : number) : number;

/** The type of an expression of the built-in window, where its form shows it. */
type Result<R, E> = E extends `${infer Name}(${infer Inner})`
  ? Inner extends `${string}${'(' | ')'}${string}`
    ? any
    : Name extends 'count' | 'sum' | 'distinct'
      ? Name extends 'sum'
        ? SumOf<R, Inner>
        : number
      : Name extends 'mean'
        ? number | null
        : Inner extends keyof R
          ? Name extends 'list'
            ? NonNullable<R[Inner]>[]
            : Name extends 'min' | 'max' | 'first' | 'last'
              ? R[Inner]
              : any
          : any
  : any;

type Members = 'id' | 'component' | 'stream' | 'task' | 'fields' | 'values' | 'get' | 'toJSON';

/** A tuple with the fields R, as the functions of a flow get it. */
export type FlowTuple<R> =
  IsUntyped<R> extends true
    ? Tuple
    : Readonly<R> & Pick<Tuple, Exclude<Members, keyof R>> & Iterable<any> & { readonly [position: number]: any };

export interface FlowWindowOptions {
  /** The time zone in which days begin, and of the times in the results, such as Europe/Berlin. */
  zone?: string;
  /** How many seconds later windows start. */
  offset?: number;
  /** Also emit results of open windows: with true on every update, with a number every so many seconds. Results then have the field final. */
  early?: boolean | number;
  /** For how many seconds a closed window takes late rows, and emits its result again. */
  lateness?: number;
}

/** O, if it has only the options of Known. A type parameter would allow others. */
type Only<O, Known> = O & Record<Exclude<keyof O, keyof Known>, never>;
type SessionOptions = Omit<FlowWindowOptions, 'offset'>;
type CountOptions = Omit<SessionOptions, 'lateness'> & { slide?: number };

export interface JoinOptions<F extends string = string> {
  /** The fields with equal values. An object has the other flow's name for each. */
  on: F | F[] | Partial<Record<F, string>>;
  /** By how many seconds the times of the tuples may differ. */
  within?: number;
  /** Instead: the other flow is a table, of which each tuple is joined with the latest row. */
  table?: boolean;
  /** Tuples without a partner come too. */
  left?: boolean;
  /** Without within and table: rows of both sides come without a partner too. */
  outer?: boolean;
  /** With within: for how many seconds a late tuple still finds its partners. */
  lateness?: number;
}

/** A change of a table with the record R. */
export interface Change<R> {
  operation: 'insert' | 'update' | 'delete';
  /** The row before; null for an insert. */
  old: R | null;
  /** The row after; null for a delete. */
  new: R | null;
  /** Whether a database's snapshot has caused it. */
  initial: boolean;
}

/** A step of a pattern; see docs/guides/patterns.md. */
export interface PatternStep {
  name?: string;
  /** After merge: the name of a flow's last step, or else the id of the flow's spout. */
  from?: string;
  when?: string;
  any?: Pick<PatternStep, 'name' | 'from' | 'when'>[];
  least?: number;
  most?: number;
  next?: boolean;
  not?: boolean;
  for?: number;
}

/**
 * The tuples of a spout or of a step. Each method returns the flow behind one more step. Steps that follow each other without a grouping
 * are one bolt, so that no tuple leaves the process between them.
 *
 * R is the record: the fields of the tuples with their types. Where only gstorm knows the fields, after stream, to and join, a type
 * argument declares them. Without one, any field is accepted.
 */
export interface Flow<R = any, C extends Carried = any> {
  /** Makes a tuple with these fields of each tuple. The function returns the value of the field; for several, an array or an object. */
  map<N extends string, V>(field: N | readonly [N], call: (tuple: FlowTuple<R>) => V): Flow<One<N, Awaited<V>>, Plain>;
  map<const N extends readonly string[], V extends Values>(fields: N, call: (tuple: FlowTuple<R>) => Later<V>): Flow<Zipped<N, V>, Plain>;
  map<const N extends readonly string[], V extends Named<N>>(fields: N, call: (tuple: FlowTuple<R>) => Later<V>): Flow<V, Plain>;
  /** With a schema, the results are converted to its types. */
  map<const S extends Schema>(schema: S, call: (tuple: FlowTuple<R>) => unknown): Flow<Infer<S>, Plain>;
  /** Makes any number of tuples of each tuple. The function returns an array, or yields, what that of map returns. */
  flatMap<N extends string, V>(field: N | readonly [N], call: (tuple: FlowTuple<R>) => V): Flow<One<N, Elements<Awaited<V>>>, Plain>;
  flatMap<const N extends readonly string[], V extends Values>(
    fields: N,
    call: (tuple: FlowTuple<R>) => Later<Many<V> | null | undefined | void>,
  ): Flow<Zipped<N, V>, Plain>;
  flatMap<const N extends readonly string[], V extends Named<N>>(
    fields: N,
    call: (tuple: FlowTuple<R>) => Later<Many<V> | null | undefined | void>,
  ): Flow<V, Plain>;
  flatMap<const S extends Schema>(schema: S, call: (tuple: FlowTuple<R>) => unknown): Flow<Infer<S>, Plain>;
  /** Adds fields to each tuple. The function returns their values as that of map. */
  each<N extends string, V>(field: N | readonly [N], call: (tuple: FlowTuple<R>) => V): Flow<With<R, One<N, Awaited<V>>>, Plain>;
  each<const N extends readonly string[], V extends Values>(
    fields: N,
    call: (tuple: FlowTuple<R>) => Later<V>,
  ): Flow<With<R, Zipped<N, V>>, Plain>;
  each<const N extends readonly string[], V extends Named<N>>(fields: N, call: (tuple: FlowTuple<R>) => Later<V>): Flow<With<R, V>, Plain>;
  each<const S extends Schema>(schema: S, call: (tuple: FlowTuple<R>) => unknown): Flow<With<R, Infer<S>>, Plain>;
  /** Keeps the tuples for which the function returns something true. */
  filter(call: (tuple: FlowTuple<R>) => unknown): Flow<R, Plain>;
  /** Calls a function with each tuple, and passes the tuple on. */
  peek(call: (tuple: FlowTuple<R>) => unknown): Flow<R, Plain>;
  /** Keeps only these fields. */
  project<F extends Field<R>>(...fields: (F | readonly F[])[]): Flow<Picked<R, F>, Plain>;
  /** Puts the tuples of several flows together. They need the same fields, unless a match or an aggregate follows. */
  merge<Others extends Flow[]>(...others: Others): Flow<R | RecordOf<Others[number]>, Plain>;
  /** Gives tuples with equal values of these fields to the same task, where the next step handles them as a group. */
  groupBy<F extends Field<R>>(...fields: (F | readonly F[])[]): Flow<R, Grouped<C, F>>;
  /** Divides the tuples evenly among the tasks of the next step. */
  shuffle(): Flow<R, Grouped<C, never>>;
  /** Gives all tuples to one task of the next step. */
  global(): Flow<R, Grouped<C, never>>;
  /** Gives each tuple to all tasks of the next step. */
  broadcast(): Flow<R, Grouped<C, never>>;
  /** Sets the number of tasks of the last step, and of those that are in the same bolt. */
  parallelism(tasks: number): this;
  /** Makes this the id of the last step's bolt, under which its state is stored. The id then stays the same when other steps change. */
  name(name: string): this;
  /**
   * Lets each task of the last step, and of those in the same bolt, wait for promises for so many tuples at a time. Unless `ordered` is false,
   * results are emitted in the order in which the tuples arrived. A bolt with a persistentAggregate keeps the order by key instead.
   */
  concurrency(tuples: number, options?: { ordered?: boolean }): this;
  /** Is TopologyBuilder.retryOn for the last step, and for those in the same bolt. */
  retryOn(...classes: ErrorClass[]): this;
  /** Is TopologyBuilder.deadLetterOn for the last step, and for those in the same bolt. */
  deadLetterOn(...classes: ErrorClass[]): this;
  /** Has the next step aggregate the tuples of each so many seconds. */
  tumblingWindow<const O extends FlowWindowOptions = {}>(length: number, options?: Only<O, FlowWindowOptions>): Flow<R, Windowed<R, C, O>>;
  /** Has the next step aggregate the tuples of the last `length` seconds, every `slide` seconds. */
  slidingWindow<const O extends FlowWindowOptions = {}>(
    length: number,
    slide: number,
    options?: Only<O, FlowWindowOptions>,
  ): Flow<R, Windowed<R, C, O>>;
  /** Has the next step aggregate the tuples of each week, month, quarter or year. */
  calendarWindow<const O extends FlowWindowOptions = {}>(
    unit: 'week' | 'month' | 'quarter' | 'year',
    options?: Only<O, FlowWindowOptions>,
  ): Flow<R, Windowed<R, C, O>>;
  /** Has the next step aggregate each session of a group, which ends when the group has had no tuple for `gap` seconds. */
  sessionWindow<const O extends SessionOptions = {}>(gap: number, options?: Only<O, SessionOptions>): Flow<R, Sessions<R, C, O>>;
  /** Has the next step aggregate the last so many tuples of a group, after every `slide` tuples. By default windows follow each other. */
  countWindow<const O extends CountOptions = {}>(tuples: number, options?: Only<O, CountOptions>): Flow<R, Windowed<R, C, O>>;
  /** Counts the tuples of each window and group. Without a window, emits each new count of a group. The default name is count. */
  count<N extends string = 'count'>(name?: N): Aggregated<R, C, One<N, number>>;
  /** Adds up the values of a field in each window and group. name: that of the sum. */
  sum<F extends NumberField<R>, N extends string = F>(field: F, name?: N): Aggregated<R, C, One<N, SumOf<R, F>>>;
  /** Aggregates each window and group with the aggregates of the built-in window: { ms: 'mean(ms)', urls: 'top(url, 3)' }. */
  aggregate<const A extends Record<string, string>>(aggregates: A): Aggregated<R, C, { -readonly [N in keyof A]: Result<R, A[N]> }>;
  /** Aggregates each window and group with a function, which returns what that of map returns. */
  aggregate<N extends string, V>(field: N | readonly [N], call: (tuples: R[]) => V): Aggregated<R, C, One<N, Awaited<V>>>;
  aggregate<const N extends readonly string[], V extends Values>(
    fields: N,
    call: (tuples: R[]) => Later<V>,
  ): Aggregated<R, C, Zipped<N, V>>;
  aggregate<const N extends readonly string[], V extends Named<N>>(fields: N, call: (tuples: R[]) => Later<V>): Aggregated<R, C, V>;
  aggregate<const S extends Schema>(schema: S, call: (tuples: R[]) => unknown): Aggregated<R, C, Infer<S>>;
  /**
   * Makes a tuple of each window, whose field top has the n tuples with the largest values of a field, as arrays. Behind an aggregate, these
   * are the groups of the same window. Without a window, the result is a table of these rows, with the field rank.
   * With several fields, the later ones break ties.
   */
  top(n: number, options: { by: Field<R> | readonly Field<R>[] }): Top<R, C>;
  /** Turns a table into events. Those that a database's snapshot causes only come with `initial`. */
  changes(options?: { initial?: boolean }): Flow<Change<R>, Plain>;
  /** Drops early results. A step that aggregates the results of a window with `early` needs it. */
  finals(): Flow<R, Plain>;
  /** Returns the flow of the tuples that came too late for the last step: the aggregate of a window, a join or a match. Without it, they are lost. */
  late(): Flow<C['late'], Plain>;
  /**
   * Passes on the first tuple of a key, and drops the others for `within` seconds by the clock, by default 3600. The key is the group and
   * the fields of `by`; without both, all fields.
   */
  dedupe(options?: { by?: Field<R> | readonly Field<R>[]; within?: number }): Flow<R, Plain>;
  /** Is dedupe in event time. Without a group and `by`, all tuples have the same key. */
  once(options: { by?: Field<R> | readonly Field<R>[]; within: number }): Flow<R, Plain>;
  /**
   * Makes a tuple of each sequence of a group's tuples that fits the steps and lasts at most `within` seconds. fields has an expression for
   * each field of the result.
   */
  match<N extends string>(steps: PatternStep[], options: { within: number; fields: Record<N, string> }): Flow<One<N, any>, Sided>;
  /**
   * Keeps a value for each group, as a state of gstorm, and emits each new value. The function gets the value, null at first, and the tuple,
   * and returns the new value.
   */
  persistentAggregate<N extends string, V>(
    name: N,
    call: (value: any, tuple: FlowTuple<R>) => V,
    options?: VersionOptions,
  ): Aggregated<R, C, One<N, Awaited<V>>>;
  persistentAggregate<const S extends Schema>(
    schema: S,
    call: (value: Infer<S>[keyof S] | null, tuple: FlowTuple<R>) => unknown,
    options?: VersionOptions,
  ): Aggregated<R, C, Infer<S>>;
  /**
   * Keeps a state for each group, and makes at most one tuple of each tuple. The function gets the state, null at first, and the tuple. It
   * returns the new state, and what the function of map returns or null for no tuple.
   */
  mapWithState<N extends string>(
    fields: N | readonly N[],
    call: (state: any, tuple: FlowTuple<R>) => Later<readonly [unknown, unknown]>,
    options?: VersionOptions,
  ): Flow<One<N, any>, Plain>;
  mapWithState<const S extends Schema>(
    schema: S,
    call: (state: any, tuple: FlowTuple<R>) => Later<readonly [unknown, unknown]>,
    options?: VersionOptions,
  ): Flow<Infer<S>, Plain>;
  /** Passes the tuples on in the order of their event times, once the watermark has passed them. */
  orderByTime(): Flow<R, Plain>;
  /**
   * Adds a field to each tuple: what the last step of another flow has stored for its group, null if there is nothing. That step is a
   * persistentAggregate, a count without a window, or a bolt with state. The tuples have to be grouped by the same values as there.
   */
  stateQuery<N extends string>(other: Flow, name: N): Flow<With<R, One<N, any>>, Plain>;
  /** Adds the tuples to the answers of the calls that they come of. */
  return(): Flow<Untyped, Plain>;
  /**
   * Joins tuples with equal values of some fields. Joined declares the fields of the result, whose names depend on the ids of the spouts.
   * Without within and table, the result is a table that follows the changes of both sides.
   */
  join<Joined extends object = Untyped>(other: Flow, options: JoinOptions<Field<R>>): Flow<Joined, Sided>;
  /** Sends the tuples to a bolt. Returns the flow of what it emits, whose fields Emitted or the bolt's schema declares. */
  to<Emitted extends object = Untyped>(id: string, bolt: (Bolt & Emits<Emitted>) | Foreign, options?: ComponentOptions): Flow<Emitted, Plain>;
}

type RecordOf<F> = F extends Flow<infer R> ? R : never;
