import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;

/**
 * One life of a producer or of a consumer with the default settings, so that a test can move each to
 * other name servers. The producer sends plain, delayed and transactional messages in turn.
 *
 * <p>Usage: MovingClient producer|consumer namesrv topic folder. It signs if the folder has the
 * files `username` and `password`. Once there is a file `stop`, the producer sends no more, but still
 * commits the transactions that brokers ask about. Lines: "started", "stopped", "because REASON",
 * and "sent", "failed" or "got" with "ID MS BROKER".
 */
public final class MovingClient {
  private static final String[] KINDS = {"plain", "delayed", "transaction"};
  private static final int PERIOD_MS = 40;

  public static void main(String[] args) throws Exception {
    Path folder = Path.of(args[3]);
    RPCHook keys = null;
    if (Files.exists(folder.resolve("username"))) {
      String user = Files.readString(folder.resolve("username"));
      String password = Files.readString(folder.resolve("password"));
      keys = new AclClientRPCHook(new SessionCredentials(user, password));
    }
    if (args[0].equals("consumer")) consume(args[1], args[2], keys);
    else produce(args[1], args[2], keys, folder);
  }

  private static void consume(String namesrv, String topic, RPCHook keys) throws Exception {
    var consumer = new DefaultMQPushConsumer("billing", keys);
    consumer.setNamesrvAddr(namesrv);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              String broker = context.getMessageQueue().getBrokerName();
              for (MessageExt message : messages)
                print("got", new String(message.getBody(), UTF_8), broker);
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
    Runtime.getRuntime().addShutdownHook(new Thread(consumer::shutdown));
    System.out.println("started");
  }

  private static void produce(String namesrv, String topic, RPCHook keys, Path folder)
      throws Exception {
    var producer = new TransactionMQProducer("shop", keys);
    producer.setNamesrvAddr(namesrv);
    producer.setTransactionListener(new WaitingLedger.CommitWhenAsked());
    producer.start();
    System.out.println("started");
    for (int number = 0; !Files.exists(folder.resolve("stop")); number++) {
      String kind = KINDS[number % KINDS.length];
      send(producer, topic, kind, folder.getFileName() + "-" + kind + "-" + number);
      Thread.sleep(PERIOD_MS);
    }
    System.out.println("stopped");
  }

  private static void send(TransactionMQProducer producer, String topic, String kind, String id) {
    Message message = new Message(topic, id.getBytes(UTF_8));
    if (kind.equals("delayed")) message.setDelayTimeLevel(2);
    try {
      SendResult result =
          kind.equals("transaction")
              ? producer.sendMessageInTransaction(message, null)
              : producer.send(message);
      boolean isSent = result.getSendStatus() == SendStatus.SEND_OK;
      print(isSent ? "sent" : "failed", id, result.getMessageQueue().getBrokerName());
    } catch (Exception error) {
      print("failed", id, "-");
      System.out.println("because " + (error.getCause() == null ? error : error.getCause()));
    }
  }

  private static void print(String what, String id, String broker) {
    System.out.println(what + " " + id + " " + System.currentTimeMillis() + " " + broker);
  }
}
