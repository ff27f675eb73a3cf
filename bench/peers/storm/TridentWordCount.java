package bench;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.storm.Config;
import org.apache.storm.LocalCluster;
import org.apache.storm.trident.TridentTopology;
import org.apache.storm.trident.operation.BaseFunction;
import org.apache.storm.trident.operation.TridentCollector;
import org.apache.storm.trident.operation.builtin.Count;
import org.apache.storm.trident.tuple.TridentTuple;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Values;

/**
 * The word count on Trident, exactly once: an opaque spout and an opaque state. Arguments are KEY=VALUE: batch=1000 (sentences), batches=10 (under way
 * at once), components=DIR, where the text is, topology.*, for the topology's configuration, and those of Meter.
 *
 * <p>With file=FILE the counts are kept there, and the run goes on with them until it is killed: it emits count=N sentences in all, rate=0 a second, and
 * keeps its batches in the ZooKeeper server at the port zookeeper=PORT of this machine.
 */
public final class TridentWordCount {
    private static final long PATIENCE_MS = 60_000;

    private TridentWordCount() { }

    static final class Split extends BaseFunction {
        @Override
        public void execute(TridentTuple tuple, TridentCollector out) {
            for (String word : tuple.getString(0).split(" ")) {
                out.emit(new Values(word));
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        Options options = new Options(arguments);
        Text text = new Text(options.text("components", "bench/components"));
        String file = options.text("file", "");
        TridentTopology topology = new TridentTopology();
        Batches batches = new Batches(text, options.number("batch", 1000), options.number("count", Long.MAX_VALUE), options.number("rate", 0),
            file.isEmpty() ? "" : file + ".batches");
        topology.newStream("sentences", batches)
            .each(new Fields("sentence"), new Split(), new Fields("word"))
            .groupBy(new Fields("word"))
            .persistentAggregate(new Counts.Factory(file), new Count(), new Fields("count"));
        Config config = new Config();
        config.setNumWorkers(1);
        config.setMaxSpoutPending((int) options.number("batches", 10));
        config.put(Config.TOPOLOGY_TRIDENT_BATCH_EMIT_INTERVAL_MILLIS, 1);
        config.put(Config.TOPOLOGY_DISABLE_LOADAWARE_MESSAGING, true);
        config.put(Config.TOPOLOGY_STATS_SAMPLE_RATE, 0.001);
        config.putAll(options.beginningWith("topology."));
        if (!file.isEmpty()) {
            config.put(Config.TRANSACTIONAL_ZOOKEEPER_SERVERS, List.of("127.0.0.1"));
            config.put(Config.TRANSACTIONAL_ZOOKEEPER_PORT, (int) options.number("zookeeper", 2181));
        }
        LocalCluster cluster = new LocalCluster();
        cluster.submitTopology("trident", config, topology.build());
        if (!file.isEmpty()) {
            Thread.currentThread().join();
        }
        Meter meter = new Meter("storm", options, () -> (long) (Tally.WORDS.sum() / text.wordsPerSentence()), Tally.WORDS::sum);
        try {
            meter.measure();
            Tally.stopped = true;
            long deadline = System.currentTimeMillis() + PATIENCE_MS;
            while (Tally.WORDS.sum() != Text.sum(text.counts(Tally.EMITTED.sum())) && System.currentTimeMillis() < deadline) {
                Thread.sleep(20);
            }
            Map<String, Long> counts = new HashMap<>(Tally.counts.get());
            meter.conclude(text.counts(Tally.EMITTED.sum()), Tally.EMITTED.sum(), 0, counts);
        } catch (Exception e) {
            meter.fail(e.toString());
            meter.print();
        }
        Runtime.getRuntime().halt(0); // a LocalCluster takes long to close, and there is nothing left to lose
    }
}
