// The load for NATS JetStream, through its Go client. test/bench/sides/load-process.ts describes the
// commands. Any refusal ends the program.
//
// Usage: nats-load address copies [authority-file user password]
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	name      = "bench"
	bodyBytes = 1024
	// One acknowledgement covers so many messages, as a committed offset does.
	ackEvery = 256
	// The messages that a consumer asks for in advance.
	pullMessages = 4096
)

var (
	background = context.Background()
	epoch      = time.Now()
	options    = []nats.Option{nats.NoReconnect(), nats.Timeout(time.Minute)}
	stream     jetstream.Stream
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func main() {
	if len(os.Args) > 3 {
		options = append(options, nats.RootCAs(os.Args[3]), nats.UserInfo(os.Args[4], os.Args[5]))
	}
	makeStream(must(strconv.Atoi(os.Args[2])))
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		l := load{words: map[string]string{}, answer: map[string]any{}}
		for word := range strings.FieldsSeq(commands.Text()) {
			key, value, _ := strings.Cut(word, "=")
			l.words[key] = value
		}
		l.run()
		fmt.Println(string(must(json.Marshal(l.answer))))
	}
}

// A new cluster needs some seconds to elect its leader.
func makeStream(copies int) {
	js := must(jetstream.New(must(nats.Connect(os.Args[1], options...))))
	config := jetstream.StreamConfig{Name: name, Storage: jetstream.FileStorage, Replicas: copies}
	for attempt := 1; ; attempt++ {
		limited, cancel := context.WithTimeout(background, 2*time.Second)
		made, err := js.CreateStream(limited, config)
		cancel()
		if err == nil || attempt == 60 {
			stream = must(made, err)
			return
		}
		time.Sleep(500 * time.Millisecond)
	}
}

// The name of a server is its address. Clients of the leader save a hop.
func findLeader() string {
	if cluster := must(stream.Info(background)).Cluster; cluster != nil && cluster.Leader != "" {
		return cluster.Leader
	}
	return os.Args[1]
}

type load struct {
	words                    map[string]string
	answer                   map[string]any
	leader                   string
	sent, accepted, received atomic.Int64
	isMeasuring, isOver      atomic.Bool
}

func (l *load) number(key string) float64 { return must(strconv.ParseFloat(l.words[key], 64)) }

func (l *load) duration(key string) time.Duration { return time.Duration(l.number(key) * 1e9) }

func (l *load) run() {
	l.leader = findLeader()
	switch l.words["do"] {
	case "count":
		l.answer["count"] = stream.CachedInfo().State.Msgs
	case "send":
		l.send(&l.accepted)
	case "deliver":
		l.deliver()
	case "read":
		l.read()
	default:
		log.Panicf("unknown command %v", l.words)
	}
	l.answer["sent"], l.answer["accepted"] = l.sent.Load(), l.accepted.Load()
}

func (l *load) measure(counter *atomic.Int64) {
	time.Sleep(l.duration("lead"))
	fmt.Println("begin")
	l.isMeasuring.Store(true)
	before, start := counter.Load(), time.Now()
	for time.Since(start) < l.duration("seconds") && counter.Load() < int64(l.number("most")) {
		time.Sleep(10 * time.Millisecond)
	}
	fmt.Println("end")
	l.answer["count"], l.answer["seconds"] = counter.Load()-before, time.Since(start).Seconds()
}

func waitUntilEqual(what string, counter, goal *atomic.Int64) {
	for start := time.Now(); counter.Load() != goal.Load(); time.Sleep(5 * time.Millisecond) {
		if time.Since(start) > time.Minute {
			log.Panicf("%s %d of %d", what, counter.Load(), goal.Load())
		}
	}
}

// --- producers ---

// A producer publishes with a reply subject, as PublishAsync does, without a future for each message.
type producer struct {
	connection *nats.Conn
	inbox      string
	body       []byte
	inFlight   chan struct{}
}

func (l *load) openProducer() *producer {
	depth := int(l.number("depth"))
	if depth == 0 {
		// At a fixed rate. A stream drops messages if more than 10,000 wait.
		depth = 8192 / int(l.number("connections"))
	}
	connection := must(nats.Connect(l.leader, options...))
	p := &producer{connection, nats.NewInbox(), make([]byte, bodyBytes), make(chan struct{}, depth)}
	must(connection.Subscribe(p.inbox, func(ack *nats.Msg) {
		if !bytes.Contains(ack.Data, []byte(`"seq"`)) || bytes.Contains(ack.Data, []byte(`"error"`)) {
			log.Panicf("a message was refused: %s %v", ack.Data, ack.Header)
		}
		l.accepted.Add(1)
		<-p.inFlight
	}))
	check(connection.Flush())
	return p
}

