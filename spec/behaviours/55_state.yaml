theme: State, timers and positions
behaviours:
- id: state
  title: a state has a value for each key, which outlives the handler and begins with what the bolt says
  why: Counts and sessions are written like variables.
  kind: bolt
  grouping: [word]
  ruby: &total-ruby |
    class Subject < Gstorm::Bolt
      output_fields :x
      state(:total) { 0 }
      on_receive(emit: false) { |t| self.total += t.n; emit total }
    end
  python: &total-python |
    from gostorm import State
    class Subject(Bolt):
        outputs = ["x"]
        total = State(int)
        def process(self, tup):
            self.total += tup.n
            self.emit([self.total])
  javascript: &total-javascript |
    const subject = bolt({
      outputs: ['x'], state: { total: () => 0 },
      process(t, { state, emit }) { state.total += t.n; emit([state.total]); },
    });
  steps:
  - tuple: '["a",1]'
  - expect: '{"command":"emit","tuple":[1],"anchors":1}'
  - expect: '{"command":"put","state":"total","key":["a"],"value":1}'
  - expect: '{"command":"ack","id":1}'
  - tuple: '["b",10]'
  - expect: '{"command":"emit","tuple":[10]}'
  - expect: '{"command":"put","state":"total","key":["b"],"value":10}'
  - expect: '{"command":"ack","id":2}'
  - tuple: '["a",2]'
  - expect: '{"command":"emit","tuple":[3]}'
  - expect: '{"command":"put","state":"total","key":["a"],"value":3}'
  - expect: '{"command":"ack","id":3}'

- id: state-asked
  title: the host is asked once for all keys of a frame that the process does not have, before the first tuple is handled
  why: A question for each tuple would cost more than the tuple.
  kind: bolt
  grouping: [word]
  states: ['["total",["a"],100]', '["total",["c"],300]']
  ruby: *total-ruby
  python: *total-python
  javascript: *total-javascript
  steps:
  - send: '{"first":1,"comp":"source","stream":"default","task":3,"batch":[["a",1],["b",1],["a",1]]}'
  - expect: '{"command":"get","keys":[["a"],["b"]]}'
  - until: '{"command":"put","state":"total","key":["b"],"value":1}'
  - until: '{"command":"ack","id":3}'
  - send: '{"first":4,"comp":"source","stream":"default","task":3,"batch":[["a",1],["c",1]]}'
  - expect: '{"command":"get","keys":[["c"]]}'
  - all:
    - '{"command":"emit","tuple":[103],"anchors":4}'
    - '{"command":"emit","tuple":[301],"anchors":5}'
    - '{"command":"put","state":"total","key":["a"],"value":103}'
    - '{"command":"put","state":"total","key":["c"],"value":301}'
    - '{"command":"ack","id":4}'
    - '{"command":"ack","id":5}'

- id: state-cache
  title: of more keys than gstorm.state.cache says the process forgets those that were used longest ago
  why: All keys need not fit into each process.
  kind: bolt
  grouping: [word]
  conf: {gstorm.state.cache: 2}
  ruby: *total-ruby
  python: *total-python
  javascript: *total-javascript
  steps:
  - tuple: '["a",1]'
  - expect: '{"command":"get","keys":[["a"]]}'
  - until: '{"command":"ack","id":1}'
  - tuple: '["b",1]'
  - expect: '{"command":"get","keys":[["b"]]}'
  - until: '{"command":"ack","id":2}'
  - tuple: '["a",1]'
  - expect: '{"command":"emit","tuple":[2]}'
  - until: '{"command":"ack","id":3}'
  - tuple: '["c",1]'
  - expect: '{"command":"get","keys":[["c"]]}'
  - until: '{"command":"ack","id":4}'
  - tuple: '["b",1]'
  - expect: '{"command":"get","keys":[["b"]]}'
  - expect: '{"command":"emit","tuple":[2]}'
  - until: '{"command":"ack","id":5}'

