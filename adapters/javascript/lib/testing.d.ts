import type { Topology } from './index.js';

/** Tuples for a spout, or for each of its streams. */
export type Mock = unknown[][] | Record<string, unknown[][]>;

/** Runs a topology, or that of a file, with mocked spouts. Rejects with Failed. */
export function complete(
  topology: Topology | string,
  options?: { mock?: Record<string, Mock>; args?: unknown[]; timeout?: number },
): Promise<Completion>;

/** The result of a run. */
export class Completion {
  /** Everything that gstorm wrote to stderr. */
  readonly log: string;
  /** Whether the topology ran to its end. */
  readonly success: boolean;
  /** The number of the spouts' tuples that were acked, and of those that failed or timed out. */
  readonly acked: number;
  readonly failed: number;
  /** The messages of the errors that components reported. */
  readonly errors: string[];
  /** The tuples that a component emitted on a stream, in the order of the emits. Throws a RangeError for an unknown name. */
  emitted(component: string, stream?: string): unknown[][];
}

/** gstorm could not run the topology. The message is gstorm's. */
export class Failed extends Error {}

/** A component has reported an error. The message has its position and stack. */
export class ComponentFailed extends Failed {}

/** A tuple: its values, or an object with all its fields. */
export type Row = unknown[] | object;

/** A time: a Date, or a value as a time field has it. */
export type Time = Date | number | string;

export interface HarnessOptions {
  /** The context of a test of node:test, after which the harness is closed. */
  test?: { after(hook: () => unknown): void };
  /** Arguments for the topology's file. */
  args?: unknown[];
  /** Overrides the topology's configuration. */
  config?: Record<string, unknown>;
  /** The processing time at the start. The default is the next midnight in UTC. */
  start?: Time;
  /** Sinks that run instead of being captured. */
  run?: string[];
  /** Other bolts that are captured. */
  capture?: string[];
  /** Errors of components are only recorded, and reject no call. */
  allowErrors?: boolean;
  /** The seconds that one wait for quiescence may take. The default is 30. */
  timeout?: number;
}

/** Starts a topology, or that of a file, for a test that drives it step by step. Rejects with Failed. */
export function harness(topology: Topology | string, options?: HarnessOptions): Promise<Harness>;

/**
 * Runs the real bolts of a topology, with checkpoints. The test sends the tuples of the spouts and moves time. Built-in sinks and
 * writers are captured, not run. Each promise resolves when the topology is quiescent. It rejects with ComponentFailed for an error
 * of a component, with a RangeError for an unknown name, and with a TypeError for another error.
 */
export interface Harness {
  /** Has a spout emit tuples. The watermark follows their event times as in a real run. */
  send(spout: string, ...tuples: Row[]): Promise<void>;
  /** The same for a named stream. */
  sendOn(spout: string, stream: string, ...tuples: Row[]): Promise<void>;
  /**
   * Raises the watermark of a spout, or of all that have event time. Windows close that end at or before it, and timers fire that
   * are due before it.
   */
  advanceWatermark(to: Time, spout?: string): Promise<void>;
  /** Moves the processing time forward, for timers, ticks, windows, TTLs, redeliveries and idle spouts. Date is not affected. */
  advanceClock(seconds: number): Promise<void>;
  /**
   * Has the next tuple or timer of a bolt fail, without a call of the bolt. It is redelivered as the clock advances, or becomes a
   * dead letter (gstorm.retry.max).
   */
  failNext(bolt: string, times?: number): Promise<void>;
  /** Takes a checkpoint, kills all processes, and starts new ones from the checkpoint. */
  restart(): Promise<void>;
  /** Ends the input of a spout, or of all. After the last one, all windows close, all timers fire, and the bolts are closed. */
  finish(spout?: string): Promise<void>;
  /** Forgets the tuples that were emitted and received so far. */
  clear(): Promise<void>;
  /** The tuples that a component has emitted, in order within each task: arrays of values, or with named objects of fields. */
  emitted(component: string, options: { stream?: string; named: true }): Promise<Record<string, unknown>[]>;
  emitted(component: string, options?: string | { stream?: string; named?: false }): Promise<unknown[][]>;
  /** The tuples that a captured sink has got. */
  received(sink: string, options: { named: true }): Promise<Record<string, unknown>[]>;
  received(sink: string, options?: { named?: false }): Promise<unknown[][]>;
  /** The current rows of a table: those that a sink holds, or those of a named step. */
  table(component: string): Promise<Record<string, unknown>[]>;
  /** The stored value of a bolt's state, or null. key has the values of the fields by which the bolt is grouped. */
  state(bolt: string, name: string | null, ...key: unknown[]): Promise<unknown>;
  /** When the timers of a key are due, by their names. */
  timers(bolt: string, ...key: unknown[]): Promise<Record<string, Date>>;
  /** The processing time. */
  now(): Promise<Date>;
  /** All errors of components, the oldest first. file is empty if the position is not known. */
  errors(): Promise<{ component: string; message: string; file: string; line: number }[]>;
  /** All tuples that components have given up, the oldest first, with the reason of the last failure. */
  deadLetters(): Promise<{ component: string; values: unknown[]; failures: number; reason: string }[]>;
  /** What the components have printed, and gstorm's log. */
  log(): Promise<string>;
  /** Kills the topology. A second call does nothing. */
  close(): Promise<void>;
}
