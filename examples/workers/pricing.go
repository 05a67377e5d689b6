// The pricing worker of ../pipeline.ts, with the Go client. It ends when no job has come for a second.
//
//	go run pricing.go nats://127.0.0.1:4222
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const jobFinished = 10071

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func finish(js jetstream.JetStream, job jetstream.Msg) {
	result := nats.NewMsg(strings.Replace(job.Subject(), "placed", "priced", 1))
	result.Data = fmt.Appendf(nil, "%s for 20", job.Data())
	result.Header.Set("Nats-Expected-Job", job.Reply())

	_, err := js.PublishMsg(context.Background(), result)
	var refusal *jetstream.APIError
	switch {
	case err == nil:
		job.Ack() // Only nats-server needs this.
	case errors.As(err, &refusal) && refusal.ErrorCode == jobFinished:
		fmt.Println(job.Subject(), "is finished already")
	default:
		log.Println(err) // If the result is not stored, the job comes again.
	}
}

func main() {
	nc := must(nats.Connect(os.Args[1]))
	defer nc.Close()
	js := must(jetstream.New(nc))
	consumer := must(js.Consumer(context.Background(), "SALES", "pricing"))
	for isIdle := false; !isIdle; {
		isIdle = true
		for job := range must(consumer.Fetch(10, jetstream.FetchMaxWait(time.Second))).Messages() {
			isIdle = false
			finish(js, job)
		}
	}
}
