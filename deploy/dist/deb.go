package main

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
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

// debPackage is what differs between the Debian packages.
type debPackage struct {
	description string
	scripts     string // the directory of the maintainer scripts, in deploy
	recommends  []string
	generated   []entry
	copied      map[string]string // files in deploy, by destination
}

func (r *release) writeApplianceDeb(t target, generated map[string][]byte) error {
	p := debPackage{
		description: "video meeting server with end-to-end encryption\n" +
			"One binary contains a WebRTC SFU, a web client, a TURN relay, accounts and a\nkey service.",
		scripts: "debian", recommends: recommendedPackages,
		generated: []entry{
			newFile("usr/share/man/man1/sotto.1.gz", compress(generated["man"])),
			newFile("usr/share/bash-completion/completions/sotto", generated["bash"]),
			newFile("usr/share/zsh/vendor-completions/_sotto", generated["zsh"]),
			newFile("usr/share/fish/vendor_completions.d/sotto.fish", generated["fish"]),
		},
		copied: map[string]string{"/etc/sotto/sotto.toml": "debian/sotto.toml"},
	}
	for _, name := range []string{"haproxy/haproxy.cfg", "haproxy/haproxy-tcp.cfg", "haproxy/keepalived.conf"} {
		p.copied["/usr/share/sotto/"+name] = name
	}
	return r.writeDeb(t, p, "systemd")
}

// writeDeb adds the binary, the manual, the monitoring files, and the units and users in a directory of deploy.
func (r *release) writeDeb(t target, p debPackage, unitDir string) error {
	entries, err := r.readManual(t)
	if err != nil {
		return err
	}
	for i := range entries {
		entries[i].path = "usr/share/doc/" + t.program + "/" + entries[i].path
	}
	entries = append(append(entries, p.generated...), entry{path: "usr/bin/" + t.program, mode: 0o755, content: t.binary})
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
	units, err := os.ReadDir(source(unitDir))
	if err != nil {
		return err
	}
	for _, unit := range units {
		if name := unit.Name(); strings.HasPrefix(name, "sotto") {
			add(source(unitDir+"/"+name), "/usr/lib/systemd/system/"+name, files.TypeFile, 0o644)
		}
	}
	add(source(unitDir+"/sysusers.conf"), "/usr/lib/sysusers.d/"+t.program+".conf", files.TypeFile, 0o644)
	add(source("systemd/sysctl.conf"), "/usr/lib/sysctl.d/09-"+t.program+".conf", files.TypeFile, 0o644)
	add(filepath.Join(r.root, "LICENSE"), "/usr/share/doc/"+t.program+"/copyright", files.TypeFile, 0o644)
	for _, name := range []string{"monitoring/alerts.yml", "monitoring/dashboard.json"} {
		add(source(name), "/usr/share/"+t.program+"/"+name, files.TypeFile, 0o644)
	}
	for _, destination := range slices.Sorted(maps.Keys(p.copied)) {
		if strings.HasPrefix(destination, "/etc/") {
			add(source(p.copied[destination]), destination, files.TypeConfigNoReplace, 0o640)
		} else {
			add(source(p.copied[destination]), destination, files.TypeFile, 0o644)
		}
	}

	info := nfpm.WithDefaults(&nfpm.Info{
		Name: t.program, Arch: t.arch, Version: r.debVersion(), VersionSchema: "none", Section: "net", Priority: "optional",
		Maintainer: "The Sotto project", Homepage: homepage, License: "Apache-2.0", MTime: r.time, DisableGlobbing: true,
		Description: p.description,
		Overridables: nfpm.Overridables{
			Depends: []string{"ca-certificates", "systemd"}, Recommends: p.recommends, Contents: contents,
			Scripts: nfpm.Scripts{PostInstall: source(p.scripts + "/postinst"), PreRemove: source(p.scripts + "/prerm"), PostRemove: source(p.scripts + "/postrm")},
		},
	})
	var archive bytes.Buffer
	if err := deb.Default.Package(info, &archive); err != nil {
		return err
	}
	name := r.nameProgramArtifact(t.program, t.arch+".deb")
	return errors.Join(r.writeFile(name, archive.Bytes()), r.indexPackage(name, archive.Bytes()))
}
