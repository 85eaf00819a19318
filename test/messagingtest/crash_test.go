//go:build linux

package messagingtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// No acknowledged message is lost, duplicated or reordered, in the history or for a connected
// client, when the appliance is killed while three senders write to one space.
func TestKillsDuringSends(t *testing.T) {
	suite.Require(t, suite.Messaging)
	storetest.Each(t, func(t *testing.T, engine storetest.Engine) {
		toml := "[messaging]\nwrites_per_second = 10000\n"
		if engine != storetest.SQLite {
			toml += fmt.Sprintf("[store]\ndatabase = %q\n", newPostgresURL(t))
		}
		lab := messaginglab.Start(t, toml)
		ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
		defer cancel()
		reader := must.Get(lab.SignUp(ctx, "Reader"))(t)
		space := must.Get(lab.Admin.CreateGroup(ctx, messaging.Group{Members: []string{reader.Account()}}))(t)
		w := watch(t, reader, nil)

		var (
			workers      sync.WaitGroup
			acknowledged [3]int
			delivered    []string
			progress     = make(chan struct{})
			stop         = make(chan struct{})
			drained      = make(chan error, 1)
		)
		go func() {
			for {
				event, err := w.Next(ctx)
				if e, ok := event.(*messaging.MessageEvent); ok && e.New {
					delivered = append(delivered, e.Message.Text)
				}
				if err != nil || len(delivered) > 0 && delivered[len(delivered)-1] == "end" {
					drained <- err
					return
				}
			}
		}()
		for sender := range acknowledged {
			workers.Go(func() {
				for {
					if _, err := space.Send(ctx, messaging.Draft{Text: fmt.Sprint(sender, " ", acknowledged[sender])}); err != nil {
						t.Errorf("sender %d: %v", sender, err)
						return
					}
					acknowledged[sender]++
					select {
					case progress <- struct{}{}:
					case <-stop:
						return
					default:
					}
				}
			})
		}
		for range 20 {
			for range 1 + rand.N(20) {
				select {
				case <-progress:
				case <-ctx.Done():
				}
			}
			<-time.After(rand.N(10 * time.Millisecond)) // the moment of the kill within a send
			lab.Kill()
			if err := lab.Restart(ctx); err != nil {
				t.Error(err)
				cancel()
				break
			}
		}
		close(stop)
		workers.Wait()
		_, err := space.Send(ctx, messaging.Draft{Text: "end"})
		must.Succeed(t, <-drained)
		must.Succeed(t, err)

		history := readTexts(t, space)
		if !slices.Equal(delivered, history) {
			t.Errorf("the connected client got %d messages, which differ from the %d of the history", len(delivered), len(history))
		}
		var next [3]int
		for _, text := range history[:len(history)-1] {
			prefix, number, _ := strings.Cut(text, " ")
			sender := must.Get(strconv.Atoi(prefix))(t)
			if number != strconv.Itoa(next[sender]) {
				t.Fatalf("message %q where number %d was due", text, next[sender])
			}
			next[sender]++
		}
		if next != acknowledged {
			t.Errorf("stored %v, acknowledged %v", next, acknowledged)
		}
		t.Logf("%d messages", len(history))
	})
}
