package turn

import (
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRefusalLogIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		log := refusalLog{log: slog.New(slog.NewTextHandler(&out, nil)), limits: map[string]*refusalLimit{}}
		user := "ann\nlevel=ERROR msg=\"x\"\x1b[2J\u2028" + strings.Repeat("\x00", 60000)
		refuse := func(host int, reason string) {
			client := netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 18, byte(host >> 8), byte(host)}), 1)
			log.record(&source{fiveTuple: fiveTuple{client: client}}, refusal{reason: reason, user: user})
		}
		expectLines := func(want int) {
			t.Helper()
			if text := out.String(); strings.Count(text, "\n") != want || len(text) > 600*want || strings.ContainsAny(text, "\x00\x1b\u2028") {
				t.Fatalf("want %d short, escaped lines:\n%s", want, text)
			}
		}
		for range 1000 {
			refuse(0, reasonUnknownUser)
		}
		expectLines(sourceBurst)
		for host := range 1000 {
			refuse(1+host, reasonUnknownUser)
		}
		expectLines(reasonBurst)
		refuse(0, reasonExpired)
		expectLines(reasonBurst + 1)

		<-time.After(sourceInterval + time.Second)
		refuse(0, reasonUnknownUser)
		if !strings.HasSuffix(out.String(), " suppressed=985\n") {
			t.Errorf("the last line does not count the suppressed ones:\n%s", &out)
		}
		if n := testing.AllocsPerRun(100, func() { refuse(0, reasonUnknownUser) }); n > 0 {
			t.Errorf("a suppressed line allocates %v times", n)
		}
	})
}
