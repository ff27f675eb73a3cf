'use strict';

const { WRITER_KEY, bolt } = require('./bolt');
const { DefinitionError } = require('./errors');
const position = require('./diagnostics/position');
const { RowTypos } = require('./diagnostics/row_typos');
const states = require('./stateful/states');

/** @import { BoltContext, Tuple, WriteHandler, WriterHooks, WriterOptions } from './index' */

/** The name of a group of tuples. */
class Commit {
  /**
   * @param {string} writer
   * @param {number} number
   */
  constructor(writer, number) {
    this.writer = writer;
    this.number = number;
  }

  toString() {
    return `${this.writer}/${this.number}`;
  }
}

/**
 * Makes a bolt that writes groups of tuples to another system: writer((tuples, commit, ctx) => ...), or
 * writer({ write(tuples, commit, ctx) {}, ... }), where the object can have the options and the other hooks of a bolt.
 * @param {WriteHandler | (WriterHooks & WriterOptions)} definition
 */
function writer(definition) {
  const hooks = typeof definition === 'function' ? { write: definition } : definition;
  if (typeof hooks?.write !== 'function')
    throw new DefinitionError('writer takes a function, or an object that has it: writer({ write(tuples, commit, ctx) {} })');
  if (states.parse(hooks.state).length > 0) throw new DefinitionError('a writer can not have state: let another bolt emit to it');
  const typos = new RowTypos(hooks.write, position.ofCaller());
  return bolt({
    ...hooks,
    config: { ...hooks.config, [WRITER_KEY]: true },
    process: /** @this {WriterHooks} */ function (/** @type {Tuple} */ tuple, /** @type {BoltContext} */ ctx) {
      return this.write(typos.watch(tuple.tuples), new Commit(tuple.writer, tuple.number), ctx);
    },
  });
}

module.exports = { writer };
