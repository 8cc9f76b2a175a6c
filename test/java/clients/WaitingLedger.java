import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Sends plain, delayed, timed and transactional messages in turn while a cluster has faults, and
 * consumes them. Delays are five seconds, and transactions stay open until a broker asks. The
 * producer has the default settings; the consumer asks for a new route every two seconds.
 *
 * <p>Usage: WaitingLedger namesrv topic stop. Prints "sent KIND-NUMBER MS BROKER" for each
 * acknowledgement and "got KIND-NUMBER MS BROKER" for each delivery. Once the file `stop` exists, it
 * sends no more, consumes the rest and prints "missing N".
 */
public final class WaitingLedger {
  private static final String[] KINDS = {"plain", "delayed", "timed", "transaction"};
  private static final int START_ATTEMPTS = 10;
  private static final long TIMEOUT_MS = 120_000;
  private static final Set<String> sent = ConcurrentHashMap.newKeySet();
  private static final Set<String> got = ConcurrentHashMap.newKeySet();

  public static void main(String[] args) throws Exception {
    String namesrv = args[0], topic = args[1];
    startConsumer(namesrv, topic);
    var producer = new TransactionMQProducer("waiting_producer");
    producer.setNamesrvAddr(namesrv);
    producer.setTransactionListener(new CommitWhenAsked());
    producer.start();
    for (int number = 0; !Files.exists(Path.of(args[2])); number++) {
      send(producer, topic, KINDS[number % KINDS.length], number);
      // With four kinds in a fixed order, each would get only some of the queues.
      if (number % 29 == 0) send(producer, topic, "plain", -number - 1);
      Thread.sleep(10);
    }
    long endMs = System.currentTimeMillis() + TIMEOUT_MS;
    while (!got.containsAll(sent) && System.currentTimeMillis() < endMs) Thread.sleep(100);
    sent.removeAll(got);
    System.out.println("missing " + sent.size());
    System.exit(0);
  }

  private static void send(TransactionMQProducer producer, String topic, String kind, int number) {
    String name = kind + "-" + number;
    Message message = new Message(topic, name.getBytes(UTF_8));
    if (kind.equals("delayed")) message.setDelayTimeLevel(2);
    if (kind.equals("timed")) message.setDelayTimeMs(5000);
    try {
      SendResult result =
          kind.equals("transaction")
              ? producer.sendMessageInTransaction(message, null)
              : producer.send(message);
      if (result.getSendStatus() != SendStatus.SEND_OK) return;
      sent.add(name);
      print("sent", name, result.getMessageQueue().getBrokerName());
    } catch (Exception error) {
      print("failed", name, "-");
    }
  }

  /** On a busy machine, the first request of a new JVM can take longer than its timeout. */
  private static void startConsumer(String namesrv, String topic) throws Exception {
    for (int attempt = 1; ; attempt++) {
      try {
        consume(namesrv, topic);
        return;
      } catch (Exception error) {
        if (attempt == START_ATTEMPTS) throw error;
        error.printStackTrace();
      }
    }
  }

  private static void consume(String namesrv, String topic) throws Exception {
    var consumer = new DefaultMQPushConsumer("waiting_consumer");
    consumer.setNamesrvAddr(namesrv);
    consumer.setPollNameServerInterval(2000);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              for (MessageExt message : messages) {
                String name = new String(message.getBody(), UTF_8);
                print("got", name, context.getMessageQueue().getBrokerName());
                got.add(name);
              }
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
  }

  private static void print(String what, String name, String broker) {
    System.out.println(what + " " + name + " " + System.currentTimeMillis() + " " + broker);
  }

  static final class CommitWhenAsked implements TransactionListener {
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
