import type { Flow, Plain, Untyped } from './flow_types';
import type { Infer, Schema } from './schema_types';

export type { FieldType, Infer, Schema } from './schema_types';
export { Decimal } from './types/decimal';
export type { Change, Flow, FlowTuple, FlowWindowOptions, JoinOptions, PatternStep } from './flow_types';

/** A value that can be emitted: any value of JSON, and the types that the README lists. It is checked at run time. */
export type Value = unknown;

/** The fields of the default stream, or the fields of each stream by its id. Fields are names, or a schema with their types. */
export type Outputs = string[] | Schema | Record<string, string[] | Schema | { fields: string[] | Schema; direct?: boolean }>;

/** Configuration by Storm's keys, by the names below, or by any other key. */
export interface Settings {
  ackerExecutors?: number | null;
  classpath?: string;
  debug?: boolean;
  environment?: Record<string, string>;
  fallBackOnJavaSerialization?: boolean;
  kryoFactory?: string;
  maxSpoutPending?: number | null;
  maxTaskParallelism?: number | null;
  messageTimeoutSecs?: number;
  numAckers?: number | null;
  numEventLoggers?: number;
  numWorkers?: number;
  optimize?: boolean;
  skipMissingKryoRegistrations?: boolean;
  statsSampleRate?: number;
  tickTupleFreqSecs?: number;
  topologyPriority?: number;
  topologyStrategy?: string;
  topologyWorkerMaxHeapSize?: number;
  [key: string]: Value;
}

/** A tuple as a bolt gets it. Values can be read by field and by position. */
export interface Tuple {
  /** The host's id. If a field has the name of one of these properties, the property is the value of that field. */
  readonly id: string;
  /** The component, the stream and the task that have emitted it. */
  readonly component: string;
  readonly stream: string;
  readonly task: number;
  readonly fields: string[];
  readonly values: any[];
  /** Returns the value of a field. Throws a RangeError if there is no such field. */
  get(field: string): any;
  toJSON(): Record<string, any>;
  [Symbol.iterator](): Iterator<any>;
  readonly [field: string | number]: any;
}

export interface EmitOptions {
  /** The default is the default stream. */
  stream?: string;
  /** The id of the only task that gets it. */
  task?: number;
  /** Return a promise of the ids of the tasks that got it. */
  taskIds?: boolean;
}

export interface BoltEmitOptions extends EmitOptions {
  /** The tuples that it depends on; false, null or [] for none. The default is the tuple being handled. */
  anchors?: Tuple | Tuple[] | false | null;
}

export interface SpoutEmitOptions extends EmitOptions {
  /** Any value. The tuple is tracked, and ack or fail is called with the same value. */
  id?: unknown;
}

/** The values of a tuple by name: an object whose keys are exactly the fields. They are checked at run time. */
export type Named = { [field: string]: any; [Symbol.iterator]?: never };

/** Emits a tuple. Throws an error if it can't be sent. */
export interface Emit<Options extends EmitOptions> {
  (values: Value[] | Named, options: Options & { taskIds: true }): Promise<number[]>;
  (values: Value[] | Named, options?: Options): void;
  /** Returns the same function for another stream. */
  to(stream: string): Emit<Options>;
  /** Returns the same function for one task. */
  direct(task: number): Emit<Options>;
}

/** The log. The functions format their arguments as console.log does. */
export interface Log {
  trace(...parts: unknown[]): void;
  debug(...parts: unknown[]): void;
  info(...parts: unknown[]): void;
  warn(...parts: unknown[]): void;
  error(...parts: unknown[]): void;
}

export interface Metrics {
  /** Increases a counter. */
  inc(name: string, by?: number): void;
  /** Sets the current value. */
  gauge(name: string, value: unknown): void;
}

/** What a component knows about itself and its topology, and its log and metrics. */
export interface Context {
  /** The topology's configuration, overridden by the component's. */
  readonly conf: Record<string, any>;
  readonly componentId: string;
  readonly taskId: number;
  /** The index of this task among those of its component, from 0. */
  readonly taskIndex: number;
  readonly topologyName: string;
  /** The context as the host has sent it. */
  readonly raw: Record<string, any>;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Returns the ids of a component's tasks in ascending order. */
  componentTasks(componentId: string): number[];
  /** Returns the lines of all files without their line breaks. */
  readLines(...files: (string | URL)[]): Generator<string>;
}

