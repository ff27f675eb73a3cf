'use strict';

const path = require('node:path');
const { fileURLToPath } = require('node:url');

/** @typedef {[string[], number]} Stack the names of the frames, the outermost first, and the number of samples */
/**
 * A node of V8's profile.
 * @typedef {{ id: number, hitCount?: number, children?: number[], positionTicks?: { line: number, ticks: number }[],
 *   callFrame: { functionName: string, url: string, lineNumber: number } }} ProfileNode
 */

const EVERY_US = 5000;
const SEND_MS = 1000;
const DEEPEST = 100; // frames of a sample
const HERE = path.dirname(__dirname) + path.sep;

/**
 * Samples which lines of a component take its processor time, while the host asks for that. V8 does it, so without requests it costs
 * nothing. Samples are sent when the event loop is free.
 */
class Profile {
  /** @type {import('node:inspector').Session | undefined} */
  #session;
  #until = 0;
  #send;

  /** @param {(stacks: Stack[]) => void} send gets the samples since its last call */
  constructor(send) {
    this.#send = send;
  }

  /** @param {number} seconds for how long to sample from now on */
  extend(seconds) {
    this.#until = performance.now() + seconds * 1000;
    if (this.#session) return;
    const { Session } = require('node:inspector');
    this.#session = new Session();
    this.#session.connect();
    this.#session.post('Profiler.enable');
    this.#session.post('Profiler.setSamplingInterval', { interval: EVERY_US });
    this.#session.post('Profiler.start');
    setTimeout(() => this.#report(), SEND_MS).unref();
  }

  #report() {
    const session = /** @type {import('node:inspector').Session} */ (this.#session);
    session.post('Profiler.stop', (error, result) => {
      const stacks = error ? [] : stacksOf(/** @type {ProfileNode[]} */ (result.profile.nodes));
      if (stacks.length > 0) this.#send(stacks);
    });
    if (performance.now() >= this.#until) {
      session.disconnect();
      this.#session = undefined;
      return;
    }
    session.post('Profiler.start');
    setTimeout(() => this.#report(), SEND_MS).unref();
  }
}

/**
 * @param {ProfileNode[]} nodes
 * @returns {Stack[]}
 */
function stacksOf(nodes) {
  /** @type {Map<number, ProfileNode>} */
  const parents = new Map();
  for (const node of nodes) for (const child of node.children ?? []) parents.set(child, node);
  /** @type {Stack[]} */
  const stacks = [];
  for (const node of nodes) {
    if (!node.hitCount) continue;
    for (const { line, ticks } of node.positionTicks ?? [{ line: node.callFrame.lineNumber + 1, ticks: node.hitCount }]) {
      const names = [nameOf(node, line)];
      for (let at = parents.get(node.id); at; at = parents.get(at.id)) names.push(nameOf(at, at.callFrame.lineNumber + 1));
      const first = names.findLastIndex((name) => name !== '');
      const stack = names.slice(0, first + 1).reverse().map((name) => name || 'gstorm').filter((name, i, all) => name !== all[i - 1] || name !== 'gstorm');
      if (stack.length > 0) stacks.push([stack.slice(0, DEEPEST), ticks]);
    }
  }
  return stacks;
}

/**
 * Returns '' for frames of this library and of Node.
 * @param {ProfileNode} node
 * @param {number} line
 */
function nameOf({ callFrame: { functionName, url } }, line) {
  const file = url.startsWith('file:') ? fileURLToPath(url) : url;
  if (!path.isAbsolute(file) || file.startsWith(HERE)) return '';
  const shown = path.relative(process.cwd(), file);
  return `${functionName || '(anonymous)'} (${shown.startsWith('..') ? file : shown}:${line})`;
}

module.exports = { Profile, stacksOf };
