//go:build linux

package installtest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// object has the fields of a Kubernetes object that the tests use.
type object struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		Replicas int
		Template struct{ Spec podSpec }
	}
}

type podSpec struct {
	PriorityClassName, ServiceAccountName string

	SecurityContext            struct{ RunAsUser, FSGroup uint32 }
	InitContainers, Containers []container
	Volumes                    []struct {
		Name      string
		ConfigMap struct{ Name string }
		HostPath  struct{ Path string }
		Secret    struct {
			SecretName  string
			DefaultMode os.FileMode
			Items       []struct{ Key string }
		}
	}
}

type container struct {
	Command, Args []string
	Env           []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef struct{ FieldPath string } }
	}
	VolumeMounts    []struct{ Name, MountPath string }
	SecurityContext struct {
		RunAsUser    *uint32
		Capabilities struct{ Add []string }
	}
	Resources struct{ Requests map[string]string }

	StartupProbe, LivenessProbe, ReadinessProbe action
	Lifecycle                                   struct{ PreStop action }
}

type action struct {
	PeriodSeconds, SuccessThreshold int

	Exec    struct{ Command []string }
	HTTPGet struct{ Host, Path string }
}

// parseObjects returns the objects of a manifest by "Kind/name".
func parseObjects(t *testing.T, manifest string) map[string]object {
	objects := map[string]object{}
	for decoder := yaml.NewDecoder(strings.NewReader(manifest)); ; {
		var document any
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			return objects
		}
		must.Succeed(t, err)
		var o object
		must.Succeed(t, json.Unmarshal(must.Get(json.Marshal(document))(t), &o)) // which ignores the case of names
		objects[o.Kind+"/"+o.Metadata.Name] = o
	}
}

// image is the unpacked OCI image of the release.
type image struct {
	root   string
	Config struct{ Entrypoint, Env []string }
}

// unpackImage reads the image with skopeo, as an operator does to push it.
func unpackImage(t *testing.T, program string) (i image) {
	archive, dir := "oci-archive:"+findArtifact(t, program+"_*oci.tar", "skopeo"), t.TempDir()
	run(t, "skopeo", "--insecure-policy", "--override-arch", runtime.GOARCH, "copy", archive, "dir:"+dir)
	var manifest struct {
		Config struct{ Digest string }
		Layers []struct{ Digest string }
	}
	blob := func(digest string) string { return filepath.Join(dir, strings.TrimPrefix(digest, "sha256:")) }
	must.Succeed(t, json.Unmarshal(must.Get(os.ReadFile(dir+"/manifest.json"))(t), &manifest))
	must.Succeed(t, json.Unmarshal(must.Get(os.ReadFile(blob(manifest.Config.Digest)))(t), &i))
	i.root = t.TempDir()
	for _, layer := range manifest.Layers {
		run(t, "tar", "--numeric-owner", "--xattrs", "--xattrs-include=security.capability", "-xf", blob(layer.Digest), "-C", i.root)
	}
	return i
}

// pod runs the containers of a pod spec as a kubelet would, in a chroot and a network namespace.
type pod struct {
	t                   *testing.T
	name, address, root string
	spec                podSpec
	image               image
	network             *netns.Machine
	nodeRoot            string // has the hostPath volumes
}

// createPod gives a pod its address on the bridge br0 and its volumes. files holds the contents of
// the Secrets and ConfigMaps by name.
func createPod(t *testing.T, i image, name, address string, spec podSpec, files map[string]map[string]string) *pod {
	node := &pod{t: t, name: name, address: address, image: i, network: attachNetwork(t, address), nodeRoot: t.TempDir()}
	return node.createSuccessor(spec, files)
}

// createSuccessor returns a new pod that shares only the network and the hostPath volumes with this one.
func (p pod) createSuccessor(spec podSpec, files map[string]map[string]string) *pod {
	t, i := p.t, p.image
	p.root, p.spec = t.TempDir(), spec
	run(t, "cp", "-al", i.root+"/.", p.root)
	must.Succeed(t, os.Chmod(p.root, 0o755))
	group := int(spec.SecurityContext.FSGroup)
	mounts := slices.Clone(spec.Containers[0].VolumeMounts)
	for _, c := range spec.InitContainers {
		mounts = append(mounts, c.VolumeMounts...)
	}
	for _, mount := range mounts {
		dir, mode := p.root+mount.MountPath, os.ModeSetgid|0o770
		must.Succeed(t, os.MkdirAll(dir, 0o755))
		if p.mountHostPath(mount.Name, dir) {
			continue
		}
		for _, v := range spec.Volumes {
			source := cmp.Or(v.Secret.SecretName, "ConfigMap/"+v.ConfigMap.Name)
			if v.Name != mount.Name || source == "ConfigMap/" {
				continue
			}
			mode = 0o755
			for key, content := range files[source] {
				if len(v.Secret.Items) == 0 || slices.Contains(v.Secret.Items, struct{ Key string }{key}) {
					writeFile(t, filepath.Join(dir, key), content, cmp.Or(v.Secret.DefaultMode, 0o644))
					must.Succeed(t, os.Chown(filepath.Join(dir, key), 0, group))
				}
			}
		}
		must.Succeed(t, errors.Join(os.Chown(dir, 0, group), os.Chmod(dir, mode)))
	}
	return &p
}

