package captionlink

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/health"
)

func TestFailingRecognizerKeepsItsLastSuccess(t *testing.T) {
	var c Connectors
	c.lastSuccess.Store(new(time.Time))
	one, worked := make([]connector, 1), time.Now()
	if got := c.describeRecognizers(one, worked); len(got) > 0 {
		t.Errorf("a connector without approval: %+v", got)
	}
	one[0].Status.Offer.Languages = []string{"en"}
	c.describeRecognizers(one, worked)
	one[0].Status.Problem = "connection refused"
	got := c.describeRecognizers(one, worked.Add(time.Second))
	if len(got) != 1 || !got[0].Failing || got[0].Finding != string(health.ServiceNotReady) || !got[0].LastSuccess.Equal(worked) {
		t.Errorf("after a failure: %+v", got)
	}
}
