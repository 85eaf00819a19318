package double

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// libsrtp is the compiled testdata/libsrtp.c.
type libsrtp string

func buildLibsrtp(t *testing.T) libsrtp {
	suite.SkipIfShort(t)
	suite.RequireTool(t, "gcc")
	suite.RequireTool(t, "libsrtp")
	path := filepath.Join(t.TempDir(), "libsrtp")
	if out, err := exec.Command("cc", "-o", path, "testdata/libsrtp.c", "-lsrtp2").CombinedOutput(); err != nil {
		t.Fatalf("cc: %v (scripts/deps.sh installs gcc and libsrtp2-dev)\n%s", err, out)
	}
	return libsrtp(path)
}

// apply passes the packets through one new session.
func (l libsrtp) apply(t *testing.T, operation string, key, salt []byte, packets [][]byte) (out [][]byte) {
	t.Helper()
	var input, errs bytes.Buffer
	for _, p := range packets {
		fmt.Fprintf(&input, "%x\n", p)
	}
	cmd := exec.Command(string(l), operation, hex.EncodeToString(slices.Concat(key, salt)))
	cmd.Stdin, cmd.Stderr = &input, &errs
	output, err := cmd.Output()
	if err != nil {
		t.Fatalf("libsrtp %s: %v: %s", operation, err, &errs)
	}
	for _, line := range strings.Fields(string(output)) {
		out = append(out, must.GetOrPanic(hex.DecodeString(line)))
	}
	return out
}

// TestAgainstLibsrtp compares every hop with two stacked libsrtp sessions. The reference side
// builds its synthetic packets and OHBs by hand, without this package.
// Row A6.
func TestAgainstLibsrtp(t *testing.T) {
	lib := buildLibsrtp(t)
	for _, size := range []int{16, 32} {
		t.Run(fmt.Sprintf("AES-%d", 8*size), func(t *testing.T) {
			innerKey, upKey, downKey := pattern(0, size), pattern(0x40, size), pattern(0x80, size)
			innerSalt, upSalt, downSalt := pattern(0xa0, 12), pattern(0xb0, 12), pattern(0xc0, 12)

			// Each packet has another combination of CSRC, extension, padding, marker and changed
			// fields. The sender's sequence number wraps in the middle.
			const count = 128
			var headers, plain, synthetic [][]byte
			for i := range count {
				seq := uint16(i - count/2)
				header := []byte{0x80, 96 | byte(i>>3&1)<<7, byte(seq >> 8), byte(seq), 1, 2, 3, byte(i), 0xca, 0xfe, 0xba, 0xbe}
				payload := pattern(byte(i), 9*i)
				if i&16 != 0 {
					header[0] |= 1
					header = append(header, 9, 9, 9, 9)
				}
				if i&32 != 0 {
					header[0] |= 0x20
					payload = append(payload, 0, 0, 3)
				}
				synthetic = append(synthetic, slices.Concat(header, payload))
				if i&64 != 0 {
					header[0] |= 0x10
					header = append(header, 0xbe, 0xde, 0, 1, 0x10, 0xaa, 0, 0)
				}
				headers, plain = append(headers, header), append(plain, slices.Concat(header, payload))
			}
			rocOf := func(i int) uint32 { return uint32(i / (count / 2)) }
			fixedLen := func(i int) int { return 12 + 4*(i>>4&1) }

			inner := lib.apply(t, "protect", innerKey, innerSalt, synthetic)
			var unchanged [][]byte
			for i := range count {
				unchanged = append(unchanged, slices.Concat(headers[i], inner[i][fixedLen(i):], []byte{0}))
			}
			wantUp := lib.apply(t, "protect", upKey, upSalt, unchanged)
			sender := newEndpoint(slices.Concat(innerKey, upKey), slices.Concat(innerSalt, upSalt))
			var up [][]byte
			for i := range count {
				up = append(up, sender.protect(plain[i], rocOf(i)))
			}
			comparePackets(t, "sender", up, wantUp)
			comparePackets(t, "libsrtp outer receiver", lib.apply(t, "unprotect", upKey, upSalt, up), unchanged)

			for _, shift := range []uint16{0, 1000} {
				var changed, down, recovered [][]byte
				distributor := newDistributor(keys(upKey, upSalt), keys(downKey, downSalt))
				for i := range count {
					header, ohb, config := bytes.Clone(headers[i]), []byte{}, byte(0)
					if i&1 != 0 {
						header[1]++
						ohb, config = append(ohb, 96), config|0x02
					}
					seq := uint16(i-count/2) + shift
					if shift != 0 {
						ohb, config = append(ohb, header[2], header[3]), config|0x01
						header[2], header[3] = byte(seq>>8), byte(seq)
					}
					if i&2 != 0 {
						config |= 0x04 | header[1]>>7<<3
						header[1] ^= 0x80
					}
					changed = append(changed, slices.Concat(header, inner[i][fixedLen(i):], ohb, []byte{config}))
					down = append(down, distributor.relay(wantUp[i], Fields{header[1] & 0x7f, seq, header[1] >= 0x80}))
				}
				wantDown := lib.apply(t, "protect", downKey, downSalt, changed)
				comparePackets(t, "Media Distributor", down, wantDown)

				receiver := newEndpoint(slices.Concat(innerKey, downKey), slices.Concat(innerSalt, downSalt))
				for i := range count {
					recovered = append(recovered, must.GetOrPanic(receiver.unprotect(wantDown[i], rocOf(i))))
				}
				comparePackets(t, "receiver", recovered, synthetic)

				stripped := lib.apply(t, "unprotect", downKey, downSalt, down)
				for i, p := range stripped {
					stripped[i] = slices.Concat(synthetic[i][:fixedLen(i)], p[len(headers[i]):][:len(inner[i])-fixedLen(i)])
				}
				comparePackets(t, "libsrtp inner receiver", lib.apply(t, "unprotect", innerKey, innerSalt, stripped), synthetic)
			}
		})
	}
}

func comparePackets(t *testing.T, hop string, got, want [][]byte) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%s: %d packets, want %d", hop, len(got), len(want))
	}
	for i := range want {
		if !bytes.Equal(got[i], want[i]) {
			t.Fatalf("%s, packet %d:\n got %x\nwant %x", hop, i, got[i], want[i])
		}
	}
}
