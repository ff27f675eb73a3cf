'use strict';

/** @import { Place } from './position' */

/**
 * One mistake in a topology's file. The order of the keys is that of the topology description.
 * @typedef {{ severity: 'error' | 'warning', message: string, hint?: string, at?: Place }} Problem
 */

/**
 * @param {string} message
 * @param {{ hint?: string, at?: Place }} [options] what to do about it, and where it is
 * @returns {Problem}
 */
function error(message, { hint, at } = {}) {
  return { severity: 'error', message, ...(hint && { hint }), ...(at && { at }) };
}

/**
 * @param {string} message
 * @param {Place | undefined} at
 * @returns {Problem}
 */
function warning(message, at) {
  return { severity: 'warning', message, ...(at && { at }) };
}

/**
 * Returns a problem as one line of text.
 * @param {Problem} problem
 */
function text({ severity, message, hint, at }) {
  const place = at ? `${at.file}${at.line ? `:${at.line}` : ''}: ` : '';
  return `${place}${severity}: ${message}${hint ? ` (${hint})` : ''}`;
}

module.exports = { error, warning, text };
