package inner

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/ekt"
)

// lab is one audio sender on a simulated clock.
type lab struct {
	t      testing.TB
	now    time.Time
	ring   *KeyRing
	sender *Sender
	seq    uint16
}

func newLab(t testing.TB) *lab {
	l := &lab{t: t, now: time.Unix(1, 0), seq: 65530}
	l.ring = l.install(NewKeyRing(), 1)
	l.sender = NewSender(l.ring, false)
	return l
}

func (l *lab) install(r *KeyRing, key byte) *KeyRing {
	if err := r.Install(bytes.Repeat([]byte{key}, 32), l.now); err != nil {
		l.t.Fatal(err)
	}
	r.Confirm(l.now)
	return r
}

func (l *lab) plaintext() []byte {
	return append(rtp.AppendHeader(nil, false, 111, l.seq, uint32(l.seq)*960, 42, false), "audio"...)
}

// next returns the next packet, 20 ms later.
func (l *lab) next() []byte {
	l.t.Helper()
	l.now, l.seq = l.now.Add(20*time.Millisecond), l.seq+1
	pkt, err := l.sender.Protect(l.plaintext(), l.now)
	if err != nil {
		l.t.Fatal(err)
	}
	return pkt
}

func (l *lab) expect(r *KeyRing, pkt []byte, want error) {
	l.t.Helper()
	plain, err := r.Unprotect(bytes.Clone(pkt), l.now)
	if !errors.Is(err, want) || err == nil && !bytes.HasSuffix(plain, []byte("audio")) {
		l.t.Fatalf("packet %d: %q, %v; want %v", l.seq, plain, err, want)
	}
}

func TestLateJoinerLearnsKeyAndROC(t *testing.T) {
	l := newLab(t)
	var schedule []byte
	for range 14 {
		_, tag, _ := ekt.Split(l.next())
		schedule = append(schedule, map[bool]byte{true: 'F', false: 's'}[tag.Full])
	}
	if string(schedule) != "FFFssssFssssFs" {
		t.Errorf("tags: %s", schedule)
	}
	late := l.install(NewKeyRing(), 1)
	for range 3 {
		l.expect(late, l.next(), ErrNoKey)
	}
	for range 10 {
		l.expect(late, l.next(), nil)
	}
}

func TestRekey(t *testing.T) {
	l := newLab(t)
	member, removed := l.install(NewKeyRing(), 1), l.install(NewKeyRing(), 1)
	old, delayed, expired := l.next(), l.next(), l.next()
	l.expect(member, old, nil)
	l.expect(removed, old, nil)

	l.install(l.ring, 2)
	joiner := l.install(NewKeyRing(), 2)
	for i := range 12 { // 240 ms
		pkt := l.next()
		l.expect(member, pkt, nil)
		l.expect(joiner, pkt, ErrNoKey)
		if i == 5 {
			<-member.UnknownSPI()
			l.install(member, 2)
		}
	}
	for range 20 {
		pkt := l.next()
		l.expect(member, pkt, nil)
		l.expect(joiner, pkt, nil)
		if _, err := removed.Unprotect(pkt, l.now); err == nil {
			t.Fatal("the removed member decrypts")
		}
	}
	l.expect(member, delayed, nil)
	l.now = l.now.Add(oldKeyLifetime)
	l.expect(member, expired, ErrNoKey)
}

func TestIdleSenderDoesNotResumeWithAnOldKey(t *testing.T) {
	for _, rekeys := range []byte{1, 2} {
		l := newLab(t)
		removed := l.install(NewKeyRing(), 1)
		l.expect(removed, l.next(), nil)
		l.install(l.ring, 2)
		l.now = l.now.Add(time.Second)
		if rekeys == 2 {
			l.install(l.ring, 3)
		}
		l.expect(removed, l.next(), ErrNoKey)
	}
}

func TestSendingNeedsAConfirmedKey(t *testing.T) {
	l := newLab(t)
	l.now = l.now.Add(keyTTL + 1)
	if _, err := l.sender.Protect(l.plaintext(), l.now); !errors.Is(err, ErrKeyExpired) {
		t.Fatalf("Protect: %v", err)
	}
	l.ring.Confirm(l.now)
	l.expect(l.ring, l.next(), nil)
}

func TestAlteredTags(t *testing.T) {
	l := newLab(t)
	r := l.install(NewKeyRing(), 1)
	pkt := l.next()
	l.expect(r, pkt, nil)
	pkt[len(pkt)-4]++ // the epoch
	l.expect(r, pkt, ErrReplay)

	pkt = l.next()
	pkt[11]++ // the SSRC no longer matches the tag's
	l.expect(r, pkt, ErrAuth)

	l.sender = NewSender(l.ring, false) // a second key for the SSRC
	l.expect(r, l.next(), ErrAuth)
}

func FuzzUnprotect(f *testing.F) {
	f.Add(newLab(f).next())
	f.Fuzz(func(t *testing.T, pkt []byte) {
		plain, err := newLab(t).ring.Unprotect(pkt, time.Unix(1, 0))
		if err == nil && string(plain[rtp.FixedHeaderLen:]) != "audio" {
			t.Fatalf("accepted %x", plain)
		}
	})
}
