package tlscert

import (
	"strings"
	"testing"
	"time"
)

func TestStatusCheck(t *testing.T) {
	const day = 24 * time.Hour
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		origin        Origin
		lifetime, age time.Duration
		failure, want string
		fatal         bool
	}{
		{OriginFile, 90 * day, day, "", "", false},
		{OriginFile, 90 * day, -day, "", "not valid before 2030-01-01", true},
		{OriginFile, 90 * day, 80 * day, "", "expires at", false},
		{OriginACME, 6 * day, 3 * day, "", "", false},
		{OriginACME, 90 * day, 61 * day, "timeout", "failing: timeout", false},
		{OriginACME, 90 * day, 91 * day, "timeout", "expired at", true},
		{OriginSelfSigned, 365 * day, day, "timeout", "self-signed; ACME issuance is failing", false},
	} {
		p := Status{Origin: c.origin, NotBefore: start, NotAfter: start.Add(c.lifetime), IssuanceError: c.failure}.Check(start.Add(c.age))
		if (p == nil) != (c.want == "") || p != nil && (!strings.Contains(p.Found, c.want) || p.Fatal != c.fatal || p.Remedy == "") {
			t.Errorf("%+v: got %+v", c, p)
		}
	}
}
