'use strict';

// Rules that find mistakes. Formatting is not checked.
const rules = {
  'constructor-super': 'error',
  eqeqeq: ['error', 'always', { null: 'ignore' }],
  'getter-return': 'error',
  'max-len': ['error', { code: 140, ignoreTemplateLiterals: true, ignoreStrings: true }],
  'max-lines': ['error', 600],
  'no-const-assign': 'error',
  'no-dupe-args': 'error',
  'no-dupe-class-members': 'error',
  'no-dupe-else-if': 'error',
  'no-dupe-keys': 'error',
  'no-duplicate-case': 'error',
  'no-fallthrough': 'error',
  'no-irregular-whitespace': 'error',
  'no-redeclare': 'error',
  'no-self-assign': 'error',
  'no-this-before-super': 'error',
  'no-undef': 'error',
  'no-unreachable': 'error',
  'no-unsafe-finally': 'error',
  'no-unused-vars': ['error', { argsIgnorePattern: '^_' }],
  'no-useless-escape': 'error',
  'no-var': 'error',
  'prefer-const': 'error',
  'use-isnan': 'error',
  'valid-typeof': 'error',
};

// The globals of Node 18.
const names = [
  ...['AbortController', 'Atomics', 'Buffer', 'SharedArrayBuffer', 'URL', 'clearInterval', 'clearTimeout', 'console', 'fetch'],
  ...['globalThis', 'performance', 'process', 'queueMicrotask', 'setImmediate', 'setInterval', 'setTimeout', 'structuredClone'],
];
const globals = Object.fromEntries(names.map((name) => [name, 'readonly']));
const ofCommonJS = { __dirname: 'readonly', __filename: 'readonly', exports: 'writable', module: 'writable', require: 'readonly' };

module.exports = [
  { linterOptions: { reportUnusedDisableDirectives: 'error' }, languageOptions: { ecmaVersion: 2022, globals }, rules },
  { files: ['**/*.js'], languageOptions: { sourceType: 'commonjs', globals: ofCommonJS } },
];
