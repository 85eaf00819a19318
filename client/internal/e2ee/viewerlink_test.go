package e2ee

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/mls"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// orderWithLink has a member answer a task that names a link.
func (n *node) orderWithLink(committer *peer, link string, add ...wire.E2EEAdd) *wire.E2EECommit {
	task := &wire.E2EETask{Epoch: n.epoch + 1, Link: link, Add: add, Keep: []string{link}}
	for _, p := range n.roster {
		task.Keep = append(task.Keep, p.ID)
	}
	committer.Handle(task)
	return takeSent[*wire.E2EECommit](committer)[0]
}

func TestHostileNodeAndViewerLinks(t *testing.T) {
	n := &node{t: t}
	ann, ben := n.connect("ann", wire.EncryptionPreferred), n.connect("ben", wire.EncryptionPreferred)
	n.distribute(n.order(ann, true, ben), ben)
	link := e2eeformat.NewViewerLink("room")
	id := link.ID()
	if commit := n.orderWithLink(ann, id); commit.ViewerKey != "" || commit.Welcome != "" {
		t.Error("a member serves a link whose secret it does not have")
	}

	ann.membership.link.replace(link)
	n.roster = append(n.roster, wire.Participant{ID: "released"})
	n.broadcast(&wire.Joined{})
	var add []wire.E2EEAdd
	for _, c := range []e2eeformat.Credential{{Participant: id, Connector: e2eeformat.ConnectorViewers, AdmittedBy: "ann"}, {Participant: "released"}} {
		applicant, err := mls.NewApplicant(mls.Config{Suite: mls.X25519, Credential: func([]byte) ([]byte, error) { return c.Encode() }})
		if err != nil {
			t.Fatal(err)
		}
		add = append(add, wire.E2EEAdd{Participant: c.Participant, KeyPackage: base64url.EncodeToString(applicant.KeyPackage())})
	}
	commit := n.orderWithLink(ann, id, add...)
	if !slices.Equal(commit.Refused, []string{id, "released"}) || commit.ViewerKey == "" {
		t.Errorf("refused %v, wrapped key %q", commit.Refused, commit.ViewerKey)
	}

	n.distribute(*commit) // without the secret
	ann.expectAlarms()
	ben.expectAlarms(AlarmKey)
	if findLink(ben.membership.current.members) != id {
		t.Fatal("Ben does not list the link")
	}
	if commit = n.orderWithLink(ben, id); commit.ViewerKey != "" {
		t.Error("Ben wraps a key without the secret")
	}
	n.distribute(*commit)
	if findLink(ann.membership.current.members) != "" || ann.membership.link.heldID() != "" {
		t.Error("the link outlives the removal of its leaf")
	}
}
