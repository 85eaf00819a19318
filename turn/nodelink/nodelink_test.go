package nodelink

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// Datagrams arrive whole with their addresses, also after the link was lost.
func TestSenderRedials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		links, received := make(chan net.Conn, 1), make(chan string, 1)
		s := NewSender(func(context.Context) (net.Conn, error) {
			near, far := net.Pipe()
			links <- far
			go readFrames(far, func(from, to netip.AddrPort, b []byte) { received <- fmt.Sprint(from, to, b) })
			return near, nil
		})
		defer s.Close()
		from, to := netip.MustParseAddrPort("198.18.0.1:50000"), netip.MustParseAddrPort("[2001:db8::1]:60000")
		for range 2 {
			link := <-links
			synctest.Wait()
			for _, size := range []int{0, 1, 1200, 65535} {
				payload := bytes.Repeat([]byte{7}, size)
				if !s.Send(from, to, payload) || <-received != fmt.Sprint(from, to, payload) {
					t.Fatalf("%d bytes did not arrive unchanged", size)
				}
			}
			_ = link.Close()
			<-time.After(redialDelay / 2)
			if s.Send(from, to, nil) {
				t.Error("Send succeeded without a link")
			}
		}
	})
}

func FuzzReadFrames(f *testing.F) {
	f.Add(append(make([]byte, headerSize-1), 1, 9))
	f.Fuzz(func(t *testing.T, stream []byte) {
		used := 0
		readFrames(bytes.NewReader(stream), func(_, _ netip.AddrPort, payload []byte) {
			if used += headerSize + len(payload); !bytes.HasSuffix(stream[:used], payload) {
				t.Fatal("the payload is not that of the frame")
			}
		})
	})
}
