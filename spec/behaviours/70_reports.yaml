theme: Log, metrics and errors
behaviours:
- id: log-levels
  title: the log has Storm's five levels
  why: Lines are filtered by them.
  kind: bolt
  ruby: |
    class Subject < Gstorm::Bolt
      on_receive { |t| log.trace "a"; log.debug "b"; log.info "c"; log.warn "d"; log.error "e" }
    end
  python: |
    class Subject(Bolt):
        def process(self, tup):
            self.log("a", level="trace")
            self.logger.debug("b")
            self.logger.info("c")
            self.logger.warning("d")
            self.logger.error("e")
  javascript: |
    const subject = bolt([], (t, { log }) => { log.trace('a'); log.debug('b'); log.info('c'); log.warn('d'); log.error('e'); });
  steps:
  - tuple: '["a",1]'
  - expect: '{"command":"log","msg":"a","level":0}'
  - expect: '{"command":"log","msg":"b","level":1}'
  - expect: '{"command":"log","msg":"c","level":2}'
  - expect: '{"command":"log","msg":"d","level":3}'
  - expect: '{"command":"log","msg":"e","level":4}'
  - expect: '{"command":"ack","id":"1"}'

- id: log-level
  title: the host says from which level on the log is, at any time, and takes that back
  why: What a component only says when it is asked to can be had while it runs, and costs nothing else.
  kind: bolt
  ruby: |
    class Subject < Gstorm::Bolt
      on_receive { |t| log.debug { "debug #{t.word}" }; log.warn "warn #{t.word}" }
    end
  python: |
    class Subject(Bolt):
        def process(self, tup):
            self.logger.debug("debug %s", tup.word)
            self.logger.warning("warn %s", tup.word)
  javascript: |
    const subject = bolt([], ({ word }, { log }) => { log.debug(`debug ${word}`); log.warn(`warn ${word}`); });
  steps:
  - tuple: '["a",1]'
  - expect: '{"command":"log","msg":"debug a","level":1}'
  - expect: '{"command":"log","msg":"warn a","level":3}'
  - expect: '{"command":"ack","id":"1"}'
  - send: '{"command":"level","level":"warn"}'
  - tuple: '["b",1]'
  - expect: '{"command":"log","msg":"warn b","level":3}'
  - expect: '{"command":"ack","id":"2"}'
  - send: '{"command":"level","level":"error"}'
  - tuple: '["c",1]'
  - expect: '{"command":"ack","id":"3"}'
  - send: '{"command":"level","level":"debug"}'
  - tuple: '["d",1]'
  - expect: '{"command":"log","msg":"debug d","level":1}'
  - expect: '{"command":"log","msg":"warn d","level":3}'
  - expect: '{"command":"ack","id":"4"}'
  - send: '{"command":"level","level":"error"}'
  - send: '{"command":"level","level":""}'
  - tuple: '["e",1]'
  - expect: '{"command":"log","msg":"debug e","level":1}'
  - expect: '{"command":"log","msg":"warn e","level":3}'
  - expect: '{"command":"ack","id":"5"}'

- id: profile
  title: a component that is asked for it samples which of its lines take the time
  why: Where the time goes can be seen while it runs, to the line, and costs nothing else.
  kind: bolt
  ruby: |
    class Subject < Gstorm::Bolt
      on_receive { |_| from = Time.now; nil while Time.now - from < 1.5 }
    end
  python: |
    import time

    class Subject(Bolt):
        def process(self, tup):
            begin = time.monotonic()
            while time.monotonic() - begin < 1.5:
                pass
  javascript: |
    const subject = bolt([], async (tuple) => {
      for (const begin = Date.now(); Date.now() - begin < 1500;);
      await new Promise((done) => { setTimeout(done, 500); });
    });
  steps:
  - send: '{"command":"profile","seconds":1}'
  - tuple: '["a",1]'
  - expect: '{"command":"profile","params":"$any"}'
  - expect: '{"command":"ack","id":"1"}'

- id: log-level-spout
  title: a spout that is told the level of the log answers nothing
  why: Only commands that a spout has to do are answered.
  kind: spout
  ruby: |
    class Subject < Gstorm::Spout
      on_send { log.info "next"; nil }
    end
  python: |
    class Subject(Spout):
        def next_tuple(self):
            self.logger.info("next")
  javascript: |
    const subject = spout(['x'], ({ log }) => { log.info('next'); });
  steps:
  - send: '{"command":"level","level":"error"}'
  - command: next
  - expect: '{"command":"sync"}'
  - send: '{"command":"level","level":""}'
  - command: next
  - expect: '{"command":"log","msg":"next","level":2}'
  - expect: '{"command":"sync"}'

- id: log-text
  title: a line of the log may be any text
  why: It is often what came in.
  kind: bolt
  ruby: |
    class Subject < Gstorm::Bolt
      on_receive { |t| log.info t.word }
    end
  python: |
    class Subject(Bolt):
        def process(self, tup):
            self.logger.info(tup.word)
  javascript: |
    const subject = bolt([], (t, { log }) => { log.info(t.word); });
  steps:
  - tuple: '["größe 😀\nend\n%s \u0000",1]'
  - expect: '{"command":"log","msg":"größe 😀\nend\n%s \u0000"}'
  - expect: '{"command":"ack","id":"1"}'

