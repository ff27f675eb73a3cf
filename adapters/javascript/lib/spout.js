'use strict';

const { Component, isGenerator } = require('./component');
const { DefinitionError } = require('./errors');
const problem = require('./diagnostics/problem');

/** @import { Hooks, UserSource } from './component' */
/** @import { EventTime, Outputs, SpoutHooks, SpoutOptions } from './index' */

/** @typedef {SpoutOptions & { outputs?: Outputs }} SpoutSettings */

const TIME_KEY = 'gstorm.time.field';
const LAG_KEY = 'gstorm.time.lag.secs';
const FORMAT_KEY = 'gstorm.time.format';
const ZONE_KEY = 'gstorm.time.zone';
const POSITIONS_KEY = 'gstorm.positions';

/**
 * A spout's definition. Its hooks are next(ctx) or stream(ctx), open(ctx), ack(id, ctx), fail(id, ctx), activate(ctx), deactivate(ctx),
 * position(), seek(position, ctx) and close(ctx).
 */
class Spout extends Component {
  /**
   * @param {UserSource} source
   * @param {SpoutSettings} settings
   */
  constructor(source, settings) {
    super(source, settings);
    const [position, seek] = positionsOf(source);
    /** Whether gstorm can let another process go on where this one was. */
    this.hasPositions = position && seek;
    if (this.hasPositions) this.config = { [POSITIONS_KEY]: true, ...this.config };
    // Only a warning, because the function may be a helper.
    if (position !== seek)
      this.warnings.push(problem.warning('the spout has one of position and seek: to resume where an earlier process was, it needs both', this.at));
    if (settings.eventTime !== undefined) this.config = { ...timeSettings(settings.eventTime), ...this.config };
  }

  get kind() {
    return /** @type {const} */ ('spout');
  }

  get handlerName() {
    return 'next';
  }

  get features() {
    return this.hasPositions ? ['position'] : super.features;
  }

  newHooks() {
    return typeof this.source === 'function' && isGenerator(this.source) ? { stream: this.source } : super.newHooks();
  }

  get hookNames() {
    return ['next', 'stream', 'open', 'ack', 'fail', 'activate', 'deactivate', 'position', 'seek', 'close'];
  }

  get needs() {
    return { names: ['next', 'stream'], lacking: 'the spout has neither a function next(ctx) nor a generator stream(ctx)' };
  }

  get Runner() {
    return require('./runtime/spout_runner').SpoutRunner;
  }
}

/**
 * Returns whether a spout can say where its source is, and whether it can go back there. That has to be known before the handshake is
 * answered, and so before a factory is called.
 * @param {UserSource} source
 */
function positionsOf(source) {
  const hooks = /** @type {Hooks | undefined} */ (typeof source === 'function' ? source.prototype : source);
  return ['position', 'seek'].map((name) => typeof hooks?.[name] === 'function');
}

/**
 * Returns the settings for the field that has the time of a tuple.
 * @param {EventTime} eventTime
 */
function timeSettings(eventTime) {
  const { field, lag = 0, format, zone } = eventTime ?? {};
  if (typeof field !== 'string')
    throw new DefinitionError(
      `eventTime has to name a field, as in { field: 'at', lag: 5 }, it is ${require('node:util').inspect(eventTime)}`,
    );
  return { [TIME_KEY]: field, [LAG_KEY]: lag, ...(format && { [FORMAT_KEY]: format }), ...(zone && { [ZONE_KEY]: zone }) };
}

/**
 * Makes a spout: spout({ outputs, next(ctx) {}, ... }), spout({ outputs, *stream(ctx) {}, ... }), spout(['line'], function* (ctx) {},
 * options), spout(['line'], () => next or an object with hooks), or spout(['line'], Class).
 * @param {Outputs | (SpoutHooks & SpoutSettings)} outputs
 * @param {UserSource} [source]
 * @param {SpoutOptions} [options]
 */
function spout(outputs, source, options) {
  return source === undefined
    ? new Spout(outputs, /** @type {SpoutSettings} */ (outputs ?? {}))
    : new Spout(source, { ...options, outputs: /** @type {Outputs} */ (outputs) });
}

module.exports = { Spout, spout, timeSettings };
