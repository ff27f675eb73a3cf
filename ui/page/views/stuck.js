// The tuples that bolts keep failing, each with its key, attempts and values, and a button that sends it to the dead letters.
import { busy, h, keyed, section, set, text } from '../dom.js';
import { post } from '../api.js';
import { age, clean, count, moment, name as shown, plural } from '../format.js';
import { componentLink, topologyPath } from '../links.js';
import { inline } from '../parts/values.js';
import { say } from '../say.js';

// stuck makes the section, which is hidden while no tuple is stuck. changed() is called after a tuple was given up.
export function stuck(topology, changed) {
  const list = h('ol', { class: 'errors tall', tabindex: '0', 'aria-label': 'Stuck tuples' });
  const note = h('p', { class: 'soft' });
  const element = section('Stuck tuples', note);
  element.hidden = true;

  async function giveUp(id) {
    try {
      const { tuples: [outcome] } = await (await post(topologyPath(topology, 'failures', 'give-up'), { ids: [id] })).json();
      say(outcome.outcome === 'pending' ? 'The tuple becomes a dead letter when its bolt returns from the current call, unless that call handles it.'
        : `The tuple is now the dead letter ${shown(outcome.letter, 40)}.`);
    } catch (error) {
      say(clean(error.message, 500), true);
    }
    await changed();
  }

  return {
    element,
    // update takes the tuples to show, the number of all, and whether the user may give them up.
    update(tuples, total, mayAct) {
      set(element, 'hidden', tuples.length === 0);
      if (tuples.length > 0 && !list.parentNode) note.before(list);
      keyed(list, tuples.map((f) => ({ ...f, mayAct })), (f) => f.id, (f) => one(topology, f, giveUp));
      text(note, [total > tuples.length && `${count(tuples.length)} of ${count(total)} shown.`,
        'Each is retried until its bolt handles it, or gstorm.retry.max makes it a dead letter. The later tuples of its key wait.',
        !mayAct && 'Their values and sending them to the dead letters require the role operate.'].filter(Boolean).join(' '));
    },
  };
}

function one(topology, first, giveUp) {
  const attempts = h('span', { class: 'times' });
  const since = h('span', { class: 'when' });
  const waiting = h('span');
  const reason = h('bdi', { class: 'message' });
  const place = h('bdi', { class: 'place' });
  const button = h('button', { type: 'button', 'data-action': 'give-up', onclick: () => busy(button, () => giveUp(first.id)) }, 'Send to dead letters');
  const element = h('li', null,
    h('div', { class: 'meta' }, h('a', { href: componentLink(topology, first.component) }, h('bdi', null, shown(first.component, 60))), h('span', null, `task ${first.task}`),
      first.node && h('bdi', null, `on ${shown(first.node, 60)}`), first.key && h('bdi', null, `key ${shown(first.key, 200)}`), attempts, since, waiting, h('bdi', null, `id ${shown(first.id, 40)}`)),
    h('p', null, reason, ' ', place),
    first.values?.length > 0 && h('p', { class: 'place values' }, h('bdi', null, inline(first.values.slice(0, 50), 500), first.more > 0 && h('span', { class: 'soft' }, `and ${count(first.more)} more`))),
    first.refusal ? h('p', { class: 'soft' }, h('bdi', null, `It can’t be sent to the dead letters: ${clean(first.refusal, 300)}.`)) : h('div', { class: 'tools' }, button));
  return {
    element,
    update(f) {
      const cause = f.cause ?? {};
      text(attempts, plural(f.times, 'attempt'));
      text(since, `stuck for ${age((Date.now() - moment(f.first)) / 1000)}`);
      text(waiting, f.waiting > 0 ? `${plural(f.waiting, 'later tuple')} waiting` : '');
      set(waiting, 'hidden', !(f.waiting > 0));
      text(reason, clean(cause.reason || 'The cause is unknown.', 1000));
      text(place, cause.file ? `${shown(cause.file, 200)}${cause.line ? `:${cause.line}` : ''}` : '');
      set(button, 'hidden', !f.mayAct);
    },
  };
}
