package mls

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A peerRequest and a peerReply are the protocol of testdata/peer.mjs.
type peerRequest struct {
	Op      string   `json:"op"`
	Name    string   `json:"name"`
	Message []byte   `json:"message"`
	Remove  []uint32 `json:"remove"`
	Add     [][]byte `json:"add"`
}

type peerReply struct {
	Message, Welcome, Authenticator, Secret []byte
	Leaf                                    uint32
	Error                                   string
}

// An implementation runs any number of named members.
type implementation func(peerRequest) (peerReply, error)

func startTSMLS(t *testing.T) implementation {
	suite.SkipIfShort(t)
	vite := suite.RequireTool(t, "vite")
	dir := t.TempDir()
	build := exec.CommandContext(t.Context(), vite, "build", "--outDir", dir)
	build.Dir = "testdata"
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	node := exec.CommandContext(t.Context(), "node", filepath.Join(dir, "peer.mjs"))
	node.Stderr = t.Output()
	requests, replies := json.NewEncoder(must.GetOrPanic(node.StdinPipe())), json.NewDecoder(must.GetOrPanic(node.StdoutPipe()))
	must.Succeed(t, node.Start())
	t.Cleanup(func() { _ = node.Wait() }) // the context has ended the process
	return func(r peerRequest) (reply peerReply, err error) {
		if err = errors.Join(requests.Encode(r), replies.Decode(&reply)); reply.Error != "" {
			err = errors.New(reply.Error)
		}
		return reply, err
	}
}

func newGoImplementation(cipherSuite CipherSuite) implementation {
	applicants, epochs, pending := map[string]*Applicant{}, map[string]*Epoch{}, map[string]*PendingCommit{}
	return func(r peerRequest) (_ peerReply, err error) {
		var next *Epoch
		own := pending[r.Name]
		delete(pending, r.Name)
		switch {
		case r.Op == "apply":
			applicants[r.Name] = newTestApplicant(cipherSuite, r.Name)
			return peerReply{Message: applicants[r.Name].KeyPackage()}, nil
		case r.Op == "commit":
			commit := epochs[r.Name].CommitPartial
			if epochs[r.Name].Number()%3 == 2 {
				commit = epochs[r.Name].Commit
			}
			if pending[r.Name], err = commit(r.Remove, r.Add); err != nil {
				return peerReply{}, err
			}
			return peerReply{Message: pending[r.Name].Message, Welcome: pending[r.Name].Welcome}, nil
		case r.Op == "create":
			next, err = applicants[r.Name].CreateGroup(r.Message)
		case r.Op == "join":
			next, err = applicants[r.Name].Join(r.Message)
		case own != nil && bytes.Equal(own.Message, r.Message):
			next = own.Next
		default:
			if own != nil {
				own.Next.Erase()
			}
			next, _, err = epochs[r.Name].Process(r.Message)
		}
		if err != nil {
			return peerReply{}, err
		}
		applicants[r.Name].Erase()
		if previous := epochs[r.Name]; previous != nil {
			previous.Erase()
		}
		epochs[r.Name] = next
		return peerReply{Leaf: next.OwnLeaf(), Authenticator: next.Authenticator(), Secret: must.GetOrPanic(next.Export("interop", []byte("context"), 32))}, nil
	}
}

// A history is a group whose members alternate between implementations.
type history struct {
	t               *testing.T
	implementations []implementation
	members         []*historyMember
	applicants      int
}

type historyMember struct {
	name  string
	run   implementation
	state peerReply
}

func newHistory(t *testing.T, implementations ...implementation) *history {
	h := &history{t: t, implementations: implementations}
	first, _ := h.apply()
	first.state = h.call(first, peerRequest{Op: "create", Message: []byte("group")})
	h.members = append(h.members, first)
	return h
}

func (h *history) call(m *historyMember, r peerRequest) peerReply {
	h.t.Helper()
	r.Name = m.name
	reply, err := m.run(r)
	if err != nil {
		h.t.Fatalf("%s: %s: %v", m.name, r.Op, err)
	}
	return reply
}

