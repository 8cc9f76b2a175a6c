// Runs the commands of ../README.md with the official gRPC client for Go.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	mq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
)

// What belongs to one topic.
type clients struct {
	producer    mq.Producer
	consumer    mq.SimpleConsumer
	lite        mq.LitePushConsumer
	transaction mq.Transaction
	received    sync.Map
}

// The library has no default for the wait of a consumer. Its examples use this one.
const await = 5 * time.Second

// The topics in which a message was suspended.
var suspended sync.Map

func main() {
	topics := map[string]*clients{}
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 8<<20)
	for lines.Scan() {
		words := strings.Split(lines.Text(), " ")
		if topics[words[2]] == nil {
			topics[words[2]] = &clients{}
		}
		go topics[words[2]].answer(words)
	}
}

func (c *clients) answer(words []string) {
	if result, err := c.run(words[1], words[2], words[3:]); err != nil {
		fmt.Println("> error", words[0], err)
	} else {
		fmt.Println("> ok", words[0], result)
	}
}

func (c *clients) run(command, topic string, args []string) (result string, err error) {
	ctx := context.Background()
	keys := &credentials.SessionCredentials{AccessKey: os.Getenv("ACCESS_KEY"), AccessSecret: os.Getenv("SECRET_KEY")}
	config := &mq.Config{Endpoint: os.Args[1], ConsumerGroup: topic, Credentials: keys}
	switch command {
	case "producer":
		c.producer, err = start(mq.NewProducer(config, mq.WithTopics(topic), mq.WithClientFunc(newClient),
			mq.WithTransactionChecker(&mq.TransactionChecker{Check: check})))
	case "send":
		message := newMessage(topic, args[0])
		message.SetTag(args[1])
		if args[2] != "-" {
			message.SetMessageGroup(args[2])
		}
		if args[3] != "-" {
			message.SetDelayTimestamp(time.Unix(0, 0).Add(seconds(args[3])))
		}
		var receipts []*mq.SendReceipt
		if receipts, err = c.producer.Send(ctx, message); err == nil {
			result = receipts[0].MessageID + " " + receipts[0].RecallHandle
		}
	case "prioritise":
		message := newMessage(topic, args[0])
		priority, _ := strconv.Atoi(args[1])
		if err = message.SetPriority(int32(priority)); err == nil {
			_, err = c.producer.Send(ctx, message)
		}
	case "send-lite":
		message := newMessage(topic, args[0])
		message.SetLiteTopic(args[1])
		_, err = c.producer.Send(ctx, message)
	case "recall":
		_, err = c.producer.Recall(ctx, topic, args[0])
	case "begin":
		c.transaction = c.producer.BeginTransaction()
		_, err = c.producer.SendWithTransaction(ctx, newMessage(topic, args[0]), c.transaction)
	case "commit":
		err = c.transaction.Commit()
	case "rollback":
		err = c.transaction.RollBack()
	case "push":
		_, err = start(mq.NewPushConsumer(config, mq.WithPushAwaitDuration(await),
			mq.WithPushSubscriptionExpressions(subscribe(topic, args[0])),
			mq.WithPushMessageListener(&mq.FuncMessageListener{Consume: consume})))
	case "simple":
		c.consumer, err = start(mq.NewSimpleConsumer(config, mq.WithSimpleAwaitDuration(await),
			mq.WithClientFuncForSimpleConsumer(newClient),
			mq.WithSimpleSubscriptionExpressions(subscribe(topic, args[0]))))
	case "lite-push":
		c.lite, err = start(mq.NewLitePushConsumer(config, mq.NewLitePushConsumerConfig(topic, 30*time.Second),
			mq.WithPushAwaitDuration(await),
			mq.WithPushMessageListener(&mq.FuncMessageListener{Consume: consume})))
	case "subscribe":
		err = c.lite.SubscribeLite(args[0])
	case "unsubscribe":
		err = c.lite.UnSubscribeLite(args[0])
	case "receive":
		var views []*mq.MessageView
		views, err = c.consumer.Receive(ctx, 32, seconds(args[0]))
		// This library reports an empty answer as an error.
		if err != nil && strings.Contains(err.Error(), "MESSAGE_NOT_FOUND") {
			err = nil
		}
		for _, view := range views {
			c.received.Store(string(view.GetBody()), view)
			report("got", view)
		}
	case "ack":
		err = c.consumer.Ack(ctx, c.view(args[0]))
	case "change":
		err = c.consumer.ChangeInvisibleDuration(c.view(args[0]), seconds(args[1]))
	case "close":
		err = errors.Join(c.producer.GracefulStop(), c.consumer.GracefulStop())
	default:
		err = errors.New("unknown command " + command)
	}
	return
}

// newClient sets the timeout of all calls. The push consumer has no such option.
func newClient(config *mq.Config, options ...mq.ClientOption) (mq.Client, error) {
	return mq.NewClient(config, append(options, mq.WithQueryRouteTimeout(seconds(os.Args[2])))...)
}

func (c *clients) view(body string) *mq.MessageView {
	view, _ := c.received.Load(body)
	return view.(*mq.MessageView)
}

func start[Client interface{ Start() error }](client Client, err error) (Client, error) {
	if err == nil {
		err = client.Start()
	}
	return client, err
}

func newMessage(topic, body string) *mq.Message {
	message := &mq.Message{Topic: topic, Body: []byte(body)}
	message.SetKeys("key")
	message.AddProperty("colour", "blue")
	return message
}

func subscribe(topic, tags string) map[string]*mq.FilterExpression {
	return map[string]*mq.FilterExpression{topic: mq.NewFilterExpression(tags)}
}

func check(view *mq.MessageView) mq.TransactionResolution {
	report("checked", view)
	switch string(view.GetBody()) {
	case "check-commit":
		return mq.COMMIT
	case "check-rollback":
		return mq.ROLLBACK
	}
	return mq.UNKNOWN
}

func consume(view *mq.MessageView) mq.ConsumerResult {
	report("got", view)
	if string(view.GetBody()) == "suspend-once" {
		if _, wasSuspended := suspended.LoadOrStore(view.GetTopic(), true); !wasSuspended {
			return mq.NewConsumerResultSuspend(2 * time.Second)
		}
	}
	if body := string(view.GetBody()); body == "fail" || body == "fail-once" && view.GetDeliveryAttempt() == 1 {
		return mq.FAILURE
	}
	return mq.SUCCESS
}

func report(event string, view *mq.MessageView) {
	fmt.Println(">", event, view.GetTopic(), string(view.GetBody()), view.GetMessageId(),
		view.GetDeliveryAttempt(), orEmpty(view.GetTag()), orEmpty(view.GetMessageGroup())+view.GetLiteTopic(),
		strings.Join(view.GetKeys(), ","), view.GetProperties()["colour"])
}

func orEmpty(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

func seconds(text string) time.Duration {
	count, _ := strconv.Atoi(text)
	return time.Duration(count) * time.Second
}
