import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Sends and consumes without a break while a cluster has faults, and keeps account of both. An
 * acknowledgement names a queue and an offset: exactly that message must be delivered from there.
 * While a queue of a static topic moves, the offset is -1: then from anywhere.
 *
 * <p>There are two producers. "default" has the default settings; it asks for a new route every 30
 * seconds, so that it can go on sending to a dead broker for so long. "prompt" asks every second
 * and shows how long the cluster itself was not writable. With -Dledger.keepsRoute=true, "default"
 * never asks for a new route. -Dledger.heartbeatMs sets the time between heartbeats.
 *
 * <p>Usage: FaultLedger namesrv topic rate stop, with messages a second of both producers together.
 * Prints "sent MS DEFAULT PROMPT", the acknowledged messages of each, four times a second, and
 * "pause PRODUCER FROM TO" for times without acknowledgements, and "pause consumer FROM TO" for
 * times without deliveries from a queue, all in milliseconds. Once the file
 * `stop` exists, it sends no more, consumes the rest and prints a line of JSON.
 */
public final class FaultLedger {
  private static final int SENDERS = 4, QUEUE_PAUSE_MS = 500;
  private static final int HEARTBEAT_MS = Integer.getInteger("ledger.heartbeatMs", 30_000);
  private static final long PAUSE_MS = 50, TIMEOUT_MS = 75_000, NUMBERS = 1_000_000_000L;

  /** By the number of the message, where its acknowledgement says that it is. */
  private static final Map<Long, Long> acknowledged = new ConcurrentHashMap<>();

  /** The numbers of messages that were acknowledged without a place. */
  private static final Set<Long> unplaced = ConcurrentHashMap.newKeySet();

  /** By the place in the log of the topic, the number of the message that came from there. */
  private static final Map<Long, Long> delivered = new ConcurrentHashMap<>();

  private static final Set<String> reasons = ConcurrentHashMap.newKeySet();
  private static final Map<Integer, Long> newest = new ConcurrentHashMap<>();
  private static final Map<Integer, Long> lastDeliveries = new ConcurrentHashMap<>();
  private static final LongAdder refused = new LongAdder(),
      deliveries = new LongAdder(),
      changed = new LongAdder(),
      disordered = new LongAdder();
  private static volatile long lastDelivery = System.currentTimeMillis();

  private static String topic;
  private static Path stop;

  private static final class Sending {
    final String name;
    final DefaultMQProducer producer;
    final AtomicLong last = new AtomicLong(System.currentTimeMillis());
    final LongAdder count = new LongAdder();
    final Thread[] threads = new Thread[SENDERS];

    Sending(int index, String name, String namesrv, int rate) throws Exception {
      this.name = name;
      producer = new DefaultMQProducer("ledger_" + name);
      producer.setNamesrvAddr(namesrv);
      // Otherwise both producers share one client and its settings.
      producer.setInstanceName(name);
      if (name.equals("prompt")) producer.setPollNameServerInterval(1000);
      else if (Boolean.getBoolean("ledger.keepsRoute"))
        producer.setPollNameServerInterval(Integer.MAX_VALUE);
      producer.setHeartbeatBrokerInterval(HEARTBEAT_MS);
      producer.start();
      for (int i = 0; i < SENDERS; i++) {
        long first = (index * SENDERS + i) * NUMBERS;
        threads[i] = new Thread(() -> send(first, 1000L * SENDERS / rate));
        threads[i].start();
      }
    }

    void send(long first, long periodMs) {
      Map<Integer, Long> offsets = new HashMap<>();
      for (long number = first; !Files.exists(stop); number++) {
        try {
          byte[] body = Long.toString(number).getBytes(StandardCharsets.UTF_8);
          SendResult result = producer.send(new Message(topic, body));
          if (result.getSendStatus() == SendStatus.SEND_OK) {
            int queue = result.getMessageQueue().getQueueId();
            long offset = result.getQueueOffset();
            if (offset < 0) unplaced.add(number);
            else acknowledged.put(number, place(queue, offset));
            Long before = offset < 0 ? null : offsets.put(queue, offset);
            if (before != null && before >= offset) disordered.increment();
            arrived();
          } else refused.increment();
        } catch (Exception e) {
          refused.increment();
          // Each reason once, whatever its times and addresses.
          Throwable cause = e.getCause() == null ? e : e.getCause();
          String reason = String.valueOf(cause.getMessage()).lines().findFirst().orElse("");
          if (reasons.size() < 50 && reasons.add(reason.replaceAll("\\d+", "#")))
            System.out.printf("refused %d %s%n", System.currentTimeMillis(), reason);
        }
        pause(periodMs);
      }
    }

