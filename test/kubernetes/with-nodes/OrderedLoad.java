import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.RemotingSerializable;

/**
 * Sends numbered sequences with RocketMQ's remoting and gRPC clients, and consumes them in order. All
 * clients have their default settings, except the producer of the topic `probe`: it asks for routes
 * all the time, and so sees the servers' own pause. A topic and its group have the same name.
 *
 * <p>Usage: OrderedLoad namesrv proxy folder. The folder has `username` and `password`, and gets the
 * events of test/history/events.ts in the file `history`. An id is SEQUENCE.NUMBER.
 */
public final class OrderedLoad {
  private static final int PERIOD_MS = 50, RETRY_MS = 100, GRPC_SEQUENCES = 4;

  private static PrintStream history;

  interface Send {
    boolean isAcknowledged(byte[] body) throws Exception;
  }

  public static void main(String[] args) throws Exception {
    history = new PrintStream(Files.newOutputStream(Path.of(args[2], "history")), true);
    String user = Files.readString(Path.of(args[2], "username"));
    String password = Files.readString(Path.of(args[2], "password"));
    var keys = new AclClientRPCHook(new SessionCredentials(user, password));
    for (String topic : new String[] {"probe", "remoting"}) produce(args[0], keys, topic);
    whenWarm(() -> consume(args[0], keys));
    useGrpc(
        ClientConfiguration.newBuilder()
            .setEndpoints(args[1])
            .setCredentialProvider(new StaticSessionCredentialsProvider(user, password))
            .build());
    System.out.println("started");
  }

  private static void produce(String namesrv, AclClientRPCHook keys, String topic)
      throws Exception {
    var producer = new DefaultMQProducer(topic, keys);
    producer.setNamesrvAddr(namesrv);
    producer.setInstanceName(topic);
    if (topic.equals("probe")) producer.setPollNameServerInterval(RETRY_MS);
    producer.start();
    for (MessageQueue queue : whenWarm(() -> producer.fetchPublishMessageQueues(topic))) {
      // Only a send without a queue makes the client watch the routes of the topic.
      repeat(
          topic,
          topic + "-" + queue.getBrokerName() + "-" + queue.getQueueId(),
          body ->
              producer.send(new Message(topic, body), (all, it, arg) -> queue, null).getSendStatus()
                  == SendStatus.SEND_OK);
    }
  }

  private static Object consume(String namesrv, AclClientRPCHook keys) throws Exception {
    var consumer = new DefaultMQPushConsumer("remoting", keys);
    consumer.setNamesrvAddr(namesrv);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe("remoting", "*");
    consumer.registerMessageListener(
        (MessageListenerOrderly)
            (messages, context) -> {
              for (var message : messages) receive("remoting", new String(message.getBody(), UTF_8));
              return ConsumeOrderlyStatus.SUCCESS;
            });
    consumer.start();
    subscribe("remoting");
    return consumer;
  }

  private static void useGrpc(ClientConfiguration config) throws Exception {
    var provider = ClientServiceProvider.loadService();
    var consumer =
        provider
            .newPushConsumerBuilder()
            .setClientConfiguration(config)
            .setConsumerGroup("grpc")
            .setSubscriptionExpressions(Map.of("grpc", FilterExpression.SUB_ALL))
            .setMessageListener(
                message -> {
                  receive("grpc", UTF_8.decode(message.getBody()).toString());
                  return ConsumeResult.SUCCESS;
                });
    whenWarm(consumer::build);
    subscribe("grpc");
    var producer =
        whenWarm(provider.newProducerBuilder().setClientConfiguration(config).setTopics("grpc")::build);
    for (int index = 0; index < GRPC_SEQUENCES; index++) {
      String sequence = "grpc-" + index;
      var message = provider.newMessageBuilder().setTopic("grpc").setMessageGroup(sequence);
      repeat("grpc", sequence, body -> producer.send(message.setBody(body).build()) != null);
    }
  }

  private static void repeat(String topic, String sequence, Send send) {
    Runnable loop =
        () -> {
          for (long number = 0; ; number++) {
            String id = sequence + "." + number;
            write("send", Map.of("id", id, "client", sequence, "topic", topic, "key", sequence));
            pause(succeeds(send, id) ? PERIOD_MS : RETRY_MS);
          }
        };
    new Thread(loop).start();
  }

  private static boolean succeeds(Send send, String id) {
    try {
      boolean isAcknowledged = send.isAcknowledged(id.getBytes(UTF_8));
      write(isAcknowledged ? "acknowledged" : "refused", Map.of("id", id));
      return isAcknowledged;
    } catch (Exception e) {
      write("refused", Map.of("id", id, "reason", e.toString().lines().findFirst().orElse("")));
      return false;
    }
  }

  private static void subscribe(String name) {
    write(
        "subscribed",
        Map.of("group", name, "member", name, "topic", name, "from", "first", "isOrdered", true));
  }

  private static void receive(String group, String id) {
    write("delivered", Map.of("id", id, "group", group));
  }

  /** On a busy machine, the first handshakes of a new JVM take longer than its timeouts. */
  private static <T> T whenWarm(Callable<T> start) throws Exception {
    for (int attempt = 1; ; attempt++) {
      try {
        return start.call();
      } catch (Exception e) {
        if (attempt == 10) throw e;
        pause(500);
      }
    }
  }

  private static void pause(long ms) {
    java.util.concurrent.locks.LockSupport.parkNanos(ms * 1_000_000);
  }

  private static synchronized void write(String type, Map<String, Object> facts) {
    var event = new HashMap<>(facts);
    event.put("type", type);
    event.put("atMs", System.currentTimeMillis());
    history.println(RemotingSerializable.toJson(event, false));
  }
}
