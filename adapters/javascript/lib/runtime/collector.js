'use strict';

const { EmitError } = require('../errors');
const { byNames, isRecord } = require('./named_values');
const { DEFAULT } = require('../describe/outputs');
const { LEVELS } = require('../log');
const { StreamTypes } = require('../types/stream_types');
const { TYPES_KEY } = require('../types/decoders');
const { suggestion } = require('../diagnostics/spelling');
const wire = require('../protocol/wire_values');

/** @import { Head } from '../protocol/batch_frame' */
/** @import { Context } from '../context' */
/** @import { EmitOptions } from '../index' */
/** @import { HostContext, Session } from '../protocol/session' */

/**
 * An output stream of the component as the host describes it. Older hosts describe none.
 * @typedef {object} Stream
 * @property {string} id
 * @property {string} json the id as JSON text
 * @property {string[] | undefined} fields
 * @property {boolean} declared
 * @property {boolean} consumed whether a bolt subscribes to it
 * @property {(i: number) => string} name returns the name of a value for error messages
 * @property {StreamTypes} types
 */

/** Checks emitted tuples against the declared streams and sends them. SpoutCollector and BoltCollector derive from it. */
class Collector {
  #session;
  #sink;
  #context;
  /** @type {Map<string, Stream>} */
  #streams = new Map();
  #default;
  #batches;
  #takesOne; // whether a tuple of one value fits the default stream
  #emitted = 0;
  /** Whether a Date in a field without a type gets a warning. Code for other libraries can't declare one. */
  warnsOfTypes = true;

  /**
   * @param {Session} session
   * @param {Context} context
   * @param {Pick<Session, 'emit' | 'emitNext'>} [sink] what takes the emits for a host that takes batches
   */
  constructor(session, context, sink = session) {
    this.#session = session;
    this.#sink = sink;
    this.#context = context;
    this.#default = this.#stream(DEFAULT);
    this.#batches = session.batches;
    this.#takesOne = this.#default.declared && fits(this.#default, ['']);
  }

  get session() {
    return this.#session;
  }

  /** Whether the host knows fields of the default stream. */
  get hasOutput() {
    return this.#default.fields !== undefined;
  }

  /** The fields of the default stream, if the host knows them. */
  get fields() {
    return this.#default.fields;
  }

  /** The number of tuples emitted so far. */
  get emitted() {
    return this.#emitted;
  }

  /**
   * Returns the anchors or the message id as members of an emit message.
   * @abstract
   * @param {string | number} _head
   * @returns {string}
   */
  members(_head) {
    throw new Error('a derived class defines it');
  }

