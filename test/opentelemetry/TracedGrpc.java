import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.producer.Producer;

/** Sends one delayed message, and fails to consume it. It knows nothing of OpenTelemetry. */
public class TracedGrpc {
  public static void main(String[] arguments) throws Exception {
    String topic = arguments[0];
    ClientServiceProvider provider = ClientServiceProvider.loadService();
    ClientConfiguration settings = ClientConfiguration.newBuilder().setEndpoints(arguments[1])
        .enableSsl(false).setRequestTimeout(Duration.ofSeconds(30)).build();
    provider.newPushConsumerBuilder().setClientConfiguration(settings).setConsumerGroup(topic)
        .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
        .setMessageListener(message -> ConsumeResult.FAILURE).build();
    Producer producer =
        provider.newProducerBuilder().setClientConfiguration(settings).setTopics(topic).build();
    producer.send(provider.newMessageBuilder().setTopic(topic).setBody("body".getBytes())
        .setDeliveryTimestamp(System.currentTimeMillis() + 5000).build());
    new CountDownLatch(1).await();
  }
}
