# What a host may ask of a bolt.
- id: heartbeat
  checks: [54]
  title: it answers a heartbeat with a sync
  why: A bolt that does not is taken for one that hangs, and killed.
  kind: bolt
  side: component
  steps:
    - send: '{"id":"-7","comp":null,"stream":"__heartbeat","task":-1,"tuple":[]}'
    - expect: '{"command":"sync"}'
    - send: '{"id":"-8","comp":null,"stream":"__heartbeat","task":-1,"tuple":[]}'
    - expect: '{"command":"sync"}'

- id: tuple
  checks: [53, 63]
  title: it emits what it made of a tuple, anchored to it, and then acks it
  why: The other way round the tree of the tuple would be complete before all of it is known.
  kind: bolt
  side: component
  profile: echo
  steps:
    - send: '{"id":"-6955786537413359385","comp":"source","stream":"default","task":3,"tuple":["a"]}'
    - expect: '{"command":"emit","tuple":["a"],"anchors":["-6955786537413359385"]}'
    - expect: '{"command":"ack","id":"-6955786537413359385"}'

- id: tuple-extra-keys
  checks: [76]
  title: keys of a tuple that it does not know do not matter
  why: A later version of the protocol may have more.
  kind: bolt
  side: component
  profile: echo
  steps:
    - send: '{"more":{"x":1},"id":"1","comp":"source","stream":"default","task":3,"tuple":["a"]}'
    - expect: '{"command":"emit","tuple":["a"],"anchors":["1"]}'
    - expect: '{"command":"ack","id":"1"}'

- id: tuples-together
  checks: [21, 65]
  title: several tuples in one write are handled in order, also while it waits for task ids
  why: A host sends the next tuple before the one before it is done.
  kind: bolt
  side: component
  profile: echo
  steps:
    - write: |
        {"id":"1","comp":"source","stream":"default","task":3,"tuple":["a"]}
        end
        {"id":"2","comp":"source","stream":"default","task":3,"tuple":["b"]}
        end
        {"id":"-7","comp":null,"stream":"__heartbeat","task":-1,"tuple":[]}
        end
        {"id":"3","comp":"source","stream":"default","task":3,"tuple":["c"]}
        end
    - all:
        - '{"command":"emit","tuple":["a"],"anchors":["1"]}'
        - '{"command":"ack","id":"1"}'
        - '{"command":"emit","tuple":["b"],"anchors":["2"]}'
        - '{"command":"ack","id":"2"}'
        - '{"command":"sync"}'
        - '{"command":"emit","tuple":["c"],"anchors":["3"]}'
        - '{"command":"ack","id":"3"}'

- id: tuple-byte-by-byte
  checks: [20]
  title: a tuple may come byte by byte
  why: A pipe keeps no boundaries.
  kind: bolt
  side: component
  profile: echo
  steps:
    - send: '{"id":"1","comp":"source","stream":"default","task":3,"tuple":["\u00e9"]}'
      bytewise: true
    - expect: '{"command":"emit","tuple":["é"],"anchors":["1"]}'
    - expect: '{"command":"ack","id":"1"}'

- id: unicode
  checks: [23]
  title: text of any script comes through
  why: Encodings of the locale must not matter.
  kind: bolt
  side: component
  profile: echo
  steps:
    - send: '{"id":"1","comp":"source","stream":"default","task":3,"tuple":["\u00e9\ud83d\ude00\u2028\u0000 end\nend\n"]}'
    - expect: '{"command":"emit","tuple":["é😀\u2028\u0000 end\nend\n"],"anchors":["1"]}'
    - expect: '{"command":"ack","id":"1"}'

- id: values
  checks: [24]
  title: values of all types come through
  why: A tuple's values are any JSON.
  kind: bolt
  side: component
  profile: echo
  steps:
    - send: '{"id":"1","comp":"source","stream":"default","task":3,"tuple":[[null,true,false,-5,9007199254740991,0.5,"",{"a":{"b":[]}}]]}'
    - expect: '{"command":"emit","tuple":[[null,true,false,-5,9007199254740991,0.5,"",{"a":{"b":[]}}]],"anchors":["1"]}'
    - expect: '{"command":"ack","id":"1"}'

- id: big-tuple
  checks: [22, 26]
  title: a tuple of 5 MB comes through
  why: The protocol has no limit.
  kind: bolt
  side: component
  profile: echo
  limit: 60s
  steps:
    - send: '{"id":"1","comp":"source","stream":"default","task":3,"tuple":[${big}]}'
    - expect: '{"command":"emit","tuple":[${big}],"anchors":["1"]}'
    - expect: '{"command":"ack","id":"1"}'

- id: tick
  checks: [59]
  title: it lives on after a tick
  why: Ticks come to every bolt of a topology that has them in its configuration.
  kind: bolt
  side: component
  profile: echo
  steps:
    - send: '{"id":"9","comp":"__system","stream":"__tick","task":-1,"tuple":[1]}'
    - send: '{"id":"1","comp":"source","stream":"default","task":3,"tuple":["a"]}'
    - until: '{"command":"emit","tuple":["a"],"anchors":["1"]}'
    - until: '{"command":"ack","id":"1"}'
