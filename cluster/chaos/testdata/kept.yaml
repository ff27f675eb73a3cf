# Counts words, and keeps the counts. Each word brings a commit, because the spout then only waits for its ack.
name: kept
config: {gstorm.commit.secs: 1}
spouts: [{id: words, builtin: generate, options: {rate: 1, fields: [{word: [a, b, c]}]}}]
bolts: [{id: count, builtin: count, options: {by: word}}]
streams: [{from: words, to: count, grouping: {type: FIELDS, args: [word]}}]
