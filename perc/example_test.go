package perc_test

import (
	"bytes"
	"crypto/rand"
	"fmt"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/perc/double"
	"github.com/sotto-edge/sotto/perc/srtp"
)

// Ann sends an RTP packet to Bob through a Media Distributor, which has only hop-by-hop keys (RFC 8723).
func Example() {
	// In a call, EKT transports the end-to-end key, and DTLS-SRTP negotiates that of each hop.
	endToEnd, annHop, bobHop := generateKeys(), generateKeys(), generateKeys()

	// Keep each context for as long as its key: it prevents the reuse of an index, and replays.
	annInner, annOuter := must(double.NewSender(endToEnd)), must(srtp.New(annHop, srtp.Sender))
	fromAnn, toBob := must(srtp.New(annHop, srtp.Receiver)), must(srtp.New(bobHop, srtp.Sender))
	bobOuter, bobInner := must(srtp.New(bobHop, srtp.Receiver)), must(double.NewReceiver(endToEnd))

	const rolloverCounter, sequenceNumber = 0, 100
	sent := rtp.Packet{
		Header:  rtp.Header{Version: 2, PayloadType: 111, SequenceNumber: sequenceNumber, SSRC: 1},
		Payload: []byte("hello, Bob"),
	}
	packet := must(annInner.Seal(nil, must(sent.Marshal()), rolloverCounter))
	packet = sealHop(annOuter, packet, rolloverCounter<<16|sequenceNumber)

	packet, index := openHop(fromAnn, packet)
	fmt.Println("The distributor can read the payload:", bytes.Contains(packet, sent.Payload))
	packet = sealHop(toBob, packet, index)

	packet, _ = openHop(bobOuter, packet)
	packet = must(bobInner.Open(nil, packet, rolloverCounter))
	fmt.Printf("Bob reads: %s\n", packet[sent.Header.MarshalSize():])

	// Output:
	// The distributor can read the payload: false
	// Bob reads: hello, Bob
}

func generateKeys() srtp.Keys {
	material := make([]byte, 16+12)
	must(rand.Read(material))
	return must(srtp.NewKeys(srtp.AEADAES128GCM, material[:16], material[16:]))
}

func sealHop(c *srtp.Context, packet []byte, index uint64) []byte {
	var header rtp.Header
	n := must(header.Unmarshal(packet))
	return must(c.SealRTP(must(c.Stream(header.SSRC, index-1)), index, packet[:n], packet[n:]))
}

func openHop(c *srtp.Context, packet []byte) (opened []byte, index uint64) {
	opened, index, err := c.OpenRTP(nil, packet, must(new(rtp.Header).Unmarshal(packet)))
	return must(opened, err), index
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