/** What a bolt's handler gets. emit, ack and fail are bound to the tuple of that call. */
export interface BoltContext extends Context {
  /** Of a bolt with state: the value of the field by which it is subscribed, or an array if there are several or none. */
  readonly key: any;
  /** The values of the key, by the names of the states. Assigning null deletes a value. They can be used until the handler has ended. */
  readonly state: Record<string, any>;
  /**
   * Has the bolt's function `timer` called later, for the same key: timer('abandoned', { after: 1800 }). It counts seconds from the time of the
   * tuple on. null deletes the timer. A timer that was set before is set anew.
   */
  readonly timer: (name: string, options: { after: number | null } | null) => void;
  readonly emit: Emit<BoltEmitOptions>;
  /** The default is the tuple of the call. */
  ack(tuple?: Tuple): void;
  fail(tuple?: Tuple): void;
}

export interface SpoutContext extends Context {
  readonly emit: Emit<SpoutEmitOptions>;
  /** Tells gstorm that there is nothing more to emit. */
  finish(): void;
}

/** What generators yield: the values of a tuple, its values with options, or its only value. */
export type BoltYield = Value[] | ({ values: Value[] } & BoltEmitOptions) | Value;
export type SpoutYield = Value[] | ({ values: Value[] } & SpoutEmitOptions) | Value;

/** The handler may be async or a generator. The values that it returns are emitted if it has no second parameter. */
export type BoltHandler = (tuple: Tuple, ctx: BoltContext) => unknown;
export type BoltHook = (ctx: BoltContext) => unknown;

export interface BoltHooks {
  process?(tuple: Tuple, ctx: BoltContext): unknown;
  prepare?(ctx: BoltContext): unknown;
  open?(ctx: BoltContext): unknown;
  tick?: BoltHook | number | [number, BoltHook];
  close?(ctx: BoltContext): unknown;
  [helper: string]: any;
}

/** A function that returns the value of a new key, or that function and after how many seconds without a write a value is forgotten. */
export type StateDeclaration =
  | (() => unknown)
  | ({ ttl?: number; make?: () => unknown; of?: StateClass; collection?: 'list' | 'map' | 'set' } & VersionOptions);

export interface VersionOptions {
  /** The version of the state's values. The default is 1. */
  version?: number;
  /**
   * For each earlier version, a function that converts a stored value to the next version. It gets the JSON value, for a list or set an
   * array, and for a map an object. It returns the new value or a promise of it; null deletes the value.
   */
  migrate?: Record<number, (old: any) => unknown>;
}

/** A class whose objects can be the values of a state. toState returns a value that JSON can express, and fromState gets it back. */
export interface StateClass {
  new (...args: any[]): { toState(): unknown };
  fromState(data: any): unknown;
}

export interface CollectionOptions extends VersionOptions {
  /** The seconds after its last change at which the whole collection expires. */
  ttl?: number;
  /** The class of the values, if they are not JSON. */
  of?: StateClass;
}

/** Declares a state that reads like an Array and is stored item by item, so that an update costs the same whatever its length. */
export function listState(options?: CollectionOptions): StateDeclaration;
/** Declares a state that reads like a Map with strings as keys, and is stored entry by entry. */
export function mapState(options?: CollectionOptions): StateDeclaration;
/** Declares a state that reads like a Set of strings and integers, and is stored member by member. */
export function setState(options?: { ttl?: number } & VersionOptions): StateDeclaration;

/** A class of errors with its subclasses, a code of Node.js such as 'ECONNREFUSED', 'TimeoutError', 'AbortError', or any other code. */
export type ErrorClass = (abstract new (...args: any[]) => Error) | string | { code: string };

export interface BoltOptions {
  /** The errors that mean an outage. Their tuples are retried without a limit, whatever gstorm.retry.max is. */
  retryOn?: ErrorClass | readonly ErrorClass[];
  /** The errors whose tuples become dead letters at once. */
  deadLetterOn?: ErrorClass | readonly ErrorClass[];
  /** The states of the bolt, which gstorm keeps for each key. The bolt needs the grouping fields or global. */
  state?: Record<string, StateDeclaration>;
  /** Called for each timer whose time has come, with the key and the states for which it was set. The bolt needs `state`, which can be {}. */
  timer?(name: string, ctx: BoltContext): unknown;
  /** Seconds between ticks and the function to call; only the seconds if the hooks have a function tick. */
  tick?: number | [secs: number, handler: BoltHook];
  /** Tuples are not acked automatically. */
  manual?: boolean;
  /** How many tuples are handled at a time; with state, one of each key, in the order of arrival. The default is 1. */
  concurrency?: number;
  config?: Settings;
}

