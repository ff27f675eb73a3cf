'use strict';

/** @import { Place } from './diagnostics/position' */
/** @import { Problem } from './diagnostics/problem' */

// The user's line that called the library can be deep in the stack.
const FRAMES = 50;

/** The base class of all errors of this library. */
class GstormError extends Error {
  /**
   * @param {string} [message]
   * @param {ErrorOptions} [options]
   */
  constructor(message, options) {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = Math.max(stackTraceLimit, FRAMES);
    super(message, options);
    Error.stackTraceLimit = stackTraceLimit;
    /**
     * The place that the error is about, if the stack does not contain it.
     * @type {Place | undefined}
     */
    this.at;
  }

  get name() {
    return this.constructor.name;
  }
}

/** A topology or component is declared incorrectly. */
class DefinitionError extends GstormError {}

/** Storm or node-storm has the feature, but gstorm does not. */
class NotAvailableError extends GstormError {}

/**
 * A tuple can't be sent: unknown stream, wrong number of values, or a value that JSON can't represent. The tuple being handled fails, and
 * the error is reported; the process continues.
 */
class EmitError extends GstormError {}

/** A bolt uses its state in a way that is not possible. The tuple being handled fails. */
class StateError extends GstormError {}

/** A call of an asynchronous handler took longer than topology.subprocess.timeout.secs, and was abandoned. Its tuple fails. */
class CallTimeoutError extends GstormError {}

/** The process had to exit before all work was finished. */
class CutOffError extends GstormError {}

/** Carries problems to the code that reports them. */
class ProblemsError extends GstormError {
  /**
   * @param {Problem[]} problems
   * @param {unknown} [cause] the error that the problems describe, if any
   */
  constructor(problems, cause) {
    super(problems.map((problem) => problem.message).join('\n'));
    this.problems = problems;
    this.cause = cause;
  }
}

module.exports = { GstormError, DefinitionError, NotAvailableError, EmitError, StateError, CallTimeoutError, CutOffError, ProblemsError };