- id: state-changed
  title: a value that is changed in place is put, and one that is only read is not
  why: Lists are written like variables, too.
  kind: bolt
  grouping: [word]
  states: ['["items",["a"],["old"]]']
  ruby: &items-ruby |
    class Subject < Gstorm::Bolt
      output_fields :x
      state(:items) { [] }
      on_receive(emit: false) do |t|
        items << t.n if t.n
        emit items.size
        raise "odd" if t.n == "odd"
        self.items = nil if t.n == "end"
      end
    end
  python: &items-python |
    from gostorm import State
    class Subject(Bolt):
        outputs = ["x"]
        items = State(list)
        def process(self, tup):
            if tup.n:
                self.items.append(tup.n)
            self.emit([len(self.items)])
            if tup.n == "odd":
                raise ValueError("odd")
            if tup.n == "end":
                self.items = None
  javascript: &items-javascript |
    const subject = bolt({
      outputs: ['x'], state: { items: () => [] },
      process({ n }, { state, emit }) {
        if (n) state.items.push(n);
        emit([state.items.length]);
        if (n === 'odd') throw new Error('odd');
        if (n === 'end') state.items = null;
      },
    });
  steps:
  - tuple: '["a",null]'
  - expect: '{"command":"emit","tuple":[1]}'
  - expect: '{"command":"ack","id":1}'
  - tuple: '["a",{"b":[1.5]}]'
  - expect: '{"command":"emit","tuple":[2]}'
  - expect: '{"command":"put","state":"items","key":["a"],"value":["old",{"b":[1.5]}]}'
  - expect: '{"command":"ack","id":2}'

- id: state-raises
  title: nothing remains of a handler that raises, neither emits nor changes
  why: The host gives the tuple to the bolt again, and then it has its effect once.
  kind: bolt
  grouping: [word]
  ruby: *items-ruby
  python: *items-python
  javascript: *items-javascript
  steps:
  - tuple: '["a","first"]'
  - until: '{"command":"ack","id":1}'
  - tuple: '["a","odd"]'
  - all:
    - '{"command":"error","msg":"$~odd","id":"2"}'
    - '{"command":"fail","id":2}'
  - tuple: '["a","second"]'
  - expect: '{"command":"emit","tuple":[2]}'
  - expect: '{"command":"put","state":"items","key":["a"],"value":["first","second"]}'
  - expect: '{"command":"ack","id":3}'

- id: state-raises-within
  title: a tuple behind the one that has failed does not see its changes, if both came in one frame
  why: How tuples are divided among frames must make no difference.
  kind: bolt
  grouping: [word]
  ruby: *items-ruby
  python: *items-python
  javascript: *items-javascript
  steps:
  - send: '{"first":1,"comp":"source","stream":"default","task":3,"batch":[["a","first"],["a","odd"],["a","second"]]}'
  - until: '{"command":"ack","id":3}'
  - send: '{"first":4,"comp":"source","stream":"default","task":3,"batch":[["a","third"]]}'
  - expect: '{"command":"emit","tuple":[3]}'
  - expect: '{"command":"put","state":"items","key":["a"],"value":["first","second","third"]}'
  - expect: '{"command":"ack","id":4}'

- id: state-deleted
  title: a value that is made nothing is deleted, and the next tuple of its key begins anew
  why: What has ended need not be kept.
  kind: bolt
  grouping: [word]
  states: ['["items",["a"],["old"]]']
  ruby: *items-ruby
  python: *items-python
  javascript: *items-javascript
  steps:
  - tuple: '["a","end"]'
  - expect: '{"command":"emit","tuple":[2]}'
  - expect: '{"command":"put","state":"items","key":["a"],"value":"$absent"}'
  - expect: '{"command":"ack","id":1}'
  - tuple: '["a","new"]'
  - expect: '{"command":"emit","tuple":[1]}'
  - expect: '{"command":"put","state":"items","key":["a"],"value":["new"]}'
  - expect: '{"command":"ack","id":2}'

- id: state-key
  title: a handler can ask for the key, which is a single value if the bolt is grouped by one field
  why: What a bolt emits about a key has to name it.
  kind: bolt
  grouping: [word]
  ruby: &key-ruby |
    class Subject < Gstorm::Bolt
      output_fields :x
      state :last
      on_receive(emit: false) { |t| emit [key, last]; self.last = t.word }
    end
  python: &key-python |
    from gostorm import State
    class Subject(Bolt):
        outputs = ["x"]
        last = State()
        def process(self, tup):
            self.emit([[self.key, self.last]])
            self.last = tup.word
  javascript: &key-javascript |
    const subject = bolt({
      outputs: ['x'], state: { last: () => null },
      process(t, { key, state, emit }) { emit([[key, state.last]]); state.last = t.word; },
    });
  steps:
  - tuple: '["a",1]'
  - expect: '{"command":"emit","tuple":[["a",null]]}'
  - expect: '{"command":"put","state":"last","key":["a"],"value":"a"}'
  - expect: '{"command":"ack","id":1}'

