'use strict';

const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const position = require('./position');

const IMPORTS = /\b(?:import|export)\b[^'"`;]*?\bfrom\s*['"](\.[^'"]+)['"]|\bimport\s*['"](\.[^'"]+)['"]/g;
const MAX_FILES = 50;

/**
 * Returns the place of a syntax error in a module or in the modules that it imports. The error does not contain it,
 * because Node only prints it when it exits, so this function lets another Node check file by file.
 * @param {string} file
 */
function placeOf(file) {
  const files = [file];
  for (let i = 0; i < files.length && i < MAX_FILES; i++) {
    const source = fs.readFileSync(files[i], 'utf8');
    const line = lineOfError(source);
    if (line !== undefined) return position.at(files[i], line);
    for (const imported of importsOf(files[i], source)) if (!files.includes(imported)) files.push(imported);
  }
  return undefined;
}

/** @param {string} source */
function lineOfError(source) {
  const { stderr } = spawnSync(process.execPath, ['--input-type=module', '--check', '-'], {
    input: source,
    encoding: 'utf8',
    env: {},
  });
  const line = /^\[stdin\]:(\d+)/m.exec(stderr)?.[1];
  return line === undefined ? undefined : Number(line);
}

/**
 * @param {string} file
 * @param {string} source
 */
function importsOf(file, source) {
  const named = [...source.matchAll(IMPORTS)].map((match) => path.resolve(path.dirname(file), match[1] ?? match[2]));
  return named.filter((candidate) => fs.existsSync(candidate));
}

module.exports = { placeOf };
