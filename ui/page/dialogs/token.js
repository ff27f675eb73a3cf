import { h } from '../dom.js';
import { logIn } from '../session.js';
import { ask, field } from './dialog.js';

// askToken asks for the token that the server wants; refused says that there was one, login that a person can log in instead.
export function askToken(refused, login) {
  const input = h('input', { type: 'password', autocomplete: 'off', spellcheck: 'false', required: true });
  return ask({
    title: login ? 'Log in' : refused ? 'Another token is needed' : 'A token is needed',
    body: [
      login && h('p', null, h('button', { type: 'button', class: 'primary', 'data-action': 'login', onclick: logIn }, 'Log in with single sign-on')),
      h('p', null, refused ? 'The server does not accept the token of this tab.' : login ? 'Or give a token.' : 'This server requires a token.'),
      field('Token', input, 'It is kept until this tab is closed. “gstorm token new” creates one.'),
    ],
    action: 'Go on',
    closable: false,
    submit: () => {
      const value = input.value.trim();
      if (!/^[\x21-\x7e]+$/.test(value)) throw new Error('A token has only ASCII letters, digits and punctuation, and no spaces.');
      return value;
    },
  });
}