- id: state-key-several
  title: it is a list of the values if there are several fields
  why: Their order is that of the grouping.
  kind: bolt
  grouping: [n, word]
  ruby: *key-ruby
  python: *key-python
  javascript: *key-javascript
  steps:
  - tuple: '["a",1.0]'
  - expect: '{"command":"get","keys":[[1,"a"]]}'
  - expect: '{"command":"emit"}'
  - expect: '{"command":"put","state":"last","key":[1,"a"],"value":"a"}'
  - expect: '{"command":"ack","id":1}'
  - tuple: '["a",1]'
  - expect: '{"command":"emit","tuple":[[[1,"a"],"a"]]}'
  - until: '{"command":"ack","id":2}'

- id: state-key-none
  title: it is an empty list with the grouping global
  why: Then there is one value for all tuples.
  kind: bolt
  grouping: []
  ruby: *key-ruby
  python: *key-python
  javascript: *key-javascript
  steps:
  - tuple: '["a",1]'
  - expect: '{"command":"emit","tuple":[[[],null]]}'
  - until: '{"command":"ack","id":1}'
  - tuple: '["b",1]'
  - expect: '{"command":"emit","tuple":[[[],"a"]]}'
  - expect: '{"command":"put","state":"last","key":[],"value":"b"}'
  - expect: '{"command":"ack","id":2}'

- id: timer
  title: a handler sets and deletes timers of its key, which count from its tuple
  why: What has not come in time is known only then, and belongs to somebody.
  kind: bolt
  grouping: [word]
  ruby: &timer-ruby |
    class Subject < Gstorm::Bolt
      output_fields :x
      state(:total) { 0 }
      on_receive(emit: false) do |t|
        self.total += 1
        timer :gone, after: t.n
        raise "odd" if t.n == 7
      end
      on_timer(:gone) do
        emit [key, total]
        self.total = nil
        timer :gone, after: 60
        raise "odd" if key == "odd"
      end
    end
  python: &timer-python |
    from gostorm import State
    class Subject(Bolt):
        outputs = ["x"]
        total = State(int)
        def process(self, tup):
            self.total += 1
            self.timer("gone", after=tup.n)
            if tup.n == 7:
                raise ValueError("odd")
        def process_timer(self, name):
            self.emit([[self.key, self.total]])
            self.total = None
            self.timer(name, after=60)
            if self.key == "odd":
                raise ValueError("odd")
  javascript: &timer-javascript |
    const subject = bolt({
      outputs: ['x'], state: { total: () => 0 },
      process({ n }, { state, timer }) {
        state.total += 1;
        timer('gone', { after: n });
        if (n === 7) throw new Error('odd');
      },
      timer(name, { key, state, emit, timer }) {
        emit([[key, state.total]]);
        state.total = null;
        timer(name, { after: 60 });
        if (key === 'odd') throw new Error('odd');
      },
    });
  steps:
  - tuple: '["a",0.5]'
  - expect: '{"command":"put","state":"total","key":["a"],"value":1}'
  - expect: '{"command":"timer","timer":"gone","key":["a"],"id":1,"after":500}'
  - expect: '{"command":"ack","id":1}'
  - tuple: '["a",null]'
  - expect: '{"command":"put","state":"total","key":["a"],"value":2}'
  - expect: '{"command":"timer","timer":"gone","key":["a"],"id":"$absent","after":"$absent"}'
  - expect: '{"command":"ack","id":2}'
  - tuple: '["a",7]'
  - all:
    - '{"command":"error","msg":"$~odd","id":"3"}'
    - '{"command":"fail","id":3}'

