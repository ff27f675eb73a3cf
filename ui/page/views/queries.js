// The standing queries of a topology: what they ask, what they have answered, and new ones.
import { h, put, section, text } from '../dom.js';
import { post } from '../api.js';
import { clean, clock, count, name as shown } from '../format.js';
import { topologyPath } from '../links.js';
import { ask } from '../dialogs/dialog.js';
import { follow } from '../parts/follow.js';
import { table } from '../parts/table.js';
import { say } from '../say.js';
import { session } from '../session.js';
import { filter } from './failures.js';
import { topologyPage } from './topology-page.js';

const most = 500; // that are shown

const state = (q) => q.status?.state ?? 'starts';
const levels = { suspended: 'bad', waits: 'warn', starts: 'warn' };
const rank = (q) => ['bad', 'warn', 'good'].indexOf(level(q));
const level = (q) => levels[state(q)] ?? (q.status.failures > 0 ? 'warn' : 'good');

// said is why a query is suspended, what has failed, or its last answer.
function said({ status }) {
  if (!status) return '';
  if (status.reason || status.failure) return clean(status.reason || status.failure, 500);
  return status.last ? `${clock(status.answered).slice(0, 8)} ${clean(status.last, 500)}` : '';
}

const columns = (open) => [
  { title: 'Query', name: true, short: true, value: (q) => shown(q.name, 60), act: open }, { title: 'State', level, value: state },
  { title: 'Tuples', number: true, hint: 'that it was given', value: (q) => count(q.status?.tuples ?? 0) }, { title: 'Results', number: true, value: (q) => count(q.status?.answers ?? 0) },
  { title: 'Failed', number: true, value: (q) => count(q.status?.failures ?? 0) }, { title: 'Last result or error', name: true, wide: true, level, value: said },
];

export function queries({ topo }) {
  let role = '';
  let who = {}; // limited rights give the verb queries apart from the role
  let ended = false;
  const mayChange = () => (who.name ? who.verbs.includes('queries') : role === 'operate' || role === 'admin');
  const search = filter('find…', () => show());
  const facts = h('span', { class: 'soft', role: 'status' });
  const problem = h('p', { class: 'problem', role: 'status' });
  const list = table({ label: 'Queries', columns: columns(look), key: (q) => `${q.name} ${q.number}`, empty: 'There are none yet.' });
  const add = h('button', { type: 'button', class: 'primary', 'data-action': 'add', hidden: true, onclick: () => write('') }, 'Add a query…');
  const part = section('Queries', h('div', { class: 'tools' }, add, search.element, facts), problem, list.element);
  part.dataset.loading = '';
  const page = topologyPage(topo, 'queries', part);

  // write asks for the text of a query. name is that of the one to change; "": it is a new one.
  async function write(name, before = '') {
    const query = h('textarea', { rows: 8, cols: 60, required: true, spellcheck: 'false', 'aria-label': 'The query', placeholder: "INSERT INTO alerts\nSELECT user, count(*) AS n\nFROM TUMBLE(logins, at, INTERVAL '10' MINUTE)\nWHERE ok = false\nGROUP BY user, window_start, window_end\nHAVING count(*) > 5" });
    query.value = before;
    await ask({
      title: name ? ['Change ', h('bdi', null, shown(name, 60))] : 'Add a query', action: name ? 'Change it' : 'Add it',
      body: [h('p', null, query), name && h('p', { class: 'soft' }, 'Changing a query resets its state.')],
      submit: async () => {
        const [done] = await (await post(topologyPath(topo, 'queries'), { add: [{ name, text: query.value }] })).json();
        const warnings = (done.warnings ?? []).map((w) => ` Warning: ${clean(w, 500)}.`).join('');
        say(`${shown(done.name, 60)}: ${done.done}.${warnings}`, warnings !== '');
        await reader.again();
      },
    });
  }

  // look shows the text of a query, which those who may operate can change or drop.
  async function look(q) {
    const costs = h('div', { class: 'soft' });
    post(topologyPath(topo, 'queries', 'explain'), { query: q.name }).then((r) => r.json()).then((e) => {
      const reads = e.reads.map((r) => h('span', null, `reads ${shown(r.stream, 60)}: ${clean(r.found, 200)}. `));
      put(costs, h('p', null, reads, !e.operators && `It becomes ${e.steps.map((s) => s.builtin).join(', ')}.`), e.operators && h('pre', null, h('bdi', null, clean(e.operators, 20000))),
        (e.warnings ?? []).map((w) => h('p', null, `Warning: ${clean(w, 500)}.`)));
    }, (error) => text(costs, error.message));
    const may = mayChange();
    const dropped = await ask({
      title: h('bdi', null, shown(q.name, 60)), body: [h('pre', null, h('bdi', null, clean(q.text, 20000))), costs, may && h('button', { type: 'button', 'data-action': 'change', onclick: (event) => {
        event.target.closest('dialog').close();
        write(q.name, q.text);
      } }, 'Change it…')],
      action: may ? 'Drop it' : 'Close', danger: may,
      submit: async () => {
        if (may) await post(topologyPath(topo, 'queries'), { drop: [q.name] });
        return may;
      },
    });
    if (dropped) {
      say(`${shown(q.name, 60)} is dropped.`);
      await reader.again();
    }
  }

  const all = new Map(); // by name
  const show = () => {
    const found = [...all.values()].filter(search.passes).sort((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1));
    list.update(found.slice(0, most));
    search.element.hidden = all.size < 2;
    text(facts, found.length > most ? `${count(most)} of ${count(found.length)} shown, suspended ones first` : search.on() ? `${count(found.length)} of ${count(all.size)}` : '');
  };
  const reader = follow(() => `${topologyPath(topo, 'queries')}?follow=true`, (news, first) => {
    delete part.dataset.loading;
    if (first) all.clear();
    for (const q of news.queries) all.set(q.name, q);
    for (const name of news.gone ?? []) all.delete(name);
    show();
  }, problem);

  return {
    ...page,
    update(t) {
      page.update(t);
      if (role !== t.role) session(t.name).then((answer) => { who = answer; add.hidden = ended || !mayChange(); });
      role = t.role;
      ended = false;
      add.hidden = !mayChange();
    },
    gone() {
      page.gone();
      ended = true;
      add.hidden = true;
    },
    close: () => reader.close(),
  };
}
