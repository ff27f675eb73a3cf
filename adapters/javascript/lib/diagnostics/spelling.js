'use strict';

/**
 * Returns how many letters must be inserted, removed, replaced or swapped with their neighbour to turn a into b.
 * @param {string} a
 * @param {string} b
 */
function editDistance(a, b) {
  const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const [last, row] = [rows[i - 1], [i]];
    for (let j = 1; j <= b.length; j++) {
      row[j] = Math.min(last[j] + 1, row[j - 1] + 1, last[j - 1] + (a[i - 1] === b[j - 1] ? 0 : 1));
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1])
        row[j] = Math.min(row[j], rows[i - 2][j - 2] + 1);
    }
    rows.push(row);
  }
  return rows[a.length][b.length];
}

/**
 * Returns the word of the list that is closest to a misspelt one, or undefined if more than a third of the letters differ in all of them.
 * @param {string} word
 * @param {string[]} words
 */
function nearest(word, words) {
  const limit = Math.max(1, Math.floor(word.length / 3));
  const distances = words.map((other) => ({ other, distance: editDistance(word, other) }));
  const [near] = distances.sort((a, b) => a.distance - b.distance);
  return near && near.distance <= limit ? near.other : undefined;
}

/**
 * Returns ', did you mean x?', or '' if no word is close.
 * @param {string} word
 * @param {string[]} words
 */
function suggestion(word, words) {
  const near = nearest(String(word), words);
  return near === undefined ? '' : `, did you mean ${near}?`;
}

/**
 * Returns the field that a name is probably a typo of, ignoring letter case, or undefined. Any two single letters differ in one place, so
 * that does not count.
 * @param {string} name
 * @param {string[]} fields
 */
function nearMiss(name, fields) {
  const word = name.toLowerCase();
  const near = nearest(word, fields.map((field) => field.toLowerCase()));
  return word.length > 1 || near === word ? fields.find((field) => field.toLowerCase() === near) : undefined;
}

module.exports = { nearMiss, nearest, suggestion };
