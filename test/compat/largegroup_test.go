package compat

import (
	"crypto/tls"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/crowd"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestReleasedGoClientInLargeGroup has a released client join by a Welcome without a path secret,
// follow the commits of many members, and make the one that removes its neighbor in the tree.
// Row N11.
func TestReleasedGoClientInLargeGroup(t *testing.T) {
	suite.Require(t, suite.Compat)
	binary, current := currentBinary(t), buildCurrentClient(t)
	forEachRelease(t, lastRelease, func(t *testing.T, r release) {
		s := startServer(t, lab.Config{Binary: binary, Services: true})
		m := &meeting{url: s.public.url, room: s.ctl(t, "conferences", "open", "-encryption", "required")["room"].(string)}
		c := crowd.New(t.Context(), crowd.Config{URL: m.url, Room: m.room, TLS: &tls.Config{InsecureSkipVerify: true}})
		defer c.Close()
		settle := func(added int, err error) {
			t.Helper()
			must.Succeed(t, err)
			must.Succeed(t, c.Settle())
			m.others += added
			m.check(t)
		}
		m.join(t, current)
		settle(39, c.Grow(39))
		m.join(t, r.buildClient(t)) // leaf 40
		settle(1, c.Grow(1))
		settle(-1, c.YieldRemoval(c.Members[39])) // leaf 41
		settle(30, c.Grow(30))
		settle(-1, c.Members[5].Leave())
		settle(-1, c.Members[60].Leave())
	})
}
