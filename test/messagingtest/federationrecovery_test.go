//go:build linux

package messagingtest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// partners are two installations that allow each other, with Alice at the first and Bob at the second.
type partners struct {
	a, b       *messaginglab.Lab
	alice, bob *messaging.Client
}

func startPartners(t *testing.T) partners {
	t.Helper()
	suite.Require(t, suite.Messaging)
	labs := federate(t, "a.example", "b.example")
	allowExternal(t, labs[0], "b.example")
	allowExternal(t, labs[1], "a.example")
	return partners{labs[0], labs[1], must.Get(labs[0].SignUp(must.Context(t), "Alice"))(t), must.Get(labs[1].SignUp(must.Context(t), "Bob"))(t)}
}

// shareGroup creates a group of two accounts, and waits until the guest has it.
func shareGroup(t *testing.T, host, guest *messaging.Client, title string) (hosted, visited *messaging.Space) {
	t.Helper()
	hosted = must.Get(host.CreateGroup(must.Context(t), messaging.Group{Title: title, Members: []string{guest.Account()}}))(t)
	must.Eventually(t, func() (err error) {
		visited, err = guest.Space(must.Context(t), hosted.ID())
		return err
	})
	return hosted, visited
}

// awaitListed waits until an account's list has exactly these spaces.
func awaitListed(t *testing.T, c *messaging.Client, spaces ...*messaging.Space) {
	t.Helper()
	var want []string
	for _, space := range spaces {
		want = append(want, space.ID())
	}
	slices.Sort(want)
	must.Eventually(t, func() error {
		list, err := c.Spaces(must.Context(t))
		var got []string
		for _, info := range list {
			got = append(got, info.ID)
		}
		if slices.Sort(got); err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("%s has the spaces %v, want %v", c.Account(), got, want)
		}
		return err
	})
}

// backUpInstallation returns a function that stops an installation and restores its present state.
func backUpInstallation(t *testing.T, l *messaginglab.Lab) (restore func()) {
	t.Helper()
	dir := filepath.Join(filepath.Dir(l.DataDir), "safe")
	must.Succeed(t, os.Mkdir(dir, 0o755))
	key, _ := writeBackupKey(t)
	sealKey := filepath.Join(dir, "seal-key")
	must.Succeed(t, os.WriteFile(sealKey, must.Get(os.ReadFile(filepath.Join(l.DataDir, "kms-seal", "key")))(t), 0o400))
	for name, command := range map[string][]string{
		"core":     {"backup", "--config", l.ConfigFile},
		"kms":      {"kms", "backup", "--data", filepath.Join(l.DataDir, "kms")},
		"identity": {"identity", "backup", "--data", filepath.Join(l.DataDir, "identity")},
	} {
		must.Get(l.Run(must.Context(t), append(command, "--key-file", key, "--output", filepath.Join(dir, name+".age"))...))(t)
	}
	return func() {
		t.Helper()
		must.Succeed(t, l.Stop())
		must.Succeed(t, os.RemoveAll(l.DataDir))
		must.Get(l.Run(must.Context(t), "restore", "--config", l.ConfigFile, "--from", dir, "--key-file", key, "--seal-key", sealKey))(t)
	}
}

// The home is frozen during the restore, so it notices nothing, and does not answer the first two starts.
func TestRestoredGuestGetsItsSpacesBack(t *testing.T) {
	p := startPartners(t)
	removed, _ := shareGroup(t, p.alice, p.bob, "removed after the backup")
	restore := backUpInstallation(t, p.b)
	must.Succeed(t, removed.Members().Remove(must.Context(t), p.bob.Account()))
	direct := must.Get(p.alice.OpenDirect(must.Context(t), p.bob.Account()))(t)
	group, _ := shareGroup(t, p.alice, p.bob, "created after the backup")

	must.Succeed(t, syscall.Kill(p.a.PID(), syscall.SIGSTOP))
	func() {
		defer func() { must.Succeed(t, syscall.Kill(p.a.PID(), syscall.SIGCONT)) }()
		restore()
		must.Succeed(t, p.b.Restart(must.Context(t)))
		must.Succeed(t, p.b.Kill())
		must.Succeed(t, p.b.Restart(must.Context(t)))
	}()
	bob := must.Get(p.b.SignIn(must.Context(t), "Bob"))(t)
	awaitListed(t, bob, group, direct)
	events := watch(t, bob, nil)
	send(t, removed, "not for Bob")
	for _, space := range []*messaging.Space{group, direct} {
		send(t, space, "for Bob")
		expectText(t, events, "for Bob")
	}
	_, err := bob.Space(must.Context(t), removed.ID())
	expectCode(t, err, wire.CodeNotFound)
}

func TestLiftedBlockResyncsClients(t *testing.T) {
	p := startPartners(t)
	his, _ := shareGroup(t, p.bob, p.alice, "at b")
	events := watch(t, p.alice, nil)
	allowExternal(t, p.a, "")
	countRefused := func() string {
		return regexp.MustCompile(`\nsotto_messaging_federation_refused_events_total \d+`).FindString(must.Get(p.a.Metrics(must.Context(t)))(t))
	}
	before := countRefused()
	send(t, his, "during the block")
	must.WaitFor(t, "the refusal of the event", func() bool { return countRefused() != before })
	allowExternal(t, p.a, "b.example")
	expectText(t, events, "during the block")
}

// A removes its only peer, and names it again later.
func TestGuestLeavesAfterFederationEnds(t *testing.T) {
	p := startPartners(t)
	kept, _ := shareGroup(t, p.alice, p.bob, "kept")
	hers, his := shareGroup(t, p.alice, p.bob, "left")
	removePeers(t, p.a)
	must.Eventually(t, func() error {
		list, err := p.bob.Spaces(must.Context(t))
		if err == nil && (len(list) != 2 || !errors.Is(list[0].TitleErr, messaging.ErrUnreachable)) {
			err = fmt.Errorf("got %+v, want two unreachable spaces", list)
		}
		return err
	})
	events := watch(t, p.bob, nil)
	must.Succeed(t, his.Members().Remove(must.Context(t), p.bob.Account()))
	awaitSpace(t, events, his.ID(), true)
	awaitListed(t, p.bob, kept)

	must.Succeed(t, messaginglab.Federate(must.Context(t), p.a, p.b))
	must.WaitFor(t, "the departure", func() bool { return !must.Get(hers.Info(must.Context(t)))(t).External })
	awaitListed(t, p.bob, kept)
}

// removePeers follows the last step of "Stop sharing with a peer".
func removePeers(t *testing.T, l *messaginglab.Lab) {
	t.Helper()
	must.Succeed(t, l.Stop())
	must.Succeed(t, l.Configure(`kms = {peers = [], peer_roots_file = ""}`))
	must.Succeed(t, l.Restart(must.Context(t)))
}
