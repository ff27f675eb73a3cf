'use strict';

const { log } = require('../log');

/** @import { Place } from './position' */

/** @type {Set<string>} */
const logged = new Set();

/**
 * Logs a warning, unless this process has logged it for the same place before.
 * @param {string} message
 * @param {Place | undefined} at
 */
function warnOnce(message, at) {
  const text = at ? `${at.file}:${at.line}: ${message}` : message;
  if (logged.has(text)) return;
  logged.add(text);
  log.warn('%s', text);
}

module.exports = { warnOnce };
