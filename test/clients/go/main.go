// The official Go client behind the command line that all programs of test/clients have.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

// The library copies its credentials once, so it cannot follow the file.
var token, _ = os.ReadFile(os.Getenv("TOKEN_FILE"))

// The library does not sign if they are empty.
var keys = primitive.Credentials{AccessKey: os.Getenv("ACCESS_KEY"), SecretKey: os.Getenv("SECRET_KEY"), SecurityToken: string(token)}

func main() {
	rlog.SetLogLevel("error")
	command, arguments := os.Args[1], os.Args[2:]
	servers := primitive.NewPassthroughResolver([]string{arguments[0]})
	switch command {
	case "send":
		send(servers, arguments[1], arguments[2], arguments[3:])
	case "repeat":
		repeat(servers, arguments[1])
	case "transact":
		transact(servers, arguments[1], arguments[2], arguments[3:])
	default:
		consume(servers, arguments[1], arguments[2], arguments[3])
	}
}

func send(servers primitive.NsResolver, topic, tag string, texts []string) {
	sender, err := rocketmq.NewProducer(producer.WithNsResolver(servers), producer.WithGroupName("senders"), producer.WithCredentials(keys))
	must(err)
	must(sender.Start())
	for _, text := range texts {
		message := primitive.NewMessage(topic, []byte(text)).WithTag(tag).WithKeys([]string{text})
		if strings.HasPrefix(text, "level") {
			message.WithDelayTimeLevel(3)
		}
		if strings.HasPrefix(text, "timer") {
			message.WithProperty("TIMER_DELAY_SEC", "3")
		}
		result, err := sender.SendSync(context.Background(), message)
		must(err)
		if result.Status != primitive.SendOK {
			must(fmt.Errorf("send status %d", result.Status))
		}
		fmt.Println("sent", text)
	}
	must(sender.Shutdown())
}

func repeat(servers primitive.NsResolver, topic string) {
	sender, err := rocketmq.NewProducer(producer.WithNsResolver(servers), producer.WithGroupName(topic), producer.WithCredentials(keys), producer.WithRetry(0))
	must(err)
	must(sender.Start())
	for count := 0; ; count++ {
		_, err := sender.SendSync(context.Background(), primitive.NewMessage(topic, []byte("x")))
		must(err)
		fmt.Println("sent", count)
		time.Sleep(20 * time.Millisecond)
	}
}

// Runs until SIGTERM, so that the broker can ask it.
func transact(servers primitive.NsResolver, topic, tag string, texts []string) {
	sender, err := rocketmq.NewTransactionProducer(decider{}, producer.WithNsResolver(servers), producer.WithGroupName("deciders"), producer.WithCredentials(keys))
	must(err)
	must(sender.Start())
	for _, text := range texts {
		message := primitive.NewMessage(topic, []byte(text)).WithTag(tag)
		_, err := sender.SendMessageInTransaction(context.Background(), message)
		must(err)
	}
	awaitStop()
	must(sender.Shutdown())
}

type decider struct{}

func (decider) ExecuteLocalTransaction(message *primitive.Message) primitive.LocalTransactionState {
	switch text := string(message.Body); {
	case strings.HasPrefix(text, "commit"):
		return primitive.CommitMessageState
	case strings.HasPrefix(text, "asked"):
		return primitive.UnknowState
	default:
		return primitive.RollbackMessageState
	}
}

func (decider) CheckLocalTransaction(*primitive.MessageExt) primitive.LocalTransactionState {
	return primitive.CommitMessageState
}

func consume(servers primitive.NsResolver, topic, group, expression string) {
	receiver, err := rocketmq.NewPushConsumer(
		consumer.WithNsResolver(servers),
		consumer.WithGroupName(group),
		consumer.WithCredentials(keys),
		consumer.WithInstance(fmt.Sprint(os.Getpid())),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset),
	)
	must(err)
	selector := consumer.MessageSelector{Type: consumer.TAG, Expression: expression}
	if strings.Contains(expression, "=") {
		selector.Type = consumer.SQL92
	}
	must(receiver.Subscribe(topic, selector, receive))
	must(receiver.Start())
	fmt.Println("started")
	awaitStop()
	must(receiver.Shutdown())
	fmt.Println("stopped")
}

func receive(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	for _, message := range messages {
		text := string(message.Body)
		fmt.Println("got", text, message.ReconsumeTimes)
		if strings.HasPrefix(text, "again") && message.ReconsumeTimes == 0 {
			return consumer.ConsumeRetryLater, nil
		}
	}
	return consumer.ConsumeSuccess, nil
}

func awaitStop() {
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM)
	<-end
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
