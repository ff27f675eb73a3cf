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