    void arrived() {
      count.increment();
      long now = System.currentTimeMillis(), before = last.getAndAccumulate(now, Math::max);
      if (now - before >= PAUSE_MS) System.out.printf("pause %s %d %d%n", name, before, now);
    }

    void join() throws InterruptedException {
      for (Thread thread : threads) thread.join();
      producer.shutdown();
    }
  }

  public static void main(String[] args) throws Exception {
    String namesrv = args[0];
    topic = args[1];
    int rate = Integer.parseInt(args[2]);
    stop = Path.of(args[3]);
    Sending usual = new Sending(0, "default", namesrv, rate / 2);
    while (acknowledged.isEmpty()) pause(10);
    Sending prompt = new Sending(1, "prompt", namesrv, rate / 2);
    DefaultMQPushConsumer consumer = consume(namesrv);
    while (!Files.exists(stop)) {
      long now = System.currentTimeMillis();
      System.out.printf("sent %d %d %d%n", now, usual.count.sum(), prompt.count.sum());
      pause(250);
    }
    usual.join();
    prompt.join();
    lastDelivery = System.currentTimeMillis();
    while (lost() > 0 && System.currentTimeMillis() - lastDelivery < TIMEOUT_MS) pause(250);
    consumer.shutdown();
    acknowledged.entrySet().stream()
        .filter(e -> !e.getKey().equals(delivered.get(e.getValue())))
        .limit(20)
        .forEach(e -> System.out.println("lost " + e.getKey() + " at " + text(e.getValue())));
    long messages = delivered.values().stream().distinct().count();
    System.out.printf(
        "{\"acknowledged\":%d,\"refused\":%d,\"lost\":%d,\"disordered\":%d,\"duplicates\":%d}%n",
        acknowledged.size() + unplaced.size(),
        refused.sum(),
        lost() + changed.sum(),
        disordered.sum(),
        deliveries.sum() - messages);
    System.exit(0);
  }

  private static DefaultMQPushConsumer consume(String namesrv) throws Exception {
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer("ledger_consumer");
    consumer.setNamesrvAddr(namesrv);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener(
        (MessageListenerOrderly)
            (messages, context) -> {
              enter(messages);
              return ConsumeOrderlyStatus.SUCCESS;
            });
    consumer.setHeartbeatBrokerInterval(HEARTBEAT_MS);
    consumer.start();
    return consumer;
  }

  private static void enter(List<MessageExt> messages) {
    for (MessageExt message : messages) {
      long number = Long.parseLong(new String(message.getBody(), StandardCharsets.UTF_8));
      int queue = message.getQueueId();
      long offset = message.getQueueOffset();
      deliveries.increment();
      Long before = delivered.putIfAbsent(place(queue, offset), number);
      if (before == null) {
        Long highest = newest.put(queue, offset);
        if (highest != null && highest > offset) disordered.increment();
      } else if (before != number) {
        changed.increment();
        System.out.println("changed " + before + " to " + number + " at " + queue + "/" + offset);
      }
    }
    long now = System.currentTimeMillis();
    Long before = lastDeliveries.put(messages.get(0).getQueueId(), now);
    if (before != null && now - before >= QUEUE_PAUSE_MS)
      System.out.printf("pause consumer %d %d%n", before, now);
    lastDelivery = now;
  }

  private static long lost() {
    long unseen = unplaced.stream().filter(n -> !delivered.containsValue(n)).count();
    return unseen
        + acknowledged.entrySet().stream()
            .filter(e -> !e.getKey().equals(delivered.get(e.getValue())))
            .count();
  }

  private static long place(int queue, long offset) {
    return ((long) queue << 40) + offset;
  }

  private static String text(long place) {
    return (place >> 40) + "/" + (place & ((1L << 40) - 1));
  }

  private static void pause(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
