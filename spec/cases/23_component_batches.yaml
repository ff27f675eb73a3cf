# What a host may ask of a component that takes batches.
- id: batch-tuples
  checks: [78]
  title: it handles the tuples of a frame one by one, whose ids follow each other
  why: That is how the host counts them.
  kind: bolt
  side: component
  profile: echo
  batches: true
  steps:
    - send: '{"first":17,"comp":"source","stream":"default","task":3,"batch":[["a"],["b"]]}'
    - all:
        - '{"command":"emit","tuple":["a"],"anchors":17}'
        - '{"command":"emit","tuple":["b"],"anchors":18}'
        - '{"command":"ack","id":17}'
        - '{"command":"ack","id":18}'

- id: batch-many
  checks: [78]
  title: many frames in one write, with a heartbeat among them
  why: A host sends what it has.
  kind: bolt
  side: component
  profile: echo
  batches: true
  steps:
    - write: |
        {"first":1,"comp":"source","stream":"default","task":3,"batch":[["a"]]}
        end
        {"id":"2","comp":null,"stream":"__heartbeat","task":-1,"tuple":[]}
        end
        {"first":3,"comp":"source","stream":"default","task":3,"batch":[["b"],["c"]]}
        end
    - all:
        - '{"command":"emit","tuple":["a"],"anchors":1}'
        - '{"command":"emit","tuple":["b"],"anchors":3}'
        - '{"command":"emit","tuple":["c"],"anchors":4}'
        - '{"command":"ack","id":1}'
        - '{"command":"ack","id":3}'
        - '{"command":"ack","id":4}'
        - '{"command":"sync"}'

- id: batch-end-of-input
  checks: [73, 78]
  title: at the end of its input it has said all
  why: What it has gathered must not be lost.
  kind: bolt
  side: component
  profile: echo
  batches: true
  steps:
    - send: '{"first":1,"comp":"source","stream":"default","task":3,"batch":[["a"]]}'
    - until: '{"command":"ack","id":1}'
    - end: true

- id: credit
  checks: [79]
  title: it emits up to as many tuples as it is asked for, and then answers once
  why: More would exceed what the host may have under way.
  kind: spout
  side: component
  profile: count
  batches: true
  steps:
    - send: '{"command":"next","id":"","n":1}'
    - expect: '{"command":"emit","tuple":[1]}'
    - expect: '{"command":"sync"}'
    - pull: 2
      tuples: ['[2]', '[3]']
    - send: '{"command":"next","id":"","n":256}'
    - until: '{"command":"sync"}'

- id: credit-ends
  checks: [79]
  title: it takes acks and fails that come with a next, and emits again what failed
  why: It hears of the ends of its tuples in no other way.
  kind: spout
  side: component
  profile: count
  batches: true
  steps:
    - pull: 3
    - send: '{"command":"next","id":"","n":0,"acks":[${id1}]}'
    - expect: '{"command":"sync"}'
    - send: '{"command":"next","id":"","n":5,"acks":[${id3}],"fails":[${id2}]}'
    - expect: '{"command":"emit","tuple":[2]}'
    - until: '{"command":"sync"}'

- id: batch-big
  checks: [22, 78]
  title: a tuple of 5 MB comes through in a batch
  why: Batches bound how many small tuples are gathered, not how big one may be.
  kind: bolt
  side: component
  profile: echo
  batches: true
  limit: 60s
  steps:
    - send: '{"first":1,"comp":"source","stream":"default","task":3,"batch":[[${big}],["b"]]}'
    - all:
        - '{"command":"emit","tuple":[${big}],"anchors":1}'
        - '{"command":"emit","tuple":["b"],"anchors":2}'
        - '{"command":"ack","id":1}'
        - '{"command":"ack","id":2}'