- id: metric-count
  title: a counter counts up by 1 or by what is said
  why: How often something happened is the metric that is needed most.
  kind: bolt
  ruby: |
    class Subject < Gstorm::Bolt
      on_receive { |t| metric.incr :words; metric.incr :words, 5; nil }
    end
  python: |
    class Subject(Bolt):
        def process(self, tup):
            self.counter("words")
            self.counter("words", 5)
  javascript: |
    const subject = bolt([], (t, { metrics }) => { metrics.inc('words'); metrics.inc('words', 5); });
  steps:
  - tuple: '["a",1]'
  - expect: '{"command":"metrics","name":"words","params":1,"type":"count"}'
  - expect: '{"command":"metrics","name":"words","params":5,"type":"count"}'
  - expect: '{"command":"ack","id":"1"}'

- id: metric-gauge
  title: a gauge says what a value is
  why: Lengths and ages go down too.
  kind: bolt
  ruby: |
    class Subject < Gstorm::Bolt
      on_receive { |t| metric.gauge :queue, 1.5; nil }
    end
  python: |
    class Subject(Bolt):
        def process(self, tup):
            self.gauge("queue", 1.5)
  javascript: |
    const subject = bolt([], (t, { metrics }) => { metrics.gauge('queue', 1.5); });
  steps:
  - tuple: '["a",1]'
  - expect: '{"command":"metrics","name":"queue","params":1.5,"type":"gauge"}'
  - expect: '{"command":"ack","id":"1"}'

- id: error-place
  title: an error says what was raised, where in the user's file, and about which tuple
  why: That is what has to be mended.
  kind: bolt
  ruby: |
    class Subject < Gstorm::Bolt
      on_receive { |t| check(t.n) }

      def check(n)
        raise ArgumentError, "odd: #{n}" # HERE
      end
    end
  python: |
    class Subject(Bolt):
        def process(self, tup):
            self.check(tup.n)
        def check(self, n):
            raise ValueError("odd: %d" % n)  # HERE
  javascript: |
    const subject = bolt([], (t) => check(t.n));
    function check(n) {
      throw new RangeError(`odd: ${n}`); // HERE
    }
  steps:
  - tuple: '["a",7]'
  - expect: '{"command":"error","msg":"$~odd: 7","class":"$string","file":${file},"line":${here},"id":"1"}'
  - expect: '{"command":"fail","id":"1"}'

- id: error-classic
  title: an error to other hosts is its text, with the place in it
  why: Storm shows the text.
  kind: bolt
  classic: true
  ruby: |
    class Subject < Gstorm::Bolt
      on_receive { |t| raise "odd" } # HERE
    end
  python: |
    class Subject(Bolt):
        def process(self, tup):
            raise ValueError("odd")  # HERE
  javascript: |
    const subject = bolt([], (t) => { throw new Error('odd'); }); // HERE
  steps:
  - tuple: '["a",7]'
  - expect: '{"command":"error","msg":"$~subject.","class":"$absent","file":"$absent","line":"$absent","id":"$absent"}'
  - expect: '{"command":"fail","id":"1"}'

- id: error-cause
  title: an error tells its cause
  why: The cause is often all that there is to know.
  kind: bolt
  ruby: |
    class Subject < Gstorm::Bolt
      on_receive do |t|
        raise "the cause"
      rescue RuntimeError
        raise "the effect"
      end
    end
  python: |
    class Subject(Bolt):
        def process(self, tup):
            try:
                raise KeyError("the cause")
            except KeyError as error:
                raise ValueError("the effect") from error
  javascript: |
    const subject = bolt([], (t) => { throw new Error('the effect', { cause: new Error('the cause') }); });
  steps:
  - tuple: '["a",7]'
  - all: ['{"command":"error","msg":"$~the cause","id":"1"}']
  - expect: '{"command":"fail","id":"1"}'

- id: log-at-load
  title: what is logged while the file is loaded is in the log, after the handshake
  why: Nothing may come before the pid, and nothing may be lost.
  kind: bolt
  opening: manual
  ruby: |
    Gstorm::Logger.new("file").warn("loading")
    class Subject < Gstorm::Bolt
      on_receive { |t| nil }
    end
  python: |
    import logging
    logging.getLogger("file").warning("loading")
    class Subject(Bolt):
        def process(self, tup):
            pass
  javascript: |
    log.warn('loading');
    const subject = bolt([], (t) => {});
  steps:
  - send: '${handshake}'
  - expect: '{"pid":"$int"}'
  - expect: '{"command":"log","msg":"loading","level":3}'

- id: error-classes
  title: with rules for errors, an error names its class and the base classes
  why: The host applies retry_on and dead_letter_on, which match subclasses too.
  kind: bolt
  conf: {gstorm.errors: {Outage: retry}}
  ruby: |
    class Outage < StandardError; end
    class Subject < Gstorm::Bolt
      on_receive { |t| raise Outage }
    end
  python: |
    class Outage(Exception):
        pass
    class Subject(Bolt):
        def process(self, tup):
            raise Outage
  javascript: |
    class Outage extends RangeError {}
    const subject = bolt([], (t) => { throw new Outage(); });
  steps:
  - tuple: '["a",7]'
  - expect: '{"command":"error","id":"1","match":{"classes":["$~Outage","$~E","$~E"]}}'
  - expect: '{"command":"fail","id":"1"}'
