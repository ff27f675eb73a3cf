'use strict';

const fs = require('node:fs');
const path = require('node:path');

const INSTALLED = path.resolve(__dirname, '../../bin/gstorm');

/**
 * Returns the command that starts gstorm: the environment variable GSTORM, else the program of this package, else "gstorm", which
 * the PATH resolves.
 * @returns {string}
 */
function findProgram() {
  return process.env.GSTORM || (fs.existsSync(INSTALLED) ? INSTALLED : 'gstorm');
}

module.exports = { findProgram };
