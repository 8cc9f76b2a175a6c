import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.SessionCredentials;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.ConsumeResultSuspend;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.LitePushConsumer;
import org.apache.rocketmq.client.apis.consumer.LiteSimpleConsumer;
import org.apache.rocketmq.client.apis.consumer.PushConsumerBuilder;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;

/** Runs the commands of ../README.md with the official gRPC client for Java. */
public final class Driver {
  static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();
  static final Map<String, Producer> producers = new ConcurrentHashMap<>();
  static final Map<String, Closeable> consumers = new ConcurrentHashMap<>();
  static final Map<String, Transaction> transactions = new ConcurrentHashMap<>();
  static final Map<String, MessageView> received = new ConcurrentHashMap<>();
  static final Set<String> suspended = ConcurrentHashMap.newKeySet();
  static final CompletableFuture<Void> resumed = new CompletableFuture<>();
  static ClientConfiguration config;

  public static void main(String[] args) throws Exception {
    var timeout = Duration.ofSeconds(Long.parseLong(args[1]));
    var builder = ClientConfiguration.newBuilder().setEndpoints(args[0]).setRequestTimeout(timeout);
    String accessKey = System.getenv("ACCESS_KEY"), secretKey = System.getenv("SECRET_KEY");
    if (accessKey != null)
      builder.setCredentialProvider(new StaticSessionCredentialsProvider(accessKey, secretKey));
    if (System.getenv("TOKEN_FILE") != null)
      builder.setCredentialProvider(() -> new SessionCredentials(accessKey, secretKey, token()));
    config = builder.addClientProperty("driver", "java").build();
    var threads = Executors.newCachedThreadPool();
    new BufferedReader(new InputStreamReader(System.in, UTF_8))
        .lines()
        .forEach(line -> threads.execute(() -> answer(line.split(" "))));
    System.exit(0);
  }

