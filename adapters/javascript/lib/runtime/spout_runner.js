'use strict';

const { Context } = require('../context');
const { emitter } = require('./emitter');
const { DefinitionError } = require('../errors');
const { HeldEmits } = require('./held_emits');
const { LEVELS } = require('../log');
const { Results } = require('./results');
const { returning } = require('./returning');
const { Source } = require('./source');
const { SpoutCollector } = require('./spout_collector');
const { isThenable } = require('./thenable');
const wire = require('../protocol/wire_values');

/** @import { Hooks } from '../component' */
/** @import { SpoutContext, SpoutEmitOptions } from '../index' */
/** @import { Session } from '../protocol/session' */
/** @import { Spout } from '../spout' */

// How long the answer to a command waits for a promise. Later tuples are sent when they are emitted. The host can send the next acks only
// after the answer.
const MAX_WAIT_MS = 5;
// How much may wait for the position of the source.
const MAX_HELD = 32 * 1024;

/** Runs the hooks of a spout. Each function may return a promise; next returns an object with a similar then. */
class SpoutRunner {
  #finished = false;
  #running = false; // a promise of next or of stream
  /** @type {Source | undefined} */
  #source; // if the component has a function stream
  /** @type {Function | undefined} */
  #returning; // the function next, if the values that it returns are emitted
  /** @type {(() => void) | undefined} */
  #endWait; // ends the wait of the current command
  /** @type {NodeJS.Timeout | undefined} */
  #waitTimer;

  #results;
  #hasWarned = false; // of a position that JSON changes
  /** @type {HeldEmits | undefined} */
  #held; // emits that wait for the position of the source, if the host is told it

