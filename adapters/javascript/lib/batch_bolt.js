'use strict';

const { Bolt, CONCURRENCY_KEY } = require('./bolt');
const { DefinitionError } = require('./errors');
const { fieldOf } = require('./tuple');

/** @import { UserSource } from './component' */
/** @import { BatchHandler, BatchOptions, BoltHooks } from './index' */
/** @import { Tuple } from './tuple' */

/**
 * A bolt that collects tuples and handles them every few seconds, group by group, and a group that has maxSize tuples at once.
 * Tuples that the handler of a group
 * emits are anchored to all tuples of the group. These are acked when the handler has returned, or its promise is
 * resolved, and fail when it throws or is rejected; other groups are not affected. The last groups are handled at the
 * end of the input. With state, a group is the tuples of one key of the bolt's grouping, and the handler has the state of that key.
 */
class BatchBolt extends Bolt {
  #maxInFlight;

  /**
   * @param {UserSource} source
   * @param {BatchOptions} settings
   */
  constructor(source, settings) {
    super(source, settings);
    if (this.hasTimers) throw new DefinitionError('a batchBolt can not have timers: use bolt, whose handler gets one tuple');
    if (this.keepsState && settings.key !== undefined)
      throw new DefinitionError('a batchBolt with state gets the tuples of one key of its grouping in each batch: leave out key');
    this.#maxInFlight = settings.concurrency ?? Infinity;
    if (this.keepsState) this.concurrency = this.#maxInFlight;
    this.key = keyFunction(settings.key);
    this.maxSize = settings.maxSize ?? Infinity;
    if (this.maxSize !== Infinity && !(Number.isInteger(this.maxSize) && this.maxSize > 0))
      throw new DefinitionError(`maxSize of a batchBolt has to be an integer of at least 1, it is ${this.maxSize}`);
    this.tickEvery(settings.every);
  }

  /**
   * Returns how many batches may be in flight. Without the option concurrency, there is no limit.
   * @param {Record<string, any>} config of the task
   * @returns {number}
   */
  maxInFlightIn(config) {
    return config[CONCURRENCY_KEY] ?? this.#maxInFlight;
  }

  get handlerName() {
    return 'batch';
  }

  get needs() {
    return { names: ['batch'], lacking: 'the bolt has no function batch(key, tuples, ctx)' };
  }

  get features() {
    return this.keepsState ? [...super.features, 'batching'] : ['flush'];
  }

  get Runner() {
    return require('./runtime/batch_runner').BatchRunner;
  }
}

/**
 * Makes a BatchBolt: batchBolt({ outputs, every: 2, key: 'word' }, (key, tuples, ctx) => ...), or with the handler as batch() in the
 * settings.
 * @param {BatchOptions & BoltHooks & { batch?: BatchHandler }} settings
 * @param {UserSource} source
 */
function batchBolt(settings, source = settings) {
  if (typeof settings?.every !== 'number')
    throw new DefinitionError('batchBolt takes { every: seconds, ... } and a function');
  return new BatchBolt(source, settings);
}

/**
 * Returns the function that computes a tuple's key.
 * @param {BatchOptions['key'] | null} key
 * @returns {(tuple: any) => unknown}
 */
function keyFunction(key) {
  if (key === undefined || key === null) return () => null;
  if (typeof key === 'function') return key;
  return Array.isArray(key)
    ? (/** @type {Tuple} */ tuple) => key.map((field) => fieldOf(tuple, field))
    : (/** @type {Tuple} */ tuple) => fieldOf(tuple, key);
}

module.exports = { BatchBolt, batchBolt };
