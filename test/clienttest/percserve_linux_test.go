package clienttest

import (
	"bytes"
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/testhooks"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/perc/ekt"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestPERCMeeting holds a PERC meeting through `sotto serve`, with its identity service and KMS (rows ME10, N5, A6).
func TestPERCMeeting(t *testing.T) {
	if testing.Short() {
		t.Skip("starts the appliance")
	}
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Services: true})
	a.AwaitServices(t)
	ctx := t.Context()
	ann, bob, eve, outsider := signUp(t, a, "ann"), signUp(t, a, "bob"), signUp(t, a, "eve"), signUp(t, a, "outsider")
	resource := must.Get(ann.keys.CreateResource(ctx, kmswire.NewResource{AuthIDs: []string{bob.id, eve.id}, Moderated: true, Count: 1}))(t)
	firstKey := must.Get(eve.keys.Key(ctx, resource.Current))(t)
	ownerToken := a.ReadOwnerToken(t)
	room := must.Get(client.OpenUnguardedMeeting(ctx, a.URL, appliancelab.InsecureTLS(), ownerToken))(t)
	config := func(name string, keys client.KeyDistributor) client.Config {
		return client.Config{
			URL: a.URL, Room: room.Room, Name: name, TLS: appliancelab.InsecureTLS(), AutoSubscribe: true, Publish: []client.Publication{microphone, camera},
			PERC: &client.PERCConfig{KMS: keys, Resource: resource.URI},
		}
	}

	type participant struct {
		*member
		talkers map[wire.Source]*talker
		streams map[string]*client.Stream // by track ID
	}
	join := func(cfg client.Config) *participant {
		cfg.TestHooks = new(testhooks.Hooks)
		c := must.Get(client.Join(ctx, cfg))(t)
		t.Cleanup(func() { _ = c.Close() })
		callWithTimeout(t, "connect", c.Connected)
		p := &participant{&member{t: t, Client: c, hooks: *cfg.TestHooks}, map[wire.Source]*talker{}, map[string]*client.Stream{}}
		for _, publication := range cfg.Publish {
			p.talkers[publication.Source] = talk(t, c.Local(publication.Source), nil)
		}
		return p
	}
	streamOf := func(to *participant, w *talker) *client.Stream {
		for to.streams[w.track.ID()] == nil {
			s := receive(t, "stream", to.Streams())
			to.streams[s.Track.ID] = s
		}
		return to.streams[w.track.ID()]
	}
	exchange := func(among ...*participant) {
		t.Helper()
		for _, from := range among {
			for _, to := range among {
				for source, w := range from.talkers {
					if from == to {
						break
					}
					s := streamOf(to, w)
					if source == wire.Camera && s.RequestKeyFrame() == nil {
						await(t, "key frame", s.Packets(), isKey)
					}
					awaitNewer(t, s, w)
					checkPassThrough(t, s, w, 3)
				}
			}
		}
	}

	hostConfig := config("Ann", ann.keys)
	hostConfig.HostToken = room.HostToken
	host, guest := join(hostConfig), join(config("Bob", bob.keys))
	for _, w := range host.talkers { // the late joiner must take the rollover counter from EKT tags
		must.WaitFor(t, "a sequence number wrap", func() bool { return w.sent.Load() > 1<<16-uint32(w.from) })
	}
	// Eve's client keeps the key that she fetched, and never asks the KMS again.
	eavesdropper := join(config("Eve", fixedKey{firstKey.URI, firstKey.Material.Expose()}))
	exchange(host, guest, eavesdropper)

	if _, err := client.Join(ctx, config("Outsider", outsider.keys)); !errors.Is(err, &kmswire.Error{Status: kmswire.StatusForbidden}) {
		t.Errorf("a user who is not a member of the resource: %v", err)
	}
	if _, err := client.Join(ctx, client.Config{URL: a.URL, Plaintext: true, Room: room.Room, Name: "Plain", TLS: appliancelab.InsecureTLS()}); !errors.Is(err, &wire.Error{Code: wire.Conflict}) {
		t.Errorf("a client without PERC: %v", err)
	}

	// The host removes Eve from the resource, but the node keeps forwarding to her.
	honestConfig := config("Eve's other client", eve.keys)
	honestConfig.Publish, honestConfig.AutoSubscribe = nil, false
	honest := join(honestConfig)
	i := slices.IndexFunc(resource.Authorizations, func(x kmswire.Authorization) bool { return x.AuthID == eve.id })
	secondKey := must.Get(ann.keys.Key(ctx, must.Get(ann.keys.Deauthorize(ctx, resource.Authorizations[i].URI))(t)))(t)
	must.WaitFor(t, "the removed member's client to end", func() bool { return errors.Is(honest.Err(), client.ErrRemoved) })
	for _, from := range []*participant{host, guest} {
		for _, w := range from.talkers {
			s := streamOf(eavesdropper, w)
			before := s.PERCStats().NoKey
			must.WaitFor(t, "undecryptable packets", func() bool { return s.PERCStats().NoKey > before+5 })
			rekeyed, dropped := w.sent.Load(), s.PERCStats().NoKey
			must.WaitFor(t, "more undecryptable packets", func() bool { return s.PERCStats().NoKey > dropped+20 })
			for len(s.Packets()) > 0 {
				if n, _, _ := number(<-s.Packets()); n >= rekeyed {
					t.Fatalf("the removed member decrypted packet %d of %s", n, s.Track.Source)
				}
			}
		}
	}
	exchange(host, guest)

	// Ann's packets are altered between the two layers, as a Media Distributor could alter them.
	w := host.talkers[wire.Camera]
	w.quit()
	s, next := streamOf(guest, w), w.sent.Load()
	protect := func() (*rtp.Packet, []byte) {
		p := w.packet(next, 0, false)
		p.SSRC, p.PayloadType = s.SSRC(), 96
		next++
		return p, must.Get(host.hooks.ProtectPacket(p))(t)
	}
	send := func(h rtp.Header, payload []byte) {
		callWithTimeout(t, "send", func(context.Context) error { return host.hooks.SendOuterOnly(h, payload) })
	}
	awaitPacket := func(want uint32) {
		await(t, "an authentic packet", s.Packets(), func(p client.Packet) bool {
			n, _, ok := number(p)
			if !ok || n >= w.sent.Load() && n != want {
				t.Errorf("delivered %x while waiting for packet %d", p.Payload, want)
			}
			return n == want
		})
	}
	original, protected := protect()
	send(original.Header, protected)
	awaitPacket(next - 1)

	p, flipped := protect()
	flipped[0] ^= 1
	send(p.Header, flipped)

	rest, tag, _ := ekt.Split(protected)
	p, _ = protect()
	replay := original.Header
	replay.SequenceNumber = p.SequenceNumber
	ohb := append(binary.BigEndian.AppendUint16(nil, original.SequenceNumber), 0x01)
	send(replay, slices.Concat(rest[:len(rest)-1], ohb, protected[len(rest):]))

	p, _ = protect()
	send(p.Header, []byte("no inner layer"))
	must.WaitFor(t, "the node to count the packet without an inner layer", func() bool {
		_, metrics := a.Send(t, http.MethodGet, a.AdminURL+"/metrics", "")
		return strings.Contains(metrics, "sotto_sfu_forward_perc_invalid_total 1\n")
	})

	p, last := protect()
	send(p.Header, last)
	awaitPacket(next - 1)
	// A running node reuses the buffer of that packet while its memory is searched.
	must.Succeed(t, syscall.Kill(a.PID(), syscall.SIGSTOP))
	defer func() { must.Succeed(t, syscall.Kill(a.PID(), syscall.SIGCONT)) }()
	if stats := s.PERCStats(); stats.AuthFailed != 1 || stats.Replayed != 1 {
		t.Errorf("after one flipped bit and one replay: %+v", stats)
	}

	// The keys are derived here as docs/reference/perc.md says.
	derived := must.Get(hkdf.Key(sha256.New, secondKey.Material.Expose(), nil, "sotto perc 1 ekt", 46))(t)
	announced := must.Get(must.Get(ekt.NewKey(binary.BigEndian.Uint16(derived[44:]), derived[:32]))(t).Open(tag))(t)
	found := searchMemory(t, a.PID(), map[string][]byte{
		"first KMS key": firstKey.Material.Expose(), "second KMS key": secondKey.Material.Expose(), "EKT key": derived[:32],
		"inner key": announced.MasterKey, "plaintext": marker, "ciphertext": last[:16],
	})
	if !slices.Equal(found, []string{"ciphertext"}) {
		t.Errorf("the node's memory holds %q, want only the ciphertext", found)
	}
}

