// Failed tuples by the cause of their failure, the most first, each with what can be done with all of them.
import { busy, h, keyed, set, text } from '../dom.js';
import { ago, clean, name as shown, plural } from '../format.js';
import { componentLink } from '../links.js';

// causes makes the list. verbs are [[verb, title]] of buttons; act(verb, group) is called for them. update(groups, may): may says whether
// there are buttons.
export function causes(topology, verbs = [], act) {
  const list = h('ul', { class: 'causes', 'aria-label': 'By cause' });
  return {
    element: list,
    update(groups, may = false) {
      const sorted = [...(groups ?? [])].sort((a, b) => b.tuples - a.tuples);
      set(list, 'hidden', sorted.length === 0);
      keyed(list, sorted, (g) => g.id, (g) => one(topology, g, verbs, act, () => may));
      for (const button of list.querySelectorAll('button')) button.hidden = !may;
    },
  };
}

function one(topology, first, verbs, act) {
  let now = first;
  const number = h('b');
  const when = h('span', { class: 'when' });
  const { cause } = first;
  const place = cause.file ? ` at ${shown(cause.file, 200)}${cause.line ? `:${cause.line}` : ''}` : '';
  const element = h('li', null, number, h('div', null,
    cause.component && h('a', { href: componentLink(topology, cause.component) }, h('bdi', null, shown(cause.component, 60))), cause.component && ': ',
    h('bdi', { class: 'message' }, clean(cause.reason || 'cause unknown', 500), place), ' ', when),
  verbs.map(([verb, title]) => h('button', { type: 'button', class: verb === 'drop' ? 'danger' : null, 'data-cause': verb, onclick: (event) => verb === 'replay' ? busy(event.currentTarget, () => act(verb, now)) : act(verb, now) }, title)));
  return {
    element,
    update(group) {
      now = group;
      text(number, plural(group.tuples, 'tuple'));
      text(when, `first ${ago(group.first, Date.now())}, last ${ago(group.last, Date.now())}`);
    },
  };
}
