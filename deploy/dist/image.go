package main

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// imageUser is the user and group ID of the image. The Helm chart repeats it.
const imageUser = 65532

// writeImage writes an OCI image layout with one multi-platform image, as a tar archive.
func (r *release) writeImage(program string, targets []target) error {
	var index v1.ImageIndex = empty.Index
	var dockerImages tarball.Manifest
	tag, _, _ := strings.Cut(r.version, "+") // the chart's default
	name := "localhost/" + program + ":" + tag
	for i, t := range targets {
		image, err := r.createImage(t)
		if err != nil {
			return err
		}
		dockerName := name
		if i > 0 { // in Docker's format, a name has one architecture
			dockerName += "-" + t.arch
		}
		described, err := describeForDocker(image, dockerName)
		if err != nil {
			return err
		}
		dockerImages = append(dockerImages, described)
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: t.arch}},
		})
	}
	dir := filepath.Join(r.work, "image", program)
	path, err := layout.Write(dir, empty.Index)
	if err != nil {
		return err
	}
	if err := path.AppendIndex(index, layout.WithAnnotations(map[string]string{
		"org.opencontainers.image.ref.name": tag, "io.containerd.image.name": name,
	})); err != nil {
		return err
	}
	dockerManifest, err := json.Marshal(dockerImages)
	if err != nil {
		return err
	}
	entries := []entry{newFile("manifest.json", dockerManifest)}
	if err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		e := entry{path: name, mode: fs.ModeDir | 0o755}
		if !d.IsDir() {
			e.mode = 0o644
			e.content, err = os.ReadFile(filepath.Join(dir, name))
		}
		entries = append(entries, e)
		return err
	}); err != nil {
		return err
	}
	archive, err := r.createTar("", entries)
	if err != nil {
		return err
	}
	return r.writeFile(r.nameProgramArtifact(program, "oci.tar"), archive)
}

// describeForDocker returns an entry of manifest.json, without which older versions of Docker cannot
// load an OCI layout.
func describeForDocker(image v1.Image, name string) (tarball.Descriptor, error) {
	manifest, err := image.Manifest()
	if err != nil {
		return tarball.Descriptor{}, err
	}
	const blobs = "blobs/sha256/"
	d := tarball.Descriptor{Config: blobs + manifest.Config.Digest.Hex, RepoTags: []string{name}}
	for _, layer := range manifest.Layers {
		d.Layers = append(d.Layers, blobs+layer.Digest.Hex)
	}
	return d, nil
}

func (r *release) createImage(t target) (v1.Image, error) {
	launcher, err := r.buildLauncher(t.arch)
	if err != nil {
		return nil, err
	}
	entrypoint, err := r.buildExecutable("sotto-entrypoint", t.arch)
	if err != nil {
		return nil, err
	}
	var entries []entry
	for _, dir := range []string{"etc", "etc/ssl", "etc/ssl/certs", "usr", "usr/bin", "usr/share", "var", "var/lib"} {
		entries = append(entries, entry{path: dir, mode: fs.ModeDir | 0o755})
	}
	archive, err := r.createTar("", append(entries,
		entry{path: "tmp", mode: fs.ModeDir | fs.ModeSticky | 0o777},
		entry{path: "var/lib/sotto", mode: fs.ModeDir | 0o700, owner: imageUser},
		entry{path: "usr/bin/" + t.program, mode: 0o755, content: t.binary},
		launcher,
		entrypoint,
		newFile("usr/share/THIRD-PARTY-LICENSES", t.licenses),
		newFile("etc/passwd", fmt.Appendf(nil, "root:x:0:0::/:\nsotto:x:%d:%[1]d::/var/lib/sotto:\n", imageUser)),
		newFile("etc/group", fmt.Appendf(nil, "root:x:0:\nsotto:x:%d:\n", imageUser)),
		newFile("etc/ssl/certs/ca-certificates.crt", encodeRoots()),
	))
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive)), nil },
		tarball.WithMediaType(types.OCILayer), tarball.WithCompressionLevel(6), tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	ports := map[string]struct{}{"8443/tcp": {}, "8443/udp": {}}
	if t.program == relayProgram {
		ports = map[string]struct{}{"3478/tcp": {}, "3478/udp": {}, "5349/tcp": {}, "5349/udp": {}}
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.ConfigFile(base, &v1.ConfigFile{
		OS: "linux", Architecture: t.arch, Created: v1.Time{Time: r.time}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User: fmt.Sprintf("%d:%[1]d", imageUser), Entrypoint: []string{"/" + entrypoint.path}, Cmd: []string{"serve"},
			Env:          []string{"PATH=/usr/bin", "container=oci", "XDG_STATE_HOME=/var/lib"}, // the data directory is /var/lib/sotto
			Volumes:      map[string]struct{}{"/var/lib/sotto": {}},
			ExposedPorts: ports,
			Labels: map[string]string{
				"org.opencontainers.image.title": "Sotto", "org.opencontainers.image.source": homepage,
				"org.opencontainers.image.version": r.version, "org.opencontainers.image.revision": r.commit,
				"org.opencontainers.image.created": r.time.Format(time.RFC3339), "org.opencontainers.image.licenses": "Apache-2.0",
			},
		},
	})
	if err != nil {
		return nil, err
	}
	return mutate.Append(image, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: r.time}, CreatedBy: "make dist"}})
}

// buildLauncher returns sotto-with-ebpf with its file capabilities. They are permitted but not effective,
// so that it also starts in a container that lacks them, and can say so.
func (r *release) buildLauncher(arch string) (entry, error) {
	const revision2, netBind, netAdmin, sysAdmin, perfmon, bpf = 2 << 24, 1 << 10, 1 << 12, 1 << 21, 1 << 38, 1 << 39
	var attribute []byte // struct vfs_cap_data of linux/capability.h
	for _, word := range []uint32{revision2, netBind | netAdmin | sysAdmin, 0, (perfmon | bpf) >> 32, 0} {
		attribute = binary.LittleEndian.AppendUint32(attribute, word)
	}
	e, err := r.buildExecutable("sotto-with-ebpf", arch)
	e.records = map[string]string{"SCHILY.xattr.security.capability": string(attribute)}
	return e, err
}

func (r *release) buildExecutable(command, arch string) (entry, error) {
	path, err := r.compile(command, "linux", arch)
	if err != nil {
		return entry{}, err
	}
	e := entry{path: "usr/bin/" + command, mode: 0o755}
	e.content, err = os.ReadFile(path)
	return e, err
}

// encodeRoots returns Mozilla's root certificates as go.mod pins them, so that the image trusts no
// private CA of the build machine. PEM cannot express constraints, so constrained roots are left out.
func encodeRoots() (text []byte) {
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return text
}
