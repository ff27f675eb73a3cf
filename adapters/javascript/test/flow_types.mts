// Never run: tsc checks that flows carry their record types. Each @ts-expect-error fails the check if its line compiles.
import { Decimal, bolt, builtin, spout, topology, type Flow, type Infer } from 'gstorm';

interface Visit {
  user: string;
  page: string;
  ms: number | null;
}

type Equal<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
/** is<T>()(value) compiles only if the value has exactly the type T, so that any does not pass. */
declare function is<T>(): <V>(value: V, ...same: Equal<T, V> extends true ? [] : [never]) => void;
declare function anyFlow(flow: Flow): Flow;
declare function visitFlow(flow: Flow<Visit>): void;

topology('typed', (t) => {
  const visits = t.stream<Visit>('visits', builtin('json_lines'));
  visits.filter((v) => is<string>()(v.page)).peek((v) => [v[0], v.get('page'), [...v]]);
  // @ts-expect-error there is no such field
  visits.filter((v) => v.pgae);
  // @ts-expect-error it may be null
  visits.filter((v) => v.ms > 1);
  // @ts-expect-error there is no such field
  visits.groupBy('usr');
  // @ts-expect-error it is no number
  visits.tumblingWindow(60).sum('page');
  // @ts-expect-error there is no such option
  visits.tumblingWindow(60, { zone: 'UTC', erly: true });
  // @ts-expect-error there is no such field
  visits.dedupe({ by: ['user', 'url'] });

  const sizes = visits.map('size', async (v) => v.page.length).peek((v) => is<number>()(v.size));
  // @ts-expect-error map has dropped it
  sizes.filter((v) => v.page);
  visits.map(['who', 'size'], (v) => [v.user, v.page.length]).peek((v) => [is<string>()(v.who), is<number>()(v.size)]);
  // @ts-expect-error several fields need an array
  visits.map(['who', 'size'], (v) => v.user);
  visits.flatMap('part', (v) => v.page.match(/\w+/g)).peek((v) => is<string>()(v.part));
  visits.flatMap(['part', 'at'], (v) => v.page.split('/').map((part, at) => [part, at])).peek((v) => is<number>()(v.at));
  const slow = visits.each('slow', (v) => (v.ms ?? 0) > 100).project('user', 'slow');
  slow.peek((v) => [is<string>()(v.user), is<boolean>()(v.slow)]);
  // @ts-expect-error project has dropped it
  slow.groupBy('page');

  const counts = visits.groupBy('page').sessionWindow(60).count('n').name('counts');
  counts.peek((c) => [is<string>()(c.page), is<string>()(c.window_end), is<number>()(c.n)]);
  counts.late().peek((v) => is<number | null>()(v.ms));
  // @ts-expect-error it is not a part of the group
  counts.peek((c) => c.user);
  // @ts-expect-error the window has no early results
  counts.peek((c) => c.final);
  // @ts-expect-error there is no window
  visits.groupBy('page').count().peek((c) => [c.count, c.window_end]);
  const early = visits.tumblingWindow(60, { early: 5 }).groupBy('user').aggregate({ ms: 'mean(ms)', pages: 'list(page)', x: 'sum(ms) / count()' });
  early.peek((c) => [is<boolean>()(c.final), is<number | null>()(c.ms), is<string[]>()(c.pages), is<any>()(c.x)]);
  early.finals().top(3, { by: 'ms' }).peek((c) => [is<any[][]>()(c.top), is<string>()(c.window_start)]);
  visits.countWindow(10, { slide: 2 }).aggregate('longest', (all) => all[0].page).peek((c) => is<string>()(c.longest));
  visits.groupBy('user').persistentAggregate('last', (_, v) => v.page).peek((c) => [is<string>()(c.last), is<string>()(c.user)]);

  const payments = t.stream<{ user: string; amount: number }>('payments', builtin('json_lines'));
  const both = visits.merge(payments);
  // @ts-expect-error only one of the flows has it
  both.groupBy('amount');
  const matches = both.groupBy('user').match([{ name: 'v', from: 'visits' }], { within: 60, fields: { page: 'v.page' } });
  matches.peek((m) => m.page);
  matches.late().peek((m) => is<string>()(m.side));
  // @ts-expect-error there is no such field
  matches.peek((m) => m.user);
  visits.join<{ amount: number }>(payments, { on: 'user', within: 60 }).peek((j) => is<number>()(j.amount));

  // Results by name.
  visits.map(['who', 'n'], (v) => ({ n: 1, who: v.user })).peek((r) => is<string>()(r.who));
  visits.each(['a', 'b'], async () => ({ a: 1, b: '' })).peek((r) => is<number>()(r.a));
  visits.flatMap('word', async function* (v) { yield v.page; }).peek((r) => is<string>()(r.word));
  // @ts-expect-error it lacks n
  visits.map(['who', 'n'], (v) => ({ who: v.user }));

  // Schemas.
  const order = { user: String, amount: 'DECIMAL(10, 2)', at: Date, id: BigInt, days: 'ARRAY<TIMESTAMP>', any: Object, raw: Buffer } as const;
  is<{ user: string; amount: string; at: Date; id: bigint; days: Date[]; any: any }>()({} as Omit<Infer<typeof order>, 'raw'>);
  const orders = t.stream('orders', spout(order, function* () {}));
  orders.peek((o) => [is<Date>()(o.at), is<bigint>()(o.id), o.raw.toString('hex')]);
  // @ts-expect-error there is no such field
  orders.groupBy('usr');
  orders.each({ n: Number, ok: Boolean }, (o) => [o.user.length, true]).peek((o) => [is<number>()(o.n), is<boolean>()(o.ok), is<string>()(o.amount)]);
  orders.groupBy('user').persistentAggregate({ sum: BigInt }, (sum, o) => (sum ?? 0n) + o.id).peek((o) => is<bigint>()(o.sum));
  orders.tumblingWindow(60).aggregate({ last: Date }, (all) => all[0].at).peek((o) => is<Date>()(o.last));
  orders.to('day', bolt({ outputs: { day: 'DATE' }, process: (o) => [o.at] })).peek((o) => is<string>()(o.day));
  t.stream<Visit>('named', spout(['user'], function* () {})).peek((v) => is<string>()(v.page));
  t.stream('untyped', spout({ default: ['a'], late: { at: Date } }, function* () {})).peek((v) => v.whatever);
  // @ts-expect-error it is no type
  orders.map({ a: Map }, () => 1);

  // Tables and money.
  const sale = { id: 'INT', shop: String, amount: Decimal, tax: Decimal.type(10, 2) } as const;
  const sales = t.table('sales', spout(sale, function* () {}), { key: 'id' });
  sales.peek((s) => [is<Decimal>()(s.amount.plus(s.tax))]).groupBy('shop').sum('amount', 'total').peek((s) => is<Decimal>()(s.total));
  sales.groupBy('shop').top(3, { by: 'amount' }).peek((s) => [is<number>()(s.rank), is<number>()(s.id)]);
  sales.changes().peek((c) => is<string | undefined>()(c.old?.shop));
  // @ts-expect-error there is no such field
  sales.join(orders, { on: { shp: 'user' } });

  // Flows without declared fields accept any.
  const loose = t.stream('loose', builtin('lines'));
  loose.each('size', (l) => l.line.length).groupBy('whatever').tumblingWindow(60).sum('size').peek((l) => l.whatever);
  anyFlow(counts).groupBy('x').count('n').peek((c) => c.x).map('y', (c) => c.z).late();
  anyFlow(loose).merge(visits).project('x');
  visitFlow(visits.filter(() => true).groupBy('user'));
  // @ts-expect-error it has other fields
  visitFlow(sizes);
});
