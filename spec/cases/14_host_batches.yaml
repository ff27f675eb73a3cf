# What a host has to do where batches were agreed on.
- id: host-batch-tuples
  checks: [78]
  title: a bolt gets its tuples in frames of many, with ids that are numbers, and may answer with one frame
  why: A frame for each tuple, and one more for each answer, is most of what a small tuple costs.
  kind: bolt
  side: host
  batches: true
  source: ['["a"]']
  steps:
    - expect: '{"first":"$=a","comp":"source","stream":"default","task":3,"batch":[["a"]]}'
    - send: '{"command":"batch","emits":[{"tuples":[[${a},["x"],["x2"]],[[${a}],["y"]]]},{"stream":"two","tuples":[[${a},["p",1.0]]]},{"stream":"straight","task":2,"tuples":[[null,["z"]]]}],"acks":[[${a},${a}]]}'
  outcome: {sink: ['["x"]', '["x2"]', '["y"]', '["p",1.0]', '["z"]'], told: [ack 1]}

- id: host-batch-columns
  checks: [78]
  title: each value of a column is a tuple, in its place among the others
  why: Interpreters write one flat list faster than a list for each tuple.
  kind: bolt
  side: host
  batches: true
  source: ['["a"]']
  steps:
    - expect: '{"first":"$=a"}'
    - send: '{"command":"batch","emits":[{"tuples":[[${a},["w"],1,["x",2,["y"]],["z"]]]}],"acks":[${a}]}'
  outcome: {sink: ['["w"]', '["x"]', '[2]', '[["y"]]', '["z"]'], told: [ack 1]}

- id: host-batch-order
  checks: [78]
  title: of one frame the emits come first, then the fails, then the acks, in whatever order its keys are
  why: So a tuple may be acked in the frame that has what came of it.
  kind: bolt
  side: host
  batches: true
  source: ['["a"]']
  steps:
    - expect: '{"first":"$=a"}'
    - send: '{"acks":[${a}],"fails":[${a}],"emits":[{"tuples":[[${a},["x"]]]}],"command":"batch"}'
  outcome: {sink: ['["x"]'], told: [fail 1], log: ['warn: ack of a tuple that is over']}

- id: host-batch-bad-value
  checks: [25, 78]
  title: a value that is no JSON spoils its tuple, and no other of the frame
  why: The others have nothing to do with it.
  kind: bolt
  side: host
  batches: true
  source: ['["a"]']
  steps:
    - expect: '{"first":"$=a"}'
    - send: '{"command":"batch","emits":[{"tuples":[[null,["x"]],[${a},[NaN]],[null,["y"]],[null]]}]}'
  outcome: {sink: ['["x"]', '["y"]'], told: [fail 1], errors: ['field "v"', emit without a tuple]}

- id: host-batch-unknown
  checks: [60, 61, 78]
  title: ids that are over or that nobody knows are left out of ranges and anchors
  why: A component may have an old answer left when its tuple has timed out.
  kind: bolt
  side: host
  batches: true
  source: ['["a"]']
  steps:
    - expect: '{"first":"$=a"}'
    - send: '{"command":"batch","emits":[{"tuples":[[[${a},999],["x"]]]}],"acks":[[0,1000],[998,999],"no"]}'
  outcome: {sink: ['["x"]'], told: [ack 1], log: ['warn: ack of a tuple that the task never got']}

- id: host-batch-misshapen
  checks: [18, 78]
  title: a batch whose lists are none is reported and passed over
  why: What it was meant to say can't be known; its tuples time out.
  kind: bolt
  side: host
  batches: true
  source: ['["a"]']
  steps:
    - expect: '{"first":"$=a"}'
    - send: '{"command":"batch","emits":{},"acks":[${a}]}'
    - send: '{"command":"batch","fails":[${a}]}'
  outcome: {told: [fail 1], log: ['warn: not a message']}

- id: host-batch-classic
  checks: [78]
  title: a component that takes batches may answer in classic messages
  why: Emits that want task ids have no other form.
  kind: bolt
  side: host
  batches: true
  source: ['["a"]']
  steps:
    - expect: '{"first":"$=a"}'
    - send: '{"command":"emit","anchors":["${a}"],"tuple":["x"]}'
    - expect: '[2]'
    - send: '{"command":"ack","id":${a}}'
  outcome: {sink: ['["x"]'], told: [ack 1]}

- id: host-batch-tick
  checks: [59, 78]
  title: ticks and heartbeats stay messages of their own
  why: A library tells them by their stream.
  kind: bolt
  side: host
  batches: true
  config: {topology.tick.tuple.freq.secs: 1}
  steps:
    - expect: '{"id":"$=t","comp":"__system","stream":"__tick","task":-1,"tuple":[1]}'
    - send: '{"command":"batch","acks":[${t}]}'
    - until: '{"stream":"__heartbeat"}' # the next tick may come before it
    - send: '{"command":"sync"}'

- id: host-credit
  checks: [79]
  title: a spout may answer with batches, the last of which may be its sync
  why: It is asked for many tuples at once.
  kind: spout
  side: host
  batches: true
  steps:
    - expect: '{"command":"next","id":"","n":"$int"}'
    - send: '{"command":"batch","emits":[{"tuples":[[{"a":1.0},["x"]],[null,["y"]]]}]}'
    - send: '{"command":"batch","emits":[{"stream":"two","tuples":[[null,["p","q"]]]}],"sync":true}'
    - expect: '{"command":"next","id":"","n":"$int","acks":[{"a":1.0}]}'
    - send: '{"command":"sync"}'
  outcome: {acked: 1, sink: ['["x"]', '["y"]', '["p","q"]']}

- id: host-credit-fail
  checks: [79]
  title: fails come with a next as well
  why: What failed may be emitted again at once.
  kind: spout
  side: host
  batches: true
  steps:
    - expect: '{"command":"next"}'
    - send: '{"command":"batch","emits":[{"tuples":[["m",["fail"]]]}],"sync":true}'
    - expect: '{"command":"next","id":"","n":"$int","fails":["m"]}'
    - send: '{"command":"batch","emits":[{"tuples":[["m",["x"]]]}],"sync":true}'
    - expect: '{"command":"next","id":"","n":"$int","acks":["m"]}'
    - send: '{"command":"sync"}'
  outcome: {acked: 1, failed: 1}

- id: host-credit-pending
  checks: [48, 79]
  title: it is asked for not more than topology.max.spout.pending leaves room for
  why: That bounds what is under way.
  kind: spout
  side: host
  batches: true
  config: {topology.max.spout.pending: 3}
  steps:
    - expect: '{"command":"next","id":"","n":3}'
    - send: '{"command":"batch","emits":[{"tuples":[[1,["hold 300ms"]]]}],"sync":true}'
    - expect: '{"command":"next","id":"","n":2}'
    - send: '{"command":"sync"}'

- id: host-batch-big
  checks: [22, 78]
  title: a tuple of 5 MB comes through in a batch, both ways
  why: Batches bound how many small tuples are gathered, not how big one may be.
  kind: bolt
  side: host
  batches: true
  source: ['[${big}]']
  limit: 60s
  steps:
    - expect: '{"first":"$=a","batch":[[${big}]]}'
    - send: '{"command":"batch","emits":[{"tuples":[[${a},[${big}]]]}],"acks":[${a}]}'
  outcome: {sink: ['[${big}]'], told: [ack 1]}
