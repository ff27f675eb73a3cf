'use strict';

const path = require('node:path');
const { fileURLToPath } = require('node:url');
const { GstormError } = require('../errors');

/**
 * A place in the user's code. The file is relative to the working directory if it is below it.
 * @typedef {{ file: string, line?: number }} Place
 */
/** @typedef {[file: string, line: number]} Frame */

const LIBRARY = path.dirname(__dirname) + path.sep;
const FRAME = /^\s+at (?:.* \()?(.+?):(\d+):\d+\)?$/;
// The stack of a syntax error has no frame for the place. It begins with it.
const HEAD = /^((?:file:\/\/)?\/.+?):(\d+)\n/;

/** Returns the place in the user's code that called into this library, if there is one. */
function ofCaller() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.stackTraceLimit = 50;
  Error.prepareStackTrace = (_, sites) => sites.map((site) => [site.getFileName() ?? '', site.getLineNumber()]);
  const frames = /** @type {Frame[]} */ (/** @type {unknown} */ (new Error().stack)); // made by the line above
  Error.prepareStackTrace = prepareStackTrace;
  Error.stackTraceLimit = stackTraceLimit;
  return best(frames);
}

/**
 * Returns the place in the user's code that an error came from, if it is known.
 * @param {any} error anything that was thrown
 * @returns {Place | undefined}
 */
function ofError(error) {
  if (error instanceof GstormError && error.at) return error.at;
  const stack = String(error?.stack ?? '');
  const head = HEAD.exec(stack);
  if (head) return at(head[1], Number(head[2]));
  return best(stack.split('\n').flatMap((line) => {
    const found = frame(line);
    return found ? [found] : [];
  }));
}

/**
 * Parses a line of a stack. Returns undefined if it is not a frame.
 * @param {string} line
 * @returns {Frame | undefined}
 */
function frame(line) {
  const match = FRAME.exec(line);
  return match ? [match[1], Number(match[2])] : undefined;
}

/**
 * Reports whether a frame's file belongs to the user, not to this library or to Node.
 * @param {string} file
 */
function isForeign(file) {
  const name = plain(file);
  return path.isAbsolute(name) && !name.startsWith(LIBRARY);
}

/**
 * Returns the first place in the user's own project, or else in an installed package.
 * @param {Frame[]} frames
 */
function best(frames) {
  const foreign = frames.filter(([file]) => isForeign(file));
  const home = process.cwd() + path.sep;
  const own = foreign.find(([file]) => plain(file).startsWith(home) && !file.includes('/node_modules/'));
  const found = own ?? foreign[0];
  return found && at(...found);
}

/**
 * @param {string} file a path or a file URL
 * @param {number} [line]
 * @returns {Place}
 */
function at(file, line) {
  return line === undefined ? { file: relative(file) } : { file: relative(file), line };
}

/**
 * Returns a file's name for messages.
 * @param {string} file
 */
function relative(file) {
  const absolute = path.resolve(plain(file));
  const home = process.cwd() + path.sep;
  return absolute.startsWith(home) ? absolute.slice(home.length) : absolute;
}

/** @param {string} file */
function plain(file) {
  return file.startsWith('file://') ? fileURLToPath(file) : file;
}

module.exports = { ofCaller, ofError, at, frame, isForeign, relative };
