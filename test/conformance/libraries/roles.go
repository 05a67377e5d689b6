// Plays the roles of ../roles.long.test.ts with the Go client. Its arguments are the server's address and a domain.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// Runs a role's ordinary calls, which must cause no error, and then calls that the server must refuse.
func play(role string, ordinary func(context.Context, jetstream.JetStream, nats.JetStreamContext)) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	domain := os.Args[2]
	user := role + domain
	complaints := make(chan error, 100)
	nc := must(nats.Connect(os.Args[1], nats.UserInfo(user, "secret"), nats.CustomInboxPrefix("_INBOX_"+user),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { complaints <- err })))
	defer nc.Close()
	js, legacy := must(jetstream.New(nc)), must(nc.JetStream())
	if domain != "" {
		js, legacy = must(jetstream.NewWithDomain(nc, domain)), must(nc.JetStream(nats.Domain(domain)))
	}
	ordinary(ctx, js, legacy)
	must(0, nc.Flush())
	must(0, nc.LastError())

	forbidden := []func(){
		func() { legacy.PurgeStream("ORDERS") },
		func() { js.DeleteKeyValue(ctx, "B") },
		func() { js.UpdateStream(ctx, jetstream.StreamConfig{Name: "ORDERS", MaxMsgs: 1}) },
		func() { js.DeleteConsumer(ctx, "ORDERS", "pack") },
		func() { legacy.GetMsg("OTHER", 1) },
	}
	for _, call := range forbidden {
		go call()
		if err := <-complaints; !errors.Is(err, nats.ErrPermissionViolation) {
			panic(err)
		}
	}
	fmt.Println("refused", len(forbidden))
}

func main() {
	play("publisher", func(ctx context.Context, js jetstream.JetStream, _ nats.JetStreamContext) {
		first := must(js.Publish(ctx, "orders.new", []byte("one")))
		second := <-must(js.PublishAsync("orders.new", []byte("two"))).Ok()
		fmt.Println("published", first.Sequence, second.Sequence)
	})
	play("worker", func(ctx context.Context, js jetstream.JetStream, legacy nats.JetStreamContext) {
		job := must(must(must(js.Stream(ctx, "ORDERS")).Consumer(ctx, "pack")).Next())
		must(0, job.InProgress())
		must(0, job.DoubleAck(ctx))
		next := must(must(legacy.PullSubscribe("orders.>", "pack")).Fetch(1))[0]
		must(0, next.AckSync())
		fmt.Println("worked", string(job.Data()), string(next.Data))
	})
	play("reader", func(ctx context.Context, js jetstream.JetStream, _ nats.JetStreamContext) {
		stream := must(js.Stream(ctx, "ORDERS"))
		fmt.Println("got", string(must(stream.GetMsg(ctx, 1)).Data), string(must(stream.GetLastMsgForSubject(ctx, "orders.new")).Data))
		ordered := must(must(stream.OrderedConsumer(ctx, jetstream.OrderedConsumerConfig{})).Messages())
		fmt.Println("read", string(must(ordered.Next()).Data()), string(must(ordered.Next()).Data()))
		ordered.Stop()
		fmt.Println("object", len(must(must(js.ObjectStore(ctx, "O")).GetBytes(ctx, "file"))))
	})
	play("bucket-writer", func(ctx context.Context, js jetstream.JetStream, _ nats.JetStreamContext) {
		bucket := must(js.KeyValue(ctx, "B"))
		must(bucket.Update(ctx, "a", []byte("new"), must(bucket.Create(ctx, "a", []byte("old")))))
		revision := must(bucket.Put(ctx, "b", nil))
		must(0, bucket.Delete(ctx, "b"))
		must(0, bucket.Purge(ctx, "b"))
		fmt.Println("wrote", revision)
	})
	play("bucket-reader", func(ctx context.Context, js jetstream.JetStream, _ nats.JetStreamContext) {
		bucket := must(js.KeyValue(ctx, "B"))
		fmt.Println("value", string(must(bucket.Get(ctx, "a")).Value()), "of", must(bucket.Status(ctx)).Values())
		fmt.Println("keys", strings.Join(must(bucket.Keys(ctx)), " "))
		fmt.Println("history", len(must(bucket.History(ctx, "a"))))
		watcher := must(bucket.Watch(ctx, "a"))
		fmt.Println("watched", string((<-watcher.Updates()).Value()))
		must(0, watcher.Stop())
	})
}