export interface SpoutHooks {
  next?(ctx: SpoutContext): unknown;
  stream?(ctx: SpoutContext): Iterator<SpoutYield> | AsyncIterator<SpoutYield>;
  open?(ctx: SpoutContext): unknown;
  prepare?(ctx: SpoutContext): unknown;
  ack?(id: any, ctx: SpoutContext): unknown;
  fail?(id: any, ctx: SpoutContext): unknown;
  activate?(ctx: SpoutContext): unknown;
  deactivate?(ctx: SpoutContext): unknown;
  /** Returns where the source is behind the tuple that was emitted last: any value of JSON but null. */
  position?(): Value;
  /** Goes back to a position. It is called before activate if an earlier process or run has left one. */
  seek?(position: any, ctx: SpoutContext): unknown;
  close?(ctx: SpoutContext): unknown;
  [helper: string]: any;
}

export interface ReliableSpoutHooks extends SpoutHooks {
  /** Called for a message that has failed more than maxFails times. */
  giveUp?(values: any[], ctx: SpoutContext): void;
}

/** The field that has the time of a tuple. */
export interface EventTime {
  field: string;
  /** How many seconds older than the latest tuple before it a tuple may be. The default is 0. */
  lag?: number;
  /** The strptime directives of a timestamp that gstorm does not recognize, or the unit of a number. */
  format?: string;
  /** The time zone of timestamps without an offset. The default is UTC. */
  zone?: string;
}

export interface SpoutOptions {
  /** By default a tuple has the time of its emission. */
  eventTime?: EventTime;
  config?: Settings;
}

export interface ReliableOptions extends SpoutOptions {
  /** How often a message may fail and be replayed. The default is no limit. */
  maxFails?: number;
}

/** A generator that yields tuples, or a function that emits and is called repeatedly. */
export type SpoutHandler = (ctx: SpoutContext) => unknown;

export type BatchHandler = (key: any, tuples: Tuple[], ctx: BoltContext) => unknown;

export interface BatchOptions extends BoltOptions {
  outputs?: Outputs;
  /** Seconds between batches, and so the longest that a tuple waits for its batch. It may have a fraction. */
  every: number;
  /** A group is handled as soon as it has this many tuples. The default is no limit. */
  maxSize?: number;
  /** One or several fields, or a function that returns a tuple's key. Without it, all tuples are one group with the key null. Not with `state`. */
  key?: string | string[] | ((tuple: Tuple) => unknown);
}

/** A window that has closed. */
export interface Window {
  /** The first moment of the window; undefined with `call`. */
  start: Date;
  /** The first moment after it; undefined with `call`. */
  end: Date;
  /** What the window came in. It has the fields of `by`. */
  tuple: Tuple;
}

/** Gets a window with the fields of its tuples. If it fails, it gets the same window again. */
export type WindowHandler = (window: Window, tuples: Record<string, any>[], ctx: BoltContext) => unknown;

/** One of length, gap, tuples and call is needed. Times are in seconds. */
export interface WindowOptions extends BoltOptions {
  outputs?: Outputs;
  /** The length of each window. */
  length?: number;
  /**
   * The time from the start of one window to the start of the next. For windows of a number of tuples it is a number of tuples, too. By
   * default windows follow each other.
   */
  slide?: number;
  /** Sessions: a window ends when there was no tuple for this time. */
  gap?: number;
  /** Windows of this number of tuples. */
  tuples?: number;
  /** A window for each call of a function, with all tuples that came of it. */
  call?: boolean;
  /** Tuples with equal values of these fields have windows of their own. */
  by?: string | string[];
  /** The time zone in which days begin. */
  zone?: string;
}

/** The name of a group of tuples. String(commit) has both parts, as in k3v9x2/save/0/42. */
export interface Commit {
  /** Belongs to this writer alone, and stays the same from run to run. */
  readonly writer: string;
  /** Grows with each group. */
  readonly number: number;
  toString(): string;
}

/** Gets a group of tuples with their fields. If it fails, the same tuples come again with the same commit. */
export type WriteHandler = (tuples: Record<string, any>[], commit: Commit, ctx: BoltContext) => unknown;

