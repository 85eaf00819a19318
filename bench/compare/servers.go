package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/test/lab/pgserver"
)

// The variants of Sotto besides target.Sotto, which takes the kernel path if the comparison runs as root.
const (
	sockets   = "sockets"   // without privileges
	protected = "protected" // with end-to-end encryption and a hot standby
	release   = "release"   // the binary that -release names
)

// servers are those that can be compared.
var servers = []string{target.Sotto, sockets, protected, release, target.Mediasoup, target.BarePion, target.PlainPion, target.Janus}

// isThisBuild reports whether a server is a variant of the binary that -sotto names.
func isThisBuild(server string) bool {
	return server == target.Sotto || server == sockets || server == protected
}

// nameServer returns a server's name in tables and charts.
func (t *table) nameServer(server string) string {
	path := "sockets"
	if t.privileged {
		path = "kernel path"
	}
	return map[string]string{
		target.Sotto: "Sotto, " + path, sockets: "Sotto, sockets", protected: "Sotto, " + path + ", E2EE and standby",
		release: "earlier release", target.Mediasoup: strings.TrimSpace("mediasoup " + t.mediasoupVersion),
		target.BarePion: "bare pion", target.PlainPion: "plain pion", target.Janus: "Janus",
	}[server]
}

// selectServers leaves out the servers that cannot run on this machine, and notes why. noNamespace
// is the reason why no network namespace can be created, or nil.
func (t *table) selectServers(ctx context.Context, noNamespace error) {
	if t.privileged = noNamespace == nil; !t.privileged {
		t.missing = append(t.missing, fmt.Sprintf("the kernel path is not measured, and media runs over loopback instead of veth: %v", noNamespace))
		if slices.Contains(t.servers, target.Sotto) { // it is on sockets too
			t.servers = slices.DeleteFunc(t.servers, func(s string) bool { return s == sockets })
		}
	}
	t.servers = slices.DeleteFunc(t.servers, func(server string) bool {
		err := t.checkServer(ctx, server)
		if err != nil {
			t.missing = append(t.missing, fmt.Sprintf("%s is not compared: %v", t.nameServer(server), err))
		}
		return err != nil
	})
}

func (t *table) checkServer(ctx context.Context, server string) (err error) {
	switch {
	case server == release && t.release == "":
		return errors.New("-release is not set")
	case server == protected:
		return pgserver.Installed()
	case server == target.Mediasoup:
		t.mediasoupVersion, err = target.CheckMediasoup(ctx, t.mediasoup)
		return err
	}
	return target.Missing(server)
}

// arguments returns the command line of one measurement.
func (t *table) arguments(s scenario, server string) []string {
	name, flags := target.Sotto, []string(nil)
	switch server {
	case target.Sotto:
	case sockets:
		flags = []string{"-unprivileged"}
	case protected:
		flags = []string{"-protected"}
	case release:
		flags = []string{"-server", t.release}
	case target.Mediasoup:
		name, flags = server, []string{"-peer", t.mediasoup}
	default:
		name, flags = server, []string{"-peer", t.peer}
	}
	if t.privileged {
		flags = append(flags, "-veth")
	}
	return slices.Concat([]string{
		"bench", "sfu", "-scenario", s.name, "-target", name, "-json",
		"-duration", fmt.Sprintf("%ds", t.seconds), "-warmup", warmup.String(),
	}, s.flags, flags)
}
