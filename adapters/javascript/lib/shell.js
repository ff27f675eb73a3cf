'use strict';

const fs = require('node:fs');
const path = require('node:path');
const { DefinitionError } = require('./errors');
const outputs = require('./describe/outputs');
const position = require('./diagnostics/position');

/** @import { Outputs } from './index' */

/**
 * Returns a component that is a command which speaks the multilang protocol: t.bolt('split', shell(['python3', 'split.py'], { outputs:
 * ['word'] })).
 * @param {string[]} command
 * @param {object} [options]
 * @param {Outputs} [options.outputs]
 * @param {string} [options.dir] the working directory; the default is resources/ beside the topology's file, as in Storm
 * @param {Record<string, string>} [options.env]
 */
function shell(command, { outputs: streams, dir, env } = {}) {
  if (!Array.isArray(command) || command.length === 0)
    throw new DefinitionError('shell takes a command and its arguments as an array');
  return {
    implementation: { type: 'shell', command: command.map(String), dir: dir ?? defaultDir(), ...(env && { env }) },
    outputs: outputs.parse(streams, command[0]),
    config: {},
  };
}

/** Returns the first of these that exists: resources/ beside the file, resources/ in the working directory, the file's folder. */
function defaultDir() {
  const beside = path.dirname(process.argv[1]);
  const dir = [path.join(beside, 'resources'), path.resolve('resources')].find((candidate) => fs.existsSync(candidate)) ?? beside;
  return dir === process.cwd() ? '.' : position.relative(dir);
}

module.exports = { shell };
