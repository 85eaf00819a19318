package mls

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/perc/mls/internal/ciphersuite"
	"github.com/sotto-edge/sotto/perc/mls/internal/codec"
	"github.com/sotto-edge/sotto/perc/mls/internal/message"
	"github.com/sotto-edge/sotto/perc/mls/internal/schedule"
	"github.com/sotto-edge/sotto/perc/mls/internal/tree"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func newTestApplicant(s CipherSuite, name string) *Applicant {
	return must.GetOrPanic(NewApplicant(Config{Suite: s, Credential: func([]byte) ([]byte, error) { return []byte(name), nil }}))
}

// newTestGroup returns the members of a group and the commit that formed it.
func newTestGroup(n int) ([]*Epoch, *PendingCommit) {
	var applicants []*Applicant
	var keyPackages [][]byte
	for i := range n {
		applicants = append(applicants, newTestApplicant(X25519, fmt.Sprint(i)))
		keyPackages = append(keyPackages, applicants[i].KeyPackage())
	}
	commit := must.GetOrPanic(must.GetOrPanic(applicants[0].CreateGroup([]byte("group"))).Commit(nil, keyPackages[1:]))
	members := []*Epoch{commit.Next}
	for _, a := range applicants[1:] {
		members = append(members, must.GetOrPanic(a.Join(commit.Welcome)))
	}
	return members, commit
}

func TestUpdateProposal(t *testing.T) {
	m, _ := newTestGroup(3)
	before := m[1].state.Tree.Leaf(1).EncryptionKey
	for range 2 { // only the newer one may be committed
		proposal := must.GetOrPanic(m[1].ProposeUpdate())
		must.Succeed(t, errors.Join(m[0].AddProposal(proposal), m[2].AddProposal(proposal)))
	}
	commit := must.GetOrPanic(m[0].Commit(nil, nil))
	for _, member := range m[1:] {
		next, info, err := member.Process(commit.Message)
		must.Succeed(t, err)
		if info != (CommitInfo{OtherProposals: 1}) || !bytes.Equal(next.Authenticator(), commit.Next.Authenticator()) {
			t.Errorf("info = %+v, or the epochs differ", info)
		}
	}
	if bytes.Equal(before, commit.Next.state.Tree.Leaf(1).EncryptionKey) {
		t.Error("the key is unchanged")
	}
	if _, _, err := m[1].Process(must.GetOrPanic(m[0].Commit([]uint32{1}, nil)).Message); !errors.Is(err, ErrRemoved) {
		t.Errorf("a Remove must win over an Update: %v", err)
	}
}

func TestLastRemovedMemberCannotDeriveTheNextEpoch(t *testing.T) {
	m, _ := newTestGroup(2)
	next, zero := must.GetOrPanic(m[0].Commit([]uint32{1}, nil)).Next, make([]byte, ciphersuite.HashSize)
	guess := schedule.Derive(schedule.JoinerSecret(m[1].state.Secrets.Init, zero, &next.state.Context), zero, &next.state.Context)
	if bytes.Equal(guess.Authenticator, next.Authenticator()) {
		t.Error("a commit with an empty path has the all-zero commit secret")
	}
}

func TestErase(t *testing.T) {
	m, _ := newTestGroup(2)
	s := m[0].state.Secrets
	m[0].Erase()
	if all := slices.Concat(s.Init, s.Exporter, s.Encryption, s.Membership, s.Resumption); !bytes.Equal(all, make([]byte, len(all))) {
		t.Error("a secret survives")
	}
	if _, err := m[0].Export("", nil, 16); err == nil {
		t.Error("an erased epoch exports a key")
	}
}

func TestAlteredMessagesAreRefused(t *testing.T) {
	m, _ := newTestGroup(2)
	a := newTestApplicant(X25519, "joiner")
	commit := must.GetOrPanic(m[0].Commit(nil, [][]byte{a.KeyPackage()}))
	for name, c := range map[string]struct {
		data    []byte
		receive func([]byte) error
	}{
		"KeyPackage": {a.KeyPackage(), func(b []byte) error { _, err := InspectKeyPackage(X25519, b); return err }},
		"commit":     {commit.Message, func(b []byte) error { _, _, err := m[1].Process(b); return err }},
		"Welcome":    {commit.Welcome, func(b []byte) error { _, err := a.Join(b); return err }},
	} {
		for i := range c.data {
			altered := bytes.Clone(c.data)
			altered[i] ^= 1
			if c.receive(altered) == nil || c.receive(c.data[:i]) == nil {
				t.Fatalf("%s is accepted with byte %d changed or cut", name, i)
			}
		}
		must.Succeed(t, c.receive(c.data))
	}
}

func TestRekeyOfHundredMembers(t *testing.T) {
	suite.Require(t, suite.Timing)
	m, _ := newTestGroup(100)
	start := time.Now()
	commit := must.GetOrPanic(m[0].Commit([]uint32{99}, nil))
	for _, member := range m[1:99] {
		_, _, err := member.Process(commit.Message)
		must.Succeed(t, err)
	}
	took := time.Since(start)
	if t.Log(took); took > time.Second {
		t.Error("want at most 1 s")
	}
}

func FuzzMessage(f *testing.F) {
	m, first := newTestGroup(3)
	a := newTestApplicant(X25519, "joiner")
	commit := must.GetOrPanic(m[0].Commit([]uint32{2}, [][]byte{a.KeyPackage()}))
	for _, seed := range [][]byte{a.KeyPackage(), first.Message, commit.Message, commit.Welcome, must.GetOrPanic(m[2].ProposeUpdate())} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, value := range []codec.Value{new(message.Message), new(message.GroupInfo), new(message.GroupSecrets), new(message.Commit)} {
			if codec.Unmarshal(data, value) == nil && !bytes.Equal(codec.Marshal(value), data) {
				t.Errorf("%T has a second encoding", value)
			}
		}
		_, _ = InspectKeyPackage(X25519, data)
		_, _ = a.Join(data)
		_, _, _ = m[1].Process(data)
		_ = m[1].AddProposal(data)
	})
}

func FuzzRatchetTree(f *testing.F) {
	m, _ := newTestGroup(5)
	f.Add(m[0].state.Tree.Marshal())
	f.Add(must.GetOrPanic(m[4].Commit([]uint32{0, 1}, nil)).Next.state.Tree.Marshal())
	f.Fuzz(func(t *testing.T, data []byte) {
		parsed, err := tree.Parse(data)
		if err != nil {
			return
		}
		if !bytes.Equal(parsed.Marshal(), data) {
			t.Error("the tree has a second encoding")
		}
		parsed.Hash()
		_ = parsed.CheckMembers(nil)
		_ = parsed.Verify(ciphersuite.X25519, []byte("group"))
	})
}
