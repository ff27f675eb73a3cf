package bench;

import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichFlatMapFunction;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.util.Collector;

/**
 * The job of bench/spill on Flink with RocksDB: each key once, then uniform keys, then skewed ones. The arguments are a directory, the budget
 * in MB, and the numbers of keys, of uniform tuples and of skewed tuples. RocksDB gets the budget, and the JVM its heap in addition.
 */
public final class FlinkSpill {
    private static final int SIZE = 200;
    private static final double EXPONENT = 1.1;

    private FlinkSpill() {}

    public static void main(String[] arguments) throws Exception {
        String directory = Path.of(arguments[0]).toAbsolutePath().toString();
        long keys = Long.parseLong(arguments[2]);
        long uniform = keys + Long.parseLong(arguments[3]);
        long all = uniform + Long.parseLong(arguments[4]);
        Configuration configuration = new Configuration();
        configuration.setString("state.backend.type", "rocksdb");
        configuration.setString("state.backend.rocksdb.localdir", directory + "/rocksdb");
        configuration.setString("state.backend.rocksdb.use-bloom-filter", "true");
        // Whole filters and indexes would take most of so small a cache.
        configuration.setString("state.backend.rocksdb.memory.partitioned-index-filters", "true");
        configuration.setString("taskmanager.memory.managed.size", arguments[1] + "m");
        configuration.setString("execution.checkpointing.dir", "file://" + directory + "/checkpoints");
        configuration.setString("execution.checkpointing.incremental", "true");
        configuration.setString("execution.checkpointing.interval", "1 s");
        configuration.setString("pipeline.object-reuse", "true");
        StreamExecutionEnvironment environment = StreamExecutionEnvironment.createLocalEnvironment(1, configuration);
        DataGeneratorSource<String> source = new DataGeneratorSource<>(n -> {
            long key = n < keys ? n : n < uniform ? ThreadLocalRandom.current().nextLong(keys) : zipf(keys);
            return Long.toUnsignedString(key * 0x9e3779b97f4a7c15L, 36);
        }, all, Types.STRING);
        environment.fromSource(source, WatermarkStrategy.noWatermarks(), "keys").keyBy(key -> key)
            .flatMap(new Count(keys, uniform, all)).sinkTo(new DiscardingSink<>());
        environment.execute("spill");
        Runtime.getRuntime().halt(0);
    }

    /** Draws a rank from a Zipf distribution, by rejection from the Pareto distribution. */
    private static long zipf(long keys) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        double b = Math.pow(2, EXPONENT - 1);
        while (true) {
            double x = Math.floor(Math.pow(1 - random.nextDouble(), -1 / (EXPONENT - 1)));
            if (x <= keys) {
                double t = Math.pow(1 + 1 / x, EXPONENT - 1);
                if (random.nextDouble() * x * (t - 1) / (b - 1) <= t / b) {
                    return (long) x - 1;
                }
            }
        }
    }

    /** Counts each key, keeps a random string for it, and prints the figures of each phase. */
    private static final class Count extends RichFlatMapFunction<String, String> {
        private static final String[] PHASES = {"insert", "uniform", "skewed"};

        private final long[] ends;
        private transient ValueState<Tuple2<Long, String>> state;
        private long seen;
        private int phase;
        private long began;
        private long cpu;

        Count(long... ends) {
            this.ends = ends;
        }

        @Override
        public void open(OpenContext context) {
            state = getRuntimeContext().getState(new ValueStateDescriptor<>("counted", Types.TUPLE(Types.LONG, Types.STRING)));
            began = System.nanoTime();
            cpu = cpuTime();
        }

        @Override
        public void flatMap(String key, Collector<String> out) throws Exception {
            Tuple2<Long, String> value = state.value();
            if ((value == null) != (phase == 0)) {
                throw new IllegalStateException("the state of " + key + " is " + value + " in the phase " + PHASES[phase]);
            }
            if (value == null) {
                value = new Tuple2<>(0L, text());
            }
            value.f0++;
            state.update(value);
            if (++seen == ends[phase]) {
                endPhase();
            }
        }

        private static String text() {
            char[] text = new char[SIZE];
            long bits = 0;
            for (int i = 0; i < SIZE; i++, bits >>>= 5) {
                if (i % 12 == 0) {
                    bits = ThreadLocalRandom.current().nextLong();
                }
                text[i] = "abcdefghijklmnopqrstuvwxyz012345".charAt((int) (bits & 31));
            }
            return new String(text);
        }

        private void endPhase() throws Exception {
            String peak = Files.readAllLines(Path.of("/proc/self/status")).stream().filter(line -> line.startsWith("VmHWM")).findFirst().orElseThrow();
            System.out.printf("%s: %d tuples, %.1f s, %.1f s of CPU time, peak RSS %d MB%n", PHASES[phase], seen - (phase == 0 ? 0 : ends[phase - 1]),
                (System.nanoTime() - began) / 1e9, (cpuTime() - cpu) / 1e9, Long.parseLong(peak.replaceAll("\\D", "")) >> 10);
            phase++;
            began = System.nanoTime();
            cpu = cpuTime();
        }

        private static long cpuTime() {
            return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
        }
    }
}
