# What a host has to be able to read, and how it writes.
- id: host-crlf
  checks: [14]
  title: lines may end with CR LF
  why: Programs on Windows write them.
  kind: spout
  side: host
  steps:
    - expect: '{"command":"next","id":""}'
    - write: "{\"command\":\"emit\",\"tuple\":[\"a\"]}\r\nend\r\n"
    - expect: '[2]'

- id: host-multiline
  checks: [15]
  title: JSON may stand on several lines
  why: The frame ends with its end line; nothing says that its JSON is one line.
  kind: spout
  side: host
  steps:
    - expect: '{"command":"next","id":""}'
    - write: "{\n  \"command\": \"emit\",\n  \"tuple\": [\n    \"a\"\n  ]\n}\nend\n"
    - expect: '[2]'

- id: host-blank-lines
  checks: [16]
  title: blank lines around a message are nothing
  why: Some libraries write one line break too many.
  kind: spout
  side: host
  steps:
    - expect: '{"command":"next","id":""}'
    - write: "\n\n{\"command\":\"emit\",\"tuple\":[\"a\"]}\n\nend\n"
    - expect: '[2]'

- id: host-noise-prefix
  checks: [17]
  title: a line that user code prints before a message costs only itself
  why: A forgotten puts must not end a topology.
  kind: spout
  side: host
  steps:
    - expect: '{"command":"next","id":""}'
    - write: "hello\n{\"command\":\"emit\",\"tuple\":[\"a\"]}\nend\n"
    - expect: '[2]'
  outcome: {log: ['warn: hello']}

- id: host-noise-frame
  checks: [18]
  title: a frame that is no message is reported and passed over
  why: Petrel writes one on purpose; user code prints the word end.
  kind: spout
  side: host
  steps:
    - expect: '{"command":"next","id":""}'
    - write: "E_SPOUTFAILED\nend\nend\n"
    - send: '{"command":"emit","tuple":["a"]}'
    - expect: '[2]'
  outcome: {log: ['warn: E_SPOUTFAILED']}

- id: host-noise-at-exit
  checks: [19]
  title: what is printed at the very end is reported
  why: It often says why the component ended.
  kind: bolt
  side: host
  steps:
    - write: "Exiting\n"
    - exit: 3
  outcome: {log: ['warn: Exiting'], restarts: 1, errors: ['exited with code 3']}

- id: host-split-writes
  checks: [20]
  title: a frame may come byte by byte
  why: A pipe keeps no boundaries.
  kind: spout
  side: host
  steps:
    - expect: '{"command":"next","id":""}'
    - send: '{"command":"emit","tuple":["é😀"]}'
      bytewise: true
    - expect: '[2]'
  outcome: {sink: ['["\u00e9\ud83d\ude00"]']}

- id: host-coalesced
  checks: [21, 40]
  title: a hundred frames may come in one write, and each gets its answer
  why: A pipe keeps no boundaries.
  kind: spout
  side: host
  steps:
    - expect: '{"command":"next","id":""}'
    - send: '{"command":"emit","tuple":["a"]}'
      times: 100
      together: true
    - expect: '[2]'
      times: 100

- id: host-big-emit
  checks: [22]
  title: a tuple of 5 MB comes whole
  why: The protocol has no limit.
  kind: spout
  side: host
  limit: 60s
  steps:
    - expect: '{"command":"next","id":""}'
    - send: '{"command":"emit","tuple":[${big}]}'
    - expect: '[2]'
  outcome: {sink: ['[${big}]']}

- id: host-big-tuple
  checks: [22]
  title: a tuple of 5 MB is handed over whole
  why: The protocol has no limit.
  kind: bolt
  side: host
  source: ['[${big}]']
  limit: 60s
  steps:
    - expect: '{"tuple":[${big}]}'

- id: host-ascii
  checks: [23]
  title: what is no ASCII is written with escapes
  why: storm.py reads its input in the locale's encoding.
  kind: bolt
  side: host
  source: ['["é😀\u2028\u0000"]']
  steps:
    - expect: '{"tuple":["é😀\u2028\u0000"]}'

- id: host-numbers
  checks: [24]
  title: numbers stay as they were written
  why: 1.0 is not 1 in many languages, and an id may have more digits than a float.
  kind: spout
  side: host
  steps:
    - expect: '{"command":"next","id":""}'
    - send: '{"command":"emit","tuple":[[1.0,1,18446744073709551616,1e400]]}'
    - expect: '[2]'
  outcome: {sink: ['[[1.0,1,18446744073709551616,1e400]]']}

- id: host-nan
  checks: [25]
  title: a number that JSON does not have fails its tuple only
  why: Python writes NaN unasked. Null in its place would change what the tuple says.
  kind: spout
  side: host
  steps:
    - expect: '{"command":"next","id":""}'
    - write: "{\"command\":\"emit\",\"id\":1,\"tuple\":[NaN]}\nend\n"
    - expect: '[]'
    - send: '{"command":"sync"}'
    - expect: '{"command":"fail","id":1}'
  outcome: {errors: ['NaN']}

- id: host-no-deadlock
  checks: [26]
  title: host and component may both write much before they read
  why: A pipe holds 64 KiB. A host that waits for its write before it reads would stand still.
  kind: bolt
  side: host
  source: ['[${big}]']
  limit: 60s
  steps:
    - send: '{"command":"log","level":0,"msg":"a line that is long enough to fill all pipes when it comes very many times"}'
      times: 12000
      together: true
    - expect: '{"tuple":[${big}]}'
