'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const library = require('../package.json');
const repository = require('../../../package.json');

test('the package of a git URL exports what the library does', () => {
  const expected = JSON.parse(JSON.stringify(library.exports).replaceAll('./lib/', './adapters/javascript/lib/'));
  assert.deepEqual(repository.exports, expected);
});