func (l *load) sendOne(p *producer, due time.Duration) {
	p.inFlight <- struct{}{}
	binary.BigEndian.PutUint64(p.body, uint64(due))
	l.sent.Add(1)
	check(p.connection.PublishRequest(name, p.inbox, p.body))
}

func (l *load) sendAtRate(producers []*producer, rate float64) {
	for index, start := 0, time.Since(epoch); !l.isOver.Load(); index++ {
		due := start + time.Duration(float64(index)*1e9/rate)
		sleepUntil(due)
		l.sendOne(producers[index%len(producers)], due)
	}
}

func (l *load) send(counter *atomic.Int64) {
	producers := make([]*producer, int(l.number("connections")))
	for index := range producers {
		producers[index] = l.openProducer()
		defer producers[index].connection.Close()
	}
	var senders sync.WaitGroup
	if rate := l.number("rate"); rate > 0 {
		senders.Go(func() { l.sendAtRate(producers, rate) })
	} else {
		for _, p := range producers {
			senders.Go(func() {
				for !l.isOver.Load() {
					l.sendOne(p, time.Since(epoch))
				}
			})
		}
	}
	l.measure(counter)
	l.isOver.Store(true)
	senders.Wait()
	waitUntilEqual("acknowledged", &l.accepted, &l.sent)
}

// --- consumers ---

// The state of the consumer is in the memory of one server, which is the fastest that NATS offers.
func (l *load) consume(config jetstream.ConsumerConfig, take jetstream.MessageHandler) (stop func()) {
	connection := must(nats.Connect(l.leader, options...))
	js := must(jetstream.New(connection))
	config.MemoryStorage, config.Replicas, config.InactiveThreshold = true, 1, time.Hour
	consumer := must(js.CreateConsumer(background, name, config))
	consuming := must(consumer.Consume(take, jetstream.PullMaxMessages(pullMessages)))
	// A pull is lost if it comes before the servers have the route to a new consumer.
	for !hasBeenPulled(consumer) {
		consuming.Stop()
		consuming = must(consumer.Consume(take, jetstream.PullMaxMessages(pullMessages)))
	}
	return func() {
		closed := consuming.Closed()
		consuming.Stop()
		<-closed
		check(js.DeleteConsumer(background, name, consumer.CachedInfo().Name))
		connection.Close()
	}
}

func hasBeenPulled(consumer jetstream.Consumer) bool {
	for start := time.Now(); time.Since(start) < time.Second; time.Sleep(5 * time.Millisecond) {
		info := must(consumer.Info(background))
		if info.NumWaiting > 0 || info.Delivered.Consumer > 0 {
			return true
		}
	}
	return false
}

func (l *load) deliver() {
	var latencies []time.Duration
	config := jetstream.ConsumerConfig{
		DeliverPolicy: jetstream.DeliverNewPolicy,
		AckPolicy:     jetstream.AckAllPolicy,
		AckWait:       time.Hour,
		MaxAckPending: -1,
	}
	stop := l.consume(config, func(message jetstream.Msg) {
		if l.isMeasuring.Load() {
			due := time.Duration(binary.BigEndian.Uint64(message.Data()))
			latencies = append(latencies, time.Since(epoch)-due)
		}
		if l.received.Add(1)%ackEvery == 0 {
			check(message.Ack())
		}
	})
	l.send(&l.received)
	waitUntilEqual("consumed", &l.received, &l.accepted)
	stop()
	slices.Sort(latencies)
	if count := len(latencies); count > 0 {
		l.answer["p50Ms"] = latencies[count/2].Seconds() * 1000
		l.answer["p99Ms"] = latencies[count*99/100].Seconds() * 1000
	}
}

// A consumer cannot go back, so each pass has a new one.
func (l *load) read() {
	first, count := uint64(l.number("first")), int(l.number("end")-l.number("first"))
	config := jetstream.ConsumerConfig{
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy,
		OptStartSeq:   first + 1,
		AckPolicy:     jetstream.AckNonePolicy,
	}
	measuring, end := context.WithCancel(background)
	var reader sync.WaitGroup
	reader.Go(func() {
		for measuring.Err() == nil {
			pass, endPass := context.WithCancel(measuring)
			left := count
			stop := l.consume(config, func(jetstream.Msg) {
				l.received.Add(1)
				if left--; left == 0 {
					endPass()
				}
			})
			<-pass.Done()
			endPass()
			stop()
		}
	})
	l.measure(&l.received)
	end()
	reader.Wait()
}

// time.Sleep may take a whole millisecond, which would count as latency.
func sleepUntil(due time.Duration) {
	for wait := due - time.Since(epoch); wait > 0; wait = due - time.Since(epoch) {
		pause := syscall.NsecToTimespec(int64(wait))
		_ = syscall.Nanosleep(&pause, nil)
	}
}
