import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.RequestCallback;
import org.apache.rocketmq.client.utils.MessageUtil;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Works with our client until it is ended: an orderly member of the group "ordered", which also replies
 * to requests in the topic "to-java" and sends one request to the topic "to-node".
 */
public class OurPartner {
    interface Work {
        void on(MessageExt message) throws Exception;
    }

    public static void main(String[] arguments) throws Exception {
        DefaultMQProducer producer = new DefaultMQProducer("partner");
        producer.setSendMsgTimeout(20_000);
        producer.start();
        consume("ordered", message -> System.out.println("consumed " + new String(message.getBody())));
        consume("to-java", message -> {
            byte[] body = ("java: " + new String(message.getBody())).getBytes();
            producer.send(MessageUtil.createReplyMessage(message, body));
        });
        producer.request(new Message("to-node", "hello".getBytes()), new RequestCallback() {
            public void onSuccess(Message reply) {
                // The client of 5.3.3 also calls this with null when the send is answered.
                if (reply != null) System.out.println("reply " + new String(reply.getBody()));
            }

            public void onException(Throwable error) {
                error.printStackTrace();
            }
        }, 120_000);
    }

    /** The group has the name of the topic. */
    static void consume(String topic, Work work) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(topic);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(topic, "*");
        consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
            try {
                for (MessageExt message : messages) work.on(message);
                return ConsumeOrderlyStatus.SUCCESS;
            } catch (Exception error) {
                error.printStackTrace();
                return ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT;
            }
        });
        consumer.start();
    }
}
