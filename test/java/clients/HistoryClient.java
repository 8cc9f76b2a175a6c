import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingSerializable;

/**
 * Sends and consumes without a break, and appends what it asks and is told to a file, as the events of
 * test/history/events.ts. It judges nothing. test/history/java-client.ts starts it, and explains the
 * options.
 *
 * <p>Usage: HistoryClient name=value ... Prints "started". Once the file `stopFile` exists, it prints
 * "stopped" and sends no more, but still consumes and answers questions about its transactions.
 */
public final class HistoryClient {
  private static final int DELAY_LEVEL = 2, DELAY_MS = 5000, START_ATTEMPTS = 10;

  /** RocketMQ's broker rounds the time of a timed message down by up to this much. */
  private static final int TIMER_PRECISION_MS = 1000;

  private static final int PATIENT_TIMEOUT_MS = 30_000, PATIENT_RETRIES = 15;

  /** If threads share a connection that closes, the client may not notice that a request is lost. */
  private static final int PATIENT_TRY_MS = 8_000;

  private static final Map<String, String> options = new HashMap<>();
  private static final CountDownLatch firstAcknowledgement = new CountDownLatch(1);
  private static OutputStream history;
  private static String topic;

  public static void main(String[] args) throws Exception {
    for (String pair : args) options.put(pair.split("=", 2)[0], pair.split("=", 2)[1]);
    history = new FileOutputStream(options.get("historyFile"), true);
    topic = options.get("topic");
    var senders = new ArrayList<Thread>();
    for (String name : listOf("producers")) {
      DefaultMQProducer producer = startProducer(name);
      for (int index = 0; index < numberOf("senders"); index++) {
        String client = "%s%s-%d".formatted(options.get("prefix"), name, index);
        senders.add(Thread.ofPlatform().start(() -> keepSending(producer, client)));
      }
      // The first send may create the topic. A client that misses it waits for its next route.
      firstAcknowledgement.await();
    }
    if (!options.get("consumer").equals("none")) startConsumer();
    System.out.println("started");
    for (Thread sender : senders) sender.join();
    System.out.println("stopped");
  }

  private static DefaultMQProducer startProducer(String name) throws Exception {
    DefaultMQProducer producer = new DefaultMQProducer("sender_" + name, keys());
    if (listOf("kinds").contains("transaction")) {
      var transacting = new TransactionMQProducer(producer.getProducerGroup(), keys());
      transacting.setTransactionListener(new CommitWhenAsked());
      producer = transacting;
    }
    // Otherwise all producers share one client and its settings.
    producer.setInstanceName(name + ProcessHandle.current().pid());
    configure(producer, name.equals("prompt") ? 1000 : numberOf("producerRouteMs"));
    if (name.equals("patient")) {
      producer.setSendMsgTimeout(PATIENT_TIMEOUT_MS);
      producer.setSendMsgMaxTimeoutPerRequest(PATIENT_TRY_MS);
      producer.setRetryTimesWhenSendFailed(PATIENT_RETRIES);
      producer.setRetryAnotherBrokerWhenNotStoreOK(true);
    }
    producer.start();
    return producer;
  }

  private static void keepSending(DefaultMQProducer producer, String client) {
    List<String> kinds = listOf("kinds");
    long periodMs = 1000L * listOf("producers").size() * numberOf("senders") / numberOf("rate");
    for (int number = 0; !Files.exists(Path.of(options.get("stopFile"))); number++) {
      // In a fixed order, each kind could get only some of the queues.
      String kind = kinds.get((number + number / 29) % kinds.size());
      send(producer, client, kind, "%s-%s-%d".formatted(client, kind, number));
      try {
        Thread.sleep(periodMs);
      } catch (InterruptedException _) {
        return;
      }
    }
  }

