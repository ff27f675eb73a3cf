package bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.common.JobID;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.execution.ExecutionState;
import org.apache.flink.runtime.executiongraph.AccessExecutionVertex;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.jobmaster.JobResult;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.JsonNode;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.util.ExceptionUtils;

/**
 * Runs SQL jobs on one local cluster. Each line of stdin is a request as JSON, and gets a line with the cost of the job: see
 * bench/nexmark/flink.go. What a job pays only once is not counted: planning, deployment, and the CPU time of the JIT compiler.
 */
public class FlinkSql {
  public static void main(String[] arguments) throws Exception {
    Configuration config = Configuration.fromMap(Map.of(
        "rest.bind-address", "127.0.0.1", "rest.address", "127.0.0.1", "rest.bind-port", "0",
        "jobmanager.bind-host", "127.0.0.1", "taskmanager.bind-host", "127.0.0.1",
        "taskmanager.memory.managed.size", "512m", // the buffers of window aggregates
        "heartbeat.timeout", "10min"));
    ObjectMapper json = new ObjectMapper();
    try (MiniCluster cluster = new MiniCluster(new MiniClusterConfiguration.Builder().setConfiguration(config)
        .setNumSlotsPerTaskManager(Runtime.getRuntime().availableProcessors()).build())) {
      cluster.start();
      BufferedReader requests = new BufferedReader(new InputStreamReader(System.in));
      for (String line; (line = requests.readLine()) != null; ) {
        Map<String, ?> reply;
        try {
          reply = run(cluster, plan(json.readTree(line)));
        } catch (Exception e) {
          reply = Map.of("error", ExceptionUtils.stringifyException(e).replaceAll("\n\t.*", ""));
        }
        System.out.println(json.writeValueAsString(reply));
      }
    }
    System.exit(0);
  }

  private static JobGraph plan(JsonNode request) {
    Configuration config = Configuration.fromMap(Map.of(
        "parallelism.default", request.get("parallelism").asText(),
        "pipeline.object-reuse", "true",
        "state.backend.type", "hashmap",
        "restart-strategy.type", "none",
        "execution.checkpointing.mode", "EXACTLY_ONCE",
        "execution.checkpointing.interval", "1s",
        "execution.checkpointing.dir", Path.of(request.get("checkpoints").asText()).toUri().toString(),
        "table.exec.sink.upsert-materialize", "NONE", // no result needs this operator, which would keep a copy of it
        "table.exec.sink.require-on-conflict", "false"));
    if (request.get("mini_batch").asBoolean()) {
      config.setString("table.exec.mini-batch.enabled", "true");
      config.setString("table.exec.mini-batch.allow-latency", "1s");
      config.setString("table.exec.mini-batch.size", "50000");
    }
    StreamExecutionEnvironment job = new StreamExecutionEnvironment(config);
    StreamTableEnvironment tables = StreamTableEnvironment.create(job);
    tables.getConfig().addConfiguration(config);
    for (JsonNode statement : request.get("statements")) {
      if (statement.asText().startsWith("INSERT")) {
        tables.createStatementSet().addInsertSql(statement.asText()).attachAsDataStream();
      } else {
        tables.executeSql(statement.asText());
      }
    }
    return job.getStreamGraph().getJobGraph();
  }

  private static Map<String, Double> run(MiniCluster cluster, JobGraph job) throws Exception {
    System.gc();
    Files.writeString(Path.of("/proc/self/clear_refs"), "5"); // resets the peak of memory
    List<Path> compilers = compilerThreads();
    cluster.submitJob(job).get();
    CompletableFuture<JobResult> result = cluster.requestJobResult(job.getJobID());
    while (!result.isDone() && !deployed(cluster, job.getJobID())) {
      Thread.sleep(5);
    }
    long start = System.nanoTime();
    double before = cpu(compilers);
    result.get().toJobExecutionResult(FlinkSql.class.getClassLoader()); // throws the cause of a failure
    double wall = (System.nanoTime() - start) / 1e9;
    double cpu = cpu(compilers) - before;
    String peak = Files.readString(Path.of("/proc/self/status")).split("VmHWM:")[1].trim().split(" ")[0];
    return Map.of("cpu_s", cpu, "wall_s", wall, "peak_mb", Double.parseDouble(peak) / 1024);
  }

  /** Reports whether all tasks have opened their operators, which compiles the generated code. */
  private static boolean deployed(MiniCluster cluster, JobID job) throws Exception {
    boolean any = false;
    for (AccessExecutionVertex task : cluster.getExecutionGraph(job).get().getAllExecutionVertices()) {
      if (task.getExecutionState() != ExecutionState.RUNNING && task.getExecutionState() != ExecutionState.FINISHED) {
        return false;
      }
      any = true;
    }
    return any;
  }

  private static List<Path> compilerThreads() throws IOException {
    List<Path> compilers = new ArrayList<>();
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path thread : threads) {
        try {
          if (Files.readString(thread.resolve("comm")).contains("CompilerThre")) {
            compilers.add(thread);
          }
        } catch (IOException ended) {
          // It was no compiler, because those stay.
        }
      }
    }
    return compilers;
  }

  /** Returns the CPU seconds of the JVM so far, without those of some threads. */
  private static double cpu(List<Path> without) throws IOException {
    double total = seconds(Path.of("/proc/self"));
    for (Path thread : without) {
      total -= seconds(thread);
    }
    return total;
  }

  private static double seconds(Path task) throws IOException {
    String stat = Files.readString(task.resolve("stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / 100.0; // user and system time
  }
}
