'use strict';

const { DefinitionError } = require('./errors');
const { Spout } = require('./spout');

/** @import { UserSource } from './component' */
/** @import { Outputs, ReliableOptions, ReliableSpoutHooks } from './index' */

/** @typedef {ReliableOptions & { outputs?: Outputs }} ReliableSettings */

/**
 * A spout that replays failed tuples. Its next or stream emits values as in a Spout, without ids. It has finished when they have, and no
 * tuple is left to replay. One more hook, giveUp(values, ctx), is called for a message that has failed more than maxFails times.
 *
 * A killed process loses the tuples that it had to replay. A source that must survive that needs a spout with ack and fail that stores its
 * position.
 */
class ReliableSpout extends Spout {
  /**
   * @param {UserSource} source
   * @param {ReliableSettings} settings
   */
  constructor(source, settings) {
    super(source, settings);
    this.maxFails = settings.maxFails ?? Infinity;
    if (!(this.maxFails >= 0))
      throw new DefinitionError(`maxFails has to be a number from 0 on, it is ${settings.maxFails}`);
  }

  get hookNames() {
    return [...super.hookNames, 'giveUp'];
  }

  get Runner() {
    return require('./runtime/reliable_runner').ReliableRunner;
  }
}

/**
 * Makes a ReliableSpout. Takes the same forms as spout().
 * @param {Outputs | (ReliableSpoutHooks & ReliableSettings)} outputs
 * @param {UserSource} [source]
 * @param {ReliableOptions} [options]
 */
function reliableSpout(outputs, source, options) {
  return source === undefined
    ? new ReliableSpout(outputs, /** @type {ReliableSettings} */ (outputs ?? {}))
    : new ReliableSpout(source, { ...options, outputs: /** @type {Outputs} */ (outputs) });
}

module.exports = { ReliableSpout, reliableSpout };
