const { builtin, topology } = require('gstorm');

module.exports = topology('numbers', (t) => {
  t.stream('numbers', builtin('generate', { count: 5 })).filter(({ n }) => n > 2).each('twice', ({ n }) => n * 2);
});
