import java.util.List;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.common.message.MessageExt;

/** Two push consumers with this instance name. Prints the group, the body and the time of each message. */
public class RemotingConsumers {
    public static void main(String[] arguments) throws Exception {
        DefaultMQPushConsumer plain = consumer("remoting-plain", "plain", arguments[0]);
        plain.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            print("remoting-plain", messages);
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        DefaultMQPushConsumer ordered = consumer("remoting-ordered", "ordered", arguments[0]);
        ordered.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
            print("remoting-ordered", messages);
            return ConsumeOrderlyStatus.SUCCESS;
        });
        plain.start();
        ordered.start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            plain.shutdown();
            ordered.shutdown();
        }));
        System.out.println("started");
    }

    static DefaultMQPushConsumer consumer(String group, String topic, String instanceName) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group);
        consumer.setInstanceName(instanceName);
        consumer.setPollNameServerInterval(1000);
        consumer.subscribe(topic, "*");
        return consumer;
    }

    static void print(String group, List<MessageExt> messages) {
        for (MessageExt message : messages) {
            System.out.println("got " + group + " " + new String(message.getBody()) + " " + System.nanoTime() / 1000);
        }
    }
}
