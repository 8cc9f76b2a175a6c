import java.util.List;
import org.apache.rocketmq.client.consumer.AllocateMessageQueueStrategy;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * Runs unmodified push consumers with the faults that ../verdicts/situations.ts describes.
 *
 * <p>Usage: TroubledMembers name-server group,topic,instance,habit,tags ... Prints "ready".
 */
public final class TroubledMembers {
  public static void main(String[] args) throws Exception {
    for (int at = 1; at < args.length; at++) {
      String[] words = args[at].split(",");
      start(args[0], words[0], words[1], words[2], words[3], words[4]);
    }
    System.out.println("ready");
  }

  private static void start(
      String nameServer, String group, String topic, String instance, String habit, String tags)
      throws Exception {
    boolean traces = habit.equals("traces");
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group, traces, null);
    consumer.setNamesrvAddr(nameServer);
    consumer.setInstanceName(instance);
    consumer.setMqClientApiTimeout(30_000);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setConsumeThreadMin(habit.equals("slow") ? 1 : 4);
    consumer.setConsumeTimeout(24 * 60);
    consumer.subscribe(topic, tags);
    if (habit.startsWith("takes")) consumer.setAllocateMessageQueueStrategy(new Taking(habit));
    if (habit.equals("failsInOrder")) {
      MessageListenerOrderly listener =
          (messages, context) ->
              isPoison(messages.get(0))
                  ? ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT
                  : ConsumeOrderlyStatus.SUCCESS;
      consumer.registerMessageListener(listener);
    } else {
      MessageListenerConcurrently listener =
          (messages, context) -> {
            if (habit.equals("pauses")) consumer.suspend();
            return consume(habit, messages.get(0));
          };
      consumer.registerMessageListener(listener);
    }
    consumer.start();
    if (traces) sendTraced(nameServer, topic);
  }

  private static ConsumeConcurrentlyStatus consume(String habit, MessageExt message) {
    if (habit.equals("fails")) throw new IllegalStateException("the database refuses the order");
    if (habit.equals("slow")) sleep(200);
    if (habit.equals("hangs") || isPoison(message)) waitForDatabase();
    return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
  }

  /** The producer stays connected. */
  private static void sendTraced(String nameServer, String topic) throws Exception {
    DefaultMQProducer producer = new DefaultMQProducer("shop", true, null);
    producer.setNamesrvAddr(nameServer);
    producer.start();
    producer.send(new Message(topic, "A", "traced", "traced".getBytes()));
  }

  private static boolean isPoison(MessageExt message) {
    return new String(message.getBody()).equals("poison");
  }

  private static void waitForDatabase() {
    sleep(Long.MAX_VALUE);
  }

  private static void sleep(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Takes all queues or the first, whatever the other members do. */
  private record Taking(String habit) implements AllocateMessageQueueStrategy {
    @Override
    public List<MessageQueue> allocate(
        String group, String self, List<MessageQueue> queues, List<String> members) {
      return habit.equals("takesAll") ? queues : queues.subList(0, 1);
    }

    @Override
    public String getName() {
      return habit;
    }
  }
}
