'use strict';

const { BoltCollector } = require('./bolt_collector');
const { CallLimit, IS_ABANDONED } = require('./call_limit');
const { Context } = require('../context');
const { emitter } = require('./emitter');
const { StateError } = require('../errors');
const { Results } = require('./results');
const { returning } = require('./returning');
const { idOf, isTick } = require('../tuple');
const { TupleMaker } = require('./tuple_maker');

/** @import { Source } from '../protocol/batch' */
/** @import { Bolt } from '../bolt' */
/** @import { Anchors } from './bolt_collector' */
/** @import { Limited } from './call_limit' */
/** @import { Hooks } from '../component' */
/** @import { BoltContext, BoltEmitOptions, Emit } from '../index' */
/** @import { Session } from '../protocol/session' */
/** @import { Tuple } from '../tuple' */

const ANCHORS = Symbol('anchors');
const EMIT = Symbol('emit');

/**
 * What a handler gets as ctx. EMIT is undefined until the handler reads emit.
 * @typedef {BoltContext & Limited & { [ANCHORS]: Anchors, [EMIT]?: Emit<BoltEmitOptions> }} Call
 */

/**
 * Runs the hooks of a bolt. A tuple is acked when its handler has returned, or its promise is resolved. It fails when
 * the handler throws, or the promise is rejected; the error is reported, and the process continues.
 */
class BoltRunner {
  #concurrency;

  /**
   * @param {Session} session
   * @param {Bolt} bolt
   */
  constructor(session, bolt) {
    this.session = session;
    this.bolt = bolt;
    this.#concurrency = bolt.concurrencyIn(session.config);
    const context = new Context(session);
    this.collector = this.newCollector(context);
    this.collector.warnsOfTypes = bolt.warnsOfTypes;
    this.results = new Results(this.collector);
    this.Call = callClass(context, this.collector);
    this.tuples = new TupleMaker(session.context, session.config);
    /** @type {Hooks} */
    this.hooks = {}; // set by open
    /**
     * The handler, if the values that it returns are emitted: see returning.js.
     * @type {Function | undefined}
     */
    this.returning = undefined;
    session.getsBatches = bolt.getsBatches;
    this.limit = new CallLimit(session, () => this.hooks[bolt.handlerName], bolt.handlerName === 'batch' ? ', or make the batches smaller with maxSize' : '');
    session.limitsCalls = true;
  }

  /** @param {Context} context */
  newCollector(context) {
    return new BoltCollector(this.session, context);
  }

  /** How many calls of execute may be running. */
  get concurrency() {
    return this.#concurrency;
  }

  /** Called before all others. */
  async open() {
    this.hooks = await this.bolt.newHooks();
    this.bolt.checkHooks(this.hooks);
    this.results.checkHooks(this.hooks, this.bolt.hookNames);
    if (this.collector.hasOutput) this.returning = this.returningHandler();
    await (this.hooks.prepare ?? this.hooks.open)?.call(this.hooks, new this.Call());
  }

  /**
   * Handles a tuple. Returns a promise if that takes longer.
   * @param {string | number} id
   * @param {unknown[]} values
   * @param {Source} source
   */
  execute(id, values, source) {
    if (isTick(source)) {
      this.session.ack(id);
      return this.tick();
    }
    return this.handle(this.tuples.make(id, values, source));
  }

  /** Called after all others. May return a promise. */
  close() {
    return this.hooks.close?.call(this.hooks, new this.Call());
  }

  returningHandler() {
    return returning(this.hooks, 'process', 1, this.bolt.tick);
  }

  /**
   * @param {Tuple} tuple
   * @returns {unknown}
   */
  handle(tuple) {
    const call = new this.Call(tuple);
    let result;
    let later;
    try {
      result = this.hooks.process(tuple, call);
      if (result !== undefined) later = this.results.emit(result, call, this.returning);
    } catch (error) {
      return this.failed(error, tuple);
    }
    if (later)
      return this.limit.watch(
        later,
        call,
        (settled) => this.handled(tuple, settled),
        (error) => this.failed(error, tuple),
      );
    return this.handled(tuple, result);
  }

  /**
   * Runs the tick function. Tuples that this emits are not anchored.
   * @returns {unknown}
   */
  tick() {
    const tick = this.bolt.tick ?? this.hooks.tick;
    if (typeof tick !== 'function') return undefined;
    return this.attempt(
      undefined,
      (call) => tick.call(this.hooks, call),
      (error) => this.session.errorOutside(error),
    );
  }

  /**
   * Runs a function that may be a generator or return a promise. Returns a promise if that takes longer.
   * @param {Anchors} anchors of the tuples that it emits
   * @param {(call: Call) => unknown} run
   * @param {(error: unknown) => void} failed called if it throws
   * @param {(result: unknown) => void} [done] called if it does not
   * @param {Function} [handler] see Results.emit
   */
  attempt(anchors, run, failed, done = () => {}, handler = undefined) {
    const call = new this.Call(anchors);
    let result;
    let later;
    try {
      result = run(call);
      later = this.results.emit(result, call, handler);
    } catch (error) {
      return failed(error);
    }
    return later ? this.limit.watch(later, call, done, failed) : done(result);
  }

  /**
   * @param {Tuple} tuple
   * @param {unknown} [result] the handler's
   */
  handled(tuple, result) {
    if (result !== undefined) this.checkResult(result);
    if (!this.bolt.manual) this.collector.ack(tuple);
  }

  /**
   * See Results.checkIgnored.
   * @param {unknown} result of the handler
   */
  checkResult(result) {
    if (!this.returning) this.results.checkIgnored(result, this.hooks[this.bolt.handlerName]);
  }

  /**
   * @param {unknown} error
   * @param {Tuple} tuple
   */
  failed(error, tuple) {
    this.session.error(error, { tupleId: String(idOf(tuple)) });
    this.collector.fail(tuple);
  }
}

/**
 * Makes the class of the ctx objects. They inherit from the context. Their emit, ack and fail are bound to the tuples of the call, can be
 * taken out of the object, as in (tuple, { emit }) => ..., and can be used after the call.
 * @param {Context} context
 * @param {BoltCollector} collector
 * @returns {new (anchors?: Anchors) => Call}
 */
function callClass(context, collector) {
  class Call {
    /** @type {boolean | undefined} */
    [IS_ABANDONED];

    /** @param {Anchors} [anchors] */
    constructor(anchors) {
      this[ANCHORS] = anchors;
      /** @type {Emit<BoltEmitOptions> | undefined} */
      this[EMIT] = undefined;
    }

    get emit() {
      const anchors = this[ANCHORS];
      this[EMIT] ??= emitter((values, options) => (this[IS_ABANDONED] ? undefined : collector.emit(values, options, anchors)));
      return this[EMIT];
    }

    /** @returns {Record<string, any>} */
    get state() {
      throw new StateError('the bolt declares no state, as in { state: { items: () => [] }, process(tuple, { state }) {} }');
    }

    /** @returns {BoltContext['timer']} */
    get timer() {
      throw new StateError('the bolt has no timers: it needs state, which can be {}, and a function timer(name, ctx)');
    }

    get ack() {
      return (tuple = /** @type {Tuple} */ (this[ANCHORS])) => collector.ack(tuple);
    }

    get fail() {
      return (tuple = /** @type {Tuple} */ (this[ANCHORS])) => collector.fail(tuple);
    }
  }
  Object.setPrototypeOf(Call.prototype, context);
  return /** @type {any} */ (Call); // TypeScript does not see that setPrototypeOf derives it from the context
}

module.exports = { BoltRunner };
