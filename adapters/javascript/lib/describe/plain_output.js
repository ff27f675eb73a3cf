'use strict';

const fs = require('node:fs');
const problem = require('../diagnostics/problem');

/** @import { Problem } from '../diagnostics/problem' */

/** Replaces Control if boot.js is started by hand: prints the description to stdout and problems to stderr. */
class PlainOutput {
  #output;

  /** @param {number} output */
  constructor(output) {
    this.#output = output;
  }

  /** @param {{ topology?: object, problems?: Problem[] }} message */
  send(message) {
    if (message.topology) fs.writeSync(this.#output, `${JSON.stringify(message.topology, null, 2)}\n`);
    for (const found of message.problems ?? []) fs.writeSync(2, `${problem.text(found)}\n`);
  }
}

module.exports = { PlainOutput };
