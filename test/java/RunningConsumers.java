import java.util.List;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;

/** One consumer of each kind for a topic. Prints the kind and the start of each body, until it is ended. */
public class RunningConsumers {
    public static void main(String[] arguments) throws Exception {
        String topic = arguments[0];
        for (String kind : List.of("push", "orderly", "broadcasting")) startPush(kind, topic);
        DefaultLitePullConsumer lite = new DefaultLitePullConsumer("lite");
        lite.setPollNameServerInterval(1000);
        lite.subscribe(topic, "*");
        lite.start();
        while (true) print("lite", lite.poll());
    }

    static void startPush(String kind, String topic) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(kind);
        consumer.setPollNameServerInterval(1000);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        if (kind.equals("broadcasting")) consumer.setMessageModel(MessageModel.BROADCASTING);
        consumer.subscribe(topic, "*");
        if (kind.equals("orderly")) {
            consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
                print(kind, messages);
                return ConsumeOrderlyStatus.SUCCESS;
            });
        } else {
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                print(kind, messages);
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
        }
        consumer.start();
    }

    static void print(String kind, List<MessageExt> messages) {
        for (MessageExt message : messages) {
            System.out.println(kind + " " + new String(message.getBody(), 0, 16));
        }
    }
}
