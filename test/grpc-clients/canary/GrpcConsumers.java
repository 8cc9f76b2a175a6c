import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** Two push consumers at this endpoint. Prints the group, the body and the time of each message. */
public class GrpcConsumers {
    public static void main(String[] arguments) throws Exception {
        for (String topic : new String[] {"plain", "ordered"}) {
            String group = "grpc-" + topic;
            ClientServiceProvider.loadService()
                .newPushConsumerBuilder()
                .setClientConfiguration(ClientConfiguration.newBuilder().setEndpoints(arguments[0]).enableSsl(false).build())
                .setConsumerGroup(group)
                .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
                .setMessageListener(message -> {
                    String body = StandardCharsets.UTF_8.decode(message.getBody()).toString();
                    System.out.println("got " + group + " " + body + " " + System.nanoTime() / 1000);
                    return ConsumeResult.SUCCESS;
                })
                .build();
        }
        System.out.println("started");
        Thread.currentThread().join();
    }
}
