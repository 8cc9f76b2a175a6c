import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;

/** The Java client with access keys, behind the command line of the programs in test/clients. */
public final class PlainClient {
  private static final SessionCredentials CREDENTIALS =
      new SessionCredentials(System.getenv("ACCESS_KEY"), System.getenv("SECRET_KEY"));
  private static final RPCHook KEYS = new AclClientRPCHook(CREDENTIALS);

  public static void main(String[] args) {
    try {
      if (args[0].equals("send"))
        send(args[1], args[2], args[3], Arrays.copyOfRange(args, 4, args.length));
      else if (args[0].equals("repeat")) repeat(args[1], args[2]);
      else consume(args[1], args[2], args[3], args[4]);
    } catch (Exception error) {
      for (Throwable one = error; one != null; one = one.getCause()) System.err.println(one);
      System.exit(1);
    }
  }

  private static void send(String servers, String topic, String tag, String[] texts)
      throws Exception {
    var sender = new DefaultMQProducer("senders", KEYS);
    sender.setNamesrvAddr(servers);
    // The first handshake is slow on a busy machine.
    sender.setSendMsgTimeout(60_000);
    sender.setMqClientApiTimeout(60_000);
    sender.start();
    for (String text : texts) {
      var status = sender.send(new Message(topic, tag, text, text.getBytes(UTF_8))).getSendStatus();
      if (status != SendStatus.SEND_OK) throw new IllegalStateException("send status " + status);
      System.out.println("sent " + text);
    }
    sender.shutdown();
  }

  private static void repeat(String servers, String topic) throws Exception {
    String tokenFile = System.getenv("TOKEN_FILE");
    var sender = new DefaultMQProducer(topic, KEYS);
    sender.setNamesrvAddr(servers);
    sender.setSendMsgTimeout(60_000);
    sender.setMqClientApiTimeout(60_000);
    sender.setRetryTimesWhenSendFailed(0);
    for (int count = 0; ; count++) {
      if (tokenFile != null) CREDENTIALS.setSecurityToken(Files.readString(Path.of(tokenFile)));
      if (count == 0) begin(sender, topic);
      else sender.send(new Message(topic, new byte[1]));
      System.out.println("sent " + count);
      Thread.sleep(20);
    }
  }

  /** On a busy machine, the first connections can time out. A broker's refusal is not repeated. */
  private static void begin(DefaultMQProducer sender, String topic) throws Exception {
    sender.start();
    for (int triesLeft = 10; ; triesLeft--) {
      try {
        sender.send(new Message(topic, new byte[1]));
        return;
      } catch (MQClientException error) {
        if (triesLeft == 0 || error.getCause() instanceof MQBrokerException) throw error;
        Thread.sleep(1000);
      }
    }
  }

  private static void consume(String servers, String topic, String group, String expression)
      throws Exception {
    var receiver = new DefaultMQPushConsumer(group, KEYS);
    receiver.setNamesrvAddr(servers);
    receiver.setMqClientApiTimeout(60_000);
    receiver.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    receiver.subscribe(topic, expression);
    // A batch has one message by default.
    receiver.registerMessageListener(
        (MessageListenerConcurrently) (messages, context) -> receive(messages.get(0)));
    receiver.start();
    Runtime.getRuntime().addShutdownHook(new Thread(receiver::shutdown));
    System.out.println("started");
  }

  private static ConsumeConcurrentlyStatus receive(MessageExt message) {
    String text = new String(message.getBody(), UTF_8);
    System.out.println("got " + text + " " + message.getReconsumeTimes());
    return text.startsWith("again") && message.getReconsumeTimes() == 0
        ? ConsumeConcurrentlyStatus.RECONSUME_LATER
        : ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
  }
}