export interface WriterHooks {
  write: WriteHandler;
  /**
   * Returns the number of the last batch of commit.writer that the target has, or a promise of it; undefined: it has none. gstorm compares it
   * with the checkpoint at the start and before each batch, and stops the run if the target has lost batches or is ahead of the state.
   */
  lastWritten?(writer: string, ctx: BoltContext): unknown;
  prepare?(ctx: BoltContext): unknown;
  close?(ctx: BoltContext): unknown;
  [helper: string]: any;
}

export interface WriterOptions {
  config?: Settings;
}

/** What spout() makes. */
export interface Spout {
  readonly kind: 'spout';
}

/** What bolt() makes. */
export interface Bolt {
  readonly kind: 'bolt';
}

declare const RECORD: unique symbol;

/** A component whose outputs are a schema. A flow takes its record from it. */
export interface Emits<R> {
  readonly [RECORD]?: R;
}

/** A component that is not defined in this file. */
export interface Foreign {
  readonly implementation: object;
}

type Anything = void | object | string | number | bigint | boolean | symbol | null;

/**
 * A handler, a factory (a function without parameters that returns a handler or an object with hooks), a class of such objects,
 * or one of them.
 */
type OrFactory<Handler extends (...args: any[]) => unknown, Hooks> =
  | ((...args: Parameters<Handler>) => Anything | Handler | Hooks | Promise<Handler | Hooks>)
  | (new () => Hooks)
  | Hooks;

export function bolt<const S extends Schema>(definition: BoltHooks & BoltOptions & { outputs: S }): Bolt & Emits<Infer<S>>;
export function bolt<const S extends Schema>(outputs: S, source: OrFactory<BoltHandler, BoltHooks>, options?: BoltOptions): Bolt & Emits<Infer<S>>;
export function bolt(definition: BoltHooks & BoltOptions & { outputs?: Outputs }): Bolt;
export function bolt(outputs: Outputs, source: OrFactory<BoltHandler, BoltHooks>, options?: BoltOptions): Bolt;

export function batchBolt(
  options: BatchOptions,
  source: OrFactory<BatchHandler, { batch: BatchHandler } & BoltHooks>,
): Bolt;
export function batchBolt(definition: BatchOptions & { batch: BatchHandler } & BoltHooks): Bolt;

export function windowBolt(options: WindowOptions, handler: WindowHandler): Bolt;

/** Makes a bolt that writes groups of tuples to another system. It emits nothing. */
export function writer(definition: WriteHandler | (WriterHooks & WriterOptions & ThisType<any>)): Bolt;

export function spout<const S extends Schema>(definition: SpoutHooks & SpoutOptions & { outputs: S }): Spout & Emits<Infer<S>>;
export function spout<const S extends Schema>(outputs: S, source: OrFactory<SpoutHandler, SpoutHooks>, options?: SpoutOptions): Spout & Emits<Infer<S>>;
export function spout(definition: SpoutHooks & SpoutOptions & { outputs?: Outputs }): Spout;
export function spout(
  outputs: Outputs,
  source: OrFactory<SpoutHandler, SpoutHooks>,
  options?: SpoutOptions,
): Spout;

/** Makes a spout that replays failed tuples. */
export function reliableSpout<const S extends Schema>(definition: ReliableSpoutHooks & ReliableOptions & { outputs: S }): Spout & Emits<Infer<S>>;
export function reliableSpout<const S extends Schema>(
  outputs: S,
  source: OrFactory<SpoutHandler, ReliableSpoutHooks>,
  options?: ReliableOptions,
): Spout & Emits<Infer<S>>;
export function reliableSpout(definition: ReliableSpoutHooks & ReliableOptions & { outputs?: Outputs }): Spout;
export function reliableSpout(
  outputs: Outputs,
  source: OrFactory<SpoutHandler, ReliableSpoutHooks>,
  options?: ReliableOptions,
): Spout;

/** A component of another file, in any language that gstorm runs: external('report.py:Report'). */
export function external(reference: string): Foreign;

/** A component that is part of gstorm, with its options: builtin('lines', { path: 'posts.txt' }). */
export function builtin(name: string, options?: Record<string, unknown>): Foreign;

/** A component that is a command which speaks the multilang protocol. */
export function shell(
  command: string[],
  options?: { outputs?: Outputs; dir?: string; env?: Record<string, string> },
): Foreign;

