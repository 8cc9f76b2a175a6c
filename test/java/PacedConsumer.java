import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.zip.CRC32;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Reads a topic from its start, and prints the first word and the CRC of each body. It pauses when it
 * has as many different messages as the size of a file says. Usage: PacedConsumer topic file.
 */
public class PacedConsumer {
    public static void main(String[] arguments) throws Exception {
        DefaultLitePullConsumer consumer = new DefaultLitePullConsumer("paced");
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.setPollNameServerInterval(1000);
        // In MiB. With its default, the library would read far beyond a pause.
        consumer.setPullThresholdSizeForQueue(2);
        consumer.subscribe(arguments[0], "*");
        consumer.start();
        Set<String> names = new HashSet<>();
        while (true) {
            while (names.size() >= Files.size(Path.of(arguments[1]))) Thread.sleep(50);
            for (MessageExt message : consumer.poll(1000)) {
                String name = new String(message.getBody(), 0, 20, StandardCharsets.UTF_8).split("_")[0];
                CRC32 sum = new CRC32();
                sum.update(message.getBody());
                names.add(name);
                System.out.println("got " + name + " " + sum.getValue());
            }
        }
    }
}
