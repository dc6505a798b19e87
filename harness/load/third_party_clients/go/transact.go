package main

import (
	"bufio"
	"context"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// produceRequests counts the produce requests that a franz-go client writes.
type produceRequests struct{ atomic.Int64 }

func (p *produceRequests) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.Produce.Int16() {
		p.Add(1)
	}
}

// transactFranz commits one record for each input line "resume", with the library's default settings.
func transactFranz(o options) error {
	requests := &produceRequests{}
	client, err := kgo.NewClient(kgo.SeedBrokers(o.brokers()...), kgo.DefaultProduceTopic(o.topic),
		kgo.TransactionalID(o.producer), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.WithHooks(requests))
	if err != nil {
		return err
	}
	defer client.Close()
	var seq int64
	for in := bufio.NewScanner(os.Stdin); in.Scan() && strings.TrimSpace(in.Text()) == "resume"; seq++ {
		report("resumed", line{})
		if err := commit(client, payload(o.producer, seq, time.Now().UnixNano())); err != nil {
			return err
		}
		report("committed", line{"seq": seq, "produce_requests": requests.Swap(0)})
	}
	report("summary", line{"producer": o.producer, "records": seq})
	return nil
}

func commit(client *kgo.Client, value []byte) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := client.ProduceSync(context.Background(), kgo.SliceRecord(value)).FirstErr(); err != nil {
		return err
	}
	return client.EndTransaction(context.Background(), kgo.TryCommit)
}
