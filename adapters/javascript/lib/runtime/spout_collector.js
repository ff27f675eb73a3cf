'use strict';

const { Collector } = require('./collector');
const { EmitError } = require('../errors');
const { MessageIds } = require('./message_ids');

/** @import { EmitOptions } from '../index' */

/** Emits the tuples of a spout. A message id can be any value; the same value comes back with the ack or fail. */
class SpoutCollector extends Collector {
  #ids = new MessageIds();

  /**
   * See Collector.write.
   * @param {unknown[]} values
   * @param {EmitOptions} [options]
   * @param {unknown} [id] undefined or null: the tuple is not tracked
   */
  emit(values, options, id) {
    if (id === undefined || id === null) return this.write(values, undefined, options);
    const number = this.#ids.add(id);
    try {
      return this.write(values, this.session.batches ? number : `"${number}"`, options); // Storm's own libraries use texts
    } catch (error) {
      if (error instanceof EmitError) this.#ids.take(number);
      throw error;
    }
  }

  /** @param {string | number} id */
  members(id) {
    return `,"id":${id}`;
  }

  /**
   * Calls settle with the message id that belongs to a number, and forgets it. Does nothing if no such tuple is pending, for instance
   * because an earlier process has emitted it.
   * @param {string | number} number
   * @param {(id: any) => unknown} settle
   */
  settle(number, settle) {
    const id = this.#ids.take(number);
    return id === undefined ? undefined : settle(id);
  }
}

module.exports = { SpoutCollector };
