package failover_test

import (
	"encoding/binary"
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/pion/dtls/v3"

	"github.com/sotto-edge/sotto/bench/failover"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var golden = flag.Bool("golden", false, "write the golden handovers of the current version to sfu/testdata")

// TestWriteGoldenHandovers exports a live conference of two participants for TestGoldenHandovers in package sfu.
func TestWriteGoldenHandovers(t *testing.T) {
	if !*golden {
		suite.Inapplicable(t, "runs with -golden")
	}
	m := newMeeting(t, 3)
	people := []*person{m.join("ada", dtls.SRTP_AEAD_AES_128_GCM), m.join("bob", dtls.SRTP_AES128_CM_HMAC_SHA1_80)}
	for i, p := range people {
		for _, s := range sources {
			must.WaitFor(t, "media", func() bool { return p.count(people[1-i], s) > 150 })
		}
	}
	for mode, name := range []string{sfu.Copy: "copy", sfu.Freeze: "freeze"} {
		h, err := failover.Export(t.Context(), m.lab, m.room, sfu.HandoverMode(mode))
		if err != nil {
			t.Fatal(err)
		}
		path := fmt.Sprintf("../../sfu/testdata/handover-%d-%s.bin", binary.BigEndian.Uint64(h.Expose()), name)
		if _, err := os.Stat(path); err == nil {
			t.Fatalf("%s is released; add its release to its name first", path)
		}
		if err := os.WriteFile(path, h.Expose(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
