package push

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// googleService imitates the allowance that Firebase Cloud Messaging gives one device: a burst of 20
// collapsible messages, and then one in three minutes.
type googleService struct {
	now       func() time.Time
	allowance *rate.Limiter

	mu                         sync.Mutex
	prompt, delayed, withTopic int
}

func (g *googleService) RoundTrip(r *http.Request) (*http.Response, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	collapsible := r.Header.Get("Topic") != ""
	if collapsible {
		g.withTopic++
	}
	if collapsible && !g.allowance.AllowN(g.now(), 1) {
		g.delayed++
	} else {
		g.prompt++
	}
	return &http.Response{StatusCode: http.StatusCreated, Body: http.NoBody}, nil
}

func (f *fixture) useGoogle() *googleService {
	g := &googleService{now: f.cfg.Now, allowance: rate.NewLimiter(rate.Every(3*time.Minute), 20)}
	f.client.transport = g
	f.subscribe(bob, "phone")
	return g
}

// chat pushes messages at an interval, and returns the last one.
func (f *fixture) chat(count int, interval time.Duration, mentions ...string) (last wire.Message) {
	for range count {
		f.now = f.now.Add(interval)
		last = f.send(mentions...)
		must.Succeed(f, f.processBatch(f.Context()))
		f.queue.wait()
	}
	return last
}

// C17: only repeated notifications wait for the allowance.
func TestCallRingsAfterABusyHour(t *testing.T) {
	each(t, func(f *fixture) {
		google := f.useGoogle()
		expectPrompt := func(what string, want int, push func()) {
			f.Helper()
			before := google.prompt
			if push(); google.prompt-before != want {
				f.Errorf("%s: %d push messages arrive at once, want %d", what, google.prompt-before, want)
			}
		}
		f.chat(40, 90*time.Second)
		last := f.chat(10, time.Second)
		if google.delayed == 0 {
			f.Fatal("the messages have not used up the allowance")
		}
		ringer := NewRinger(f.Service)
		expectPrompt("a ring and its outcome", 2, func() {
			ringer.RingPhone(bob, f.now, func(context.Context) (string, error) {
				ringer.queue.wait()
				return wire.PartyMissed, nil
			})
			must.Succeed(f, (<-ringer.pending)(f.Context()))
			ringer.queue.wait()
		})
		expectPrompt("a mention", 1, func() { last = f.chat(1, time.Second, bob) })
		must.Succeed(f, f.spaces.Spaces.Configure(f.Context(), bob, spaceID, wire.Settings{Read: last.Sequence}))
		expectPrompt("messages after the space was read", 5, func() { f.chat(5, time.Second) })
	})
}

// Google discards all that it keeps for an offline device at 100 messages without a topic.
func TestBusySpaceLeavesASmallBacklog(t *testing.T) {
	each(t, func(f *fixture) {
		const messages = 48
		google := f.useGoogle()
		f.chat(messages, timeToLive/messages)
		if sent := google.prompt + google.delayed; sent != messages || sent-google.withTopic > 9 {
			f.Errorf("%d messages cause %d push messages, of which %d have a topic", messages, sent, google.withTopic)
		}
	})
}

func TestReadsElsewhereLeaveRoomForMissedCalls(t *testing.T) {
	policy, start, stored := newCollapsePolicy(), time.Unix(1_800_000_000, 0), 0
	for minute := range int64(timeToLive / time.Minute) {
		if policy.takeAllowance("phone", wire.PushMessage{Space: spaceID}, minute, start.Add(time.Duration(minute)*time.Minute)) {
			stored++
		}
	}
	if stored > 80 {
		t.Errorf("an offline device has %d push messages without a topic", stored)
	}
}

func TestDeviceBeyondItsTotalIsStillNotified(t *testing.T) {
	each(t, func(f *fixture) {
		const messages = deviceBurst + 15
		google := f.useGoogle()
		for range messages {
			last := f.chat(1, time.Second)
			must.Succeed(f, f.spaces.Spaces.Configure(f.Context(), bob, spaceID, wire.Settings{Read: last.Sequence}))
		}
		if google.prompt != messages || google.withTopic == 0 {
			f.Errorf("%d of %d push messages arrive at once, and %d have a topic", google.prompt, messages, google.withTopic)
		}
	})
}

func TestRepeatsLeaveRoomForFirstNotifications(t *testing.T) {
	policy, now := newCollapsePolicy(), time.Unix(1_800_000_000, 0)
	for space := range 20 {
		for i := range uncollapsedBurst {
			if !policy.takeAllowance("phone", wire.PushMessage{Space: strconv.Itoa(space)}, 0, now) && i == 0 {
				t.Errorf("the first notification of space %d has a topic", space)
			}
		}
	}
}

func TestVAPIDTokenIsReused(t *testing.T) {
	endpoint := must.Get(http.NewRequest(http.MethodPost, "https://web.push.apple.com/a", nil))(t).URL
	start, tokens := time.Unix(1_800_000_000, 0), map[string]bool{}
	const hours = 6
	for minute := range hours * 60 {
		node := must.Get(deriveVAPID([32]byte{1}, "mailto:ops@example.org"))(t)
		tokens[must.Get(node.authorize(endpoint, start.Add(time.Duration(minute)*time.Minute)))(t)] = true
	}
	if len(tokens) < 2 || len(tokens) > hours {
		t.Errorf("%d tokens in %d hours", len(tokens), hours)
	}
}
