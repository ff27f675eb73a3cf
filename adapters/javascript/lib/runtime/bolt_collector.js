'use strict';

const { Collector } = require('./collector');
const { EmitError } = require('../errors');
const { LEVELS } = require('../log');
const { Tuple, idOf, isSettled, settle } = require('../tuple');

/** @import { BoltEmitOptions } from '../index' */

/** @typedef {Tuple | Iterable<Tuple> | false | null | undefined} Anchors */

/** Emits, acks and fails the tuples of a bolt. */
class BoltCollector extends Collector {
  #hasWarned = false; // of a late emit

  /**
   * See Collector.write.
   * @param {unknown[]} values
   * @param {BoltEmitOptions | undefined} options
   * @param {Anchors} [anchors] used if the options have none
   */
  emit(values, options, anchors) {
    if (options === undefined && anchors instanceof Tuple) {
      if (isSettled(anchors) && !this.#hasWarned) this.#warnOfLateEmit();
      const head = idOf(anchors);
      if (typeof head === 'number' && this.writeNext(values, head)) return undefined;
    }
    let chosen = options?.anchors === undefined ? anchors : /** @type {Anchors} */ (options.anchors);
    // Storm ends its worker if a tuple is anchored to one that was answered before.
    if (this.session.isClassic && chosen) {
      chosen = (chosen instanceof Tuple ? [chosen] : Array.from(chosen)).filter((tuple) => !(tuple instanceof Tuple && isSettled(tuple)));
    }
    return this.write(values, ids(chosen), options);
  }

  /** A promise that the handler has not awaited is the usual cause, as in forEach(async ...). */
  #warnOfLateEmit() {
    this.#hasWarned = true;
    const at = require('../diagnostics/position').ofCaller();
    this.session.log(
      LEVELS.warn,
      `${at ? `${at.file}:${at.line}: ` : ''}emit is called after its tuple was acked or failed, so a crash can lose what it emits. ` +
        'Await all work in the handler: forEach does not wait for async functions',
    );
  }

  /**
   * Only the first ack or fail of a tuple has an effect.
   * @param {Tuple} tuple
   */
  ack(tuple) {
    if (settle(tuple)) this.session.ack(idOf(tuple));
  }

  /** @param {Tuple} tuple */
  fail(tuple) {
    if (settle(tuple)) this.session.fail(idOf(tuple));
  }

  /** @param {string | number} anchors */
  members(anchors) {
    return `,"anchors":${String(anchors).startsWith('[') ? anchors : `[${anchors}]`}`;
  }
}

/**
 * Returns the ids of the anchors: one, or a JSON array of them; undefined if there are none.
 * @param {Anchors} anchors
 */
function ids(anchors) {
  if (!anchors) return undefined;
  if (anchors instanceof Tuple) return id(anchors);
  const several = Array.from(anchors, id);
  return several.length > 0 ? `[${several.join(',')}]` : undefined;
}

/** @param {Tuple} tuple */
function id(tuple) {
  if (!(tuple instanceof Tuple)) throw new EmitError('anchors are tuples that the bolt has got');
  const own = idOf(tuple);
  return typeof own === 'number' ? own : JSON.stringify(own);
}

module.exports = { BoltCollector };