  /**
   * @param {Session} session
   * @param {Spout} spout
   */
  constructor(session, spout) {
    this.session = session;
    this.spout = spout;
    const context = new Context(session);
    if (session.takes('position')) this.#held = new HeldEmits(session, () => setImmediate(() => this.settle()));
    this.collector = new SpoutCollector(session, context, this.#held);
    this.#results = new Results(this.collector);
    /** @type {SpoutContext} */
    this.ctx = Object.assign(Object.create(context), {
      emit: emitter((values, /** @type {SpoutEmitOptions | undefined} */ options) => this.emit(values, options)),
      finish: () => this.finish(),
    });
    /** @type {Hooks} */
    this.hooks = {}; // set by open
  }

  /** Called before all others. */
  async open() {
    this.hooks = await this.spout.newHooks();
    this.spout.checkHooks(this.hooks);
    this.#results.checkHooks(this.hooks, this.spout.hookNames);
    this.#checkPositions();
    if (this.hooks.stream) this.#source = new Source(() => this.hooks.stream(this.ctx));
    else if (this.collector.hasOutput) this.#returning = returning(this.hooks, 'next', 0);
    await (this.hooks.open ?? this.hooks.prepare)?.call(this.hooks, this.ctx);
  }

  /**
   * Emits the next tuple, if there is one.
   * @returns {unknown}
   */
  next() {
    if (!this.#running) {
      if (this.#source) this.#pull(this.#source);
      else this.#callNext();
    }
    if (this.#held !== undefined && this.#held.length > MAX_HELD) this.settle();
    return this.#running ? this.#endOrTimeout() : undefined;
  }

  /**
   * Sends the emits that wait for the position of the source. While a promise is running they have to wait, because the source may be
   * behind a tuple that is not emitted yet.
   */
  settle() {
    if (this.#held === undefined || this.#held.isEmpty || this.#running) return;
    this.session.sendTogether(this.#held.take(), { position: this.#position() });
  }

  /**
   * Goes back to a position of an earlier process.
   * @param {unknown} position
   */
  seek(position) {
    return this.hooks.seek(position, this.ctx);
  }

  /** @param {string} name */
  ack(name) {
    return this.collector.settle(name, (id) => this.acked(id));
  }

  /** @param {string} name */
  fail(name) {
    return this.collector.settle(name, (id) => this.failed(id));
  }

  activate() {
    return this.hooks.activate?.call(this.hooks, this.ctx);
  }

  deactivate() {
    return this.hooks.deactivate?.call(this.hooks, this.ctx);
  }

  /** Called after all others. */
  close() {
    return this.hooks.close?.call(this.hooks, this.ctx);
  }

  /** The number of tuples emitted so far. */
  get emitted() {
    return this.collector.emitted;
  }

  /** Reports whether finish has been called since the last call of takeFinished. */
  takeFinished() {
    const finished = this.#finished;
    this.#finished = false;
    return finished;
  }

  /** The component has nothing more to emit. Its next is called again only after a message has failed. */
  finish() {
    this.#finished = true;
  }

  /**
   * @param {unknown[]} values
   * @param {SpoutEmitOptions} [options]
   * @returns {unknown}
   */
  emit(values, options) {
    return this.collector.emit(values, options, options?.id);
  }

  /** @param {any} id as it was given to emit */
  acked(id) {
    return this.hooks.ack?.call(this.hooks, id, this.ctx);
  }

  /** @param {any} id */
  failed(id) {
    return this.hooks.fail?.call(this.hooks, id, this.ctx);
  }

  #callNext() {
    const result = this.hooks.next(this.ctx);
    if (result !== undefined && !this.#returning) this.#results.checkIgnored(result, this.hooks.next);
    this.#follow(this.#results.emit(result, this.ctx, this.#returning), this.#onEnd);
  }

  /** Returns where the source is, as JSON text. After an error it is not known; then the host keeps the position before it. */
  #position() {
    try {
      const position = this.hooks.position();
      if (position === undefined || position === null) throw new DefinitionError(`position() has returned ${position}, which is no position`);
      const text = wire.dumpOne(position, 'the position');
      if (!this.#hasWarned && !wire.isRestorable(position)) this.#warnOfPosition(position, text);
      return text;
    } catch (error) {
      this.session.error(error);
      return undefined;
    }
  }

  /**
   * This is no error, because seek may convert the value.
   * @param {unknown} position
   * @param {string} text
   */
  #warnOfPosition(position, text) {
    this.#hasWarned = true;
    const shown = require('node:util').inspect(position);
    this.session.log(LEVELS.warn, `position() has returned ${shown}, but after a restart seek gets ${text}, because it is kept as JSON`);
  }

  #checkPositions() {
    const { position, seek } = this.hooks;
    if (this.spout.hasPositions || typeof position !== 'function' || typeof seek !== 'function') return;
    throw new DefinitionError('position and seek have to be methods of the object or class that spout() gets: those of a factory come too late');
  }

  /** @param {Source} source */
  #pull(source) {
    let item;
    try {
      item = source.next();
    } catch (error) {
      source.failed(error);
      throw error;
    }
    if (isThenable(item)) this.#follow(item, this.#onItem);
    else this.#take(item);
  }

  /** @param {IteratorResult<unknown, unknown>} item */
  #take({ done, value }) {
    if (done) return this.finish();
    this.#source?.took(value);
    try {
      return this.#results.emitOne(value, this.ctx.emit);
    } catch (error) {
      throw this.#source?.locate(error);
    }
  }

  /**
   * @template T
   * @param {PromiseLike<T> | undefined} later
   * @param {(settled: T) => void} onEnd
   */
  #follow(later, onEnd) {
    if (later === undefined) return;
    this.#running = true;
    Promise.resolve(later).then(onEnd, this.#onError);
  }

  // These are fields, so that next does not make a function for each promise.

  #onEnd = () => {
    this.#running = false;
    this.settle();
    this.#resume();
  };

  /** @param {IteratorResult<unknown, unknown>} item */
  #onItem = (item) => {
    try {
      this.#take(item);
    } catch (error) {
      this.session.errorOutside(error);
    }
    this.#onEnd();
  };

  /** @param {unknown} error */
  #onError = (error) => {
    this.#source?.failed(error);
    this.session.errorOutside(error);
    this.#onEnd();
  };

  /** Returns an object like a promise that is resolved when the running promise has settled, or after MAX_WAIT_MS. */
  #endOrTimeout() {
    // Later commands share the timer, so some of them wait less.
    this.#waitTimer ??= setTimeout(() => {
      this.#waitTimer = undefined;
      this.#resume();
    }, MAX_WAIT_MS);
    return this.#wait;
  }

  #wait = {
    /** @param {() => void} resolve */
    then: (resolve) => {
      this.#endWait = resolve;
    },
  };

  #resume() {
    const endWait = this.#endWait;
    this.#endWait = undefined;
    endWait?.();
  }
}

module.exports = { SpoutRunner };