func (h *history) apply() (*historyMember, []byte) {
	m := &historyMember{name: fmt.Sprint(h.t.Name(), "/", h.applicants), run: h.implementations[h.applicants%len(h.implementations)]}
	h.applicants++
	return m, h.call(m, peerRequest{Op: "apply"}).Message
}

// commit lets one member change the group while a rival's commit loses the race.
func (h *history) commit(committer, rival *historyMember, remove []*historyMember, adds int) {
	h.t.Helper()
	request := peerRequest{Op: "commit"}
	var joiners []*historyMember
	for range adds {
		m, keyPackage := h.apply()
		joiners, request.Add = append(joiners, m), append(request.Add, keyPackage)
	}
	if rival != committer {
		h.call(rival, request)
	}
	for _, m := range remove {
		request.Remove = append(request.Remove, m.state.Leaf)
	}
	commit := h.call(committer, request)
	for _, m := range remove {
		if _, err := m.run(peerRequest{Op: "receive", Name: m.name, Message: commit.Message}); err == nil {
			h.t.Fatalf("%s follows the commit that removes it", m.name)
		}
	}
	h.members = slices.DeleteFunc(slices.Clone(h.members), func(m *historyMember) bool { return slices.Contains(remove, m) })
	for _, m := range h.members {
		m.state = h.call(m, peerRequest{Op: "receive", Message: commit.Message})
	}
	for _, m := range joiners {
		m.state = h.call(m, peerRequest{Op: "join", Message: commit.Welcome})
	}
	h.members = append(h.members, joiners...)
	for _, m := range h.members {
		if !bytes.Equal(m.state.Authenticator, committer.state.Authenticator) || !bytes.Equal(m.state.Secret, committer.state.Secret) {
			h.t.Fatalf("%s and %s disagree", m.name, committer.name)
		}
	}
}

func testHistories(t *testing.T, a, b implementation) {
	seeds, steps := uint64(1), 8
	if suite.Selected(suite.Keys) {
		seeds, steps = 4, 20
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("random", seed), func(t *testing.T) {
			h, random := newHistory(t, a, b), rand.New(rand.NewPCG(seed, 1))
			for range steps {
				committer, rival := h.members[random.IntN(len(h.members))], h.members[random.IntN(len(h.members))]
				odds := 3 + random.IntN(20)
				remove := slices.DeleteFunc(slices.Clone(h.members), func(m *historyMember) bool { return m == committer || random.IntN(odds) > 0 })
				h.commit(committer, rival, remove, random.IntN(4))
			}
		})
	}
	t.Run("blank left half, then one member", func(t *testing.T) {
		h := newHistory(t, a, b)
		h.commit(h.members[0], h.members[0], nil, 6)
		h.commit(h.members[4], h.members[5], h.members[:4], 0)
		h.commit(h.members[1], h.members[2], nil, 0)
		h.commit(h.members[2], h.members[1], nil, 0)
		h.commit(h.members[0], h.members[1], h.members[1:], 0)
		h.commit(h.members[0], h.members[0], nil, 0)
		h.commit(h.members[0], h.members[0], nil, 2)
		h.commit(h.members[1], h.members[2], nil, 0)
	})
}

func TestHistories(t *testing.T) {
	for _, s := range []CipherSuite{X25519, P256} {
		t.Run(fmt.Sprint("suite", s), func(t *testing.T) { testHistories(t, newGoImplementation(s), newGoImplementation(s)) })
	}
}

// Rows A6 and ME2.
func TestInteropWithTSMLS(t *testing.T) {
	ts := startTSMLS(t)
	t.Run("Go creates", func(t *testing.T) { testHistories(t, newGoImplementation(X25519), ts) })
	t.Run("ts-mls creates", func(t *testing.T) { testHistories(t, ts, newGoImplementation(X25519)) })
}
