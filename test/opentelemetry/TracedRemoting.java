import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

/** Sends one delayed message, and fails to consume it. It knows nothing of OpenTelemetry. */
public class TracedRemoting {
  public static void main(String[] arguments) throws Exception {
    String topic = arguments[0];
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(topic);
    consumer.subscribe(topic, "*");
    consumer.setMaxReconsumeTimes(1);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      context.setDelayLevelWhenNextConsume(1);
      return ConsumeConcurrentlyStatus.RECONSUME_LATER;
    });
    consumer.start();
    DefaultMQProducer producer = new DefaultMQProducer("senders");
    producer.setSendMsgTimeout(60_000);
    producer.start();
    Message message = new Message(topic, "body".getBytes());
    message.setDelayTimeLevel(1);
    producer.send(message);
    new CountDownLatch(1).await();
  }
}
