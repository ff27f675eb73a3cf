'use strict';

const { BoltRunner } = require('../runtime/bolt_runner');
const { CallTimeoutError, StateError } = require('../errors');
const { idOf, streamOf } = require('../tuple');
const { KeyCache } = require('./key_cache');
const { returning } = require('../runtime/returning');
const { accessClass } = require('./state_access');
const { stateCallClass } = require('./state_call');
const { StateChanges } = require('./state_changes');
const { StateCollector } = require('./state_collector');
const { TIMER_STREAM } = require('./tuple_keys');

/** @import { Source } from '../protocol/batch' */
/** @import { Bolt } from '../bolt' */
/** @import { Hooks, UserFunction } from '../component' */
/** @import { Context } from '../context' */
/** @import { Session } from '../protocol/session' */
/** @import { Access } from './state_access' */
/** @import { Tuple } from '../tuple' */

/**
 * Runs the hooks of a bolt that has state. What a handler has emitted and changed is sent with the ack of its tuple. If the handler fails,
 * nothing of that remains, and the host gives the tuple to the bolt again.
 */
class StateRunner extends BoltRunner {
  #cache;
  #changes = new StateChanges();
  #collector;
  #States;
  /** @type {Access | undefined} */
  #access; // of the current handler
  #key = ''; // of the current handler, as JSON text
  /** @type {Map<string, number>} */
  #blocked = new Map(); // keys whose tuples go back unhandled, each with the tuple that has failed

  /**
   * @param {Session} session
   * @param {Bolt} bolt
   */
  constructor(session, bolt) {
    super(session, bolt);
    this.#cache = new KeyCache(session, bolt.states);
    this.#collector = /** @type {StateCollector} */ (this.collector);
    this.#States = accessClass(bolt.states);
    this.Call = stateCallClass(this.Call, this.#States, bolt.hasTimers, () => this.#access, (_, timer) =>
      this.#changes.setTimer(timer(this.#collector.tupleId)),
    );
  }

  /** @param {Context} context */
  newCollector(context) {
    return new StateCollector(this.session, context);
  }

  async open() {
    if (!this.session.takes('state')) throw new StateError('the bolt has state, which only gstorm keeps');
    await super.open();
    if (this.bolt.hasTimers) this.hooks.process = this.#withTimers(this.hooks.process);
  }

  returningHandler() {
    return returning(this.hooks, 'process', 1, this.bolt.tick, this.bolt.hasTimers && this.#timer);
  }

  get #timer() {
    return this.bolt.timer ?? this.hooks.timer;
  }

  /**
   * Returns a handler that also gets the tuples which stand for timers.
   * @param {UserFunction} process
   * @returns {UserFunction}
   */
  #withTimers(process) {
    const timer = this.#timer;
    return /** @this {Hooks} */ function (tuple, ctx) {
      return streamOf(tuple) === TIMER_STREAM ? timer.call(this, tuple[0], ctx) : process.call(this, tuple, ctx);
    };
  }

  /**
   * See KeyCache.load.
   * @param {unknown[][]} rows
   * @param {Source} source
   */
  load(rows, source) {
    return this.#cache.load(rows, source);
  }

  /** @param {Tuple} tuple */
  handle(tuple) {
    const entry = this.#cache.next();
    if (this.#blocked.size > 0 && this.#blocked.has(entry.key)) return this.#collector.fail(tuple);
    this.#key = entry.key;
    this.#access = new this.#States(entry, this.#changes);
    this.#collector.begin(tuple);
    return super.handle(tuple);
  }

  /**
   * @param {Tuple} tuple
   * @param {unknown} [result]
   */
  handled(tuple, result) {
    try {
      this.#changes.check();
    } catch (error) {
      return this.failed(error, tuple);
    }
    super.handled(tuple, result);
    this.#end();
    if (!this.#collector.commit(tuple, this.#changes)) this.#block(tuple);
  }

  /**
   * @param {unknown} error
   * @param {Tuple} tuple
   */
  failed(error, tuple) {
    this.#end();
    this.#changes.undo();
    this.#collector.drop();
    if (error instanceof CallTimeoutError) this.#cache.forget(this.#key);
    super.failed(error, tuple);
    this.#block(tuple);
  }

  /**
   * See Executing.resume.
   * @param {number} id
   */
  resume(id) {
    for (const [key, failed] of this.#blocked) if (failed <= id) this.#blocked.delete(key);
  }

  /** @param {Tuple} tuple that has failed */
  #block(tuple) {
    if (this.session.takes('order')) this.#blocked.set(this.#key, Number(idOf(tuple)));
  }

  #end() {
    if (this.#access) this.#States.end(this.#access);
    this.#access = undefined;
  }
}

module.exports = { StateRunner };
