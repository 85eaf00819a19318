package data_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/datachannel"
	"github.com/pion/logging"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/sfu/data"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A sender addresses each of 200 members between two messages for all, and then one who has left.
func TestAddressedMessageReachesOnlyItsRecipient(t *testing.T) {
	const members = 200
	for label, isRouted := range map[string]bool{e2eeformat.RoutedReliable + "x": true, e2eeformat.RoutedLossy + "x": true, "sotto.reliable.1/x": false} {
		synctest.Test(t, func(t *testing.T) {
			hub := data.NewHub(data.Config{}, func(_ string, c data.Closed) { t.Errorf("closed: %+v", c) })
			t.Cleanup(hub.Close)
			room := hub.Room("room")
			ann, config := join(t, room, "ann"), datachannel.Config{Label: label, LoggerFactory: logging.NewDefaultLoggerFactory()}
			recipients, received := []string{""}, map[string]chan uint64{}
			for i := range members {
				id, numbers := fmt.Sprint("member", i), make(chan uint64, 2*members)
				if recipients = append(recipients, id); !isRouted && i > 0 {
					continue
				}
				received[id] = numbers
				association := join(t, room, id)
				go func() {
					dc, err := datachannel.Accept(association, &datachannel.Config{LoggerFactory: config.LoggerFactory})
					for b := make([]byte, 16); err == nil; {
						if _, err = dc.Read(b); err == nil {
							numbers <- binary.BigEndian.Uint64(b[8:])
						}
					}
				}()
			}
			recipients = append(recipients, "absent", "")
			synctest.Wait()
			dc := must.Get(datachannel.Dial(ann, 0, &config))(t)
			for i, to := range recipients {
				must.Get(dc.Write(append(make([]byte, 4), e2eeformat.NewDataNonce(e2eeformat.DeriveRoute(to), 0, uint64(i))...)))(t)
			}
			time.Sleep(10 * time.Second)
			for id, numbers := range received {
				var got, want []uint64
				for len(numbers) > 0 {
					got = append(got, <-numbers)
				}
				for i, to := range recipients {
					if to == "" || to == id || !isRouted { // the nonces of an earlier client are random
						want = append(want, uint64(i))
					}
				}
				if !slices.Equal(got, want) {
					t.Fatalf("%s: %s got the messages %v, want %v", label, id, got, want)
				}
			}
		})
	}
}
