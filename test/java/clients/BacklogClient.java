import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.LongAdder;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * Reads a topic again and again through the unmodified Java client, with a thread for each queue.
 *
 * <p>Usage: BacklogClient name-server topic end-offset warm-seconds seconds. Prints one line of
 * JSON: messages a second, and the cores that this process used.
 */
public final class BacklogClient {
  private static final LongAdder messages = new LongAdder();

  public static void main(String[] args) throws Exception {
    DefaultMQPullConsumer consumer = new DefaultMQPullConsumer("backlog");
    consumer.setNamesrvAddr(args[0]);
    consumer.start();
    long end = Long.parseLong(args[2]);
    for (MessageQueue queue : consumer.fetchSubscribeMessageQueues(args[1]))
      new Thread(() -> read(consumer, queue, end)).start();
    sleep(args[3]);
    long before = messages.sum(), cpuBefore = cpuNanos(), start = System.nanoTime();
    sleep(args[4]);
    double nanos = System.nanoTime() - start;
    System.out.printf(
        "{\"perSecond\":%.1f,\"cores\":%.2f}%n",
        (messages.sum() - before) * 1e9 / nanos, (cpuNanos() - cpuBefore) / nanos);
    System.exit(0);
  }

  private static void read(DefaultMQPullConsumer consumer, MessageQueue queue, long end) {
    try {
      for (long offset = 0; ; ) {
        PullResult result = consumer.pull(queue, "*", offset, 32);
        if (result.getPullStatus() != PullStatus.FOUND) throw new Exception(result.toString());
        messages.add(result.getMsgFoundList().size());
        offset = result.getNextBeginOffset() < end ? result.getNextBeginOffset() : 0;
      }
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private static void sleep(String seconds) throws InterruptedException {
    Thread.sleep((long) (Double.parseDouble(seconds) * 1000));
  }

  private static long cpuNanos() {
    return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getProcessCpuTime();
  }
}
