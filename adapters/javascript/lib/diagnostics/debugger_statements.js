'use strict';

const fs = require('node:fs');
const position = require('./position');
const problem = require('./problem');

// The keyword as a statement of its own, in a line that is no comment.
const STATEMENT = /^(?!\s*\*)(?:(?!\/\/)[^'"`]|'[^']*'|"[^"]*")*?(?:^|[;{)])\s*debugger\s*(?:[;}]|\/\/|$)/;

const MESSAGE = 'debugger stops only with gstorm run FILE --debug COMPONENT, after a debugger has attached';

/**
 * Returns a warning for each debugger statement, because Node ignores it in silence while no debugger is attached.
 * @param {string[]} files
 */
function warnings(files) {
  return [...new Set(files.map(position.relative))].flatMap((file) =>
    linesOf(file).flatMap((line, i) =>
      line.includes('debugger') && STATEMENT.test(line) ? [problem.warning(MESSAGE, position.at(file, i + 1))] : [],
    ),
  );
}

/** @param {string} file */
function linesOf(file) {
  try {
    return fs.readFileSync(file, 'utf8').split(/\r?\n/);
  } catch {
    return []; // generated code has no file
  }
}

module.exports = { warnings };