type account struct {
	id   string
	keys *kms.Client
}

// signUp creates an account and connects it to the KMS.
func signUp(t *testing.T, a *appliancelab.Appliance, name string) account {
	email := name + "@mail.example"
	code := appliancelab.ClaimCode.FindString(a.ExpectCtl(t, 0, "", "organisations")) // for the first account
	if code == "" {
		code = strings.Fields(a.ExpectCtl(t, 0, "", "users", "invite", email))[1]
	}
	user := must.Get(a.Site().SignUp(must.Context(t), identitywire.SignUp{Email: email, Name: name, Password: appliancelab.Password, Code: code}))(t)
	t.Cleanup(func() { _ = user.Close() })
	return account{user.Session.User.ID, user.Keys}
}

// searchMemory returns the names of the values that occur in the node's writable memory. The KMS
// is another process.
func searchMemory(t *testing.T, pid int, values map[string][]byte) (found []string) {
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", pid))
	if errors.Is(err, os.ErrPermission) {
		suite.RequireKernel(t, "access to the memory of another process", err)
	}
	defer must.Get(memory, err)(t).Close()
	const chunkLen, overlap = 1 << 20, 64
	chunk := make([]byte, chunkLen+overlap)
	for line := range strings.Lines(string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid)))(t))) {
		var start, end int64
		var permissions string
		if _, err := fmt.Sscanf(line, "%x-%x %s", &start, &end, &permissions); err != nil || !strings.HasPrefix(permissions, "rw") {
			continue
		}
		for at := start; at < end; at += chunkLen {
			n, _ := memory.ReadAt(chunk[:min(int64(len(chunk)), end-at)], at)
			for name, v := range values {
				if !slices.Contains(found, name) && bytes.Contains(chunk[:n], v) {
					found = append(found, name)
				}
			}
		}
	}
	return found
}