  /**
   * Emits a tuple, whose values are an array or an object with the names of the fields. Returns a promise of the tasks that got it if
   * options.taskIds is set. Throws an EmitError.
   * @param {unknown[]} values
   * @param {Head} head
   * @param {EmitOptions} [options]
   * @returns {Promise<number[]> | undefined}
   */
  write(values, head, options) {
    const stream = options?.stream === undefined ? this.#default : this.#stream(String(options.stream));
    if (!stream.declared) throw new EmitError(this.#unknown(stream.id));
    const task = options?.task === undefined ? undefined : this.#task(options.task);
    if (options?.taskIds && task === undefined) return this.#writeForIds(stream, head, values);
    if (this.#batches) this.#addToBatch(stream, task, head, values);
    else this.#session.sendText(this.#message(stream, task, head, values, false));
    this.#emitted += 1;
    return options?.taskIds && task !== undefined ? Promise.resolve([task]) : undefined;
  }

  /**
   * Returns the values of a tuple for the default stream as JSON text. Throws an EmitError.
   * @param {unknown[]} values
   */
  dump(values) {
    return this.#dump(this.#default, values);
  }

  /**
   * Does the same as write for a tuple of one text, if BatchFrame.emitNext can. Returns whether it did.
   * @param {unknown[]} values
   * @param {number} head
   */
  writeNext(values, head) {
    if (!this.#takesOne || !Array.isArray(values) || values.length !== 1) return false;
    const text = values[0];
    if (typeof text !== 'string' || !this.#sink.emitNext(head, text)) return false;
    this.#emitted += 1;
    return true;
  }

  /**
   * @param {Stream} stream
   * @param {number | undefined} task
   * @param {Head} head
   * @param {unknown[]} values
   */
  #addToBatch(stream, task, head, values) {
    const id = stream === this.#default ? undefined : stream.json;
    if (fits(stream, values) && this.#sink.emit(id, task, head, stream.types.plain(values) ?? values)) return;
    this.#sink.emit(id, task, head, this.#dump(stream, values));
  }

  /**
   * @param {Stream} stream
   * @param {Head} head
   * @param {unknown[]} values
   */
  #writeForIds(stream, head, values) {
    const text = this.#message(stream, undefined, head, values, true);
    this.#emitted += 1;
    return this.#session.emitForIds(text);
  }

  /**
   * Returns an emit message.
   * @param {Stream} stream
   * @param {number | undefined} task
   * @param {Head} head
   * @param {unknown[]} values
   * @param {boolean} needIds
   */
  #message(stream, task, head, values, needIds) {
    let text = `{"command":"emit"${head === undefined ? '' : this.members(head)},"tuple":${this.#dump(stream, values)}`;
    if (stream !== this.#default) text += `,"stream":${stream.json}`;
    if (task !== undefined) text += `,"task":${task}`;
    return `${text},"need_task_ids":${needIds}}`;
  }

  /** @param {unknown} task */
  #task(task) {
    if (Number.isSafeInteger(Number(task))) return Number(task);
    throw new EmitError(`component ${this.#context.componentId}: ${task} is no task's id`);
  }

  /**
   * Returns the values as JSON text. Throws an EmitError that names the component and the stream.
   * @param {Stream} stream
   * @param {unknown[]} values
   */
  #dump(stream, values) {
    try {
      const row = !Array.isArray(values) && stream.fields && isRecord(values) ? byNames(values, stream.fields) : values;
      check(stream, row);
      stream.types.check(row);
      return wire.dump(row, stream.name);
    } catch (error) {
      if (!(error instanceof EmitError)) throw error;
      if (!stream.consumed && Array.isArray(values)) return JSON.stringify(values.map(() => null)); // no bolt gets them
      error.message = `component ${this.#context.componentId}, stream ${stream.id}: ${error.message}`;
      throw error;
    }
  }

  /** @param {string} id */
  #stream(id) {
    let stream = this.#streams.get(id);
    if (stream === undefined) {
      const described = describe(id, this.#context.raw);
      const types = this.#context.conf[TYPES_KEY]?.outputs?.[id] ?? {};
      stream = { ...described, types: new StreamTypes(described.fields ?? [], types, (message) => this.#warn(described, message)) };
      this.#streams.set(id, stream);
    }
    return stream;
  }

  /**
   * Storm has no types, so a declaration would not help there.
   * @param {Omit<Stream, 'types'>} stream
   * @param {string} message
   */
  #warn({ id, consumed }, message) {
    if (this.warnsOfTypes && consumed && !this.#session.isClassic) this.#session.log(LEVELS.warn, id === DEFAULT ? message : `stream ${id}: ${message}`);
  }

  /** @param {string} id */
  #unknown(id) {
    const declared = Object.keys(this.#context.raw['stream->outputfields'] ?? {});
    const component = `component ${this.#context.componentId}`;
    if (declared.length === 0) return `${component} emits, but declares no outputs`;
    return `${component} has no stream ${id}${suggestion(id, declared)} (declared: ${declared.join(', ')})`;
  }
}

/**
 * Throws an EmitError if the values do not fit the stream.
 * @param {Stream} stream
 * @param {unknown[]} values
 */
function check(stream, values) {
  if (fits(stream, values)) return;
  if (!Array.isArray(values)) {
    throw new EmitError(`emit takes an array of values, it got ${require('node:util').inspect(values).slice(0, 60)}`);
  }
  const { fields = [] } = stream;
  throw new EmitError(`a tuple has ${values.length} values, the stream has ${fields.length} fields (${fields.join(', ')})`);
}

/**
 * Reports whether there are as many values as the stream has fields.
 * @param {Stream} stream
 * @param {unknown[]} values
 */
function fits(stream, values) {
  if (!Array.isArray(values)) return false;
  return stream.fields === undefined || stream.fields.length === values.length || !stream.consumed;
}

/**
 * @param {string} id
 * @param {HostContext} context
 * @returns {Omit<Stream, 'types'>}
 */
function describe(id, context) {
  const outputs = context['stream->outputfields'];
  const targets = context['stream->target->grouping'];
  const fields = outputs?.[id];
  return {
    id,
    json: JSON.stringify(id),
    fields,
    declared: fields !== undefined || outputs === undefined,
    consumed: targets === undefined || Object.keys(targets[id] ?? {}).length > 0,
    name: (i) => (fields?.[i] === undefined ? `value ${i + 1}` : `field ${fields[i]}`),
  };
}

module.exports = { Collector };