export interface ComponentOptions {
  parallelism?: number;
  tasks?: number;
  config?: Settings;
  /** Only for a spout, also a built-in one. */
  eventTime?: EventTime;
  /** Override those of the component, stream by stream. */
  outputs?: Outputs;
}

/** A component of a topology. */
export interface SpoutDefinition {
  readonly id: string;
}

type Source = string | SpoutDefinition;

/** A bolt of a topology. Its methods add inputs. */
export interface BoltDefinition extends SpoutDefinition {
  shuffle(from: Source, stream?: string): this;
  fields(from: Source, fields: string | string[], stream?: string): this;
  partialKey(from: Source, fields: string | string[], stream?: string): this;
  all(from: Source, stream?: string): this;
  global(from: Source, stream?: string): this;
  none(from: Source, stream?: string): this;
  direct(from: Source, stream?: string): this;
  localOrShuffle(from: Source, stream?: string): this;
  from(from: Source, how?: string | { stream?: string; grouping?: string; fields?: string | string[] }): this;
}

/** The parameter of the function given to topology(). */
export interface TopologyBuilder {
  /** The value of gstorm's --env: local, cluster, or another name. */
  readonly env: string;
  /** Declares errors that mean an outage. Their tuples are retried without a limit, whatever gstorm.retry.max is. */
  retryOn(...classes: ErrorClass[]): this;
  /** Declares errors whose tuples become dead letters at once. */
  deadLetterOn(...classes: ErrorClass[]): this;
  spout(id: string, spout: Spout | Foreign, options?: ComponentOptions): SpoutDefinition;
  bolt(id: string, bolt: Bolt | Foreign, options?: ComponentOptions): BoltDefinition;
  /** Adds a spout, and begins a flow with its tuples. R declares their fields: t.stream<Visit>('visits', spout), or the spout's schema. */
  stream<R extends object = Untyped>(id: string, spout: (Spout & Emits<R>) | Foreign, options?: ComponentOptions): Flow<R, Plain>;
  /**
   * Begins a table with the tuples of a new spout or of a flow. Each replaces the row with its key, or deletes that row if its field operation
   * is 'delete'. docs/guides/tables.md explains tables.
   */
  table<R extends object = Untyped>(id: string, spout: (Spout & Emits<R>) | Foreign, options: ComponentOptions & { key: string | string[] }): Flow<R, Plain>;
  table<R extends object>(flow: Flow<R>, options: { key: (keyof R & string) | (keyof R & string)[] }): Flow<R, Plain>;
  /** Is sql that also reads flows by their names. Returns the flow of its last statement, which steps can follow if that is a SELECT. */
  sqlFlow<R extends object = Untyped>(text: string, names?: Record<string, Flow | ((...args: never[]) => unknown)>): Flow<R, Plain>;
  /** Begins a flow with the calls of a function, whose arguments are the fields. docs/guides/functions.md explains functions. */
  drpc<R extends object = Untyped>(name: string, ...fields: (string | string[])[]): Flow<R, Plain>;
  /** Adds standard SQL over the streams of the topology, with the functions that it can call; see docs/guides/sql.md. */
  sql(text: string, functions?: Record<string, (...args: never[]) => unknown>): this;
  /** Adds a query of the first dialect; see docs/reference/sql-dialect.md. */
  query(text: string): this;
  configure(settings: Settings): this;
}

export interface Topology {
  readonly name: string;
}

export function topology(
  name: string,
  build: (t: TopologyBuilder) => void,
  options?: { initialStatus?: 'active' | 'inactive' },
): Topology;

/** The run or cluster that a topology was submitted to. */
export interface Cluster {
  /** Ends the run. */
  shutdown(): Promise<void>;
  kill(name: string, waitSecs?: number): Promise<void>;
  activate(name: string): Promise<void>;
  deactivate(name: string): Promise<void>;
  /** Calls a function of a topology. Resolves to the answer, a text. */
  execute(name: string, text?: string): Promise<string>;
}

/** Runs a topology from its own file, under gstorm and by node alone. */
export function run(topology: Topology, options?: { seconds?: number }): Promise<void>;

/** Submits a topology under gstorm. Resolves when it runs. */
export function submit(topology: Topology): Promise<Cluster>;

/** The log, for code outside of handlers. */
export const log: Log;
