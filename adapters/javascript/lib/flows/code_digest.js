'use strict';

const fs = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');

// gstorm notices an edit of a step over a table by a digest. A function does not show its closure, so what it names is found in the files.

/** Matches the line that declares a variable with a literal. */
const LITERAL =
  /^[ \t]*(?:export )?(?:const|let) (?<name>\w+)(?::[^=\n]+)? = (?<text>(?:[-\d'"`[{]|true|false|new (?:Decimal|Set|Map)\().*)/gm;

/** Matches a function, class or variable at the top level, with its further lines. */
const DECLARATION = /^(?:export )?(?:(?:async )?function|class|const|let) (?<name>\w+)(?<text>.*(?:\r?\n[ \t)\]}].*|\r?\n(?=\r?\n))*)/gm;

/** Matches the head of a loop or a destructuring, whose variables a function may capture. */
const BINDING = /\bfor \((?:const|let) (.+?) of .+|^(?:export )?const [{[]((?:.|\r?\n(?=[ \t}\]]))+?)[}\]](?::.+)? = .+/gm;

/** Matches a last argument that is a name or a call, such as a factory of functions. */
const LAST_ARGUMENT = /[(,]\s*(\w+(?:\([^()]*\))?)\s*\)/g;

/** Matches a statement at the top level that fills an object. */
const MUTATION = /^(?<text>(?:for \(.*\)\s*\{?\s*)?(?<name>\w+)(?:\.(?:set|add|push)\(|(?:\.\w+|\[.*\]) = ).*)/gm;

/** Matches the import of a whole file, or of its default export. */
const WHOLE_IMPORT = /^(?:import (?:\* as )?|const )(\w+)(?:(?:, \{[^}]*\})? from | = (?:require|await import)\()['"]([.#][^'"]+)/gm;

/** Matches an export of what another file of the project has. */
const REEXPORT = /^export (?:\*|\{)[^;'"]*from ['"]([.#][^'"]+)/gm;

/** Matches the head of a function with a name, or of a callback for each element of a list. */
const HELPER = /(?:function |const )(?<helper>\w+)(?:<[^>]*>| = )?\((?<parameters>[^()]*)\)/g;
const CALLBACK = /(?<list>\w+\)?|\[.*\])\.(?:map|forEach|flatMap)\(\(?(?<parameters>[^()=]*)\)?\s*=>/g;

/** Matches a name that an import or export replaces. */
const ALIAS = /[{,]\s*(?<text>\w+) as (?<name>\w+)(?=[^{}]*\} from )/g;

const READ_FILE = /\b(?:readFileSync|require)\((?:new URL\()?['"]([^'"]+\.(?:json|ya?ml|csv))['"]/g;
const VARIABLE = /\b[A-Z][A-Z\d_]+\b/g;
const LOCAL_TIME = /\.(?:toLocale\w*|toDateString|getFullYear|getMonth|getDate|getDay|getHours)\(/;
const OWN_IMPORT = /(?:from |require\(|import\()['"]((?:\.\.?\/|#)[^'"]+)/g;
const CLOCK = /\bDate\.now\(|\bnew Date\(\)/;

/** @type {Map<string, Record<string, string>[]>} */
const declarations = new Map();

/** @type {Map<string, string[]>} */
const projectFiles = new Map();

const LARGEST_FILE = 1 << 20;

/**
 * Returns the text of a file; it is empty if the file is large, or can't be read.
 * @param {string} file
 */
function read(file) {
  try {
    return fs.statSync(file).size <= LARGEST_FILE ? fs.readFileSync(file, 'utf8') : '';
  } catch {
    return '';
  }
}

/**
 * Returns the path of the file that another one imports.
 * @param {string} file
 * @param {string} name
 */
function imported(file, name) {
  const written = name.startsWith('#') ? subpath(file, name) : path.resolve(path.dirname(file), name);
  return [written, written.replace(/(\.js)?$/, '.ts'), `${written}.js`, `${written}/index.ts`, `${written}/index.js`].find(read) ?? written;
}

/**
 * Returns the path that the key imports of package.json has for a name; it is empty if there is none.
 * @param {string} file
 * @param {string} name
 */
function subpath(file, name) {
  try {
    return createRequire(path.resolve(file)).resolve(name);
  } catch {
    return '';
  }
}

/**
 * Returns the name and the text of the declarations in a file, and in those of the project that it imports, directly or not.
 * @param {string} file
 */
function declarationsFor(file) {
  if (!declarations.has(file)) {
    declarations.set(file, filesOf(file).flatMap(declarationsIn));
  }
  return declarations.get(file) ?? [];
}

/**
 * Returns a file and those of the project that it imports, directly or not.
 * @param {string} file
 */
function filesOf(file) {
  const known = projectFiles.get(file);
  if (known) return known;
  const files = new Set([file]);
  for (const each of files) for (const [, name] of read(each).matchAll(OWN_IMPORT)) files.add(imported(each, name));
  projectFiles.set(file, [...files]);
  return [...files];
}

/**
 * Returns where the parameters come from that a function captures: the calls of the helper that has it, or the list of a callback.
 * @param {string} source of the function
 * @param {string} before the text of its file up to the end of its line
 * @param {string[]} files that may call the helper
 */
function capturedArguments(source, before, files) {
  const own = new Set(source.split(/=>|\{/)[0].match(/\w+/g));
  const free = new Set(source.match(/(?<![.\w])\w+/g)?.filter((name) => !own.has(name)));
  const heads = [...before.matchAll(HELPER), ...before.matchAll(CALLBACK)].sort((a, b) => a.index - b.index);
  const head = heads.findLast(({ groups }) => groups?.parameters.replace(/:[^,]*/g, '').match(/\w+/g)?.some((name) => free.has(name)));
  if (!head?.groups?.helper) return head?.groups ? [head.groups.list] : [];
  const calls = new RegExp(`\\b${head.groups.helper}\\((?:[^()]|\\([^()]*\\))*\\)`, 'g');
  return files.flatMap((file) => read(file).match(calls) ?? []);
}

/**
 * Returns the text of a file, and that of the files whose names it exports too.
 * @param {string} file
 */
function exportsOf(file) {
  const files = new Set([file]);
  for (const each of files) for (const [, name] of read(each).matchAll(REEXPORT)) files.add(imported(each, name));
  return [...files].map(read).join('\n');
}

/** @param {string} file */
function declarationsIn(file) {
  const own = read(file);
  const written = [LITERAL, DECLARATION, MUTATION, ALIAS].flatMap((form) => [...own.matchAll(form)].map((match) => match.groups ?? {}));
  const whole = [...own.matchAll(WHOLE_IMPORT)].map(([, name, from]) => ({ name, text: exportsOf(imported(file, from)) }));
  const bindings = [...own.matchAll(BINDING)];
  const bound = bindings.flatMap(([text, looped, named]) => ((looped ?? named).match(/\w+/g) ?? []).map((name) => ({ name, text })));
  return [...written, ...whole, ...bound];
}

/**
 * Returns source text without the differences that a formatter makes.
 * @param {string} text
 */
function unformatted(text) {
  const bare = text.replace(/\/\*\*?\s.*?\*\//gs, '').replace(/\s/g, '');
  return bare.replace(/"/g, "'").replace(/[,;](?=[)\]}])/g, '').replace(/\((\w+)\)=>/g, '$1=>');
}

/**
 * Returns the keys code and reads_clock of a step. The digest is of a function's source text without whitespace and lines of comments,
 * and of the declarations, data files and environment variables that it names.
 * @param {Function} call
 * @param {{ file?: string, line?: number }} [at] the position of its step
 * @param {string} [main] the file that declares the first step of the topology
 */
function describeCode(call, { file, line = 1 } = {}, main = file) {
  const lines = file ? read(file).split('\n') : [];
  const written = lines[line - 1] ?? '';
  const factories = written.includes('=>') ? [] : [...written.matchAll(LAST_ARGUMENT)].map(([, text]) => text);
  const captured = main ? capturedArguments(String(call), lines.slice(0, line).join('\n'), filesOf(main)) : [];
  const texts = new Set([String(call), ...factories, ...captured]);
  const known = [...new Set([file, captured.length > 0 ? main : file])].flatMap((each) => (each ? declarationsFor(each) : []));
  for (const text of texts) {
    const names = new Set(text.match(/(?<![.\w])\w+/g));
    for (const declared of known) if (names.has(declared.name)) texts.add(declared.text);
  }
  const code = [...texts].join('\n').replace(/(?:^|[ \t])\/\/ .*|^\s*\/\/.*/gm, '');
  const files = [...code.matchAll(READ_FILE)].map(([, name]) => read(name) || read(path.resolve(path.dirname(file ?? ''), name)));
  const variables = code.includes('process.env') ? [...code.matchAll(VARIABLE)].map(([name]) => process.env[name]) : [];
  if (LOCAL_TIME.test(code)) variables.push(String([0, 6].map((month) => new Date(2020, month).getTimezoneOffset())));
  if (code.includes('process.argv')) variables.push(...process.argv.slice(2));
  let hash = 0;
  for (const character of unformatted([code, ...files, ...variables].join())) hash = (Math.imul(hash, 31) + character.charCodeAt(0)) >>> 0;
  const functions = [...texts].filter((text) => /=>|\breturn\b/.test(text)); // a constant reads the clock only once
  return { code: hash.toString(16), reads_clock: functions.some((text) => CLOCK.test(text)) || undefined };
}

module.exports = { describeCode };
