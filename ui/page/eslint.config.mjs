// The page's modules keep to the rules of the JavaScript library, with a browser's names.
import library from '../../adapters/javascript/eslint.config.js';

const names = [
  ...['AbortController', 'BroadcastChannel', 'Event', 'Node', 'ReadableStream', 'ResizeObserver', 'Response', 'TextDecoderStream', 'URL', 'URLSearchParams', 'WebSocket', 'Worker'],
  ...['clearTimeout', 'console', 'devicePixelRatio', 'document', 'fetch', 'getComputedStyle', 'history', 'innerHeight', 'innerWidth', 'localStorage'],
  ...['location', 'matchMedia', 'onmessage', 'performance', 'postMessage', 'requestAnimationFrame', 'scrollTo'],
  ...['sessionStorage', 'setInterval', 'setTimeout', 'window'],
];

export default [
  { ignores: ['libraries/'] },
  {
    linterOptions: library[0].linterOptions,
    languageOptions: { sourceType: 'module', globals: Object.fromEntries(names.map((name) => [name, 'readonly'])) },
    rules: { ...library[0].rules, 'max-len': 'off' },
  },
];