- id: timer-due
  title: when a timer is due its handler has the states of the key, and emits
  why: It is a tuple like any other, so all of its effect counts or none.
  kind: bolt
  grouping: [word]
  states: ['["total",["a"],5]', '["total",["odd"],6]']
  ruby: *timer-ruby
  python: *timer-python
  javascript: *timer-javascript
  steps:
  - send: '{"first":1,"comp":"__system","stream":"__timer","task":-1,"batch":[["gone",["a"]]]}'
  - expect: '{"command":"get","keys":[["a"]]}'
  - expect: '{"command":"emit","tuple":[["a",5]],"anchors":1}'
  - expect: '{"command":"put","state":"total","key":["a"],"value":"$absent"}'
  - expect: '{"command":"timer","timer":"gone","key":["a"],"id":1,"after":60000}'
  - expect: '{"command":"ack","id":1}'
  - send: '{"first":2,"comp":"__system","stream":"__timer","task":-1,"batch":[["gone",["odd"]]]}'
  - expect: '{"command":"get","keys":[["odd"]]}'
  - all:
    - '{"command":"error","msg":"$~odd","id":"2"}'
    - '{"command":"fail","id":2}'

- id: timer-config
  title: the configuration says that a bolt uses timers
  why: gstorm tells it the time only then.
  ruby: |
    require "gstorm"
    class Cart < Gstorm::Bolt
      on_receive { |t| nil }
      on_timer(:gone) { nil }
    end
    class Carts < Gstorm::Topology
      bolt(Cart) { from "source", fields: :user }
    end
  python: |
    from gostorm import Bolt, Grouping, Topology
    class Cart(Bolt):
        def process(self, tup):
            pass
        def process_timer(self, name):
            pass
    class Carts(Topology):
        cart = Cart.spec(inputs={"source": Grouping.fields("user")})
  javascript: |
    import { bolt, topology } from 'gstorm';
    const cart = bolt({ state: {}, process() {}, timer() {} });
    export default topology('carts', (t) => { t.bolt('cart', cart).fields('source', 'user'); });
  describes: |
    {"topology":{"components":[{"id":"cart","config":{"gstorm.state":{},"gstorm.timers":true}}]}}

- id: state-odd-value
  title: a value that would not come back from JSON as it was is an error that names state, key and value, and fails the tuple
  why: It would change when the process is replaced, long after the mistake.
  kind: bolt
  grouping: [word]
  ruby: |
    class Subject < Gstorm::Bolt
      state(:seen) { [] }
      on_receive { |t| seen << (t.n ? t.word : :odd); nil }
    end
  python: |
    from gostorm import State
    class Subject(Bolt):
        seen = State(list)
        def process(self, tup):
            self.seen.append(tup.word if tup.n else ("odd",))
  javascript: |
    const subject = bolt({
      state: { seen: () => [] },
      process({ word, n }, { state }) { state.seen.push(n ? word : new Map([['odd', 1]])); },
    });
  steps:
  - tuple: '["a",null]'
  - expect: '{"command":"error","msg":"$~seen","id":"1"}'
  - expect: '{"command":"fail","id":1}'
  - tuple: '["a",1]'
  - expect: '{"command":"put","state":"seen","key":["a"],"value":["a"]}'
  - expect: '{"command":"ack","id":2}'

- id: state-outside
  title: a state that is used where no tuple is handled is an error
  why: It has no key there.
  kind: bolt
  grouping: [word]
  ruby: |
    class Subject < Gstorm::Bolt
      state(:total) { 0 }
      on_tick(5) { self.total += 1 }
      on_receive { |t| nil }
    end
  python: |
    from gostorm import State
    class Subject(Bolt):
        total = State(int)
        tick_secs = 5
        def process_tick(self, tup):
            self.total += 1
        def process(self, tup):
            pass
  javascript: |
    const subject = bolt({ state: { total: () => 0 }, tick: [5, ({ state }) => { state.total += 1; }], process() {} });
  steps:
  - tick: true
  - all:
    - '{"command":"error","msg":"$~state"}'
    - '{"command":"$any","id":"1"}'
  - tuple: '["a",1]'
  - expect: '{"command":"ack","id":2}'

- id: state-config
  title: the configuration of a bolt names its states, and after how many seconds without a write their values end
  why: gstorm has to know before the first tuple.
  ruby: |
    require "gstorm"
    class Cart < Gstorm::Bolt
      state(:items, ttl: 7200) { [] }
      state :last
      on_receive { |t| nil }
    end
    class Carts < Gstorm::Topology
      bolt(Cart) { from "source", fields: :user }
    end
  python: |
    from gostorm import Bolt, Grouping, State, Topology
    class Cart(Bolt):
        items = State(list, ttl=7200)
        last = State()
        def process(self, tup):
            pass
    class Carts(Topology):
        cart = Cart.spec(inputs={"source": Grouping.fields("user")})
  javascript: |
    import { bolt, topology } from 'gstorm';
    const cart = bolt({ state: { items: { ttl: 7200, make: () => [] }, last: () => null }, process() {} });
    export default topology('carts', (t) => { t.bolt('cart', cart).fields('source', 'user'); });
  describes: |
    {"topology":{"components":[{"id":"cart","config":{"gstorm.state":{"items":{"ttl":7200},"last":{"ttl":"$absent"}}}}]}}