// mountHostPath reports whether a volume is on the node. As with a kubelet, a new one belongs to root.
func (p *pod) mountHostPath(volume, dir string) bool {
	for _, v := range p.spec.Volumes {
		if v.Name == volume && v.HostPath.Path != "" {
			source := p.nodeRoot + v.HostPath.Path
			must.Succeed(p.t, os.MkdirAll(source, 0o755), syscall.Mount(source, dir, "", syscall.MS_BIND, ""))
			p.t.Cleanup(func() { must.Succeed(p.t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
			return true
		}
	}
	return false
}

func (p *pod) getUser(c container) uint32 {
	return *cmp.Or(c.SecurityContext.RunAsUser, &p.spec.SecurityContext.RunAsUser)
}

// command returns a command that runs in a container of the pod. args[0] is the program, sotto.
func (p *pod) command(c container, args ...string) *exec.Cmd {
	user := p.getUser(c)
	cmd := &exec.Cmd{Path: p.image.Config.Entrypoint[0], Args: args, Dir: "/", Env: append([]string{}, p.image.Config.Env...)}
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: p.root, Credential: &syscall.Credential{Uid: user, Gid: user}}
	fields := map[string]string{"metadata.name": p.name, "status.hostIP": p.address, "metadata.labels['" + zoneLabel + "']": "zone-of-" + p.name}
	for _, v := range c.Env {
		cmd.Env = append(cmd.Env, v.Name+"="+cmp.Or(v.Value, fields[v.ValueFrom.FieldRef.FieldPath]))
	}
	return cmd
}

// exec is `kubectl exec`.
func (p *pod) exec(c container, input string, args ...string) (out string, err error) {
	cmd := p.command(c, args...)
	cmd.Stdin = strings.NewReader(input)
	p.network.Do(func() { out, err = tryRun(cmd) })
	return out, err
}

// ctl runs `sotto ctl` in the main container.
func (p *pod) ctl(args ...string) (string, error) {
	return p.exec(p.spec.Containers[0], "", append([]string{"sotto", "ctl"}, args...)...)
}

func (p *pod) start(c container) *lab.Process {
	cmd := p.command(c, append([]string{"sotto"}, c.Args...)...)
	if c.Command != nil {
		p.overrideEntrypoint(cmd, c)
	}
	return lab.StartProcess(p.t, p.network, cmd)
}

// overrideEntrypoint runs a container's own command, with the bounding set that limits its file
// capabilities, and with the file systems that loading eBPF reads.
func (p *pod) overrideEntrypoint(cmd *exec.Cmd, c container) {
	added := strings.ToLower(strings.Join(append([]string{""}, c.SecurityContext.Capabilities.Add...), ",+"))
	script := fmt.Sprintf(`mount -m -t proc -o ro proc $0/proc; mount -m -t sysfs -o ro sysfs $0/sys
		exec setpriv --bounding-set=-all,+sys_chroot,+setuid,+setgid%s /usr/sbin/chroot --userspec=%d:%[2]d $0 "$@"`,
		added, p.getUser(c))
	cmd.Path, cmd.Args = "/bin/sh", slices.Concat([]string{"sh", "-ec", script, p.root}, c.Command, c.Args)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
}

// initialize starts the init containers in order, and returns the last one, if any.
func (p *pod) initialize() (last *lab.Process) {
	for _, c := range p.spec.InitContainers {
		if last != nil {
			must.Succeed(p.t, last.AwaitExit(p.t))
		}
		last = p.start(c)
	}
	return last
}

// startAfter waits for the last init container, and starts the main one.
func (p *pod) startAfter(initial *lab.Process) *lab.Process {
	p.t.Helper()
	if initial != nil {
		must.Succeed(p.t, initial.AwaitExit(p.t))
	}
	return p.start(p.spec.Containers[0])
}

// probe runs a probe of the main container.
func (p *pod) probe(a action) (err error) {
	if get := a.HTTPGet; get.Path != "" {
		p.network.Do(func() {
			_, err = tryRun(exec.Command("curl", "-fsSk", "--noproxy", "*", "https://"+get.Host+":8444"+get.Path))
		})
	} else {
		_, err = p.exec(p.spec.Containers[0], "", a.Exec.Command...)
	}
	return err
}

func (p *pod) awaitProbes() {
	p.t.Helper()
	c := p.spec.Containers[0]
	for _, a := range []action{c.StartupProbe, c.ReadinessProbe, c.LivenessProbe} {
		must.Eventually(p.t, func() error { return p.probe(a) })
	}
}
