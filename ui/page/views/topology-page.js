// What the pages of a topology have in common: its name, what may be done to it, and the way from one to the other.
import { h, keyed, put, set, text } from '../dom.js';
import { age, bytes, count, name as shown, plural } from '../format.js';
import { boardLink } from '../links.js';
import { actions } from '../dialogs/actions.js';
import { tabs } from '../parts/pages.js';
import { instead } from './frame.js';

// ofRunning are the pages that a topology has only while it runs.
const ofRunning = ['traces', 'failures', 'checkpoints', 'queries'];

// boardPill leads to a board.
function boardPill(topo, { id }) {
  const element = h('a', { href: boardLink(topo, id) }, h('bdi'));
  return { element, update(b) { text(element.firstChild, shown(b.title || b.id, 80)); } };
}

// commit is the last commit of a topology; null if its state is not stored.
function commit({ commit: c, now }) {
  if (!c) return null;
  if (!c.number) return 'no checkpoint yet';
  return `checkpoint ${c.number} ${age((new Date(now) - new Date(c.at)) / 1000)} ago${c.bytes > 0 ? `, state ${bytes(c.bytes)}` : ''}`;
}

// badge shows a number on a tab.
function badge(nav, page, n) {
  const link = nav.querySelector(`[data-page=${page}]`);
  if (!link.lastElementChild) link.append(' ', h('b', { class: 'number-of' }));
  text(link.lastElementChild, n > 0 ? count(n) : '');
}

// topologyPage makes one: id is its own in parts/pages.js, body what is in it. The view that is made of it passes on update,
// refused and gone.
export function topologyPage(topo, id, ...body) {
  return topologyPageWith(topo, id, actions(), ...body);
}

// topologyPageWith is topologyPage with a bar of buttons that the body uses, too.
export function topologyPageWith(topo, id, bar, ...body) {
  const facts = h('p', { class: 'facts' });
  const boards = h('nav', { class: 'board-links', 'aria-label': 'Boards', hidden: true });
  const ended = h('p', { class: 'verdict', role: 'status', 'data-level': 'warn', hidden: true }, 'It no longer exists. This is its last known status.');
  const heading = h('bdi', null, shown(topo));
  const element = h('div', { class: 'view' });
  const nav = tabs(topo, id);
  put(element, h('div', { class: 'title' }, h('div', null, h('h1', null, heading), facts, boards), bar.element), nav, ended, body);
  return {
    element,
    update(t) {
      text(heading, shown(t.name)); // the address may have its id
      text(facts, [t.status !== t.state ? t.status : null, t.state, t.uptime_seconds > 0 && `${t.status === 'ended' ? 'ran for' : 'up'} ${age(t.uptime_seconds)}`, t.version > 0 && `version ${t.version}`, plural((t.components ?? []).reduce((n, c) => n + c.tasks, 0), 'task'), commit(t), t.file]
        .filter(Boolean).map((part) => shown(part, 200)).join(' · '));
      bar.update(t);
      set(element, 'data-ended', t.status === 'ended');
      const has = [t.kind, t.commit && 'checkpoints', ...(t.components ?? []).map((c) => c.command)];
      for (const a of nav.querySelectorAll('[data-of]')) a.parentNode.hidden = !has.includes(a.dataset.of);
      for (const page of ofRunning) nav.querySelector(`[data-page=${page}]`).parentNode.hidden ||= Boolean(t.end);
      badge(nav, 'dead-letters', t.dead_letters);
      badge(nav, 'failures', (t.stuck ?? []).reduce((n, s) => n + s.tuples, 0));
      boards.hidden = !t.boards?.length;
      keyed(boards, t.boards ?? [], (b) => b.id, (b) => boardPill(topo, b));
    },
    refused: (why) => instead(element, `${shown(topo, 60)} can’t be shown`, why.message),
    gone() {
      bar.update({ actions: [] });
      set(element, 'data-ended', true);
      ended.hidden = false;
    },
  };
}
