'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Decimal } = require('../lib');

const of = (text) => new Decimal(text);

test('arithmetic is exact, and keeps the scale', () => {
  const results = [of('0.1').plus(0.2), of('9.50').minus('100'), of('-0.05').times('1.19'), of('1e3').plus(1n), of('-.5').abs(), Decimal.max('9.50', '100.00')];
  assert.deepEqual(results.map(String), ['0.3', '-90.50', '-0.0595', '1001', '0.5', '100.00']);
});

test('division and rounding go half away from zero', () => {
  const results = [of(1).div(3, 4), of('-1').div('0.08', 0), of('2.675').round(2), of('-0.004').toFixed(2), of(5).toFixed(2)];
  assert.deepEqual(results.map(String), ['0.3333', '-13', '2.68', '0.00', '5.00']);
  assert.throws(() => of(1).div(0), RangeError);
});

test('comparisons go by value', () => {
  assert.deepEqual([of('9.50').lt('100.00'), of('1.0').eq(1), of('-2').gte('-1.5'), of(2).cmp('2.00')], [true, true, false, 0]);
});

test('operators throw, and texts have all digits', () => {
  const amount = of('9.50');
  for (const misuse of [() => amount + 1, () => amount > of(100), () => Math.max(amount, 1), () => '' + amount]) assert.throws(misuse, /use plus/);
  assert.throws(() => of(null), /null is no decimal number/);
  assert.deepEqual([`${amount}`, JSON.stringify({ amount })], ['9.50', '{"amount":"9.50"}']);
});
