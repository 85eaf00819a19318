package dlp

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

const maxRemembered = 65536

// checker has one provider check the changes of messages.
type checker struct {
	env      content.Env
	provider Provider
	endpoint *endpoint
	tracker  atomic.Pointer[dependency.Tracker]

	mu sync.Mutex
	// done has the IDs of recent checks. Reactions, replies and retries deliver a revision again.
	done map[string]bool
}

// trackProvider runs while this process has the lease. Afterwards its last error says nothing of the provider.
func (c *checker) trackProvider(ctx context.Context) error {
	tracker := c.env.Dependencies.Track(contentlink.DescribeDLPProvider(c.provider.Name))
	defer tracker.Remove()
	c.tracker.Store(tracker)
	<-ctx.Done()
	return nil
}

func (c *checker) consume(ctx context.Context, batch contentlink.Batch) error {
	for _, m := range batch.Messages.Messages {
		request := check{Organization: c.env.Domain, Space: batch.Space, Sequence: m.Sequence, Revision: m.Revision, Sender: m.Sender, Created: m.Created.UTC()}
		if m.Content == nil || c.isDone(request.formatID()) {
			continue
		}
		v, err := c.obtainVerdict(ctx, request, m)
		if v.Action == wire.ActionDelete && !c.provider.MayDelete {
			v.Action = wire.ActionFlag
		}
		if err == nil && v.Action != wire.ActionAllow {
			_, err = compliance.ApplyVerdict.Call(ctx, c.env.Core, wire.Alert{
				Space: batch.Space, Sequence: m.Sequence, Revision: m.Revision, Sender: m.Sender, Provider: c.provider.Name, Action: v.Action, Rule: v.Rule,
			})
		}
		if err != nil {
			return err
		}
		c.markDone(request.formatID())
	}
	return nil
}

func (c *checker) isDone(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.done[id]
}

func (c *checker) markDone(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.done) >= maxRemembered {
		clear(c.done)
	}
	c.done[id] = true
}

func (c *checker) obtainVerdict(ctx context.Context, request check, m wire.Message) (verdict, error) {
	plaintext, err := c.env.Keys.OpenMessage(ctx, request.Space, m)
	if errors.Is(err, content.ErrUnreadable) {
		return verdict{wire.ActionFlag, ruleUnreadable}, nil
	} else if err != nil {
		return verdict{}, err
	}
	request.Text, request.Meeting = plaintext.Text, plaintext.Meeting
	if w := plaintext.Webhook; w != nil { // members see both names
		request.Text = strings.TrimSpace(w.Name+" "+w.Username) + "\n" + request.Text
	}
	budget := c.provider.FileBytes
	for _, f := range content.ListFiles(plaintext) {
		file, err := c.readFile(ctx, request.Space, f, budget)
		if err != nil {
			return verdict{}, err
		}
		request.Files, budget = append(request.Files, file), budget-int64(len(file.Content))
	}
	v, err := c.endpoint.requestVerdict(ctx, request)
	c.tracker.Load().Record(err)
	return v, err
}

func (c *checker) readFile(ctx context.Context, space string, f envelope.File, budget int64) (checkedFile, error) {
	file := checkedFile{Name: f.Name, Type: f.Type, Size: f.Size}
	if f.Size > budget {
		file.Omitted = "too_large"
		return file, nil
	}
	plaintext := bytes.NewBuffer(make([]byte, 0, f.Size))
	switch err := content.Download(ctx, c.env, space, f.Blob, plaintext); {
	case errors.Is(err, content.ErrFileGone):
		file.Omitted = "gone"
	case errors.Is(err, content.ErrUnreadable):
		file.Omitted = "unreadable"
	case err != nil:
		return file, err
	default:
		file.Content = plaintext.Bytes()
	}
	return file, nil
}
