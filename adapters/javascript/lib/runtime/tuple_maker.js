'use strict';

const { classOf } = require('../tuple');

/** @import { Source } from '../protocol/batch' */
/** @import { HostContext } from '../protocol/session' */

/** Makes the Tuples of a bolt. */
class TupleMaker {
  #sources;
  #known;
  /** @type {Map<string, ReturnType<typeof classOf>>} */
  #classes = new Map();
  // The class is kept for the next tuple, which usually has the same source.
  /** @type {Source | undefined} */
  #source;
  #size = 0;
  #Class = classOf([], 0);

  /** @param {HostContext} context */
  constructor(context) {
    this.#sources = context['source->stream->fields'] ?? {};
    const fields = Object.values(this.#sources).flatMap((streams) => Object.values(streams).flat());
    this.#known = fields.length > 0 ? new Set(fields) : undefined;
  }

  /**
   * @param {string | number} id
   * @param {unknown[]} values
   * @param {Source} source
   */
  make(id, values, source) {
    if (source !== this.#source || values.length !== this.#size) this.#choose(source, values.length);
    return new this.#Class(id, values, source);
  }

  /**
   * @param {Source} source
   * @param {number} size
   */
  #choose(source, size) {
    this.#source = source;
    this.#size = size;
    this.#Class = this.#classFor(source.comp, source.stream ?? 'default', size);
  }

  /**
   * @param {string} comp
   * @param {string} stream
   * @param {number} size
   */
  #classFor(comp, stream, size) {
    const key = `${size} ${comp} ${stream}`;
    let found = this.#classes.get(key);
    if (found === undefined) {
      found = classOf(this.#sources[comp]?.[stream] ?? [], size, this.#known);
      this.#classes.set(key, found);
    }
    return found;
  }
}

module.exports = { TupleMaker };
