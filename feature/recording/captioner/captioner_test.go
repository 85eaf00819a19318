package captioner

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/recording/speech"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

func TestBacklogIsBounded(t *testing.T) {
	dropped := 0
	b := backlog{drop: func() { dropped++ }}
	for i := range 100 {
		b.addPassage(passage{origin: origin{speaker: strconv.Itoa(i)}, pcm: make([]int16, 6*speech.SampleRate), queuedAt: time.Now()})
	}
	b.passages[0].queuedAt = time.Now().Add(-maxWait)
	if p, _ := b.takePassage(); p.speaker != "91" || dropped != 91 {
		t.Errorf("passage %s follows %d dropped ones", p.speaker, dropped)
	}
}

func TestBacklogMergesOnlyOneOrigin(t *testing.T) {
	var b backlog
	for _, from := range []origin{{"ann", true}, {"ann", true}, {"ann", true}, {"ann", false}, {"ben", false}} {
		b.addPassage(passage{origin: from, pcm: make([]int16, 8*speech.SampleRate), queuedAt: time.Now()})
	}
	var seconds []int
	for p, ok := b.takePassage(); ok; p, ok = b.takePassage() {
		seconds = append(seconds, len(p.pcm)/speech.SampleRate)
	}
	if !slices.Equal(seconds, []int{16, 8, 8, 8}) || b.samples != 0 {
		t.Errorf("passages of %v s, and %d samples remain", seconds, b.samples)
	}
}

func TestUnconfirmedConsentExpires(t *testing.T) {
	var w settingsWatcher
	for age, want := range map[time.Duration]bool{time.Minute: true, consentLifetime + time.Second: false} {
		if w.last.Store(&approval{askedAt: time.Now().Add(-age), endpoint: &endpoint{}}); (w.getEndpoint() != nil) != want {
			t.Errorf("after %v: %+v", age, w.getApproval())
		}
	}
}

func TestLanguages(t *testing.T) {
	if got := listLanguages(servicesettings.Values{"languages": "ja, pt-BR,auto ja"}); !slices.Equal(got, []string{"ja", "pt-br", "und"}) {
		t.Error(got)
	}
	for _, invalid := range []string{",", "english", "en_US"} {
		if Schema.Validate(servicesettings.Values{"languages": invalid}) == nil {
			t.Errorf("%q is accepted", invalid)
		}
	}
}
