'use strict';

const util = require('node:util');
const { GstormError } = require('../errors');
const { RULES_KEY, classesOf } = require('../describe/error_rules');
const position = require('./position');

/**
 * Returns the protocol's error message.
 * @param {unknown} error anything that was thrown
 * @param {object} about
 * @param {string} [about.tupleId] the tuple that was being handled
 * @param {number} [about.lost] how many tuples or pieces of work are lost because of the error
 * @param {boolean} about.at whether the host knows the additional members: the feature error_at
 * @param {unknown[]} [about.batch] the ids of the tuples that fail together
 * @param {Record<string, any>} [about.config] of the task
 */
function message(error, { tupleId, lost, at, batch, config }) {
  const report = { command: 'error', msg: text(error) };
  if (!at) return report;
  return {
    ...report,
    class: className(error),
    ...position.ofError(error),
    ...(tupleId !== undefined && { id: tupleId }),
    ...(lost && { lost }),
    ...(config?.[RULES_KEY] && { match: { classes: classesOf(causes(error)), ids: batch } }),
  };
}

/**
 * Returns the messages of an error and of its causes, each with the user's part of its stack.
 * @param {unknown} thrown
 */
function text(thrown) {
  try {
    return causes(thrown).map(textOfOne).join('\ncaused by ');
  } catch {
    return util.inspect(thrown);
  }
}

/** @param {unknown} thrown */
function className(thrown) {
  if (!(thrown instanceof Error)) return typeof thrown;
  const inheritsName = !thrown.name || thrown.name === "Error"; // as a subclass does that sets none
  return inheritsName ? thrown.constructor.name || "Error" : thrown.name;
}

/** @param {unknown} thrown */
function causes(thrown) {
  const chain = [thrown];
  for (let last = thrown; last instanceof Error && last.cause !== undefined && !chain.includes(last.cause); last = last.cause)
    chain.push(last.cause);
  return chain;
}

/** @param {unknown} thrown */
function textOfOne(thrown) {
  if (!(thrown instanceof Error)) return `${util.inspect(thrown)} was thrown, which is no Error`;
  const frames = userFrames(thrown);
  const place = position.ofError(thrown);
  if (thrown instanceof GstormError && place === undefined) return thrown.message;
  const headline = `${place ? `${place.file}:${place.line}: ` : ''}${thrown.message || className(thrown)} (${className(thrown)})`;
  return [headline, ...frames].join('\n');
}

/**
 * Returns the lines of the stack outside of this library and of Node. If there are none, it returns all lines.
 * @param {Error} error
 */
function userFrames(error) {
  const lines = String(error.stack ?? '')
    .split('\n')
    .filter((line) => position.frame(line));
  const own = lines.filter((line) => position.isForeign(position.frame(line)?.[0] ?? ''));
  const shown = own.length === 0 && !(error instanceof GstormError) ? lines : own;
  return shown.map((line) => line.replace('file://', '').replace(`${process.cwd()}/`, ''));
}

module.exports = { message, text, className };