- id: state-batch
  title: a batching bolt with state can't group its tuples by a key of its own
  why: The tuples of such a batch would have the states of many keys.
  ruby: |
    require "gstorm"
    class Odd < Gstorm::Bolt
      state(:total) { 0 }
      on_batch(every: 2, by: :n) { nil }
    end
    class Words < Gstorm::Topology
      bolt(Odd) { from "source", fields: :word }
    end
  python: |
    from gostorm import BatchingBolt, Grouping, State, Topology
    class Odd(BatchingBolt):
        total = State(int)
        def group_key(self, tup):
            return tup.n
        def process_batch(self, key, tups):
            pass
    class Words(Topology):
        odd = Odd.spec(inputs={"source": Grouping.fields("word")})
  javascript: |
    import { batchBolt, topology } from 'gstorm';
    const odd = batchBolt({ every: 2, key: 'n', state: { total: () => 0 } }, (key, tuples) => {});
    export default topology('words', (t) => { t.bolt('odd', odd).fields('source', 'word'); });
  problem: state

- id: position
  title: a spout says with its tuples where its source is behind them
  why: Another process, or the next run, goes on from there.
  kind: spout
  batches: true
  ruby: &position-ruby |
    class Subject < Gstorm::Spout
      output_fields :x
      on_init { @at = 0 }
      on_position { { "at" => @at } }
      on_seek { |position| @at = position["at"] }
      on_send { @at < 103 ? emit(@at += 1) : finish }
    end
  python: &position-python |
    class Subject(Spout):
        outputs = ["x"]
        at = 0
        def position(self):
            return {"at": self.at}
        def seek(self, position):
            self.at = position["at"]
        def next_tuple(self):
            if self.at < 103:
                self.at += 1
                self.emit([self.at])
            else:
                self.finish()
  javascript: &position-javascript |
    let at = 0;
    const subject = spout({
      outputs: ['x'],
      position: () => ({ at }),
      seek(position) { ({ at } = position); },
      next({ emit, finish }) {
        if (at < 103) emit([at += 1]);
        else finish();
      },
    });
  steps:
  - send: '{"command":"next","id":"","n":1}'
  - expect: '{"command":"emit","tuple":[1]}'
  - expect: '{"command":"position","position":{"at":1}}'
  - expect: '{"command":"sync"}'
  - send: '{"command":"next","id":"","n":1}'
  - expect: '{"command":"emit","tuple":[2]}'
  - expect: '{"command":"position","position":{"at":2}}'
  - expect: '{"command":"sync"}'

- id: seek
  title: before it is activated a spout goes to the position that the host names
  why: What was handled before is neither left out nor emitted again.
  kind: spout
  batches: true
  opening: manual
  ruby: *position-ruby
  python: *position-python
  javascript: *position-javascript
  steps:
  - send: ${handshake}
  - expect: '{"pid":"$int"}'
  - send: '{"command":"seek","id":"","position":{"at":102}}'
  - expect: '{"command":"sync"}'
  - command: activate
  - expect: '{"command":"sync"}'
  - send: '{"command":"next","id":"","n":5}'
  - expect: '{"command":"emit","tuple":[103]}'
  - expect: '{"command":"position","position":{"at":103}}'
  - until: '{"command":"sync"}'