  static String token() {
    try {
      return Files.readString(Path.of(System.getenv("TOKEN_FILE")));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  static void answer(String[] words) {
    try {
      String result = run(words[1], words[2], Arrays.copyOfRange(words, 3, words.length));
      System.out.println("> ok " + words[0] + " " + result);
    } catch (Throwable error) {
      System.out.println("> error " + words[0] + " " + error + ", cause: " + error.getCause());
    }
  }

  static String run(String command, String topic, String[] args) throws Exception {
    Producer producer = producers.get(topic);
    switch (command) {
      case "producer" -> {
        var builder = PROVIDER.newProducerBuilder().setClientConfiguration(config).setTopics(topic);
        producers.put(topic, builder.setTransactionChecker(Driver::check).build());
      }
      case "send" -> {
        MessageBuilder message = message(topic, args[0]).setTag(args[1]);
        if (!args[2].equals("-")) message.setMessageGroup(args[2]);
        if (!args[3].equals("-")) message.setDeliveryTimestamp(seconds(args[3]).toMillis());
        var receipt = producer.send(message.build());
        return receipt.getMessageId() + " " + receipt.getRecallHandle();
      }
      case "prioritise" ->
          producer.send(message(topic, args[0]).setPriority(Integer.parseInt(args[1])).build());
      case "send-lite" -> producer.send(message(topic, args[0]).setLiteTopic(args[1]).build());
      case "recall" -> producer.recallMessage(topic, args[0]);
      case "begin" -> {
        Transaction transaction = producer.beginTransaction();
        producer.send(message(topic, args[0]).build(), transaction);
        transactions.put(topic, transaction);
      }
      case "commit" -> transactions.remove(topic).commit();
      case "rollback" -> transactions.remove(topic).rollback();
      case "push" ->
          consumers.put(topic, push(topic, args[0]).setMessageListener(Driver::consume).build());
      case "stall" ->
          consumers.put(
              topic,
              push(topic, "*")
                  .setMaxCacheMessageCount(Integer.parseInt(args[0]))
                  .setMessageListener(Driver::consumeSlowly)
                  .build());
      case "resume" -> resumed.complete(null);
      case "simple" ->
          consumers.put(
              topic,
              PROVIDER
                  .newSimpleConsumerBuilder()
                  .setClientConfiguration(config)
                  .setConsumerGroup(topic)
                  .setSubscriptionExpressions(Map.of(topic, new FilterExpression(args[0])))
                  // This setting has no default.
                  .setAwaitDuration(Duration.ofSeconds(5))
                  .build());
      case "lite-push" ->
          consumers.put(
              topic,
              PROVIDER
                  .newLitePushConsumerBuilder()
                  .setClientConfiguration(config)
                  .setConsumerGroup(topic)
                  .bindTopic(topic)
                  .setMessageListener(Driver::consume)
                  .build());
      case "lite-simple" ->
          consumers.put(
              topic,
              PROVIDER
                  .newLiteSimpleConsumerBuilder()
                  .setClientConfiguration(config)
                  .setConsumerGroup(topic)
                  .bindTopic(topic)
                  .setAwaitDuration(Duration.ofSeconds(5))
                  .build());
      case "subscribe" -> {
        if (consumers.get(topic) instanceof LiteSimpleConsumer lite) lite.subscribeLite(args[0]);
        else ((LitePushConsumer) consumers.get(topic)).subscribeLite(args[0]);
      }
      case "unsubscribe" -> {
        if (consumers.get(topic) instanceof LiteSimpleConsumer lite) lite.unsubscribeLite(args[0]);
        else ((LitePushConsumer) consumers.get(topic)).unsubscribeLite(args[0]);
      }
      case "receive" -> {
        var views =
            consumers.get(topic) instanceof LiteSimpleConsumer lite
                ? lite.receive(32, seconds(args[0]))
                : simple(topic).receive(32, seconds(args[0]));
        for (MessageView view : views) {
          received.put(topic + body(view), view);
          report("got", view);
        }
      }
      case "ack" -> {
        MessageView view = received.get(topic + args[0]);
        if (consumers.get(topic) instanceof LiteSimpleConsumer lite) lite.ack(view);
        else simple(topic).ack(view);
      }
      case "change" -> {
        MessageView view = received.get(topic + args[0]);
        if (consumers.get(topic) instanceof LiteSimpleConsumer lite)
          lite.changeInvisibleDuration(view, seconds(args[1]));
        else simple(topic).changeInvisibleDuration(view, seconds(args[1]));
      }
      case "close" -> {
        producers.remove(topic).close();
        consumers.remove(topic).close();
      }
      default -> throw new IllegalArgumentException("unknown command " + command);
    }
    return "";
  }

  static MessageBuilder message(String topic, String body) {
    return PROVIDER
        .newMessageBuilder()
        .setTopic(topic)
        .setBody(body.getBytes(UTF_8))
        .setKeys("key")
        .addProperty("colour", "blue");
  }

  static PushConsumerBuilder push(String topic, String tags) {
    return PROVIDER
        .newPushConsumerBuilder()
        .setClientConfiguration(config)
        .setConsumerGroup(topic)
        .setSubscriptionExpressions(Map.of(topic, new FilterExpression(tags)));
  }

  static SimpleConsumer simple(String topic) {
    return (SimpleConsumer) consumers.get(topic);
  }

  static TransactionResolution check(MessageView view) {
    report("checked", view);
    return switch (body(view)) {
      case "check-commit" -> TransactionResolution.COMMIT;
      case "check-rollback" -> TransactionResolution.ROLLBACK;
      default -> TransactionResolution.UNKNOWN;
    };
  }

  static ConsumeResult consume(MessageView view) {
    report("got", view);
    String body = body(view);
    if (body.equals("suspend-once") && suspended.add(view.getTopic()))
      return ConsumeResultSuspend.of(Duration.ofSeconds(2));
    boolean fails = body.equals("fail") || body.equals("fail-once") && view.getDeliveryAttempt() == 1;
    return fails ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
  }

  /** Without the pause, the library starts all acknowledgements at once and is overloaded. */
  static ConsumeResult consumeSlowly(MessageView view) {
    resumed.join();
    LockSupport.parkNanos(Duration.ofMillis(30).toNanos());
    return consume(view);
  }

  static void report(String event, MessageView view) {
    System.out.println(
        String.join(
            " ",
            ">",
            event,
            view.getTopic(),
            body(view),
            view.getMessageId().toString(),
            String.valueOf(view.getDeliveryAttempt()),
            view.getTag().orElse(""),
            view.getMessageGroup().or(view::getLiteTopic).orElse(""),
            String.join(",", view.getKeys()),
            view.getProperties().get("colour")));
  }

  static String body(MessageView view) {
    return UTF_8.decode(view.getBody()).toString();
  }

  static Duration seconds(String text) {
    return Duration.ofSeconds(Long.parseLong(text));
  }
}
