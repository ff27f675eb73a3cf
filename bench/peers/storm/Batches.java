package bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.trident.operation.TridentCollector;
import org.apache.storm.trident.spout.IOpaquePartitionedTridentSpout;
import org.apache.storm.trident.spout.ISpoutPartition;
import org.apache.storm.trident.topology.TransactionAttempt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Values;

/** An opaque Trident spout: emits the sentences in turn, in batches. Trident keeps the number of the next one with each batch. */
final class Batches implements IOpaquePartitionedTridentSpout<Integer, Batches.Whole, Long> {
    private final Text text;
    private final long size;
    private final long count; // of all sentences
    private final long rate; // sentences a second; 0: as many as are asked for
    private final String file; // has a line for each batch: its number and its first sentence; "": there is none

    Batches(Text text, long size, long count, long rate, String file) {
        this.text = text;
        this.size = size;
        this.count = count;
        this.rate = rate;
        this.file = file;
    }

    /** The only part of the source. */
    static final class Whole implements ISpoutPartition {
        @Override
        public String getId() {
            return "whole";
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Whole;
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }

    private final class Emits implements Emitter<Integer, Whole, Long> {
        private long begun = -1; // the first sentence of this process
        private long beganAt;

        @Override
        public Map<Whole, Long> emitBatchNew(TransactionAttempt attempt, TridentCollector out, Set<Whole> parts, Map<Whole, Long> last) {
            Number before = last.get(new Whole()); // it comes back from JSON as the smallest type
            long from = first(attempt.getTransactionId(), before);
            long until = Tally.stopped ? from : Math.min(from + size, Math.min(count, due(from)));
            for (long n = from; n < until; n++) {
                out.emit(new Values(text.sentence(n)));
            }
            Tally.EMITTED.add(until - from);
            Map<Whole, Long> next = new HashMap<>();
            next.put(new Whole(), Math.max(from, until));
            return next;
        }

        /**
         * Returns the first sentence of a batch. When a batch succeeds, Storm 2.8.3 may delete the previous batch's position from ZooKeeper before it stores
         * the success (MasterBatchCoordinator.ack). After a kill in between, it repeats the batch without a position. The file has the position then.
         */
        private long first(long batch, Number before) {
            long from = before == null ? 0 : before.longValue();
            if (file.isEmpty()) {
                return from;
            }
            try {
                if (before == null && batch > 1) {
                    for (String line : Files.readAllLines(Path.of(file))) {
                        from = line.startsWith(batch + " ") ? Long.parseLong(line.split(" ")[1]) : from;
                    }
                }
                Files.writeString(Path.of(file), batch + " " + from + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return from;
        }

        private long due(long from) {
            if (rate == 0) {
                return Long.MAX_VALUE;
            }
            if (begun < 0) {
                begun = from;
                beganAt = System.nanoTime();
            }
            // The first batch is full. It may repeat one that the state has already, and an opaque state only corrects the keys that come again.
            return begun + size + (System.nanoTime() - beganAt) * rate / 1_000_000_000L;
        }

        @Override
        public void refreshPartitions(List<Whole> parts) { }

        @Override
        public List<Whole> getOrderedPartitions(Integer parts) {
            return List.of(new Whole());
        }

        @Override
        public void close() { }
    }

    @Override
    public Emitter<Integer, Whole, Long> getEmitter(Map<String, Object> config, TopologyContext context) {
        return new Emits();
    }

    @Override
    public Coordinator<Integer> getCoordinator(Map<String, Object> config, TopologyContext context) {
        return new Coordinator<>() {
            @Override
            public boolean isReady(long transaction) {
                return true;
            }

            @Override
            public Integer getPartitionsForBatch() {
                return 1;
            }

            @Override
            public void close() { }
        };
    }

    @Override
    public Map<String, Object> getComponentConfiguration() {
        return null;
    }

    @Override
    public Fields getOutputFields() {
        return new Fields("sentence");
    }
}
