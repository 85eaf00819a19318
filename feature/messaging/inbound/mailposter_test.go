package inbound

import (
	"bytes"
	"image"
	"image/jpeg"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestExpandingAttachmentsCountTowardTheBuffer(t *testing.T) {
	m := &mailServer{buffered: semaphore.NewWeighted(50_000), parsing: semaphore.NewWeighted(1)}
	const header = "From: ann@example.com\r\nContent-Type: application/pdf\r\nContent-Transfer-Encoding: uuencode\r\n\r\n"
	raw := []byte(header + strings.Repeat("M\r\n", 1000)) // 45 zeros for each line
	first := must.Get(m.parseMessage(t.Context(), raw, ""))(t)
	if second, err := m.parseMessage(t.Context(), raw, ""); classifyMailResult(err) != outcomeRateLimited || second.charged != 0 {
		t.Errorf("with a full buffer: %d bytes charged, error %v", second.charged, err)
	}
	m.buffered.Release(first.charged)
	must.Get(m.parseMessage(t.Context(), raw, ""))(t)
}

func TestPreviewsEndAtTheDeadline(t *testing.T) {
	var file bytes.Buffer
	must.Succeed(t, jpeg.Encode(&file, image.NewGray(image.Rect(0, 0, 8, 8)), nil))
	for remaining, width := range map[time.Duration]int{time.Hour: 8, -time.Second: 0} {
		if got := renderPreview(file.Bytes(), time.Now().Add(remaining)); got.Width != width {
			t.Errorf("with %v left: got a width of %d, want %d", remaining, got.Width, width)
		}
	}
}