  private static void send(DefaultMQProducer producer, String client, String kind, String id) {
    var message = new Message(topic, id.getBytes(UTF_8));
    boolean isPlain = kind.equals("plain");
    var send = new HashMap<String, Object>(Map.of("id", id, "client", client, "topic", topic));
    if (isPlain) send.put("keepsOrder", true);
    if (kind.equals("delayed")) {
      message.setDelayTimeLevel(DELAY_LEVEL);
      send.put("dueMs", System.currentTimeMillis() + DELAY_MS);
    } else if (kind.equals("timed")) {
      message.setDelayTimeMs(DELAY_MS);
      send.put("dueMs", System.currentTimeMillis() + DELAY_MS - TIMER_PRECISION_MS);
    }
    write("send", send);
    try {
      SendResult result =
          kind.equals("transaction")
              ? producer.sendMessageInTransaction(message, null)
              : producer.send(message);
      if (result.getSendStatus() != SendStatus.SEND_OK) {
        write("refused", Map.of("id", id, "reason", result.getSendStatus().name()));
        return;
      }
      // The offset of any other kind is that of the queue in which it waits.
      var place = placeOf(result.getMessageQueue(), isPlain ? result.getQueueOffset() : -1);
      write("acknowledged", Map.of("id", id, "place", place));
      firstAcknowledgement.countDown();
    } catch (Exception error) {
      Throwable cause = error.getCause() == null ? error : error.getCause();
      write("refused", Map.of("id", id, "reason", cause.toString().lines().findFirst().orElse("")));
    }
  }

  /** On a busy machine, the first request of a new JVM can take longer than its timeout. */
  private static void startConsumer() throws Exception {
    for (int attempt = 1; ; attempt++) {
      try {
        consume(options.get("consumer").equals("ordered"), options.get("group"));
        return;
      } catch (Exception error) {
        if (attempt == START_ATTEMPTS) throw error;
        error.printStackTrace();
      }
    }
  }

  private static void consume(boolean isOrdered, String group) throws Exception {
    var consumer = new DefaultMQPushConsumer(group, keys());
    configure(consumer, numberOf("consumerRouteMs"));
    String from = options.get("from");
    if (from.equals("first"))
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe(topic, "*");
    if (isOrdered) {
      consumer.registerMessageListener(
          (MessageListenerOrderly)
              (messages, context) -> {
                receive(group, messages, context.getMessageQueue());
                return ConsumeOrderlyStatus.SUCCESS;
              });
    } else {
      consumer.registerMessageListener(
          (MessageListenerConcurrently)
              (messages, context) -> {
                receive(group, messages, context.getMessageQueue());
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
              });
    }
    consumer.start();
    Runtime.getRuntime().addShutdownHook(new Thread(consumer::shutdown));
    String member = options.get("prefix") + group;
    var subscribed =
        new HashMap<String, Object>(
            Map.of("group", group, "member", member, "topic", topic, "from", from));
    if (isOrdered) subscribed.put("offsets", "rising");
    write("subscribed", subscribed);
  }

  private static void receive(String group, List<MessageExt> messages, MessageQueue queue) {
    for (MessageExt message : messages) {
      String id = new String(message.getBody(), UTF_8);
      var delivered = new HashMap<String, Object>(Map.of("id", id, "group", group));
      if (queue.getTopic().equals(topic))
        delivered.put("place", placeOf(queue, message.getQueueOffset()));
      write("delivered", delivered);
    }
  }

  private static void configure(ClientConfig client, int routeMs) {
    client.setNamesrvAddr(options.get("nameServers"));
    client.setPollNameServerInterval(routeMs);
    client.setHeartbeatBrokerInterval(numberOf("heartbeatMs"));
  }

  private static RPCHook keys() {
    if (!options.containsKey("username")) return null;
    return new AclClientRPCHook(
        new SessionCredentials(options.get("username"), options.get("password")));
  }

  /** While a queue of a static topic moves, an answer has the offset -1. */
  private static Map<String, Object> placeOf(MessageQueue queue, long offset) {
    var place = new HashMap<String, Object>();
    place.put("brokerGroup", queue.getBrokerName());
    place.put("queueId", queue.getQueueId());
    if (offset >= 0) place.put("offset", offset);
    return place;
  }

  private static synchronized void write(String type, Map<String, Object> facts) {
    var event = new HashMap<>(facts);
    event.put("type", type);
    event.put("atMs", System.currentTimeMillis());
    try {
      history.write((RemotingSerializable.toJson(event, false) + "\n").getBytes(UTF_8));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  private static int numberOf(String option) {
    return Integer.parseInt(options.get(option));
  }

  private static List<String> listOf(String option) {
    return options.get(option).isEmpty() ? List.of() : List.of(options.get(option).split(","));
  }

  private static final class CommitWhenAsked implements TransactionListener {
    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
      return LocalTransactionState.UNKNOW;
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
      return LocalTransactionState.COMMIT_MESSAGE;
    }
  }
}
