'use strict';

const { Component } = require('./component');
const { DefinitionError } = require('./errors');
const errorRules = require('./describe/error_rules');
const states = require('./stateful/states');

/** @import { BoltRunner } from './runtime/bolt_runner' */
/** @import { UserSource } from './component' */
/** @import { BoltHooks, BoltOptions, Outputs } from './index' */
/** @import { Session } from './protocol/session' */

const TIMERS_KEY = 'gstorm.timers';
/** The setting that makes a bolt a writer. */
const WRITER_KEY = 'gstorm.writer';
/** The setting that overrides a bolt's concurrency. */
const CONCURRENCY_KEY = 'gstorm.concurrency';

/** @typedef {BoltOptions & { outputs?: Outputs }} BoltSettings */

/** A bolt's definition. Its hooks are process(tuple, ctx), prepare(ctx), tick(ctx) and close(ctx). */
class Bolt extends Component {
  /**
   * @param {UserSource} source
   * @param {BoltSettings} settings
   */
  constructor(source, settings) {
    super(source, settings);
    this.config = { ...errorRules.configOf(settings), ...this.config };
    /** See Collector.warnsOfTypes. */
    this.warnsOfTypes = true;
    /**
     * Set for a bolt that takes blocks.
     * @type {import('./flows/block_runner').Computing | undefined}
     */
    this.computing = undefined;
    this.manual = settings.manual === true;
    this.concurrency = settings.concurrency ?? 1;
    if (this.concurrency !== Infinity && !(Number.isInteger(this.concurrency) && this.concurrency > 0)) {
      throw new DefinitionError(
        `the concurrency of a bolt has to be a whole number from 1 on, it is ${this.concurrency}`,
      );
    }
    this.states = states.parse(settings.state);
    this.timer = typeof settings.timer === 'function' ? settings.timer : undefined;
    const hook = this.timer ?? (typeof source === 'function' ? source.prototype?.timer : undefined);
    // Without state, such a function is a helper of the user's.
    this.hasTimers = typeof settings.state === 'object' && settings.state !== null && typeof hook === 'function';
    if (this.keepsState) this.#keepState();
    const [secs, tick] = [settings.tick].flat();
    this.tick = tick;
    if (secs !== undefined) this.tickEvery(secs);
  }

  get kind() {
    return /** @type {const} */ ('bolt');
  }

  get hookNames() {
    return [this.handlerName, 'prepare', 'open', 'tick', 'timer', 'close'];
  }

  /** Whether a call of the handler gets a batch of tuples, as that of a batchBolt or a writer does. */
  get getsBatches() {
    return this.handlerName === 'batch' || this.config[WRITER_KEY] === true;
  }

  get needs() {
    return { names: ['process'], lacking: 'the bolt has no function process(tuple, ctx)' };
  }

  /** @returns {new (session: Session, bolt: any) => BoltRunner} */
  get Runner() {
    return this.keepsState ? require('./stateful/state_runner').StateRunner : require('./runtime/bolt_runner').BoltRunner;
  }

  /** @param {Session} session */
  newRunner(session) {
    if (session.takes('steps') && this.computing?.measure) session.reportSteps(this.computing.measure());
    if (session.takes('block')) return new (require('./flows/block_runner').BlockRunner)(session, this);
    return this.isKeyed(session.config) ? new (require('./stateful/keyed_runner').KeyedRunner)(session, this) : super.newRunner(session);
  }

  /**
   * Returns how many handlers may be running.
   * @param {Record<string, any>} config of the task
   * @returns {number}
   */
  concurrencyIn(config) {
    return config[CONCURRENCY_KEY] ?? this.concurrency;
  }

  /**
   * Reports whether the bolt has state and unanswered tuples of several keys at a time.
   * @param {Record<string, any>} config of the task
   */
  isKeyed(config) {
    return this.keepsState && (this.handlerName === 'batch' || this.concurrencyIn(config) > 1);
  }

  get features() {
    if (this.keepsState) return ['state', 'order', 'evict'];
    return this.computing ? ['block'] : super.features;
  }

  get keepsState() {
    return this.states.length > 0 || this.hasTimers;
  }

  /**
   * Why the bolt can't have state; undefined if it can.
   * @returns {string | undefined}
   */
  get stateless() {
    return this.manual ? 'a bolt with state acks each tuple when its handler has returned: leave out manual' : undefined;
  }

  #keepState() {
    if (this.stateless) throw new DefinitionError(this.stateless);
    this.config = { ...states.config(this.states), ...(this.hasTimers && { [TIMERS_KEY]: true }), ...this.config };
  }
}

/**
 * Makes a bolt: bolt(['word'], (tuple, ctx) => ..., options), bolt(['word'], () => handler, options), bolt(['word'], Class, options), or
 * bolt({ outputs, process(tuple, ctx) {}, ... }), where the object has the options too.
 * @param {Outputs | (BoltHooks & BoltSettings)} outputs
 * @param {UserSource} [source]
 * @param {BoltOptions} [options]
 */
function bolt(outputs, source, options) {
  if (source !== undefined || Array.isArray(outputs)) return new Bolt(source, { ...options, outputs: /** @type {Outputs} */ (outputs) });
  return new Bolt(outputs, typeof outputs === 'object' && outputs !== null ? /** @type {BoltSettings} */ (outputs) : {});
}

module.exports = { Bolt, CONCURRENCY_KEY, WRITER_KEY, bolt };
