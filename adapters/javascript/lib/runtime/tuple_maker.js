'use strict';

const { classOf } = require('../tuple');
const { TYPES_KEY, tupleDecoder } = require('../types/decoders');

/** @import { Source } from '../protocol/batch' */
/** @import { HostContext } from '../protocol/session' */
/** @import { Types } from '../types/decoders' */

/** @typedef {{ Class: ReturnType<typeof classOf>, decode: ReturnType<typeof tupleDecoder> }} Kind */

/** Makes the Tuples of a bolt, and decodes their typed fields. */
class TupleMaker {
  #sources;
  #known;
  /** @type {Types['inputs']} */
  #types;
  /** @type {Map<string, Kind>} */
  #classes = new Map();
  // The class is kept for the next tuple, which usually has the same source.
  /** @type {Source | undefined} */
  #source;
  #size = 0;
  #Class = classOf([], 0);
  /** @type {Kind['decode']} */
  #decode;

  /**
   * @param {HostContext} context
   * @param {Record<string, any>} [config]
   */
  constructor(context, config = {}) {
    this.#types = config[TYPES_KEY]?.inputs;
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
    return new this.#Class(id, this.#decode === undefined ? values : this.#decode(values), source);
  }

  /**
   * Reports whether make converts the values of tuples with this source and size.
   * @param {Source} source
   * @param {number} size
   */
  decodes(source, size) {
    this.#choose(source, size);
    return this.#decode !== undefined;
  }

  /**
   * @param {Source} source
   * @param {number} size
   */
  #choose(source, size) {
    this.#source = source;
    this.#size = size;
    const { Class, decode } = this.#classFor(source.comp, source.stream ?? 'default', size);
    this.#Class = Class;
    this.#decode = decode;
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
      const fields = this.#sources[comp]?.[stream] ?? [];
      found = { Class: classOf(fields, size, this.#known), decode: tupleDecoder(fields, this.#types?.[comp]?.[stream]) };
      this.#classes.set(key, found);
    }
    return found;
  }
}

module.exports = { TupleMaker };
