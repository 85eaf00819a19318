package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
)

// recommendedPackages are not dependencies, so that the package installs without a mirror. systemd
// needs the libtss2 libraries to bind the seal key to a TPM, and only suggests them. Their names
// end in t64 since Debian 13. libtss2-esys depends on libtss2-mu.
var recommendedPackages = []string{
	"ffmpeg (>= 7:5.1)",
	"libtss2-esys-3.0.2-0t64 | libtss2-esys-3.0.2-0",
	"libtss2-rc0t64 | libtss2-rc0",
	"libtss2-tcti-device0t64 | libtss2-tcti-device0",
}

// debVersion sorts a pre-release before its release.
func (r *release) debVersion() string { return strings.Replace(r.version, "-", "~", 1) }

func (r *release) writeDeb(t target, generated map[string][]byte) error {
	entries, err := r.readManual(t)
	if err != nil {
		return err
	}
	for i := range entries {
		entries[i].path = "usr/share/doc/sotto/" + entries[i].path
	}
	entries = append(entries,
		entry{path: "usr/bin/sotto", mode: 0o755, content: t.binary},
		newFile("usr/share/man/man1/sotto.1.gz", compress(generated["man"])),
		newFile("usr/share/bash-completion/completions/sotto", generated["bash"]),
		newFile("usr/share/zsh/vendor-completions/_sotto", generated["zsh"]),
		newFile("usr/share/fish/vendor_completions.d/sotto.fish", generated["fish"]),
	)
	var contents files.Contents
	add := func(source, destination, kind string, mode os.FileMode) {
		contents = append(contents, &files.Content{
			Source: source, Destination: destination, Type: kind, FileInfo: &files.ContentFileInfo{Mode: mode, MTime: r.time},
		})
	}
	for _, e := range entries { // nfpm reads files
		staged := filepath.Join(r.work, "deb", e.path)
		if err := os.MkdirAll(filepath.Dir(staged), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(staged, e.content, e.mode); err != nil {
			return err
		}
		add(staged, "/"+e.path, files.TypeFile, e.mode)
	}
	source := func(name string) string { return filepath.Join(r.root, "deploy", name) }
	units, err := os.ReadDir(source("systemd"))
	if err != nil {
		return err
	}
	for _, unit := range units {
		if name := unit.Name(); strings.HasPrefix(name, "sotto") {
			add(source("systemd/"+name), "/usr/lib/systemd/system/"+name, files.TypeFile, 0o644)
		}
	}
	add(source("systemd/sysusers.conf"), "/usr/lib/sysusers.d/sotto.conf", files.TypeFile, 0o644)
	add(source("systemd/sysctl.conf"), "/usr/lib/sysctl.d/09-sotto.conf", files.TypeFile, 0o644)
	add(source("debian/sotto.toml"), "/etc/sotto/sotto.toml", files.TypeConfigNoReplace, 0o640)
	for _, name := range []string{"alerts.yml", "dashboard.json"} {
		add(filepath.Join(r.root, "deploy/monitoring", name), "/usr/share/sotto/monitoring/"+name, files.TypeFile, 0o644)
	}
	for _, name := range []string{"haproxy.cfg", "haproxy-tcp.cfg", "keepalived.conf"} {
		add(source("haproxy/"+name), "/usr/share/sotto/haproxy/"+name, files.TypeFile, 0o644)
	}
	add(filepath.Join(r.root, "LICENSE"), "/usr/share/doc/sotto/copyright", files.TypeFile, 0o644)

	info := nfpm.WithDefaults(&nfpm.Info{
		Name: "sotto", Arch: t.arch, Version: r.debVersion(), VersionSchema: "none", Section: "net", Priority: "optional",
		Maintainer: "The Sotto project", Homepage: homepage, License: "Apache-2.0", MTime: r.time, DisableGlobbing: true,
		Description: "video meeting server with end-to-end encryption\n" +
			"One binary contains a WebRTC SFU, a web client, a TURN relay, accounts and a\nkey service.",
		Overridables: nfpm.Overridables{
			Depends: []string{"ca-certificates", "systemd"}, Recommends: recommendedPackages, Contents: contents,
			Scripts: nfpm.Scripts{PostInstall: source("debian/postinst"), PreRemove: source("debian/prerm"), PostRemove: source("debian/postrm")},
		},
	})
	var archive bytes.Buffer
	if err := deb.Default.Package(info, &archive); err != nil {
		return err
	}
	suffix := t.arch + ".deb"
	return errors.Join(r.writeArtifact(suffix, archive.Bytes()), r.indexPackage(r.nameArtifact(suffix), archive.Bytes()))
}