- id: seek-raises
  title: a spout that can't go to a position is reported, and its process leaves with 1
  why: It would emit everything from the beginning, and count it twice.
  kind: spout
  batches: true
  opening: manual
  ruby: |
    class Subject < Gstorm::Spout
      output_fields :x
      on_position { 1 }
      on_seek { |position| raise "no such line" }
      on_send { emit 1 }
    end
  python: |
    class Subject(Spout):
        outputs = ["x"]
        def position(self):
            return 1
        def seek(self, position):
            raise ValueError("no such line")
        def next_tuple(self):
            self.emit([1])
  javascript: |
    const subject = spout({
      outputs: ['x'],
      position: () => 1,
      seek() { throw new Error('no such line'); },
      next({ emit }) { emit([1]); },
    });
  steps:
  - send: ${handshake}
  - expect: '{"pid":"$int"}'
  - send: '{"command":"seek","id":"","position":1}'
  last: ['{"command":"error","msg":"$~no such line"}']
  exit: 1

- id: position-half
  title: a spout that says where it is, but can't go there, is a mistake
  why: It would be found only after a crash.
  ruby: |
    require "gstorm"
    class Half < Gstorm::Spout
      on_position { 1 }
      on_send { nil }
    end
    class Words < Gstorm::Topology
      spout Half
    end
  python: |
    from gostorm import Spout, Topology
    class Half(Spout):
        def position(self):
            return 1
        def next_tuple(self):
            pass
    class Words(Topology):
        half = Half.spec()
  javascript: |
    import { spout, topology } from 'gstorm';
    const half = spout({ position: () => 1, next() {} });
    export default topology('words', (t) => { t.spout('half', half); });
  problem: seek

- id: state-concurrent
  title: a concurrent bolt with state handles other keys while a call waits, and the tuples of one key in their order
  why: A slow call holds up only its own key.
  kind: bolt
  grouping: [word]
  order: true
  ruby: |
    class Subject < Gstorm::Bolt
      output_fields :x
      concurrency 4
      state(:total) { 0 }
      on_init { @gate = Queue.new }
      on_receive do |t|
        before = total
        @gate.pop if t.n == 100
        @gate.close if t.n == 0
        self.total = before + t.n
        nil
      end
    end
  python: |
    import asyncio
    from gostorm import State
    class Subject(Bolt):
        concurrency = 4
        total = State(int)
        async def initialize(self, conf, ctx):
            self.gate = asyncio.Event()
        async def process(self, n):
            before = self.total
            if n == 100:
                await self.gate.wait()
            if n == 0:
                self.gate.set()
            self.total = before + n
  javascript: |
    let open;
    const gate = new Promise((resolve) => (open = resolve));
    const subject = bolt({
      concurrency: 4, state: { total: () => 0 },
      async process({ n }, { state }) {
        const before = state.total;
        if (n === 100) await gate;
        if (n === 0) open();
        state.total = before + n;
      },
    });
  steps:
  - send: '{"first":1,"comp":"source","stream":"default","task":3,"batch":[["a",100],["a",1],["b",5]]}'
  - expect: '{"command":"put","state":"total","key":["b"],"value":5}'
  - expect: '{"command":"ack","id":3}'
  - send: '{"first":4,"comp":"source","stream":"default","task":3,"batch":[["b",0]]}'
  - until: '{"command":"put","state":"total","key":["a"],"value":101}'
  - until: '{"command":"ack","id":2}'
  - send: '{"first":5,"comp":"source","stream":"default","task":3,"batch":[["b",1]]}'
  - until: '{"command":"ack","id":5}'

- id: state-batching
  title: a batching bolt with state gets the tuples of each key together, with the state of that key
  why: One call of another system for many tuples, and exactly-once state.
  kind: bolt
  grouping: [word]
  order: true
  ruby: |
    class Subject < Gstorm::Bolt
      state(:total) { 0 }
      on_batch(every: 2) { |_, tuples| self.total += tuples.sum(&:n) }
    end
  python: |
    from gostorm import State
    class Subject(BatchingBolt):
        total = State(int)
        def process_batch(self, key, tups):
            self.total += sum(tup.n for tup in tups)
  javascript: |
    const subject = batchBolt({ every: 2, state: { total: () => 0 } }, (key, tuples, { state }) => {
      for (const { n } of tuples) state.total += n;
    });
  outputs: {}
  steps:
  - send: '{"first":1,"comp":"source","stream":"default","task":3,"batch":[["a",1],["a",2]]}'
  - send: '{"id":"3","comp":"__system","stream":"__tick","task":-1,"tuple":[2]}'
  - all:
    - '{"command":"put","state":"total","key":["a"],"value":3}'
    - '{"command":"ack","id":1}'
    - '{"command":"ack","id":2}'
    - '{"command":"ack","id":"3"}'
