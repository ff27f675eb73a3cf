package bench;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.core.execution.CheckpointingMode;
import org.apache.flink.streaming.api.datastream.AsyncDataStream;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.async.AsyncFunction;
import org.apache.flink.streaming.api.functions.async.ResultFuture;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/**
 * Numbers at a rate go through unordered async I/O, and then change the state of their keys. There is an unaligned checkpoint each second.
 * Arguments are KEY=VALUE: rate=N a second, call=SECONDS, outlier=SECONDS of one call in 1,000, poison=true for one call that never ends, as
 * with endless retries, checkpoints=DIR. Then those of Meter.
 */
public final class FlinkSlowCalls {
    private static final int KEYS = 1000;
    private static final AtomicLong DONE = new AtomicLong();
    private static volatile LongConsumer latency;

    private FlinkSlowCalls() { }

    public static void main(String[] arguments) throws Exception {
        Options options = new Options(arguments);
        Configuration configuration = new Configuration();
        configuration.setString("execution.buffer-timeout.interval", "0 ms");
        configuration.setString("state.backend.type", "hashmap");
        configuration.setString("rest.enabled", "false");
        configuration.setString("execution.checkpointing.unaligned.enabled", "true");
        configuration.setString("execution.checkpointing.storage", "filesystem");
        configuration.setString("execution.checkpointing.dir", "file://" + options.text("checkpoints", ""));
        StreamExecutionEnvironment environment = StreamExecutionEnvironment.createLocalEnvironment(1, configuration);
        environment.enableCheckpointing(1000, CheckpointingMode.EXACTLY_ONCE);
        DataStream<Tuple2<String, Long>> numbers = environment
            .fromSource(new DataGeneratorSource<>(Object::toString, Long.MAX_VALUE, Types.STRING), WatermarkStrategy.noWatermarks(), "numbers")
            .map(new Functions.Pace(options.number("rate", 100))).returns(Types.TUPLE(Types.STRING, Types.LONG))
            .disableChaining(); // it waits in its thread, which must not be the one that takes the answers
        Call call = new Call(options.seconds("call", 0), options.seconds("outlier", 0), Boolean.parseBoolean(options.text("poison", "false")));
        AsyncDataStream.unorderedWait(numbers, call, 1, TimeUnit.HOURS, 1000).returns(Types.TUPLE(Types.LONG, Types.LONG))
            .keyBy(number -> number.f0)
            .reduce((a, b) -> b)
            .map(FlinkSlowCalls::done).returns(Types.LONG)
            .sinkTo(new DiscardingSink<>());
        Meter meter = new Meter("flink", options, DONE::get, () -> 0);
        latency = meter::latency;
        environment.executeAsync("slow calls");
        meter.measure();
        meter.print();
        Runtime.getRuntime().halt(0);
    }

    private static long done(Tuple2<Long, Long> number) {
        if (number.f0 >= 0) {
            latency.accept(System.nanoTime() - number.f1);
        }
        return DONE.incrementAndGet();
    }

    /** Answers with the key of a number, and the time when it was due. */
    private record Call(double seconds, double outlier, boolean poison) implements AsyncFunction<Tuple2<String, Long>, Tuple2<Long, Long>> {
        @Override
        public void asyncInvoke(Tuple2<String, Long> number, ResultFuture<Tuple2<Long, Long>> result) {
            long n = Long.parseLong(number.f0);
            boolean slow = outlier > 0 && n % 1000 == 500;
            if (!poison || n != 50) {
                CompletableFuture.delayedExecutor((long) (1e6 * (slow ? outlier : seconds)), TimeUnit.MICROSECONDS, Runnable::run)
                    .execute(() -> result.complete(List.of(new Tuple2<>(slow ? -n : n % KEYS, number.f1))));
            }
        }
    }
}
