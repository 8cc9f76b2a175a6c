import java.io.BufferedReader;
import java.io.FileReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/**
 * The load for Kafka, through its Java client. test/bench/sides/load-process.ts describes the commands.
 * Any refusal ends the program.
 *
 * <p>Usage: KafkaLoad admin.properties client.properties copies client-user
 */
public final class KafkaLoad {
  private static final String NAME = "bench";
  private static final int BODY_BYTES = 1024;
  /** A message in RocketMQ's batch, so that batches of both have the same size. */
  private static final int BATCHED_BYTES = 1170;

  private static final List<TopicPartition> PARTITIONS =
      IntStream.range(0, 8).mapToObj(index -> new TopicPartition(NAME, index)).toList();
  private static final Properties client = new Properties();
  /** By the size of their batches. They stay open, as those of an application do. */
  private static final Map<String, List<KafkaProducer<byte[], byte[]>>> pools = new HashMap<>();

  private static Admin admin;

  private final Map<String, String> words = new HashMap<>();
  private final AtomicLong sent = new AtomicLong(),
      accepted = new AtomicLong(),
      received = new AtomicLong();
  /** In steps of 10 µs, up to 2 s. Only the consumer's thread writes them. */
  private final int[] latencies = new int[200_000];

  private volatile boolean isMeasuring, isSending = true, isReading = true;

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    Properties ofAdmin = new Properties();
    ofAdmin.load(new FileReader(args[0]));
    client.load(new FileReader(args[1]));
    admin = Admin.create(ofAdmin);
    makeTopic(Short.parseShort(args[2]));
    if (client.containsKey("sasl.mechanism")) allow(args[3]);
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = commands.readLine()) != null; )
      System.out.println(new KafkaLoad(line).run());
    System.exit(0);
  }

  private static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  /** Brokers listen a moment before all of them have registered and know the topic. */
  private static void makeTopic(short copies) throws Exception {
    while (admin.describeCluster().nodes().get().size() < copies) Thread.sleep(100);
    admin.createTopics(List.of(new NewTopic(NAME, PARTITIONS.size(), copies))).all().get();
    for (int attempt = 1; ; attempt++, Thread.sleep(100)) {
      try {
        countStored();
        return;
      } catch (ExecutionException error) {
        if (attempt == 300) throw error;
      }
    }
  }

  private static void allow(String user) throws Exception {
    var entry =
        new AccessControlEntry("User:" + user, "*", AclOperation.ALL, AclPermissionType.ALLOW);
    List<AclBinding> rules = new ArrayList<>();
    for (ResourceType type : List.of(ResourceType.TOPIC, ResourceType.GROUP))
      rules.add(new AclBinding(new ResourcePattern(type, NAME, PatternType.LITERAL), entry));
    admin.createAcls(rules).all().get();
    // The brokers learn of them a moment later.
    Thread.sleep(2000);
  }

  private static long countStored() throws Exception {
    Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
    for (TopicPartition partition : PARTITIONS) latest.put(partition, OffsetSpec.latest());
    return admin.listOffsets(latest).all().get().values().stream().mapToLong(o -> o.offset()).sum();
  }

  private KafkaLoad(String line) {
    for (String word : line.split(" ")) words.put(word.split("=")[0], word.split("=")[1]);
  }

  private double number(String key) {
    return Double.parseDouble(words.get(key));
  }

  private String run() throws Exception {
    String measured =
        switch (words.get("do")) {
          case "count" -> "\"count\":" + countStored();
          case "send" -> send(accepted);
          case "deliver" -> deliver();
          case "read" -> read();
          default -> throw new IllegalArgumentException(words.toString());
        };
    return "{%s,\"sent\":%s,\"accepted\":%s,\"p50Ms\":%s,\"p99Ms\":%s}"
        .formatted(measured, sent, accepted, percentileMs(0.5), percentileMs(0.99));
  }

  private String measure(AtomicLong counter) throws InterruptedException {
    Thread.sleep((long) (number("lead") * 1000));
    System.out.println("begin");
    isMeasuring = true;
    long before = counter.get(), start = System.nanoTime();
    long end = start + (long) (number("seconds") * 1e9);
    while (System.nanoTime() < end && counter.get() < number("most")) Thread.sleep(10);
    System.out.println("end");
    double seconds = (System.nanoTime() - start) / 1e9;
    return "\"count\":" + (counter.get() - before) + ",\"seconds\":" + seconds;
  }

  private Double percentileMs(double share) {
    long rank = (long) (Arrays.stream(latencies).asLongStream().sum() * share);
    for (int step = 0; step < latencies.length; step++)
      if ((rank -= latencies[step]) < 0) return (step + 1) / 100.0;
    return null;
  }

  // --- producers ---

  private boolean hasBatches() {
    return !words.get("batch").equals("0");
  }

  private KafkaProducer<byte[], byte[]> openProducer() {
    Properties options = (Properties) client.clone();
    options.putAll(Map.of("acks", "all", "send.buffer.bytes", -1, "enable.metrics.push", false));
    if (!hasBatches()) {
      options.putAll(Map.of("batch.size", 0, "linger.ms", 0, "enable.idempotence", false));
      // The fastest of 1, 2, 5 and 64: while it waits, a request collects a message for each partition.
      options.put("max.in.flight.requests.per.connection", 2);
    } else if (!words.get("batch").equals("default")) {
      options.put("batch.size", (int) number("batch") * BATCHED_BYTES);
    }
    return new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private void sendOne(
      KafkaProducer<byte[], byte[]> producer, Integer partition, long due, Semaphore room) {
    byte[] body = ByteBuffer.allocate(BODY_BYTES).putLong(due).array();
    Callback count =
        (result, error) -> {
          if (error != null) fail(error);
          accepted.incrementAndGet();
          if (room != null) room.release();
        };
    sent.incrementAndGet();
    producer.send(new ProducerRecord<>(NAME, partition, null, body), count);
  }

  /** With batches the producer chooses the partitions, which fills them best. */
  private Integer partitionOf(long index) {
    return hasBatches() ? null : (Integer) (int) (index % PARTITIONS.size());
  }

  private void keepInFlight(KafkaProducer<byte[], byte[]> producer) {
    Semaphore room = new Semaphore((int) number("depth"));
    for (long index = 0; isSending; index++) {
      room.acquireUninterruptibly();
      sendOne(producer, partitionOf(index), System.nanoTime(), room);
    }
  }

  private void sendAtRate(List<KafkaProducer<byte[], byte[]>> producers) {
    double interval = 1e9 / number("rate");
    for (long index = 0, start = System.nanoTime(); isSending; index++) {
      long due = start + (long) (index * interval);
      while (System.nanoTime() < due) LockSupport.parkNanos(due - System.nanoTime());
      sendOne(producers.get((int) (index % producers.size())), partitionOf(index), due, null);
    }
  }

  private String send(AtomicLong counter) throws Exception {
    var pool = pools.computeIfAbsent(words.get("batch"), key -> new ArrayList<>());
    while (pool.size() < number("connections")) pool.add(openProducer());
    var producers = pool.subList(0, (int) number("connections"));
    // Opens the connections to all leaders before the clock runs.
    for (var producer : producers)
      for (TopicPartition partition : PARTITIONS)
        sendOne(producer, partition.partition(), System.nanoTime(), null);
    producers.forEach(KafkaProducer::flush);
    List<Thread> threads = new ArrayList<>();
    if (number("rate") > 0) threads.add(new Thread(() -> sendAtRate(producers)));
    else for (var producer : producers) threads.add(new Thread(() -> keepInFlight(producer)));
    threads.forEach(Thread::start);
    String measured = measure(counter);
    isSending = false;
    for (Thread thread : threads) thread.join();
    producers.forEach(KafkaProducer::flush);
    return measured;
  }

  // --- consumers ---

  private static KafkaConsumer<ByteBuffer, ByteBuffer> openConsumer(Map<String, Object> more) {
    Properties options = (Properties) client.clone();
    options.putAll(Map.of("check.crcs", false, "enable.metrics.push", false));
    options.putAll(Map.of("max.poll.records", 10_000, "receive.buffer.bytes", -1));
    // A consumer that closes waits for its last fetch.
    options.put("fetch.max.wait.ms", 100);
    options.putAll(more);
    var consumer =
        new KafkaConsumer<>(options, new ByteBufferDeserializer(), new ByteBufferDeserializer());
    consumer.assign(PARTITIONS);
    return consumer;
  }

  private String deliver() throws Exception {
    try (var consumer = openConsumer(Map.of("group.id", NAME))) {
      consumer.endOffsets(PARTITIONS).forEach(consumer::seek);
      Thread reader = new Thread(() -> receive(consumer));
      reader.start();
      String measured = send(received);
      for (int waits = 0; received.get() < accepted.get() && waits < 6000; waits++) Thread.sleep(10);
      isReading = false;
      reader.join();
      if (received.get() != accepted.get())
        throw new IllegalStateException("accepted " + accepted + ", consumed " + received);
      return measured;
    }
  }

  private void receive(KafkaConsumer<ByteBuffer, ByteBuffer> consumer) {
    while (isReading) {
      var records = consumer.poll(Duration.ofMillis(50));
      long now = System.nanoTime();
      if (isMeasuring)
        for (var record : records)
          latencies[(int) Math.min(latencies.length - 1, (now - record.value().getLong()) / 10_000)]++;
      received.addAndGet(records.count());
    }
  }

  private String read() throws Exception {
    try (var consumer = openConsumer(Map.of())) {
      Thread reader = new Thread(() -> readRepeatedly(consumer));
      reader.start();
      while (received.get() == 0) Thread.sleep(1);
      String measured = measure(received);
      isReading = false;
      reader.join();
      return measured;
    }
  }

  private void readRepeatedly(KafkaConsumer<ByteBuffer, ByteBuffer> consumer) {
    long first = (long) number("first"), end = (long) number("end");
    for (TopicPartition partition : PARTITIONS) consumer.seek(partition, first);
    while (isReading) {
      var records = consumer.poll(Duration.ofMillis(50));
      received.addAndGet(records.count());
      for (TopicPartition partition : records.partitions())
        if (consumer.position(partition) >= end) consumer.seek(partition, first);
    }
  }
}
